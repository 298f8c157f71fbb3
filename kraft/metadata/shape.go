package metadata

import "unicode/utf8"

// A shape describes the binary layout of a record type, so that [IsCertainlyValid] can check
// a record without decoding it. The shapes are generated from the schemas.
//
// For speed, a shape matches only records in which every length and tag number is a varint
// of one byte.
type shape struct {
	known  bool    // false for unknown types, and for types that contain structures
	latest byte    // the highest known version
	fields []piece // the untagged fields in order
	tags   []piece // the tagged fields, indexed by tag number
}

// A piece is one field of a shape.
type piece struct {
	part  part // how the field is encoded
	since byte // the first version that has the field
}

// A part is the encoding of a field. A positive value is the size in bytes of a fixed-size
// field, such as 4 for an int32. The other encodings are the constants below.
type part int

// The variable-size encodings. Each starts with a varint that is the number of bytes or
// elements plus one, or nullPrefix (KIP-482).
const (
	text     part = -1 // string, which must be valid UTF-8
	nullText part = -2 // nullable string
	ints     part = -3 // array of int32
	nullInts part = -4 // nullable array of int32
	ids      part = -5 // array of UUIDs
	nullIDs  part = -6 // nullable array of UUIDs
)

// nullPrefix is the length prefix of a null string or array.
const nullPrefix = 0

// Sizes in bytes.
const (
	prefixSize = 1 // a length prefix that is a varint of one byte
	int32Size  = 4
	uuidSize   = 16
)

// matches reports whether body consists of exactly the fields and tagged fields of a
// version.
func (s *shape) matches(body []byte, version byte) bool {
	unread := body
	for _, field := range s.fields {
		if field.since > version {
			continue
		}
		size, ok := field.part.measure(unread)
		if !ok || size > len(unread) {
			return false
		}
		unread = unread[size:]
	}
	return s.matchesTags(unread, version)
}

// matchesTags reports whether section consists of exactly a count and that many tagged
// fields, all of which are defined in version.
func (s *shape) matchesTags(section []byte, version byte) bool {
	if len(section) == 0 || section[0] >= continuationBit {
		return false
	}
	count := section[0]
	unread := section[1:]

	// A tagged field consists of its number, the size of its content, and the content.
	const tagHeaderSize = 2
	for range count {
		if len(unread) < tagHeaderSize {
			return false
		}
		number := int(unread[0])
		declaredSize := int(unread[1])
		unread = unread[tagHeaderSize:]

		if number >= len(s.tags) || s.tags[number].since > version {
			return false
		}
		if declaredSize >= continuationBit || declaredSize > len(unread) {
			return false
		}
		size, ok := s.tags[number].part.measure(unread[:declaredSize])
		if !ok || size != declaredSize {
			return false
		}
		unread = unread[size:]
	}
	return len(unread) == 0
}

// measure returns the number of bytes that a field with this encoding takes at the start of
// data. The size may exceed len(data). It returns false if the field is invalid or its length
// prefix takes several bytes.
func (p part) measure(data []byte) (size int, ok bool) {
	if isFixedSize := p > 0; isFixedSize {
		return int(p), true
	}

	if len(data) == 0 || data[0] >= continuationBit {
		return 0, false
	}
	prefix := data[0]
	if prefix == nullPrefix {
		return prefixSize, p.isNullable()
	}

	length := int(prefix) - 1
	switch p {
	case ints, nullInts:
		return prefixSize + length*int32Size, true
	case ids, nullIDs:
		return prefixSize + length*uuidSize, true
	default: // text or nullText
		end := prefixSize + length
		return end, end <= len(data) && utf8.Valid(data[prefixSize:end])
	}
}

func (p part) isNullable() bool { return p == nullText || p == nullInts || p == nullIDs }
