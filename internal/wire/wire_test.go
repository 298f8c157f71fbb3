package wire_test

import (
	"bytes"
	"encoding/binary"
	"errors"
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

// checkRoundTrip verifies that read returns any generated value that appendValue has encoded,
// and consumes exactly its encoding.
func checkRoundTrip[T comparable](
	t *testing.T, name string, values *rapid.Generator[T],
	appendValue func([]byte, T) []byte, read func(*wire.Reader) T,
) {
	t.Helper()
	t.Run(name, rapid.MakeCheck(func(t *rapid.T) {
		want := values.Draw(t, "value")
		encoded := appendValue(nil, want)

		// A second copy shows that the value can also be read in the middle of the input.
		input := appendValue(slices.Clone(encoded), want)
		r := wire.NewReader(input)
		for range 2 {
			if got := read(&r); got != want {
				t.Fatalf("value read from %x = %v, want %v", encoded, got, want)
			}
		}
		checkFullyRead(t, &r, input)
	}))
}

func TestFixedSizeValuesRoundTrip(t *testing.T) {
	checkRoundTrip(t, "Bool", rapid.Bool(), wire.AppendBool, (*wire.Reader).Bool)
	checkRoundTrip(t, "Int8", rapid.Int8(), wire.AppendInt8, (*wire.Reader).Int8)
	checkRoundTrip(t, "Int16", rapid.Int16(), wire.AppendInt16, (*wire.Reader).Int16)
	checkRoundTrip(t, "Uint16", rapid.Uint16(), wire.AppendUint16, (*wire.Reader).Uint16)
	checkRoundTrip(t, "Int32", rapid.Int32(), wire.AppendInt32, (*wire.Reader).Int32)
	checkRoundTrip(t, "Uint32", rapid.Uint32(), binary.BigEndian.AppendUint32, (*wire.Reader).Uint32)
	checkRoundTrip(t, "Int64", rapid.Int64(), wire.AppendInt64, (*wire.Reader).Int64)
	checkRoundTrip(t, "UUID", rapid.Make[[16]byte](), wire.AppendUUID, (*wire.Reader).UUID)

	// Compare the bits of floats, because == cannot distinguish 0 from -0.
	appendBits := func(dst []byte, bits uint64) []byte { return wire.AppendFloat64(dst, math.Float64frombits(bits)) }
	readBits := func(r *wire.Reader) uint64 { return math.Float64bits(r.Float64()) }
	checkRoundTrip(t, "Float64", rapid.Map(rapid.Float64(), math.Float64bits), appendBits, readBits)
}

func TestVarintsRoundTrip(t *testing.T) {
	appendVarint32 := func(dst []byte, v int32) []byte { return binary.AppendVarint(dst, int64(v)) }
	checkRoundTrip(t, "Uvarint", rapid.Uint32(), wire.AppendUvarint, (*wire.Reader).Uvarint)
	checkRoundTrip(t, "Varint", rapid.Int32(), appendVarint32, (*wire.Reader).Varint)
	checkRoundTrip(t, "Varlong", rapid.Int64(), binary.AppendVarint, (*wire.Reader).Varlong)
}

func TestCompactValuesRoundTrip(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		text := rapid.String().Draw(t, "text")
		raw := rapid.SliceOf(rapid.Byte()).Draw(t, "raw")
		nullable := ""
		valid := rapid.Bool().Draw(t, "valid")
		if valid {
			nullable = text
		}

		ints := rapid.SliceOf(rapid.Int32()).Draw(t, "ints")
		texts := rapid.SliceOf(rapid.String()).Draw(t, "texts")
		ids := rapid.SliceOf(rapid.Make[uuid]()).Draw(t, "ids")

		b := wire.AppendString(nil, text)
		b = wire.AppendNullString(b, nullable, valid)
		b = wire.AppendBytes(b, raw)
		b = wire.AppendArray(b, ints, wire.AppendInt32)
		b = wire.AppendArray(b, texts, wire.AppendString)
		b = wire.AppendArray(b, ids, wire.AppendUUID)

		// Read the input several times, because Reset reuses the memory of earlier arrays.
		const passes = 3
		r := wire.NewReader(nil)
		for range passes {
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
	// Each input has three length prefixes: for a string, an int32 array and a UUID array.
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

// lengthPrefix returns the prefix of a compact value with n bytes or elements.
func lengthPrefix(n int) string { return string(wire.AppendCount(nil, n)) }

func TestReaderKeepsFirstError(t *testing.T) {
	overlongStringPrefix := lengthPrefix(math.MaxInt16 + 1)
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
			in:      lengthPrefix(4) + "abc",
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
			in:      lengthPrefix(math.MaxInt32 - 1),
			read:    func(r *wire.Reader) { r.Int32s("isr") },
			wantErr: "collection of 2147483646 elements, but only 0",
		},
		"nullable array count exceeds the input": {
			in:      lengthPrefix(126),
			read:    func(r *wire.Reader) { wire.NullUUIDs[uuid](r, "dirs") },
			wantErr: "(field dirs): collection of",
		},
		"truncated int32 array": {
			in:      lengthPrefix(2) + "abcdefg",
			read:    func(r *wire.Reader) { r.Int32s("isr") },
			wantErr: "needs 8 bytes, only 7",
		},
		"truncated UUID array": {
			in:      lengthPrefix(1) + "abcdefg",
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

func TestExtendReusesElement(t *testing.T) {
	element := []int{1, 2, 3}
	lists := wire.Extend([][]int(nil))
	lists[0] = element

	reused := wire.Extend(lists[:0])
	if got := cap(reused[0]); got < len(element) {
		t.Errorf("capacity of the reused element = %d, want at least %d", got, len(element))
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
