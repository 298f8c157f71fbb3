package wire

// This file reads compact strings, bytes and arrays. They start with their length plus one
// as an unsigned varint, where zero means null (KIP-482).

import (
	"encoding/binary"
	"errors"
	"math"
	"unsafe"
)

// Sizes of array elements, in bytes.
const (
	int32Size = 4
	uuidSize  = 16
)

// minSlabCapacity is the smallest number of elements that carve allocates at once.
const minSlabCapacity = 16

// compactLen reads a compact length or count. A negative result means null. The conversion
// to int32 turns the prefix 0 into -1, and lengths of 2^31 or more into negative numbers.
func (r *Reader) compactLen() int { return int(int32(r.Uvarint() - 1)) }

// CompactString reads a non-nullable string. The field name is used in errors.
func (r *Reader) CompactString(field string) string {
	pos := r.pos
	s, valid := r.CompactNullString(field)
	if !valid {
		r.fail(pos, field, UnexpectedNull) // No effect if the read itself failed.
	}
	return s
}

// CompactNullString reads a nullable string and reports whether it is not null.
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

// CompactBytes reads non-nullable bytes. It returns nil only on failure.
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

// NullCount reads the element count of a nullable array, or -1 for null. It rejects a count
// that exceeds the remaining input, because every element takes at least one byte.
func (r *Reader) NullCount(field string) int {
	pos := r.pos
	n := r.compactLen()
	if n > r.Remaining() {
		r.fail(pos, field, LargeCount, n, r.Remaining())
		return 0
	}
	if !r.addElements(max(n, 0), pos, field) {
		return 0
	}
	return max(n, -1)
}

// MaxElements is the highest number of array elements and tagged fields in one record. An element can
// take a hundred times its encoded size in memory. Kafka's longest arrays list a partition's replicas.
const MaxElements = 100_000

// ErrLimit is wrapped by the error for input that may be valid, but is too large for kraftctl.
var ErrLimit = errors.New("exceeds the limit")

// addElements counts n elements that begin at pos, and reports whether they are within [MaxElements].
func (r *Reader) addElements(n, pos int, field string) bool {
	r.elements += n
	if r.elements > MaxElements {
		r.fail(pos, field, "the record %w of %d array elements and tagged fields", ErrLimit, MaxElements)
		return false
	}
	return true
}

// Int32s reads an int32 array that cannot be null.
func (r *Reader) Int32s(field string) []int32 { return r.readInt32s(r.Count(field), field) }

// NullInt32s reads a nullable int32 array, and returns nil for null.
func (r *Reader) NullInt32s(field string) []int32 { return r.readInt32s(r.NullCount(field), field) }

// readInt32s reads n array elements. It returns nil if n is negative.
func (r *Reader) readInt32s(n int, field string) []int32 {
	if n < 0 || r.err != nil {
		return nil
	}
	b := r.take(int32Size*n, field)
	if b == nil {
		return nil
	}

	var s []int32
	r.ints, s = carve(r.ints, n)
	for i := range s {
		s[i] = int32(binary.BigEndian.Uint32(b))
		b = b[int32Size:]
	}
	return s
}

// UUIDs reads an array of 16-byte identifiers that cannot be null.
func UUIDs[T ~[16]byte](r *Reader, field string) []T { return readUUIDs[T](r, r.Count(field), field) }

// NullUUIDs reads a nullable array of UUIDs, and returns nil for null.
func NullUUIDs[T ~[16]byte](r *Reader, field string) []T {
	return readUUIDs[T](r, r.NullCount(field), field)
}

// readUUIDs reads n array elements. It returns nil if n is negative.
func readUUIDs[T ~[16]byte](r *Reader, n int, field string) []T {
	if n < 0 || r.err != nil {
		return nil
	}
	b := r.take(uuidSize*n, field)
	if b == nil {
		return nil
	}

	var s [][16]byte
	r.uuids, s = carve(r.uuids, n)
	for i := range s {
		s[i] = [16]byte(b[uuidSize*i:])
	}

	// All UUID types share one slab. Viewing it as []T is safe, because the underlying type
	// of T is [16]byte.
	first := (*T)(unsafe.Pointer(unsafe.SliceData(s)))
	return unsafe.Slice(first, n)
}

// Strings reads a non-nullable array of non-nullable strings.
func (r *Reader) Strings(field string) []string {
	n := r.Count(field)
	if r.err != nil {
		return nil
	}

	var s []string
	r.strings, s = carve(r.strings, n)
	for i := range s {
		s[i] = r.CompactString(field)
	}
	return s
}

// carve takes n elements from the unused capacity of slab, a buffer that many small arrays
// share to avoid allocations. It returns the updated slab and the elements. A full slab is
// replaced, not copied, because earlier results still use it. The elements are never nil,
// which would represent a null array.
func carve[T any](slab []T, n int) (updated, elements []T) {
	if slab == nil || cap(slab)-len(slab) < n {
		slab = make([]T, 0, max(2*cap(slab), 2*n, minSlabCapacity))
	}
	end := len(slab) + n
	return slab[:end], slab[len(slab):end:end]
}

// Extend lengthens s by one element. If s has spare capacity, the element keeps its previous
// value, so that the caller can reuse the slices in it.
func Extend[T any](s []T) []T {
	if len(s) < cap(s) {
		return s[:len(s)+1]
	}
	var zero T
	return append(s, zero)
}
