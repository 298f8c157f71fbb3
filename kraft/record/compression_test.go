package record_test

import (
	"bytes"
	"encoding/binary"
	"testing"

	"github.com/klauspost/compress/snappy"
	"pgregory.net/rapid"

	"github.com/kraftctl/kraftctl/kraft/record"
)

// compressRecord returns the compressed body of a batch with one record whose value is
// src.
func compressRecord(c record.Compression, src []byte) []byte {
	b := record.NewBatch(0, 0, 0)
	b.Attributes = int16(c)
	return record.AppendBatch(nil, b, []record.Record{{Value: src}})[record.HeaderSize:]
}

var codecs = []record.Compression{record.Gzip, record.Snappy, record.LZ4, record.Zstd}

// TestDecompressionLimit verifies that a decompression bomb fails at the limit, and that
// the Decompressor remains usable.
func TestDecompressionLimit(t *testing.T) {
	const limit = 1 << 20
	zeros := make([]byte, 32<<20)
	for _, c := range codecs {
		t.Run(c.String(), func(t *testing.T) {
			bomb := compressRecord(c, zeros)
			d := record.Decompressor{Limit: limit}
			const want = "decompress to more than 1048576"
			if _, err := d.Decompress(c, bomb); !errorContains(err, want) {
				t.Errorf("Decompress of %d bytes: error = %v, want %q", len(bomb), err, want)
			}
			small, err := d.Decompress(c, compressRecord(c, []byte("afterwards")))
			if err != nil {
				t.Fatalf("Decompress after the failure: %v", err)
			}
			if !bytes.Contains(small, []byte("afterwards")) {
				t.Errorf("Decompress after the failure = %q, want the original value", small)
			}
		})
	}
}

// TestSnappyRejectsFalseSize verifies that a block with an impossible size is rejected.
func TestSnappyRejectsFalseSize(t *testing.T) {
	block := binary.AppendUvarint(nil, 60<<20)
	var d record.Decompressor
	if _, err := d.Decompress(record.Snappy, append(block, 0, 'x')); !errorContains(err, "cannot decompress") {
		t.Errorf("block that claims 60 MiB: error = %v, want a decompression error", err)
	}
}

func TestSnappyFraming(t *testing.T) {
	var d record.Decompressor
	plain, err := d.Decompress(record.Snappy, snappy.Encode(nil, []byte("without framing")))
	if err != nil {
		t.Fatalf("Decompress of an unframed block: %v", err)
	}
	if want := "without framing"; string(plain) != want {
		t.Errorf("Decompress of an unframed block = %q, want %q", plain, want)
	}

	framed := compressRecord(record.Snappy, bytes.Repeat([]byte("framed "), 20_000))
	for _, cut := range []int{8, 15, 18, 30, len(framed) - 1} {
		if _, err := d.Decompress(record.Snappy, framed[:cut]); !errorContains(err, "cannot decompress") {
			t.Errorf("truncated to %d bytes: error = %v, want a decompression error", cut, err)
		}
	}
}

func TestDecompressErrors(t *testing.T) {
	var d record.Decompressor
	if _, err := d.Decompress(5, nil); !errorContains(err, "unknown compression codec") {
		t.Errorf("codec 5: error = %v, want an unknown codec", err)
	}
	if _, err := d.Records(&record.Batch{}, make([]byte, 60)); !errorContains(err, "batch is truncated") {
		t.Errorf("batch of 60 bytes: error = %v, want a truncated batch", err)
	}

	invalidInputs := []string{"", "x", "not compressed at all, and long enough for every header"}
	for _, c := range codecs {
		for _, src := range invalidInputs {
			if src == "" && c == record.Zstd {
				continue // Empty input is valid zstd with no frames.
			}
			if got, err := d.Decompress(c, []byte(src)); !errorContains(err, "cannot decompress") && len(got) != 0 {
				t.Errorf("Decompress(%s, %q) = %q, %v; want an error or no data", c, src, got, err)
			}
		}

		whole := compressRecord(c, bytes.Repeat([]byte("abc"), 1000))
		if _, err := d.Decompress(c, whole[:len(whole)/2]); !errorContains(err, "cannot decompress") {
			t.Errorf("truncated %s data: error = %v, want a decompression error", c, err)
		}
	}
}

// TestDecompressorReuse uses one Decompressor for random data and codecs.
func TestDecompressorReuse(t *testing.T) {
	var d record.Decompressor
	rapid.Check(t, func(t *rapid.T) {
		c := rapid.SampledFrom(codecs).Draw(t, "codec")
		pattern := rapid.SliceOfN(rapid.Byte(), 1, 50).Draw(t, "value")
		value := bytes.Repeat(pattern, rapid.IntRange(0, 3000).Draw(t, "times"))
		b := record.NewBatch(0, 0, 0)
		b.Attributes = int16(c)
		data := record.AppendBatch(nil, b, []record.Record{{Value: value}})
		b, data, err := record.Parse(data)
		if err != nil {
			t.Fatal(err)
		}

		it := record.Iterator{Decompressor: d}
		it.Start(&b, data)
		if !it.Next() {
			t.Fatalf("%s: Next() = false with error %v, want a record", c, it.Err())
		}
		if got := it.Record().Value; !bytes.Equal(got, value) {
			t.Fatalf("%s: value after a round trip = %x, want %x", c, got, value)
		}

		d = it.Decompressor
	})
}
