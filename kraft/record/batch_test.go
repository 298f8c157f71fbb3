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

// errorContains reports whether err is not nil and its message contains text.
func errorContains(err error, text string) bool {
	return err != nil && strings.Contains(err.Error(), text)
}

// sampleBatch returns a valid batch of two records, the second with a key and a header.
func sampleBatch() []byte {
	return record.AppendBatch(nil, record.NewBatch(18, 4, 1700000000000), []record.Record{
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
		BaseOffset:      18,
		Length:          int32(len(data) - leaderEpochAt),
		LeaderEpoch:     4,
		Magic:           2,
		CRC:             b.CRC,
		LastOffsetDelta: 1,
		BaseTimestamp:   1700000000000,
		MaxTimestamp:    1700000000000,
		ProducerID:      -1,
		ProducerEpoch:   -1,
		BaseSequence:    -1,
		Count:           2,
	}
	if b != want {
		t.Errorf("got %+v\nwant %+v", b, want)
	}
	if got := b.LastSequence(); got != -1 {
		t.Errorf("LastSequence() without a producer = %v, want -1", got)
	}
	if got := b.Sequence(&record.Record{OffsetDelta: 3}); got != -1 {
		t.Errorf("Sequence() without a producer = %v, want -1", got)
	}

	b.BaseSequence = math.MaxInt32
	if got := b.Sequence(&record.Record{OffsetDelta: 1}); got != 0 {
		t.Errorf("sequence after MaxInt32 = %d, want 0", got)
	}
}

func TestAttributes(t *testing.T) {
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

	if horizon, ok := b.DeleteHorizon(); !ok || horizon != 7 {
		t.Errorf("DeleteHorizon() = %d, %t; want 7, true", horizon, ok)
	}
	if got := b.Timestamp(&record.Record{TimestampDelta: 5}); got != 9 {
		t.Errorf("Timestamp with log append time = %d, want 9", got)
	}
	if b.Compression().Known() {
		t.Errorf("Compression().Known() = true for %+v, want false", b)
	}
	if got := b.Compression().String(); got != "unknown" {
		t.Errorf("Compression().String() = %v, want unknown", got)
	}

	b.Attributes = record.ControlAttributes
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
	whole := sampleBatch()
	tests := map[string]struct {
		kind   string
		text   string
		damage func([]byte) []byte
	}{
		"empty": {
			kind:   "batch is truncated",
			text:   "expected 61 bytes, found 0",
			damage: func([]byte) []byte { return nil },
		},
		"cut off": {
			kind:   "batch is truncated",
			text:   "found 80",
			damage: func(b []byte) []byte { return b[:80] },
		},
		"magic 1": {
			kind: "invalid magic byte",
			text: "byte 16: invalid magic byte 1",
			damage: func(b []byte) []byte {
				b[magicAt] = 1
				return b
			},
		},

		"length 48": {
			kind: "below the minimum",
			text: "byte 8: batch length 48",
			damage: func(b []byte) []byte {
				b[lengthAt+3] = 48
				return b
			},
		},
		"length -1": {
			kind: "below the minimum",
			text: "length -1",
			damage: func(b []byte) []byte {
				binary.BigEndian.PutUint32(b[lengthAt:], math.MaxUint32)
				return b
			},
		},
		"length 2^31": {
			kind: "batch is truncated",
			text: "expected 2147483659 bytes",
			damage: func(b []byte) []byte {
				binary.BigEndian.PutUint32(b[lengthAt:], math.MaxInt32)
				return b
			},
		},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			_, _, err := record.Parse(test.damage(bytes.Clone(whole)))
			if !errorContains(err, test.kind) || !strings.Contains(err.Error(), test.text) {
				t.Errorf("Parse: error = %v, want %q and %q", err, test.kind, test.text)
			}
		})
	}
	if _, err := record.ParseHeader(whole[:record.HeaderSize-1]); !errorContains(err, "batch is truncated") {
		t.Errorf("ParseHeader of a partial header: error = %v, want a truncated batch", err)
	}
	if err := record.CheckCRC(whole[:record.HeaderSize-1]); !errorContains(err, "batch is truncated") {
		t.Errorf("CheckCRC of a partial header: error = %v, want a truncated batch", err)
	}
}

func TestCRC(t *testing.T) {
	whole := sampleBatch()
	for i := crcAt; i < len(whole); i++ {
		whole[i] ^= 0x40
		if err := record.CheckCRC(whole); !errorContains(err, "CRC mismatch") {
			t.Errorf("bit flipped in byte %d: error = %v, want a CRC mismatch", i, err)
		}

		whole[i] ^= 0x40
	}

	for _, outside := range []int{0, lengthAt + 3, leaderEpochAt, magicAt} {
		whole[outside] ^= 0x40
		if err := record.CheckCRC(whole); err != nil {
			t.Errorf("bit flipped in byte %d, outside the CRC: error = %v, want nil", outside, err)
		}

		whole[outside] ^= 0x40
	}
}

func TestIteratorDamage(t *testing.T) {
	// Positions in the first record of sampleBatch. Its lengths and counts are zigzag
	// varints, so the byte 1 means -1 and the byte 120 means 60.
	const (
		recordAt      = record.HeaderSize
		valueLengthAt = recordAt + 5
		headerCountAt = valueLengthAt + 1 + len("first")
	)
	tests := map[string]struct {
		kind   string
		damage func(b []byte)
	}{
		"count too large": {
			kind:   "batch ends after",
			damage: func(b []byte) { b[countAt+3] = 3 },
		},
		"count too small": {
			kind:   "left after the last record",
			damage: func(b []byte) { b[countAt+3] = 1 },
		},
		"count negative": {
			kind:   "record count -1",
			damage: func(b []byte) { copy(b[countAt:], "\xff\xff\xff\xff") },
		},
		"record too large": {
			kind:   "but only",
			damage: func(b []byte) { b[recordAt] = 120 },
		},
		"record too small": {
			kind:   "but its fields take",
			damage: func(b []byte) { b[recordAt] = 20 },
		},
		"value too long": {
			kind:   "lengths do not match the record size",
			damage: func(b []byte) { b[valueLengthAt] = 120 },
		},
		"varint endless": {
			kind:   "lengths do not match the record size",
			damage: func(b []byte) { copy(b[recordAt:], "\xff\xff\xff\xff\xff\xff") },
		},
		"headers -1": {
			kind:   "invalid header count",
			damage: func(b []byte) { b[headerCountAt] = 1 },
		},
		"headers 60": {
			kind:   "invalid header count",
			damage: func(b []byte) { b[headerCountAt] = 120 },
		},
		"header key -1": {
			kind:   "invalid header key length",
			damage: func(b []byte) { b[len(b)-4] = 1 },
		},
		"codec 7": {
			kind:   "unknown compression codec",
			damage: func(b []byte) { b[attributesAt+1] = 7 },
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
			}
			if !errorContains(it.Err(), test.kind) {
				t.Errorf("Err() = %v, want %q", it.Err(), test.kind)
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

// TestRoundTrip encodes random batches with every codec and reads them again.
func TestRoundTrip(t *testing.T) {
	bytesOrNil := rapid.Custom(func(t *rapid.T) []byte {
		if rapid.Bool().Draw(t, "null") {
			return nil
		}
		return rapid.SliceOfN(rapid.Byte(), 0, 200).Draw(t, "bytes")
	})
	header := rapid.Custom(func(t *rapid.T) record.Header {
		return record.Header{Key: rapid.String().Draw(t, "key"), Value: bytesOrNil.Draw(t, "value")}
	})
	rapid.Check(t, func(t *rapid.T) {
		offset := rapid.Int64().Draw(t, "offset")
		b := record.NewBatch(offset, rapid.Int32().Draw(t, "epoch"), rapid.Int64().Draw(t, "time"))
		b.Attributes = int16(rapid.SampledFrom([]record.Compression{0, 1, 2, 3, 4}).Draw(t, "codec"))
		var records []record.Record
		for i := range rapid.IntRange(0, 20).Draw(t, "records") {
			records = append(records, record.Record{
				Attributes:     rapid.Int8().Draw(t, "attributes"),
				OffsetDelta:    int64(i),
				TimestampDelta: rapid.Int64().Draw(t, "delta"),
				Key:            bytesOrNil.Draw(t, "key"),
				Value:          bytesOrNil.Draw(t, "value"),
				Headers:        rapid.SliceOfN(header, 0, 3).Draw(t, "headers"),
			})
		}

		prefix := []byte("before")
		data := record.AppendBatch(prefix, b, records)[len(prefix):]
		got, whole, err := record.Parse(append(data, "after"...))
		if err != nil {
			t.Fatalf("Parse: %v", err)
		}
		if len(whole) != len(data) {
			t.Fatalf("Parse returned %d bytes, want %d", len(whole), len(data))
		}
		if err := record.CheckCRC(whole); err != nil {
			t.Fatalf("CheckCRC: %v", err)
		}

		var it record.Iterator
		it.Start(&got, whole)
		for i := range records {
			if !it.Next() {
				t.Fatalf("record %d: %v", i, it.Err())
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
