package wire

import (
	"encoding/binary"
	"math"
	"unsafe"
)

// AppendInt8 appends one byte.
func AppendInt8(dst []byte, v int8) []byte { return append(dst, byte(v)) }

// AppendBool appends one byte, 1 or 0.
func AppendBool(dst []byte, v bool) []byte {
	if v {
		return append(dst, 1)
	}
	return append(dst, 0)
}

// AppendInt16 appends two bytes.
func AppendInt16(dst []byte, v int16) []byte { return binary.BigEndian.AppendUint16(dst, uint16(v)) }

// AppendUint16 appends two bytes.
func AppendUint16(dst []byte, v uint16) []byte { return binary.BigEndian.AppendUint16(dst, v) }

// AppendInt32 appends four bytes.
func AppendInt32(dst []byte, v int32) []byte { return binary.BigEndian.AppendUint32(dst, uint32(v)) }

// AppendInt64 appends eight bytes.
func AppendInt64(dst []byte, v int64) []byte { return binary.BigEndian.AppendUint64(dst, uint64(v)) }

// AppendFloat64 appends eight bytes, IEEE 754.
func AppendFloat64(dst []byte, v float64) []byte {
	return binary.BigEndian.AppendUint64(dst, math.Float64bits(v))
}

// AppendUUID appends sixteen bytes.
func AppendUUID[T ~[16]byte](dst []byte, u T) []byte { return append(dst, u[:]...) }

// Uvarint reads an unsigned variable-length integer of at most 5 bytes. Like Kafka it keeps the low 32 bits of what
// the fifth byte adds (ByteUtils.readUnsignedVarint).
func (r *Reader) Uvarint() uint32 {
	if r.pos < len(r.buf) {
		if b := r.buf[r.pos]; b < 0x80 {
			r.pos++
			return uint32(b)
		}
	}
	return uint32(r.varint(5))
}

// varint reads an unsigned variable-length integer of at most so many bytes.
func (r *Reader) varint(most int) uint64 {
	start := r.pos
	var v uint64
	for n := range most {
		if r.pos >= len(r.buf) {
			r.fail(start, "", short, n+1, n)
			return 0
		}
		b := r.buf[r.pos]
		r.pos++
		v |= uint64(b&0x7f) << (7 * n)
		if b < 0x80 {
			return v
		}
	}
	r.fail(start, "", "variable-length integer runs past %d bytes", most)
	return 0
}

// Varint reads a zigzag variable-length 32-bit integer.
func (r *Reader) Varint() int32 {
	u := r.Uvarint()
	return int32(u>>1) ^ -int32(u&1)
}

// Varlong reads a zigzag variable-length 64-bit integer of at most 10 bytes.
func (r *Reader) Varlong() int64 {
	u := r.varint(10)
	return int64(u>>1) ^ -int64(u&1)
}

// AppendUvarint appends an unsigned variable-length integer.
func AppendUvarint(dst []byte, v uint32) []byte { return binary.AppendUvarint(dst, uint64(v)) }

// carve cuts n elements off the unused end of slab. A slab too small is left to the slices already cut from it
// and replaced by a larger one. The cut is never nil, which would be a null array.
func carve[T any](slab []T, n int) (rest, cut []T) {
	if slab == nil || cap(slab)-len(slab) < n {
		slab = make([]T, 0, max(2*cap(slab), 2*n, 16))
	}
	end := len(slab) + n
	return slab[:end], slab[len(slab):end:end]
}

// Extend lengthens s by one element, keeping what an earlier use of the same memory left there, so that its own
// slices can be reused.
func Extend[T any](s []T) []T {
	if len(s) < cap(s) {
		return s[:len(s)+1]
	}
	var zero T
	return append(s, zero)
}

// compactLen reads a compact length or count; negative is null.
func (r *Reader) compactLen() int { return int(int32(r.Uvarint() - 1)) }

// CompactString reads a string that cannot be null. field is named in the error.
func (r *Reader) CompactString(field string) string {
	pos := r.pos
	s, valid := r.CompactNullString(field)
	if !valid {
		r.fail(pos, field, UnexpectedNull) // unless it has failed already
	}
	return s
}

// CompactNullString reads a string that may be null; valid is false for null.
func (r *Reader) CompactNullString(field string) (s string, valid bool) {
	pos := r.pos
	n := r.compactLen()
	if n < 0 {
		return "", false
	}
	if n > math.MaxInt16 {
		r.fail(pos, field, "string of %d bytes, at most 32767 are allowed", n)
		return "", false
	}
	s = AliasString(r.take(n, field))
	return s, r.err == nil
}

// CompactBytes reads bytes that cannot be null; never nil unless it fails.
func (r *Reader) CompactBytes(field string) []byte {
	pos := r.pos
	n := r.compactLen()
	if n < 0 {
		r.fail(pos, field, UnexpectedNull)
		return nil
	}
	return r.take(n, field)
}

// Count reads the element count of an array that cannot be null.
func (r *Reader) Count(field string) int {
	pos := r.pos
	n := r.NullCount(field)
	if n < 0 {
		r.fail(pos, field, UnexpectedNull)
	}
	return max(n, 0)
}

// NullCount reads the element count of an array that may be null; -1 is null. It refuses counts that the bytes left cannot hold: every element
// takes a byte at least.
func (r *Reader) NullCount(field string) int {
	pos := r.pos
	n := r.compactLen()
	if n > r.Remaining() {
		r.fail(pos, field, LargeCount, n, r.Remaining())
		return 0
	}
	return max(n, -1)
}

// Int32s reads an array that cannot be null.
func (r *Reader) Int32s(field string) []int32 { return r.int32s(r.Count(field), field) }

// NullInt32s reads an array that may be null: nil.
func (r *Reader) NullInt32s(field string) []int32 { return r.int32s(r.NullCount(field), field) }

func (r *Reader) int32s(n int, field string) []int32 {
	if n < 0 || r.err != nil {
		return nil
	}
	b := r.take(4*n, field)
	if b == nil {
		return nil
	}
	var s []int32
	r.ints, s = carve(r.ints, n)
	for i := range s {
		s[i] = int32(binary.BigEndian.Uint32(b))
		b = b[4:]
	}
	return s
}

// UUIDs reads an array of 16-byte identifiers that cannot be null.
func UUIDs[T ~[16]byte](r *Reader, field string) []T { return uuids[T](r, r.Count(field), field) }

// NullUUIDs reads an array of 16-byte identifiers that may be null: nil.
func NullUUIDs[T ~[16]byte](r *Reader, field string) []T {
	return uuids[T](r, r.NullCount(field), field)
}

func uuids[T ~[16]byte](r *Reader, n int, field string) []T {
	if n < 0 || r.err != nil {
		return nil
	}
	b := r.take(16*n, field)
	if b == nil {
		return nil
	}
	var s [][16]byte
	r.ids, s = carve(r.ids, n)
	for i := range s {
		s[i] = [16]byte(b[16*i:])
	}
	return unsafe.Slice((*T)(unsafe.Pointer(unsafe.SliceData(s))), n) // T is [16]byte by another name
}

// Strings reads an array of strings; neither it nor they can be null.
func (r *Reader) Strings(field string) []string {
	n := r.Count(field)
	if r.err != nil {
		return nil
	}
	var s []string
	r.texts, s = carve(r.texts, n)
	for i := range s {
		s[i] = r.CompactString(field)
	}
	return s
}

// AppendString appends a compact string.
func AppendString(dst []byte, s string) []byte {
	return append(AppendUvarint(dst, uint32(len(s))+1), s...)
}

// AppendNullString appends a compact string, or null unless valid.
func AppendNullString(dst []byte, s string, valid bool) []byte {
	if !valid {
		return append(dst, 0)
	}
	return AppendString(dst, s)
}

// AppendBytes appends compact bytes; nil is written as empty.
func AppendBytes(dst, b []byte) []byte {
	return append(AppendUvarint(dst, uint32(len(b))+1), b...)
}

// AppendCount appends the element count of an array that is not null.
func AppendCount(dst []byte, n int) []byte { return AppendUvarint(dst, uint32(n)+1) }

// AppendArray appends an array, each element as one does; nil is written as empty.
func AppendArray[T any](dst []byte, s []T, one func([]byte, T) []byte) []byte {
	dst = AppendCount(dst, len(s))
	for _, v := range s {
		dst = one(dst, v)
	}
	return dst
}
