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
		Length:          int32(len(data) - 12),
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
	last := b.LastSequence()
	third := b.Sequence(&record.Record{OffsetDelta: 3})
	if last != -1 || third != -1 {
		t.Errorf("sequences without a producer = %d and %d, want -1", last, third)
	}

	b.BaseSequence = math.MaxInt32
	if got := b.Sequence(&record.Record{OffsetDelta: 1}); got != 0 {
		t.Errorf("sequence after MaxInt32 = %d, want 0", got)
	}
}

func TestAttributes(t *testing.T) {
	b := record.Batch{Attributes: 0x7F, BaseTimestamp: 7, MaxTimestamp: 9}
	if !b.Control() || !b.Transactional() || !b.LogAppendTime() {
		t.Errorf("attributes 0x7F: Control, Transactional, LogAppendTime = %t, %t, %t; want all true",
			b.Control(), b.Transactional(), b.LogAppendTime())
	}
	if horizon, ok := b.DeleteHorizon(); !ok || horizon != 7 {
		t.Errorf("DeleteHorizon() = %d, %t; want 7, true", horizon, ok)
	}
	if got := b.Timestamp(&record.Record{TimestampDelta: 5}); got != 9 {
		t.Errorf("Timestamp with log append time = %d, want 9", got)
	}
	if c := b.Compression(); c.Known() || c.String() != "unknown" {
		t.Errorf("codec 7: String() = %q, Known() = %t; want unknown", c, c.Known())
	}

	b.Attributes = record.ControlAttributes
	if !b.Control() || b.Transactional() || b.Compression() != record.Uncompressed {
		t.Errorf("ControlAttributes = %#x, want only the control bit", b.Attributes)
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
				b[16] = 1
				return b
			},
		},

		"length 48": {
			kind: "below the minimum",
			text: "byte 8: batch length 48",
			damage: func(b []byte) []byte {
				b[11] = 48
				return b
			},
		},
		"length -1": {
			kind: "below the minimum",
			text: "length -1",
			damage: func(b []byte) []byte {
				binary.BigEndian.PutUint32(b[8:], math.MaxUint32)
				return b
			},
		},
		"length 2^31": {
			kind: "batch is truncated",
			text: "expected 2147483659 bytes",
			damage: func(b []byte) []byte {
				binary.BigEndian.PutUint32(b[8:], math.MaxInt32)
				return b
			},
		},
	}

	for name, c := range tests {
		t.Run(name, func(t *testing.T) {
			_, _, err := record.Parse(c.damage(bytes.Clone(whole)))
			if !errorContains(err, c.kind) || !strings.Contains(err.Error(), c.text) {
				t.Errorf("Parse: error = %v, want %q and %q", err, c.kind, c.text)
			}
		})
	}
	if _, err := record.ParseHeader(whole[:60]); !errorContains(err, "batch is truncated") {
		t.Errorf("ParseHeader of 60 bytes: error = %v, want a truncated batch", err)
	}
	if err := record.CheckCRC(whole[:60]); !errorContains(err, "batch is truncated") {
		t.Errorf("CheckCRC of 60 bytes: error = %v, want a truncated batch", err)
	}
}

func TestCRC(t *testing.T) {
	whole := sampleBatch()
	for i := 17; i < len(whole); i++ {
		whole[i] ^= 0x40
		if err := record.CheckCRC(whole); !errorContains(err, "CRC mismatch") {
			t.Errorf("bit flipped in byte %d: error = %v, want a CRC mismatch", i, err)
		}

		whole[i] ^= 0x40
	}

	for _, outside := range []int{0, 11, 12, 16} {
		whole[outside] ^= 0x40
		if err := record.CheckCRC(whole); err != nil {
			t.Errorf("bit flipped in byte %d, outside the CRC: error = %v, want nil", outside, err)
		}

		whole[outside] ^= 0x40
	}
}

func TestIteratorDamage(t *testing.T) {
	const first = record.HeaderSize
	tests := map[string]struct {
		kind   string
		damage func(b []byte)
	}{
		"count too large": {
			kind:   "batch ends after",
			damage: func(b []byte) { b[60] = 3 },
		},
		"count too small": {
			kind:   "left after the last record",
			damage: func(b []byte) { b[60] = 1 },
		},
		"count negative": {
			kind:   "record count -1",
			damage: func(b []byte) { copy(b[57:], "\xff\xff\xff\xff") },
		},
		"record too large": {
			kind:   "but only",
			damage: func(b []byte) { b[first] = 120 },
		},
		"record too small": {
			kind:   "but its fields take",
			damage: func(b []byte) { b[first] = 20 },
		},
		"value too long": {
			kind:   "lengths do not match the record size",
			damage: func(b []byte) { b[first+5] = 120 },
		},
		"varint endless": {
			kind:   "lengths do not match the record size",
			damage: func(b []byte) { copy(b[first:], "\xff\xff\xff\xff\xff\xff") },
		},
		"headers -1": {
			kind:   "invalid header count",
			damage: func(b []byte) { b[first+11] = 1 },
		},
		"headers 60": {
			kind:   "invalid header count",
			damage: func(b []byte) { b[first+11] = 120 },
		},
		"header key -1": {
			kind:   "invalid header key length",
			damage: func(b []byte) { b[len(b)-4] = 1 },
		},
		"codec 7": {
			kind:   "unknown compression codec",
			damage: func(b []byte) { b[22] = 7 },
		},
	}

	for name, c := range tests {
		t.Run(name, func(t *testing.T) {
			data := sampleBatch()
			c.damage(data)
			b, err := record.ParseHeader(data)
			if err != nil {
				t.Fatal(err)
			}

			var it record.Iterator
			it.Start(&b, data)
			for it.Next() {
			}
			if !errorContains(it.Err(), c.kind) {
				t.Errorf("Err() = %v, want %q", it.Err(), c.kind)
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
	if (&record.Record{Key: key[:3]}).ControlType() != record.None {
		t.Error("a key of three bytes was accepted")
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
		if err != nil || len(whole) != len(data) || record.CheckCRC(whole) != nil {
			t.Fatalf("Parse returned %d bytes, %v; want %d bytes with a valid CRC", len(whole), err, len(data))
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
		if it.Next() || it.Err() != nil {
			t.Fatalf("the batch does not end after %d records: Err() = %v", len(records), it.Err())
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
