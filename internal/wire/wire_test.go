package wire_test

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"reflect"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/kraftctl/kraftctl/internal/wire"
)

// uuid is a named UUID type, like the one that kraft/metadata uses.
type uuid [16]byte

// checkFullyRead verifies that r has read all of its input without an error.
func checkFullyRead(t *rapid.T, r *wire.Reader, input []byte) {
	t.Helper()
	if err := r.Err(); err != nil {
		t.Fatalf("reading %x: %v", input, err)
	}
	if got := r.Remaining(); got != 0 {
		t.Fatalf("Remaining() after reading %x = %d, want 0", input, got)
	}
	if got := r.Pos(); got != len(input) {
		t.Fatalf("Pos() after reading %x = %d, want %d", input, got, len(input))
	}
}

// TestPrimitives round-trips every fixed-size type and varint.
func TestPrimitives(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		i8 := rapid.Int8().Draw(t, "i8")
		i16 := rapid.Int16().Draw(t, "i16")
		u16 := rapid.Uint16().Draw(t, "u16")
		i32 := rapid.Int32().Draw(t, "i32")
		u32 := rapid.Uint32().Draw(t, "u32")
		i64 := rapid.Int64().Draw(t, "i64")
		f64 := rapid.Float64().Draw(t, "f64")
		flag := rapid.Bool().Draw(t, "bool")
		id := uuid(rapid.SliceOfN(rapid.Byte(), 16, 16).Draw(t, "uuid"))

		b := wire.AppendInt8(nil, i8)
		b = wire.AppendInt16(b, i16)
		b = wire.AppendUint16(b, u16)
		b = wire.AppendInt32(b, i32)
		b = binary.BigEndian.AppendUint32(b, u32)
		b = wire.AppendInt64(b, i64)
		b = wire.AppendFloat64(b, f64)
		b = wire.AppendBool(b, flag)
		b = wire.AppendUUID(b, id)
		b = wire.AppendUvarint(b, u32)
		b = binary.AppendVarint(b, int64(i32))
		b = binary.AppendVarint(b, i64)

		r := wire.NewReader(b)
		got := []any{
			r.Int8(), r.Int16(), r.Uint16(), r.Int32(), r.Uint32(), r.Int64(),
			r.Float64(), r.Bool(), uuid(r.UUID()), r.Uvarint(), r.Varint(), r.Varlong(),
		}
		want := []any{
			i8, i16, u16, i32, u32, i64,
			f64, flag, id, u32, i32, i64,
		}
		if fmt.Sprint(got) != fmt.Sprint(want) {
			t.Fatalf("values read from %x = %v, want %v", b, got, want)
		}
		checkFullyRead(t, &r, b)
	})
}

// TestCompact round-trips every length-prefixed type, reusing the reader.
func TestCompact(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		text := rapid.String().Draw(t, "text")
		raw := rapid.SliceOf(rapid.Byte()).Draw(t, "raw")
		nullable := ""
		valid := rapid.Bool().Draw(t, "valid")
		if valid {
			nullable = text
		}

		ints := rapid.SliceOf(rapid.Int32()).Draw(t, "ints")
		texts := rapid.SliceOf(rapid.StringN(0, 9, -1)).Draw(t, "texts")
		ids := make([]uuid, rapid.IntRange(0, 5).Draw(t, "ids"))

		b := wire.AppendString(nil, text)
		b = wire.AppendNullString(b, nullable, valid)
		b = wire.AppendBytes(b, raw)
		b = wire.AppendArray(b, ints, wire.AppendInt32)
		b = wire.AppendArray(b, texts, wire.AppendString)
		b = wire.AppendArray(b, ids, wire.AppendUUID)

		r := wire.NewReader(nil)
		for range 3 {
			r.Reset(b)
			if got := r.CompactString("text"); got != text {
				t.Fatalf("CompactString = %q, want %q", got, text)
			}
			if got, ok := r.CompactNullString("nullable"); got != nullable || ok != valid {
				t.Fatalf("CompactNullString = %q, %t; want %q, %t", got, ok, nullable, valid)
			}
			if got := r.CompactBytes("raw"); !bytes.Equal(got, raw) {
				t.Fatalf("CompactBytes = %v, want %v", got, raw)
			}
			if got := r.Int32s("ints"); !slices.Equal(got, ints) {
				t.Fatalf("Int32s = %v, want %v", got, ints)
			}
			if got := r.Strings("texts"); !slices.Equal(got, texts) {
				t.Fatalf("Strings = %q, want %q", got, texts)
			}
			if got := wire.UUIDs[uuid](&r, "ids"); !slices.Equal(got, ids) {
				t.Fatalf("UUIDs = %v, want %v", got, ids)
			}
			checkFullyRead(t, &r, b)
		}
	})
}

func TestNullDiffersFromEmpty(t *testing.T) {
	tests := []struct {
		name     string
		input    []byte
		wantNull bool
	}{
		{name: "null", input: []byte{0, 0, 0}, wantNull: true},
		{name: "empty", input: []byte{1, 1, 1}, wantNull: false},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			r := wire.NewReader(test.input)
			if _, valid := r.CompactNullString("s"); valid == test.wantNull {
				t.Errorf("CompactNullString: valid = %t, want %t", valid, !test.wantNull)
			}

			if got := r.NullInt32s("i"); (got == nil) != test.wantNull {
				t.Errorf("NullInt32s = %#v, want nil: %t", got, test.wantNull)
			}
			if got := wire.NullUUIDs[uuid](&r, "u"); (got == nil) != test.wantNull {
				t.Errorf("NullUUIDs = %#v, want nil: %t", got, test.wantNull)
			}
			if err := r.Err(); err != nil {
				t.Error(err)
			}
		})
	}
}

// checkReadsZeroValues verifies that a failed reader returns only zero values.
func checkReadsZeroValues(t *testing.T, r *wire.Reader) {
	t.Helper()
	results := map[string]any{
		"Int64":         r.Int64(),
		"CompactString": r.CompactString("later"),
		"Varint":        r.Varint(),
		"Varlong":       r.Varlong(),
		"UUID":          r.UUID(),
		"Int32s":        r.Int32s("later"),
		"Strings":       r.Strings("later"),
		"UUIDs":         wire.UUIDs[uuid](r, "later"),
		"Remaining":     r.Remaining(),
	}

	for method, got := range results {
		if !reflect.ValueOf(got).IsZero() {
			t.Errorf("%s after an error = %#v, want the zero value", method, got)
		}
	}
	if !r.Failed() {
		t.Error("Failed() = false after an error, want true")
	}
}

func TestFailures(t *testing.T) {
	overlongStringPrefix := string(wire.AppendCount(nil, math.MaxInt16+1))
	tests := map[string]struct {
		in      string
		read    func(*wire.Reader)
		wantErr string // a part of the message
	}{
		"truncated int32": {
			in:      "abc",
			read:    func(r *wire.Reader) { r.Int32() },
			wantErr: "byte 0: needs 4 bytes, only 3 are left",
		},
		"missing bool": {
			in:      "",
			read:    func(r *wire.Reader) { r.Bool() },
			wantErr: "byte 0: needs 1 bytes",
		},
		"truncated UUID": {
			in: "abc",
			read: func(r *wire.Reader) {
				r.Int8()
				r.UUID()
			},
			wantErr: "byte 1: needs 16 bytes, only 2 are left",
		},
		"negative byte count": {
			in:      "abc",
			read:    func(r *wire.Reader) { r.Bytes(-1) },
			wantErr: "byte 0: needs",
		},

		"truncated uvarint": {
			in:      "\xff\xff",
			read:    func(r *wire.Reader) { r.Uvarint() },
			wantErr: "byte 0: needs 3 bytes, only 2",
		},
		"overlong uvarint": {
			in:      "\xff\xff\xff\xff\xff\x01",
			read:    func(r *wire.Reader) { r.Uvarint() },
			wantErr: "runs past 5 bytes",
		},
		"truncated varlong": {
			in:      "\xff",
			read:    func(r *wire.Reader) { r.Varlong() },
			wantErr: "byte 0: needs",
		},
		"overlong varlong": {
			in:      strings.Repeat("\xff", 11),
			read:    func(r *wire.Reader) { r.Varlong() },
			wantErr: "runs past 10 bytes",
		},

		"null string": {
			in:      "\x00",
			read:    func(r *wire.Reader) { r.CompactString("name") },
			wantErr: "byte 0 (field name): null, where",
		},
		"null bytes": {
			in:      "\x00",
			read:    func(r *wire.Reader) { r.CompactBytes("salt") },
			wantErr: "(field salt): null",
		},
		"null array": {
			in:      "\x00",
			read:    func(r *wire.Reader) { r.Int32s("isr") },
			wantErr: "(field isr): null",
		},
		"null strings": {
			in:      "\x00",
			read:    func(r *wire.Reader) { r.Strings("renewers") },
			wantErr: "(field renewers): null",
		},

		"truncated string": {
			in:      "\x05abc",
			read:    func(r *wire.Reader) { r.CompactString("name") },
			wantErr: "byte 1 (field name): needs 4 bytes, only 3",
		},
		"overlong string": {
			in:      overlongStringPrefix,
			read:    func(r *wire.Reader) { r.CompactString("name") },
			wantErr: "string of 32768 bytes",
		},
		"overlong nullable string": {
			in:      overlongStringPrefix,
			read:    func(r *wire.Reader) { r.CompactNullString("rack") },
			wantErr: "(field rack): string of",
		},
		"huge array count": {
			in:      "\xff\xff\xff\xff\x07",
			read:    func(r *wire.Reader) { r.Int32s("isr") },
			wantErr: "collection of 2147483646 elements, but only 0",
		},
		"nullable array count exceeds the input": {
			in:      "\x7f",
			read:    func(r *wire.Reader) { wire.NullUUIDs[uuid](r, "dirs") },
			wantErr: "(field dirs): collection of",
		},
		"truncated int32 array": {
			in:      "\x03abcdefg",
			read:    func(r *wire.Reader) { r.Int32s("isr") },
			wantErr: "needs 8 bytes, only 7",
		},
		"truncated UUID array": {
			in:      "\x02abcdefg",
			read:    func(r *wire.Reader) { wire.UUIDs[uuid](r, "dirs") },
			wantErr: "needs 16 bytes, only 7",
		},

		"truncated tagged field": {
			in:      "abc",
			read:    func(r *wire.Reader) { r.UnknownTag(1, 4) },
			wantErr: "needs 4 bytes, only 3",
		},
		"tagged field of a later version": {
			in: "abc",
			read: func(r *wire.Reader) {
				r.SetVersion(0, 2)
				r.EarlyTag(7, "x")
			},
			wantErr: "tagged field 7 does not exist in version 0",
		},
		"structure of an unknown version": {
			in: "abc",
			read: func(r *wire.Reader) {
				r.SetVersion(3, 2)
				r.CheckStruct("x")
			},
			wantErr: "not defined at version 3",
		},
	}

	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			r := wire.NewReader([]byte(test.in))
			test.read(&r)
			firstErr := r.Err()
			if firstErr == nil || !strings.Contains(firstErr.Error(), test.wantErr) {
				t.Fatalf("reading %q: error = %v, want %q", test.in, firstErr, test.wantErr)
			}

			checkReadsZeroValues(t, &r)
			if !errors.Is(r.Err(), firstErr) {
				t.Errorf("Err() after further reads = %v, want the first error %v", r.Err(), firstErr)
			}
		})
	}
}

func TestCheckStructAcceptsKnownVersion(t *testing.T) {
	const version, maxVersion = 1, 2
	var r wire.Reader
	r.SetVersion(version, maxVersion)
	r.CheckStruct("x")
	if r.Failed() {
		t.Errorf("CheckStruct at version %d of %d: %v", version, maxVersion, r.Err())
	}
}

func TestUnknownTagReadsOnlyItsValue(t *testing.T) {
	r := wire.NewReader([]byte("value" + "rest"))
	want := wire.Tag{Number: 9, Data: []byte("value")}
	if got := r.UnknownTag(want.Number, uint32(len(want.Data))); !reflect.DeepEqual(got, want) {
		t.Errorf("UnknownTag() = %v, want %v", got, want)
	}
	if got := string(r.Rest()); got != "rest" {
		t.Errorf("Rest() = %q, want %q", got, "rest")
	}
}

func TestAppendTagKeepsAscendingOrder(t *testing.T) {
	unknown := []wire.Tag{{Number: 2, Data: []byte("two")}, {Number: 9, Data: []byte("value")}}
	got, remaining := wire.AppendTag(nil, 5, unknown)
	got = append(got, "known"...)
	got = wire.AppendTags(got, remaining)

	const want = "\x02\x03two" + "\x05known" + "\x09\x05value"
	if string(got) != want {
		t.Errorf("encoded tags = %q, want %q", got, want)
	}
}

func TestNegativeTagCountIsZero(t *testing.T) {
	r := wire.NewReader([]byte("\xff\xff\xff\xff\x0f")) // -1 as an int32
	if got := r.TagCount(); got != 0 {
		t.Errorf("TagCount() = %d, want 0", got)
	}
}

func TestInsertSize(t *testing.T) {
	for _, n := range []int{0, 1, 127, 128, 16384} {
		body := strings.Repeat("x", n)
		got := wire.InsertSize([]byte("before"+body), len("before"))
		want := "before" + string(wire.AppendUvarint(nil, uint32(n))) + body
		if string(got) != want {
			t.Errorf("InsertSize of %d bytes = %.20q, want %.20q", n, got, want)
		}
	}
}

func TestExtend(t *testing.T) {
	s := wire.Extend([][]int(nil))
	s[0] = append(s[0], 1, 2, 3)
	s = wire.Extend(s[:0])
	if cap(s[0]) < 3 {
		t.Errorf("capacity of the reused element = %d, want at least 3", cap(s[0]))
	}
}

func BenchmarkReader(b *testing.B) {
	buf := wire.AppendInt32(nil, 7)
	buf = wire.AppendString(buf, "metadata.version")
	buf = binary.AppendVarint(buf, 1<<40)

	var r wire.Reader
	for b.Loop() {
		r.Reset(buf)
		if got := r.Int32(); got != 7 {
			b.Fatalf("Int32() = %d, want 7", got)
		}
		if r.CompactString("name") == "" {
			b.Fatalf("CompactString() is empty: %v", r.Err())
		}
		if r.Varlong() == 0 {
			b.Fatalf("Varlong() = 0: %v", r.Err())
		}
	}
}
