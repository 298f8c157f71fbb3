package wire

// This file handles tagged fields (KIP-482) and the version checks of generated decoders.

import (
	"encoding/binary"
	"slices"
)

// Tag is a tagged field that is not in the schema and is preserved as it was read. It is an
// alias so that public packages can declare an identical type.
type Tag = struct {
	Number uint32 // identifies the field within its structure
	Data   []byte // the encoded value
}

// SetVersion sets the version of the data and the highest version in its schema.
func (r *Reader) SetVersion(version, maxVersion int16) {
	r.version = version
	r.maxVersion = maxVersion
}

// CheckStruct records an error for a nested structure if the data has a newer version than
// the schema. Kafka reads the top-level fields of such a record, but rejects nested
// structures.
func (r *Reader) CheckStruct(field string) {
	if r.version > r.maxVersion {
		r.Fail(field, "structure is not defined at version %d", r.version)
	}
}

// EarlyTag records an error for a tagged field that appears in the data although only a
// later version defines it.
func (r *Reader) EarlyTag(number uint32, field string) {
	r.Fail(field, "tagged field %d does not exist in version %d", number, r.version)
}

// TagCount reads the number of tagged fields of a structure. As in Kafka, the number is
// interpreted as an int32, and a negative number is treated as 0.
func (r *Reader) TagCount() int {
	pos := r.pos
	n := int(int32(r.Uvarint()))

	// A number beyond the end of the input fails while the fields are read, as in Kafka.
	if n <= 0 || !r.addElements(min(n, r.Remaining()), pos, "") {
		return 0
	}
	return n
}

// UnknownTag reads size bytes as the value of a tagged field that is not in the schema.
func (r *Reader) UnknownTag(number, size uint32) Tag {
	r.unknownTags = append(r.unknownTags, number)
	return Tag{Number: number, Data: r.take(int(size), "tagged field")}
}

// UnknownTags returns the numbers that were passed to UnknownTag since the last Reset. The
// result is valid until the next Reset.
func (r *Reader) UnknownTags() []uint32 { return r.unknownTags }

// AppendTags appends the number, size and value of each tagged field.
func AppendTags(dst []byte, tags []Tag) []byte {
	for _, t := range tags {
		dst = AppendUvarint(dst, t.Number)
		dst = AppendUvarint(dst, uint32(len(t.Data)))
		dst = append(dst, t.Data...)
	}
	return dst
}

// AppendTag appends the number of a tagged field that is in the schema. Tags must be in
// ascending order, so it first appends the tags at the start of unknown that have lower
// numbers. It returns the extended dst and the unknown tags that are still to be appended.
func AppendTag(dst []byte, number uint32, unknown []Tag) ([]byte, []Tag) {
	for len(unknown) > 0 && unknown[0].Number < number {
		dst = AppendTags(dst, unknown[:1])
		unknown = unknown[1:]
	}
	return AppendUvarint(dst, number), unknown
}

// InsertSize inserts the length of dst[start:] at start, as an unsigned varint. It lets the
// caller append the value of a tagged field before the size of that value is known.
func InsertSize(dst []byte, start int) []byte {
	var buf [binary.MaxVarintLen32]byte
	size := AppendUvarint(buf[:0], uint32(len(dst)-start))
	return slices.Insert(dst, start, size...)
}
