package metadata

import "unicode/utf8"

// This file validates encoded records without decoding them.

// part describes the encoding of a field for [IsCertainlyValid]. A positive value is a fixed size in
// bytes, and the negative values are the constants below.
type part int

const (
	text     part = -iota - 1 // compact string, which must be valid UTF-8
	nullText                  // like the previous one, but nullable
	ints                      // compact array of int32
	nullInts                  // like the previous one, but nullable
	ids                       // compact array of UUIDs
	nullIDs                   // like the previous one, but nullable
)

// piece is a field of a shape: its encoding, and the first version that has it.
type piece struct {
	part  part
	since byte
}

// shape is the layout of a record type. Shapes are generated from the schemas.
type shape struct {
	known  bool    // false for unknown types, and for types that contain structures
	latest byte    // the highest known version
	fields []piece // the untagged fields in order
	tags   []piece // the tagged fields by number
}

// Sizes in the encoding of a record value, in bytes.
const (
	headerSize = 3 // frame version, API key and version, if each takes one byte
	int32Size  = 4
	uuidSize   = 16
)

// continuationBit is set in every byte of a varint except the last.
const continuationBit = 0x80

// IsCertainlyValid reports whether value is certain to decode as a known record type whose strings
// are valid UTF-8. It is several times faster than decoding. A false result is
// inconclusive, because IsCertainlyValid handles only the common encodings.
func IsCertainlyValid(value []byte) bool {
	if len(value) < headerSize || value[0] != frameVersion || int(value[1]) >= len(shapes) {
		return false
	}

	s := &shapes[value[1]]
	version := value[2]
	if !s.known || version > s.latest {
		return false
	}

	if value[1] == partitionKey && isPlainPartition(value) {
		return true
	}
	return s.matches(value[headerSize:], version)
}

// isPlainPartition is a shortcut for a PartitionRecord of a known version without tagged
// fields, which nearly all records of a large snapshot are. It may reject a plain record.
func isPlainPartition(value []byte) bool {
	// The lists are the replicas, the ISR, and the replicas that are being removed and added.
	at := partitionStateOffset
	for range 4 {
		if at >= len(value) || value[at] == 0 || value[at] >= continuationBit {
			return false
		}
		at += 1 + int32Size*int(value[at]-1)
	}

	at += 3 * int32Size // the leader, the leader epoch and the partition epoch

	if hasDirectories := value[2] >= 1; hasDirectories {
		if at >= len(value) || value[at] == 0 || value[at] >= continuationBit {
			return false
		}
		at += 1 + uuidSize*int(value[at]-1)
	}
	return at == len(value)-1 && value[at] == 0
}

// matches reports whether b consists of exactly the fields and tagged fields of a version.
func (s *shape) matches(b []byte, version byte) bool {
	for _, p := range s.fields {
		if p.since > version {
			continue
		}
		n := p.part.size(b)
		if n < 0 || n > len(b) {
			return false
		}
		b = b[n:]
	}
	return len(b) > 0 && tagsMatch(b[1:], int(b[0]), s.tags, version)
}

// tagsMatch reports whether b consists of exactly count tagged fields that are valid in
// version.
func tagsMatch(b []byte, count int, tags []piece, version byte) bool {
	for ; count > 0; count-- {
		if len(b) < 2 || int(b[0]) >= len(tags) || b[1] >= continuationBit || int(b[1]) > len(b)-2 {
			return false
		}
		p := tags[b[0]]
		content := b[2 : 2+int(b[1])]
		if p.since > version || p.part.size(content) != len(content) {
			return false
		}
		b = b[2+len(content):]
	}
	return len(b) == 0
}

// size returns the number of bytes that the field takes at the start of b, or -1 if the
// field is not plain. The result may exceed len(b).
func (f part) size(b []byte) int {
	if f > 0 {
		return int(f)
	}
	if len(b) == 0 || b[0] >= continuationBit {
		return -1
	}

	// A compact string or array starts with its length plus one, and 0 means null.
	n := int(b[0]) - 1
	switch {
	case n < 0 && (f == nullText || f == nullInts || f == nullIDs):
		return 1
	case n < 0:
		return -1
	case f == ints || f == nullInts:
		return 1 + int32Size*n
	case f == ids || f == nullIDs:
		return 1 + uuidSize*n
	case n < len(b) && utf8.Valid(b[1:1+n]):
		return 1 + n
	}
	return -1
}

// SkipAllExcept returns a function that reports whether an encoded record has none of the given
// types. It is meant as a skip function for reading a log. The arguments may be nil
// pointers.
func SkipAllExcept(types ...Record) func(value []byte) bool {
	var wanted [256]bool
	for _, t := range types {
		wanted[t.APIKey()] = true
	}
	return func(value []byte) bool {
		return len(value) > 1 && value[1] < continuationBit && !wanted[value[1]]
	}
}
