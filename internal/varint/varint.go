// Package varint packs numbers, flags and strings into few bytes, for data of which one
// process holds millions of entries.
//
// The bytes are not a file format. A [Reader] must read exactly what a [Writer] of the same
// process wrote, in the same order, and may panic on anything else.
package varint

import "encoding/binary"

// Writer is a byte slice that grows as values are written. The zero value is ready to use.
type Writer []byte

// Int appends a number. Numbers that are close to zero need the least space.
func (w *Writer) Int(value int64) {
	*w = binary.AppendVarint(*w, value)
}

// Int32 appends a 32-bit number in the same encoding as [Writer.Int].
func (w *Writer) Int32(value int32) {
	w.Int(int64(value))
}

// Flags appends up to 8 flags as one byte.
func (w *Writer) Flags(flags ...bool) {
	var bits byte
	for i, isSet := range flags {
		if isSet {
			bits |= 1 << i
		}
	}
	*w = append(*w, bits)
}

// Text appends a string with its length.
func (w *Writer) Text(text string) {
	w.Int(int64(len(text)))
	*w = append(*w, text...)
}

// Reader holds the bytes that have not been read yet.
type Reader []byte

// Int reads what [Writer.Int] wrote.
func (r *Reader) Int() int64 {
	value, size := binary.Varint(*r)
	*r = (*r)[size:]
	return value
}

// Int32 reads what [Writer.Int32] wrote.
func (r *Reader) Int32() int32 {
	return int32(r.Int()) //nolint:gosec // an int32 was written
}

// Flags reads what [Writer.Flags] wrote into the given variables, in the same order.
func (r *Reader) Flags(flags ...*bool) {
	bits := r.Bytes(1)[0]
	for i, flag := range flags {
		*flag = bits&(1<<i) != 0
	}
}

// Text reads what [Writer.Text] wrote.
func (r *Reader) Text() string {
	length := int(r.Int())
	return string(r.Bytes(length))
}

// Bytes consumes the next count bytes and returns them without copying.
func (r *Reader) Bytes(count int) []byte {
	data := (*r)[:count]
	*r = (*r)[count:]
	return data
}
