package metadata

// The value of a metadata record starts with three unsigned varints: the frame version, the
// API key and the version. Each takes one byte in all existing releases, so fast paths read
// them at these fixed offsets.
const (
	frameVersionOffset = 0
	apiKeyOffset       = 1
	versionOffset      = 2
	headerSize         = 3
)

// frameVersion is the first byte of every metadata record.
const frameVersion = 1

// continuationBit is set in every byte of a varint except the last. A byte below this value
// is therefore a complete varint.
const continuationBit = 0x80

// A HeaderError reports that the header of a record is unreadable or has an unknown frame
// version.
type HeaderError struct {
	error
	Field string // the unreadable field: "frame version", "type" or "version"
	Frame int16  // the unknown frame version, if Field is empty
}

// SkipAllExcept returns a filter for reading only some record types from a log. The filter
// reports whether an encoded record has another type and can be skipped. It does not skip a
// record whose API key is missing or takes several bytes.
//
// Only the types of the arguments matter, so they may be nil pointers:
//
//	skip := SkipAllExcept((*TopicRecord)(nil), (*RemoveTopicRecord)(nil))
func SkipAllExcept(wanted ...Record) func(value []byte) bool {
	var isWanted [256]bool // indexed by API key
	for _, rec := range wanted {
		isWanted[rec.APIKey()] = true
	}

	return func(value []byte) bool {
		if len(value) <= apiKeyOffset {
			return false
		}
		key := value[apiKeyOffset]
		return key < continuationBit && !isWanted[key]
	}
}
