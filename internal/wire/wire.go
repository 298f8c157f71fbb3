// Package wire reads and writes the primitive encodings of Kafka's binary formats:
// big-endian integers, varints, UUIDs, tagged fields, and compact strings, bytes and arrays.
// A compact value starts with its length plus one as an unsigned varint, where zero means
// null (KIP-482).
//
// A [Reader] is a cursor over a byte slice. The strings and byte slices that it returns alias
// its input. It keeps the first error and returns zero values afterwards, so a decoder can
// read all fields and then check [Reader.Err] once. Lengths and counts are checked against
// the remaining input before any allocation, so memory use is proportional to the input.
//
// The Append functions encode a value at the end of a byte slice and return the result.
package wire

import (
	"encoding/binary"
	"fmt"
	"math"
	"unsafe"
)

// Message formats for [Reader.Fail].
const (
	UnexpectedNull = "null, where null is not allowed"
	LargeCount     = "collection of %d elements, but only %d bytes are left"
	tooShort       = "needs %d bytes, only %d are left"
)

// Each byte of a varint holds 7 bits of the value, starting with the least significant.
const (
	payloadBits     = 7
	payloadMask     = 0x7f
	continuationBit = 0x80 // set in every byte except the last
)

// Reader decodes values from a byte slice and keeps the first error. Its results alias its
// input. The zero value has no input.
type Reader struct {
	buf []byte
	pos int
	err error

	version    int16 // version of the data; see SetVersion
	maxVersion int16 // highest version in the schema

	unknownTags []uint32 // see UnknownTags
	elements    int      // the number of array elements and tagged fields since the last Reset

	// The arrays returned since the last Reset are parts of these buffers, which avoids an
	// allocation per array. Their size settles at about twice what the largest input needs.
	ints    []int32
	uuids   [][16]byte
	strings []string
}

// NewReader returns a reader at the start of buf.
func NewReader(buf []byte) Reader { return Reader{buf: buf} }

// Reset moves the reader to the start of buf and clears its error. It invalidates the
// arrays that the reader has returned.
func (r *Reader) Reset(buf []byte) {
	r.buf = buf
	r.pos = 0
	r.err = nil
	r.elements = 0
	r.unknownTags = r.unknownTags[:0]
	r.ints = r.ints[:0]
	r.uuids = r.uuids[:0]
	r.strings = r.strings[:0]
}

// Err returns the first error, or nil. The message includes the byte position of the value
// and, if known, the name of the field.
func (r *Reader) Err() error { return r.err }

// Failed reports whether a read has failed.
func (r *Reader) Failed() bool { return r.err != nil }

// Pos returns the position of the next byte to be read, from the start of the input.
func (r *Reader) Pos() int { return r.pos }

// Remaining returns the number of bytes left; 0 after a failure.
func (r *Reader) Remaining() int { return len(r.buf) - r.pos }

// Fail records an error that the caller detected in a field, unless there already is one.
func (r *Reader) Fail(field, format string, args ...any) { r.fail(r.pos, field, format, args...) }

// fail records an error unless there already is one. It moves to the end of the input, so
// that later reads fail without checking the error.
func (r *Reader) fail(pos int, field, format string, args ...any) {
	r.pos = len(r.buf)
	if r.err != nil {
		return
	}

	var fieldSuffix string
	if field != "" {
		fieldSuffix = " (field " + field + ")"
	}
	r.err = fmt.Errorf("byte %d%s: %w", pos, fieldSuffix, fmt.Errorf(format, args...))
}

// take consumes n bytes. It fails and returns nil if n is negative or too large.
func (r *Reader) take(n int, field string) []byte {
	// As an unsigned number, a negative n is too large, so one comparison covers both cases.
	if uint(n) > uint(len(r.buf)-r.pos) {
		r.fail(r.pos, field, tooShort, n, r.Remaining())
		return nil
	}
	b := r.buf[r.pos : r.pos+n : r.pos+n]
	r.pos += n
	return b
}

// Bytes returns the next n bytes.
func (r *Reader) Bytes(n int) []byte { return r.take(n, "") }

// Peek returns the remaining bytes without consuming them.
func (r *Reader) Peek() []byte { return r.buf[r.pos:] }

// Skip consumes n bytes, which must not exceed the length of [Reader.Peek].
func (r *Reader) Skip(n int) { r.pos += n }

// Rest consumes and returns the remaining bytes.
func (r *Reader) Rest() []byte { return r.take(r.Remaining(), "") }

// zeros supplies the value of fixed-size reads after an error.
var zeros [16]byte

// takeOrZeros is like take, but returns zeros on failure. The size must not exceed 16.
func (r *Reader) takeOrZeros(n int) []byte {
	if b := r.take(n, ""); b != nil {
		return b
	}
	return zeros[:n]
}

// Int8 reads one byte.
func (r *Reader) Int8() int8 { return int8(r.takeOrZeros(1)[0]) }

// Bool reads one byte. As in Kafka, any value other than 0 is true.
func (r *Reader) Bool() bool { return r.Int8() != 0 }

// Int16 reads two bytes.
func (r *Reader) Int16() int16 { return int16(r.Uint16()) }

// Uint16 reads two bytes.
func (r *Reader) Uint16() uint16 { return binary.BigEndian.Uint16(r.takeOrZeros(2)) }

// Int32 reads four bytes.
func (r *Reader) Int32() int32 { return int32(r.Uint32()) }

// Uint32 reads four bytes.
func (r *Reader) Uint32() uint32 { return binary.BigEndian.Uint32(r.takeOrZeros(4)) }

// Int64 reads eight bytes.
func (r *Reader) Int64() int64 { return int64(binary.BigEndian.Uint64(r.takeOrZeros(8))) }

// Float64 reads eight bytes as an IEEE 754 double.
func (r *Reader) Float64() float64 { return math.Float64frombits(uint64(r.Int64())) }

// UUID reads sixteen bytes.
func (r *Reader) UUID() [16]byte { return [16]byte(r.takeOrZeros(16)) }

// Uvarint reads an unsigned varint of at most 5 bytes. Like Kafka, it discards the bits that
// do not fit in 32 bits (ByteUtils.readUnsignedVarint).
func (r *Reader) Uvarint() uint32 {
	// Most varints have a single byte.
	if r.pos < len(r.buf) {
		if b := r.buf[r.pos]; b < continuationBit {
			r.pos++
			return uint32(b)
		}
	}
	return uint32(r.varint(binary.MaxVarintLen32))
}

// varint reads an unsigned varint of at most maxBytes bytes.
func (r *Reader) varint(maxBytes int) uint64 {
	start := r.pos
	var v uint64
	for n := range maxBytes {
		if r.pos >= len(r.buf) {
			r.fail(start, "", tooShort, n+1, n)
			return 0
		}
		b := r.buf[r.pos]
		r.pos++
		v |= uint64(b&payloadMask) << (payloadBits * n)
		if b < continuationBit {
			return v
		}
	}

	r.fail(start, "", "variable-length integer runs past %d bytes", maxBytes)
	return 0
}

// Varint reads a variable-length 32-bit integer in zigzag encoding, which stores 0, -1, 1,
// -2, ... as 0, 1, 2, 3, ...
func (r *Reader) Varint() int32 {
	u := r.Uvarint()
	return int32(u>>1) ^ -int32(u&1)
}

// Varlong reads a zigzag variable-length 64-bit integer of at most 10 bytes.
func (r *Reader) Varlong() int64 {
	u := r.varint(binary.MaxVarintLen64)
	return int64(u>>1) ^ -int64(u&1)
}

// AliasString returns a string that shares the memory of b. The bytes must not be modified
// while the string is in use.
func AliasString(b []byte) string { return unsafe.String(unsafe.SliceData(b), len(b)) }
