package metadata_test

import (
	"math"
	"math/rand/v2"
	"reflect"

	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// randomFiller sets every field of a record to a random value.
type randomFiller struct{ *rand.Rand }

// newRandomFiller returns a randomFiller whose values are determined by the two seeds.
func newRandomFiller(seed1, seed2 uint64) randomFiller {
	return randomFiller{Rand: rand.New(rand.NewPCG(seed1, seed2))}
}

// trickyStrings are strings that are hard to print or to decode.
var trickyStrings = []string{
	// Valid UTF-8, including characters that JSON escapes.
	"", "foo", "__consumer_offsets", "naïve", "日本語", "😀", "a\"b\\c/d", "\x00\x01\b\t\n\f\r\x1f\x7f", "\u2028\u0085",
	// Invalid bytes, truncated characters, surrogates and overlong encodings.
	"\xff", "a\xc3", "\xc3(", "\xe2\x82", "\xe2\x82(", "\xed\xa0\x80x", "\xf0\x9f",
	"\xf0\x9f\x98", "\xf0\x9f\x98(", "\xf4\x90\x80\x80",
	"\xc0\x80", "\xe0\x80\x80", "\xf0\x80\x80\x80", "\xf8\x88\x80\x80\x80", "\xf5\x80\x80\x80",
	"\xed\xa0", "\xe0\xa0",
	// The replacement character itself.
	"\uFFFD",
}

// trickyDoubles are values at the edges of how Java prints them.
var trickyDoubles = []float64{
	0, math.Copysign(0, -1), 1, 7, -2.5, 0.1, 0.001, 0.0009999, 1e-5, 9999999, 1e7,
	12345678.9, 1.5e300, math.Inf(1), math.Inf(-1),
	math.NaN(), 1048576, 100, 1.0 / 3, 5e-324, math.MaxFloat64,
}

// record returns a random record of type t.
func (f randomFiller) record(t *metadata.Type) metadata.Record {
	rec := t.New()
	f.fill(reflect.ValueOf(rec).Elem())
	return rec
}

// fill sets the addressable value v at random. Nullable strings, integers and slices
// sometimes keep their defaults, because the encoding of a default can differ.
func (f randomFiller) fill(v reflect.Value) {
	switch x := v.Addr().Interface().(type) {
	case *metadata.UUID:
		for i := range x {
			x[i] = byte(f.Uint32())
		}
	case *metadata.NullString:
		if !f.oneIn(3) {
			*x = metadata.Str(f.text())
		}
	case *[]metadata.Tag:
		const unknownTagNumber = 100 // higher than any tag in the schemas
		if f.oneIn(3) {
			*x = append(*x, metadata.Tag{Number: unknownTagNumber, Data: f.bytes()})
		}
	case *[]byte:
		*x = f.bytes()
	default:
		f.fillKind(v)
	}
}

// fillKind implements fill for the types that need no special handling.
func (f randomFiller) fillKind(v reflect.Value) {
	switch v.Kind() {
	case reflect.Bool:
		v.SetBool(f.oneIn(2))
	case reflect.Int8, reflect.Int16, reflect.Int32, reflect.Int64:
		if !f.oneIn(4) {
			v.SetInt(f.integer(v.Type().Bits()))
		}
	case reflect.Uint16:
		v.SetUint(uint64(uint16(f.Uint32())))
	case reflect.Float64:
		v.SetFloat(trickyDoubles[f.IntN(len(trickyDoubles))])
	case reflect.String:
		v.SetString(f.text())
	case reflect.Slice:
		if f.oneIn(4) {
			return
		}

		const maxLength = 3
		n := f.IntN(maxLength + 1)
		v.Set(reflect.MakeSlice(v.Type(), n, n))
		for i := range n {
			f.fill(v.Index(i))
		}
	case reflect.Struct:
		for i := range v.NumField() {
			f.fill(v.Field(i))
		}
	}
}

// oneIn returns true with a probability of 1/n.
func (f randomFiller) oneIn(n int) bool { return f.IntN(n) == 0 }

// integer returns a signed number that fits in maxBits bits. Its width is random, so that
// small numbers are as likely as large ones.
func (f randomFiller) integer(maxBits int) int64 {
	value := int64(f.Uint64())
	bits := maxBits - f.IntN(maxBits)
	return value >> (64 - bits) // the arithmetic shift keeps the sign
}

// text returns the concatenation of one to three elements of trickyStrings.
func (f randomFiller) text() string {
	s := ""
	for range f.IntN(3) + 1 {
		s += trickyStrings[f.IntN(len(trickyStrings))]
	}
	return s
}

// bytes returns fewer than 20 random bytes.
func (f randomFiller) bytes() []byte {
	b := make([]byte, f.IntN(20))
	for i := range b {
		b[i] = byte(f.Uint32())
	}
	return b
}
