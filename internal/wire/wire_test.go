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

// TestPrimitives round-trips every fixed-size type and varint.
func TestPrimitives(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		i8 := rapid.Int8().Draw(t, "i8")
		i16 := rapid.Int16().Draw(t, "i16")
		u16 := rapid.Uint16().Draw(t, "u16")
		i32 := rapid.Int32().Draw(t, "i32")
		u32 := rapid.Uint32().Draw(t, "u32")
		i64 := rapid.Int64().Draw(t, "i64")
		f := rapid.Float64().Draw(t, "f")
		yes := rapid.Bool().Draw(t, "bool")
		id := uuid(rapid.SliceOfN(rapid.Byte(), 16, 16).Draw(t, "uuid"))

		b := wire.AppendInt8(nil, i8)
		b = wire.AppendInt16(b, i16)
		b = wire.AppendUint16(b, u16)
		b = wire.AppendInt32(b, i32)
		b = binary.BigEndian.AppendUint32(b, u32)
		b = wire.AppendInt64(b, i64)
		b = wire.AppendFloat64(b, f)
		b = wire.AppendBool(b, yes)
		b = wire.AppendUUID(b, id)
		b = wire.AppendUvarint(b, u32)
		b = binary.AppendVarint(b, int64(i32))
		b = binary.AppendVarint(b, i64)

		r := wire.NewReader(b)
		got := fmt.Sprint(r.Int8(), r.Int16(), r.Uint16(), r.Int32(), r.Uint32(), r.Int64(), r.Float64(),
			r.Bool(), r.UUID(), r.Uvarint(), r.Varint(), r.Varlong())
		if want := fmt.Sprint(i8, i16, u16, i32, u32, i64, f, yes, id, u32, i32, i64); got != want {
			t.Fatalf("got %s\nwant %s", got, want)
		}
		if r.Err() != nil || r.Remaining() != 0 || r.Pos() != len(b) {
			t.Fatalf("Err() = %v with %d bytes left, want nil and 0", r.Err(), r.Remaining())
		}
	})
}

// TestCompact round-trips every length-prefixed type, reusing the reader.
func TestCompact(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		text := rapid.String().Draw(t, "text")
		raw := rapid.SliceOf(rapid.Byte()).Draw(t, "raw")
		null := ""
		valid := rapid.Bool().Draw(t, "valid")
		if valid {
			null = text
		}

		ints := rapid.SliceOf(rapid.Int32()).Draw(t, "ints")
		texts := rapid.SliceOf(rapid.StringN(0, 9, -1)).Draw(t, "texts")
		ids := make([]uuid, rapid.IntRange(0, 5).Draw(t, "ids"))

		b := wire.AppendString(nil, text)
		b = wire.AppendNullString(b, null, valid)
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
			if got, ok := r.CompactNullString("null"); got != null || ok != valid {
				t.Fatalf("CompactNullString = %q, %t; want %q, %t", got, ok, null, valid)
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

			if r.Err() != nil || r.Remaining() != 0 {
				t.Fatalf("Err() = %v with %d bytes left, want nil and 0", r.Err(), r.Remaining())
			}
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
	long := wire.AppendUvarint(nil, math.MaxInt16+2)
	tests := map[string]struct {
		in   string
		read func(*wire.Reader)
		text string
	}{
		"int32": {
			in:   "abc",
			read: func(r *wire.Reader) { r.Int32() },
			text: "byte 0: needs 4 bytes, only 3 are left",
		},
		"bool": {
			in:   "",
			read: func(r *wire.Reader) { r.Bool() },
			text: "byte 0: needs 1 bytes",
		},
		"uuid": {
			in: "abc",
			read: func(r *wire.Reader) {
				r.Int8()
				r.UUID()
			},
			text: "byte 1: needs 16 bytes, only 2 are left",
		},
		"bytes -1": {
			in:   "abc",
			read: func(r *wire.Reader) { r.Bytes(-1) },
			text: "byte 0: needs",
		},

		"uvarint cut": {
			in:   "\xff\xff",
			read: func(r *wire.Reader) { r.Uvarint() },
			text: "byte 0: needs 3 bytes, only 2",
		},
		"uvarint long": {
			in:   "\xff\xff\xff\xff\xff\x01",
			read: func(r *wire.Reader) { r.Uvarint() },
			text: "runs past 5 bytes",
		},
		"varlong cut": {
			in:   "\xff",
			read: func(r *wire.Reader) { r.Varlong() },
			text: "byte 0: needs",
		},
		"varlong long": {
			in:   strings.Repeat("\xff", 11),
			read: func(r *wire.Reader) { r.Varlong() },
			text: "runs past 10 bytes",
		},

		"null string": {
			in:   "\x00",
			read: func(r *wire.Reader) { r.CompactString("name") },
			text: "byte 0 (field name): null, where",
		},
		"null bytes": {
			in:   "\x00",
			read: func(r *wire.Reader) { r.CompactBytes("salt") },
			text: "(field salt): null",
		},
		"null array": {
			in:   "\x00",
			read: func(r *wire.Reader) { r.Int32s("isr") },
			text: "(field isr): null",
		},
		"null strings": {
			in:   "\x00",
			read: func(r *wire.Reader) { r.Strings("renewers") },
			text: "(field renewers): null",
		},

		"short string": {
			in:   "\x05abc",
			read: func(r *wire.Reader) { r.CompactString("name") },
			text: "byte 1 (field name): needs 4 bytes, only 3",
		},
		"long string": {
			in:   string(long),
			read: func(r *wire.Reader) { r.CompactString("name") },
			text: "string of 32768 bytes",
		},
		"long null": {
			in:   string(long),
			read: func(r *wire.Reader) { r.CompactNullString("rack") },
			text: "(field rack): string of",
		},
		"hostile count": {
			in:   "\xff\xff\xff\xff\x07",
			read: func(r *wire.Reader) { r.Int32s("isr") },
			text: "collection of 2147483646 elements, but only 0",
		},
		"count of null": {
			in:   "\x7f",
			read: func(r *wire.Reader) { wire.NullUUIDs[uuid](r, "dirs") },
			text: "(field dirs): collection of",
		},
		"ints too many": {
			in:   "\x03abcdefg",
			read: func(r *wire.Reader) { r.Int32s("isr") },
			text: "needs 8 bytes, only 7",
		},
		"uuids too many": {
			in:   "\x02abcdefg",
			read: func(r *wire.Reader) { wire.UUIDs[uuid](r, "dirs") },
			text: "needs 16 bytes, only 7",
		},

		"tag too long": {
			in:   "abc",
			read: func(r *wire.Reader) { r.UnknownTag(1, 4) },
			text: "needs 4 bytes, only 3",
		},
		"tag of later": {
			in: "abc",
			read: func(r *wire.Reader) {
				r.SetVersion(0, 2)
				r.EarlyTag(7, "x")
			},
			text: "tagged field 7 does not exist in version 0",
		},
		"version of later": {
			in: "abc",
			read: func(r *wire.Reader) {
				r.SetVersion(3, 2)
				r.CheckStruct("x")
			},
			text: "not defined at version 3",
		},
	}

	for name, c := range tests {
		t.Run(name, func(t *testing.T) {
			r := wire.NewReader([]byte(c.in))
			c.read(&r)
			e := r.Err()
			if e == nil || !strings.Contains(e.Error(), c.text) {
				t.Errorf("reading %q: error = %v, want %q", c.in, e, c.text)
				return
			}

			checkReadsZeroValues(t, &r)
			if !errors.Is(r.Err(), e) {
				t.Errorf("Err() after further reads = %v, want the first error %v", r.Err(), e)
			}
		})
	}
}

func TestTags(t *testing.T) {
	r := wire.NewReader([]byte("valuerest"))
	r.SetVersion(1, 2)
	r.CheckStruct("x")
	if r.Failed() {
		t.Error(r.Err())
	}

	tags := []wire.Tag{{Number: 2, Data: []byte("two")}, r.UnknownTag(9, 5)}
	if len(tags) != 2 || string(tags[1].Data) != "value" || string(r.Rest()) != "rest" {
		t.Errorf("UnknownTag(9, 5) = %q, want the first 5 bytes and no more", tags[1].Data)
	}

	got, rest := wire.AppendTag(nil, 5, tags)
	got = wire.AppendTags(append(got, "known"...), rest)
	if want := "\x02\x03two\x05known\x09\x05value"; string(got) != want {
		t.Errorf("encoded tags = %q, want %q", got, want)
	}

	negative := wire.NewReader([]byte("\xff\xff\xff\xff\x0f"))
	if n := negative.TagCount(); n != 0 {
		t.Errorf("TagCount of -1 = %d, want 0", n)
	}
}

func TestInsertSize(t *testing.T) {
	for _, n := range []int{0, 1, 127, 128, 16384} {
		body := strings.Repeat("x", n)
		got := wire.InsertSize([]byte("before"+body), len("before"))
		if want := string(wire.AppendUvarint([]byte("before"), uint32(n))) + body; string(got) != want {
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
	buf := binary.AppendVarint(wire.AppendString(wire.AppendInt32(nil, 7), "metadata.version"), 1<<40)
	var r wire.Reader
	for b.Loop() {
		r.Reset(buf)
		if r.Int32() != 7 || r.CompactString("s") == "" || r.Varlong() == 0 {
			b.Fatal(r.Err())
		}
	}
}
