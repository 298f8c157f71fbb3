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

// codecs lists every codec except Uncompressed.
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
			const want = "exceeds the limit of 1 MiB"
			if _, err := d.Decompress(c, bomb); !errorContains(err, want) {
				t.Errorf("Decompress of %d bytes: error = %v, want %q", len(bomb), err, want)
			}

			value := []byte("afterwards")
			got, err := d.Decompress(c, compressRecord(c, value))
			if err != nil {
				t.Fatalf("Decompress after the failure: %v", err)
			}
			if !bytes.Contains(got, value) {
				t.Errorf("Decompress after the failure = %q, want a record with %q", got, value)
			}
		})
	}
}

// TestSnappyRejectsFalseSize verifies that a block with an impossible size is rejected.
func TestSnappyRejectsFalseSize(t *testing.T) {
	// A block starts with its decompressed size. This one has only a one-byte literal.
	const (
		claimedSize    = 60 << 20 // below record.DefaultLimit
		oneByteLiteral = 0        // the tag of a snappy element
	)
	block := binary.AppendUvarint(nil, claimedSize)
	block = append(block, oneByteLiteral, 'x')

	var d record.Decompressor
	if _, err := d.Decompress(record.Snappy, block); !errorContains(err, "cannot decompress") {
		t.Errorf("block that claims 60 MiB: error = %v, want a decompression error", err)
	}
}

func TestSnappyAcceptsUnframedBlock(t *testing.T) {
	var d record.Decompressor
	plain, err := d.Decompress(record.Snappy, snappy.Encode(nil, []byte("without framing")))
	if err != nil {
		t.Fatalf("Decompress of an unframed block: %v", err)
	}
	if want := "without framing"; string(plain) != want {
		t.Errorf("Decompress of an unframed block = %q, want %q", plain, want)
	}
}

func TestSnappyRejectsTruncatedFrames(t *testing.T) {
	// The framing has a 16-byte header, and a 4-byte length before each block.
	framed := compressRecord(record.Snappy, bytes.Repeat([]byte("framed "), 20_000))
	sizes := map[string]int{
		"after the magic":       8,
		"in the header":         15,
		"in the first length":   18,
		"in the first block":    30,
		"before the final byte": len(framed) - 1,
	}

	for name, size := range sizes {
		t.Run(name, func(t *testing.T) {
			var d record.Decompressor
			if _, err := d.Decompress(record.Snappy, framed[:size]); !errorContains(err, "cannot decompress") {
				t.Errorf("Decompress of the first %d bytes: error = %v, want a decompression error", size, err)
			}
		})
	}
}

func TestDecompressRejectsUnknownCodec(t *testing.T) {
	const unknownCodec = record.Zstd + 1
	var d record.Decompressor
	if _, err := d.Decompress(unknownCodec, nil); !errorContains(err, "unknown compression codec") {
		t.Errorf("Decompress with codec %d: error = %v, want an unknown codec", unknownCodec, err)
	}
}

func TestRecordsRejectsTruncatedHeader(t *testing.T) {
	data := make([]byte, record.HeaderSize-1)
	var d record.Decompressor
	if _, err := d.Records(&record.Batch{}, data); !errorContains(err, "batch is truncated") {
		t.Errorf("Records of %d bytes: error = %v, want a truncated batch", len(data), err)
	}
}

// TestDecompressYieldsNothingForInvalidData allows an empty result in place of an error,
// because a decoder may treat a very short input as an empty stream.
func TestDecompressYieldsNothingForInvalidData(t *testing.T) {
	invalidInputs := []string{"", "x", "not compressed at all, and long enough for every header"}
	for _, c := range codecs {
		t.Run(c.String(), func(t *testing.T) {
			var d record.Decompressor
			for _, src := range invalidInputs {
				got, err := d.Decompress(c, []byte(src))
				if len(got) != 0 && !errorContains(err, "cannot decompress") {
					t.Errorf("Decompress(%q) = %q, %v; want an error or no data", src, got, err)
				}
			}
		})
	}
}

func TestDecompressRejectsTruncatedData(t *testing.T) {
	value := bytes.Repeat([]byte("abc"), 1000)
	for _, c := range codecs {
		t.Run(c.String(), func(t *testing.T) {
			var d record.Decompressor
			valid := compressRecord(c, value)
			if _, err := d.Decompress(c, valid[:len(valid)/2]); !errorContains(err, "cannot decompress") {
				t.Errorf("Decompress of half the data: error = %v, want a decompression error", err)
			}
		})
	}
}

// TestDecompressorReuse uses one Decompressor for random data and codecs.
func TestDecompressorReuse(t *testing.T) {
	var it record.Iterator // holds the Decompressor
	rapid.Check(t, func(t *rapid.T) {
		c := rapid.SampledFrom(codecs).Draw(t, "codec")
		pattern := rapid.SliceOfN(rapid.Byte(), 1, 50).Draw(t, "value")
		value := bytes.Repeat(pattern, rapid.IntRange(0, 3000).Draw(t, "times"))
		header := record.NewBatch(0, 0, 0)
		header.Attributes = int16(c)
		batch, data, err := record.Parse(record.AppendBatch(nil, header, []record.Record{{Value: value}}))
		if err != nil {
			t.Fatal(err)
		}

		it.Start(&batch, data)
		if !it.Next() {
			t.Fatalf("%s: Next() = false with error %v, want a record", c, it.Err())
		}
		if got := it.Record().Value; !bytes.Equal(got, value) {
			t.Fatalf("%s: value after a round trip = %x, want %x", c, got, value)
		}
	})
}
