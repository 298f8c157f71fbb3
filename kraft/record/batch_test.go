package record_test

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"math"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/kraftctl/kraftctl/kraft/record"
)

// Positions of the fields in a batch header, in bytes. All fields are big-endian.
const (
	lengthAt      = 8  // int32
	leaderEpochAt = 12 // int32, the first field that the length covers
	magicAt       = 16 // int8
	crcAt         = 17 // uint32
	attributesAt  = 21 // int16, with the codec in the lowest bits
	countAt       = 57 // int32
)

// Positions of the least significant byte within big-endian integers.
const (
	int16LowByte = 1
	int32LowByte = 3
)

// errorContains reports whether err is not nil and its message contains text.
func errorContains(err error, text string) bool {
	return err != nil && strings.Contains(err.Error(), text)
}

// The header fields of sampleBatch.
const (
	sampleBaseOffset  = 18
	sampleLeaderEpoch = 4
	sampleTimestamp   = 1700000000000
)

// sampleBatch returns a valid batch of two records, the second with a key and a header.
func sampleBatch() []byte {
	header := record.NewBatch(sampleBaseOffset, sampleLeaderEpoch, sampleTimestamp)
	return record.AppendBatch(nil, header, []record.Record{
		{Value: []byte("first")},
		{
			OffsetDelta:    1,
			TimestampDelta: 5,
			Key:            []byte("k"),
			Value:          []byte{},
			Headers:        []record.Header{{Key: "h", Value: []byte("v")}},
		},
	})
}

func TestNewBatch(t *testing.T) {
	b, data, err := record.Parse(sampleBatch())
	if err != nil {
		t.Fatal(err)
	}

	want := record.Batch{
		BaseOffset:      sampleBaseOffset,
		Length:          int32(len(data) - leaderEpochAt),
		LeaderEpoch:     sampleLeaderEpoch,
		Magic:           2,
		CRC:             b.CRC, // verified by the CRC tests
		LastOffsetDelta: 1,
		BaseTimestamp:   sampleTimestamp,
		MaxTimestamp:    sampleTimestamp,
		ProducerID:      -1,
		ProducerEpoch:   -1,
		BaseSequence:    -1,
		Count:           2,
	}
	if b != want {
		t.Errorf("parsed header:\n got %+v\nwant %+v", b, want)
	}
	if got := b.LastSequence(); got != -1 {
		t.Errorf("LastSequence() without a producer = %v, want -1", got)
	}
	if got := b.Sequence(&record.Record{OffsetDelta: 3}); got != -1 {
		t.Errorf("Sequence() without a producer = %v, want -1", got)
	}
}

func TestSequenceWrapsAround(t *testing.T) {
	b := record.Batch{BaseSequence: math.MaxInt32}
	if got := b.Sequence(&record.Record{OffsetDelta: 1}); got != 0 {
		t.Errorf("sequence after MaxInt32 = %d, want 0", got)
	}
}

func TestAllAttributesSet(t *testing.T) {
	const allAttributes = 0x7F // every flag, and the undefined codec 7
	b := record.Batch{Attributes: allAttributes, BaseTimestamp: 7, MaxTimestamp: 9}
	if !b.Control() {
		t.Errorf("Control() = false for %+v, want true", b)
	}
	if !b.Transactional() {
		t.Errorf("Transactional() = false for %+v, want true", b)
	}
	if !b.LogAppendTime() {
		t.Errorf("LogAppendTime() = false for %+v, want true", b)
	}

	if horizon, ok := b.DeleteHorizon(); !ok || horizon != b.BaseTimestamp {
		t.Errorf("DeleteHorizon() = %d, %t; want %d, true", horizon, ok, b.BaseTimestamp)
	}
	if got := b.Timestamp(&record.Record{TimestampDelta: 5}); got != b.MaxTimestamp {
		t.Errorf("Timestamp with log append time = %d, want %d", got, b.MaxTimestamp)
	}
	if b.Compression().Known() {
		t.Errorf("Compression().Known() = true for %+v, want false", b)
	}
	if got := b.Compression().String(); got != "unknown" {
		t.Errorf("Compression().String() = %v, want unknown", got)
	}
}

func TestControlAttributes(t *testing.T) {
	b := record.Batch{Attributes: record.ControlAttributes}
	if !b.Control() {
		t.Errorf("Control() = false for %+v, want true", b)
	}
	if b.Transactional() {
		t.Errorf("Transactional() = true for %+v, want false", b)
	}
	if got := b.Compression(); got != record.Uncompressed {
		t.Errorf("Compression() = %v, want record.Uncompressed", got)
	}
}

func TestParseDamage(t *testing.T) {
	tests := map[string]struct {
		wantErr []string // parts of the message
		damage  func([]byte) []byte
	}{
		"empty": {
			wantErr: []string{"batch is truncated", "expected 61 bytes, found 0"},
			damage:  func([]byte) []byte { return nil },
		},
		"cut off": {
			wantErr: []string{"batch is truncated", "found 80"},
			damage:  func(b []byte) []byte { return b[:80] },
		},
		"magic 1": {
			wantErr: []string{"invalid magic byte", "byte 16: invalid magic byte 1"},
			damage: func(b []byte) []byte {
				b[magicAt] = 1
				return b
			},
		},

		"length below the header size": {
			wantErr: []string{"below the minimum", "byte 8: batch length 48"},
			damage: func(b []byte) []byte {
				b[lengthAt+int32LowByte] = 48
				return b
			},
		},
		"negative length": {
			wantErr: []string{"below the minimum", "length -1"},
			damage: func(b []byte) []byte {
				binary.BigEndian.PutUint32(b[lengthAt:], math.MaxUint32)
				return b
			},
		},
		"largest length": {
			wantErr: []string{"batch is truncated", "expected 2147483659 bytes"},
			damage: func(b []byte) []byte {
				binary.BigEndian.PutUint32(b[lengthAt:], math.MaxInt32)
				return b
			},
		},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			_, _, err := record.Parse(test.damage(sampleBatch()))
			for _, want := range test.wantErr {
				if !errorContains(err, want) {
					t.Errorf("Parse: error = %v, want %q", err, want)
				}
			}
		})
	}
}

func TestPartialHeaderIsTruncatedBatch(t *testing.T) {
	partial := sampleBatch()[:record.HeaderSize-1]
	if _, err := record.ParseHeader(partial); !errorContains(err, "batch is truncated") {
		t.Errorf("ParseHeader of a partial header: error = %v, want a truncated batch", err)
	}
	if err := record.CheckCRC(partial); !errorContains(err, "batch is truncated") {
		t.Errorf("CheckCRC of a partial header: error = %v, want a truncated batch", err)
	}
}

// sampleWithFlippedBit returns sampleBatch with one bit of the byte at pos inverted.
func sampleWithFlippedBit(pos int) []byte {
	data := sampleBatch()
	data[pos] ^= 0x40
	return data
}

func TestCRCDetectsDamage(t *testing.T) {
	size := len(sampleBatch())
	for pos := crcAt; pos < size; pos++ {
		if err := record.CheckCRC(sampleWithFlippedBit(pos)); !errorContains(err, "CRC mismatch") {
			t.Errorf("bit flipped in byte %d: error = %v, want a CRC mismatch", pos, err)
		}
	}
}

func TestCRCDoesNotCoverPrecedingFields(t *testing.T) {
	positions := map[string]int{
		"base offset":  0,
		"length":       lengthAt + int32LowByte,
		"leader epoch": leaderEpochAt,
		"magic":        magicAt,
	}
	for field, pos := range positions {
		if err := record.CheckCRC(sampleWithFlippedBit(pos)); err != nil {
			t.Errorf("bit flipped in the %s: error = %v, want nil", field, err)
		}
	}
}

func TestIteratorDamage(t *testing.T) {
	// The lengths and counts in a record are zigzag varints.
	const (
		zigzagMinus1 = 1
		zigzag10     = 20
		zigzag60     = 120
	)
	// Positions in the first record of sampleBatch.
	const (
		recordAt      = record.HeaderSize
		valueLengthAt = recordAt + 5 // after the length, attributes, two deltas and key length
		headerCountAt = valueLengthAt + 1 + len("first")
	)
	// The batch ends with the header h=v, whose key and value each have a one-byte length.
	const lastHeaderSize = 4
	const undefinedCodec record.Compression = 7

	tests := map[string]struct {
		wantErr string
		damage  func(b []byte)
	}{
		"count too large": {
			wantErr: "batch ends after",
			damage:  func(b []byte) { b[countAt+int32LowByte] = 3 },
		},
		"count too small": {
			wantErr: "left after the last record",
			damage:  func(b []byte) { b[countAt+int32LowByte] = 1 },
		},
		"count negative": {
			wantErr: "record count -1",
			damage:  func(b []byte) { copy(b[countAt:], "\xff\xff\xff\xff") },
		},
		"record too large": {
			wantErr: "but only",
			damage:  func(b []byte) { b[recordAt] = zigzag60 },
		},
		"record too small": {
			wantErr: "but its fields take",
			damage:  func(b []byte) { b[recordAt] = zigzag10 },
		},
		"value too long": {
			wantErr: "lengths do not match the record size",
			damage:  func(b []byte) { b[valueLengthAt] = zigzag60 },
		},
		"endless varint": {
			wantErr: "lengths do not match the record size",
			damage:  func(b []byte) { copy(b[recordAt:], "\xff\xff\xff\xff\xff\xff") },
		},
		"negative header count": {
			wantErr: "invalid header count",
			damage:  func(b []byte) { b[headerCountAt] = zigzagMinus1 },
		},
		"header count too large": {
			wantErr: "invalid header count",
			damage:  func(b []byte) { b[headerCountAt] = zigzag60 },
		},
		"null header key": {
			wantErr: "invalid header key length",
			damage:  func(b []byte) { b[len(b)-lastHeaderSize] = zigzagMinus1 },
		},
		"unknown codec": {
			wantErr: "unknown compression codec",
			damage:  func(b []byte) { b[attributesAt+int16LowByte] = byte(undefinedCodec) },
		},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			data := sampleBatch()
			test.damage(data)
			b, err := record.ParseHeader(data)
			if err != nil {
				t.Fatal(err)
			}

			var it record.Iterator
			it.Start(&b, data)
			for it.Next() {
				// Read until the damage stops the iterator.
			}
			if !errorContains(it.Err(), test.wantErr) {
				t.Errorf("Err() = %v, want %q", it.Err(), test.wantErr)
			}
			if it.Next() {
				t.Error("Next() = true after an error, want false")
			}
			if !strings.HasPrefix(fmt.Sprint(it.Err()), "byte ") {
				t.Errorf("Err() = %v, want a byte position", it.Err())
			}
		})
	}
}

func TestControlKey(t *testing.T) {
	key := record.ControlKey(6)
	if !bytes.Equal(key, []byte{0, 0, 0, 6}) {
		t.Errorf("ControlKey(6) = %x, want 00000006", key)
	}
	if got := (&record.Record{Key: key}).ControlType(); got != 6 {
		t.Errorf("ControlType() = %d, want 6", got)
	}
	if got := (&record.Record{Key: key[:3]}).ControlType(); got != record.None {
		t.Errorf("ControlType() of a truncated key = %v, want record.None", got)
	}
}

// drawRecords returns random records with consecutive offsets.
func drawRecords(t *rapid.T) []record.Record {
	bytesOrNil := rapid.OneOf(rapid.Just[[]byte](nil), rapid.SliceOfN(rapid.Byte(), 0, 200))
	header := rapid.Custom(func(t *rapid.T) record.Header {
		return record.Header{Key: rapid.String().Draw(t, "key"), Value: bytesOrNil.Draw(t, "value")}
	})

	records := make([]record.Record, rapid.IntRange(0, 20).Draw(t, "records"))
	for i := range records {
		records[i] = record.Record{
			Attributes:     rapid.Int8().Draw(t, "attributes"),
			OffsetDelta:    int64(i),
			TimestampDelta: rapid.Int64().Draw(t, "delta"),
			Key:            bytesOrNil.Draw(t, "key"),
			Value:          bytesOrNil.Draw(t, "value"),
			Headers:        rapid.SliceOfN(header, 0, 3).Draw(t, "headers"),
		}
	}
	return records
}

// TestRoundTrip encodes random batches with every codec and reads them again.
func TestRoundTrip(t *testing.T) {
	allCodecs := append([]record.Compression{record.Uncompressed}, codecs...)

	rapid.Check(t, func(t *rapid.T) {
		offset := rapid.Int64().Draw(t, "offset")
		b := record.NewBatch(offset, rapid.Int32().Draw(t, "epoch"), rapid.Int64().Draw(t, "time"))
		b.Attributes = int16(rapid.SampledFrom(allCodecs).Draw(t, "codec"))
		records := drawRecords(t)

		// Surround the batch with other bytes, which AppendBatch and Parse must ignore.
		prefix := []byte("before")
		data := record.AppendBatch(prefix, b, records)[len(prefix):]
		batch, parsed, err := record.Parse(append(data, "after"...))
		if err != nil {
			t.Fatalf("Parse: %v", err)
		}
		if len(parsed) != len(data) {
			t.Fatalf("Parse returned %d bytes, want %d", len(parsed), len(data))
		}
		if err := record.CheckCRC(parsed); err != nil {
			t.Fatalf("CheckCRC: %v", err)
		}

		var it record.Iterator
		it.Start(&batch, parsed)
		for i := range records {
			if !it.Next() {
				t.Fatalf("Next() = false at record %d of %d: %v", i, len(records), it.Err())
			}
			want := formatRecord(&records[i])
			if got := formatRecord(it.Record()); got != want {
				t.Fatalf("record %d:\n got %s\nwant %s", i, got, want)
			}
		}
		if it.Next() {
			t.Fatalf("Next() = true after all %d records, want false", len(records))
		}
		if err := it.Err(); err != nil {
			t.Fatalf("Err() = %v after the last record, want nil", err)
		}
	})
}

// formatRecord formats all fields of a record, distinguishing null from empty.
func formatRecord(r *record.Record) string {
	text := fmt.Sprintf("%d %d %d %#v %#v", r.Attributes, r.TimestampDelta, r.OffsetDelta, r.Key, r.Value)
	for _, h := range r.Headers {
		text += fmt.Sprintf(" %q=%#v", h.Key, h.Value)
	}
	return text
}
