// Package wire reads and writes the primitive encodings that Kafka's binary formats are made of:
// big-endian integers, variable-length integers, "compact" strings, bytes and arrays (length plus one
// as an unsigned varint, zero for null; KIP-482), UUIDs, and tagged fields.
//
// Reading goes through [Reader], a cursor over a byte slice that never copies: strings and byte slices it
// returns alias its input. The first failure sticks; every later read returns zero values, so a decoder
// reads all its fields in a row and asks [Reader.Err] once. Lengths and counts are checked against the bytes
// that are left before anything is allocated, so hostile input costs no more memory than its own size
// times a small constant.
//
// Writing goes through append-style functions that extend a byte slice and return it.
package wire

import (
	"encoding/binary"
	"fmt"
	"math"
	"slices"
	"unsafe"
)

// What can be wrong with bytes, as messages for [Reader.Fail].
const (
	UnexpectedNull = "null, where null is not allowed"
	LargeCount     = "collection of %d elements, but only %d bytes are left"
	short          = "needs %d bytes, only %d are left"
)

// Reader is a cursor over bytes with a sticky error. What it returns aliases its input. The zero value reads nothing.
type Reader struct {
	buf []byte
	pos int
	err error
	// written and known are versions; see SetVersion.
	written, known int16
	// ints, ids and texts are the memory of the arrays that were returned since the last Reset. Their size settles at about twice what the
	// largest input needed.
	ints  []int32
	ids   [][16]byte
	texts []string
}

// NewReader returns a reader at the start of buf.
func NewReader(buf []byte) Reader { return Reader{buf: buf} }

// Reset points the reader at the start of buf and forgets any error. The arrays that it has returned become invalid.
func (r *Reader) Reset(buf []byte) {
	r.buf, r.pos, r.err = buf, 0, nil
	r.ints, r.ids, r.texts = r.ints[:0], r.ids[:0], r.texts[:0]
}

// Err returns the first failure, or nil. It says at which byte the value that failed begins, and its field if the reader knows it.
func (r *Reader) Err() error { return r.err }

// Failed reports whether a read has failed.
func (r *Reader) Failed() bool { return r.err != nil }

// Pos returns the position of the next byte to be read, from the start of the input.
func (r *Reader) Pos() int { return r.pos }

// Remaining returns the number of bytes left; 0 after a failure.
func (r *Reader) Remaining() int { return len(r.buf) - r.pos }

// fail keeps the first error and moves to the end, so that later reads fail without a check of their own.
func (r *Reader) fail(pos int, field, format string, args ...any) {
	if r.pos = len(r.buf); r.err != nil {
		return
	}
	if field != "" {
		field = " (field " + field + ")"
	}
	r.err = fmt.Errorf("byte %d%s: %w", pos, field, fmt.Errorf(format, args...))
}

func (r *Reader) take(n int, field string) []byte {
	if uint(n) > uint(len(r.buf)-r.pos) {
		r.fail(r.pos, field, short, n, r.Remaining())
		return nil
	}
	b := r.buf[r.pos : r.pos+n : r.pos+n]
	r.pos += n
	return b
}

// Bytes returns the next n bytes.
func (r *Reader) Bytes(n int) []byte { return r.take(n, "") }

// Ahead returns all bytes that are left, which stay to be read.
func (r *Reader) Ahead() []byte { return r.buf[r.pos:] }

// Skip passes over n bytes that [Reader.Ahead] showed.
func (r *Reader) Skip(n int) { r.pos += n }

// Rest returns all bytes that are left.
func (r *Reader) Rest() []byte { return r.take(r.Remaining(), "") }

// zeros is what is read after a failure.
var zeros [16]byte

func (r *Reader) next(n int) []byte {
	if b := r.take(n, ""); b != nil {
		return b
	}
	return zeros[:n]
}

// Int8 reads one byte.
func (r *Reader) Int8() int8 { return int8(r.next(1)[0]) }

// Bool reads one byte; anything but 0 is true, as in Kafka.
func (r *Reader) Bool() bool { return r.Int8() != 0 }

// Int16 reads two bytes.
func (r *Reader) Int16() int16 { return int16(r.Uint16()) }

// Uint16 reads two bytes.
func (r *Reader) Uint16() uint16 { return binary.BigEndian.Uint16(r.next(2)) }

// Int32 reads four bytes.
func (r *Reader) Int32() int32 { return int32(r.Uint32()) }

// Uint32 reads four bytes.
func (r *Reader) Uint32() uint32 { return binary.BigEndian.Uint32(r.next(4)) }

// Int64 reads eight bytes.
func (r *Reader) Int64() int64 { return int64(binary.BigEndian.Uint64(r.next(8))) }

// Float64 reads eight bytes as an IEEE 754 double.
func (r *Reader) Float64() float64 { return math.Float64frombits(uint64(r.Int64())) }

// UUID reads sixteen bytes.
func (r *Reader) UUID() [16]byte { return [16]byte(r.next(16)) }

// AliasString is b as a string that shares its memory.
func AliasString(b []byte) string { return unsafe.String(unsafe.SliceData(b), len(b)) }

// Fail records a failure of a field that only the caller can see, unless there was one before.
func (r *Reader) Fail(field, format string, args ...any) { r.fail(r.pos, field, format, args...) }

// Tag is a tagged field that the schema does not know, kept as it was read. It is an alias, so that a public package can spell the same type.
type Tag = struct {
	Number uint32 // identifies the field within its structure
	Data   []byte // its encoded value
}

// SetVersion lets the reader know at which version the structure was written, and up to which one its schema is known.
func (r *Reader) SetVersion(written, known int16) { r.written, r.known = written, known }

// CheckStruct fails when the version is beyond the known ones: Kafka reads a whole record of such a version as
// well as it can, but not the structures within it.
func (r *Reader) CheckStruct(field string) {
	if r.written > r.known {
		r.Fail(field, "structure is not defined at version %d", r.written)
	}
}

// EarlyTag fails because of a tagged field that is of later versions.
func (r *Reader) EarlyTag(number uint32, field string) {
	r.Fail(field, "tagged field %d does not exist in version %d", number, r.written)
}

// UnknownTag reads size bytes as the value of a field that the schema does not know.
func (r *Reader) UnknownTag(number, size uint32) Tag {
	return Tag{Number: number, Data: r.take(int(size), "tagged field")}
}

// AppendTags appends unknown fields.
func AppendTags(dst []byte, tags []Tag) []byte {
	for _, t := range tags {
		dst = append(AppendUvarint(AppendUvarint(dst, t.Number), uint32(len(t.Data))), t.Data...)
	}
	return dst
}

// AppendTag begins a field that is known, and returns the unknown ones that are left: fields are written in ascending order of their numbers.
func AppendTag(dst []byte, number uint32, unknown []Tag) ([]byte, []Tag) {
	for ; len(unknown) > 0 && unknown[0].Number < number; unknown = unknown[1:] {
		dst = AppendTags(dst, unknown[:1])
	}
	return AppendUvarint(dst, number), unknown
}

// InsertSize puts the size of what was appended to dst since mark, as an unsigned varint, before it.
func InsertSize(dst []byte, mark int) []byte {
	var size [binary.MaxVarintLen32]byte
	return slices.Insert(dst, mark, AppendUvarint(size[:0], uint32(len(dst)-mark))...)
}

// TagCount reads the number of tagged fields of a structure; a negative one counts as none, as in Kafka.
func (r *Reader) TagCount() int { return max(0, int(int32(r.Uvarint()))) }
