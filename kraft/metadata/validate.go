package metadata

// IsCertainlyValid reports whether value is certain to decode as a known record type whose
// strings are valid UTF-8. It is several times faster than decoding. A false result is
// inconclusive, because only the common encodings are handled.
func IsCertainlyValid(value []byte) bool {
	if len(value) < headerSize || value[frameVersionOffset] != frameVersion {
		return false
	}

	key := int(value[apiKeyOffset])
	if key >= len(shapes) {
		return false
	}
	layout := &shapes[key]
	version := value[versionOffset]
	if !layout.known || version > layout.latest {
		return false
	}

	// Nearly all records of a large snapshot are PartitionRecords without tagged fields, so
	// try a hand-written check before the slower, table-driven one.
	if key == partitionKey && isUntaggedPartition(value) {
		return true
	}
	return layout.matches(value[headerSize:], version)
}

// directoriesVersion is the first version of PartitionRecord with the Directories field.
const directoriesVersion = 1

// isUntaggedPartition reports whether value, which must have the header of a PartitionRecord
// of a known version, is a valid record without tagged fields. It returns false if an array
// is too long for a length prefix of one byte.
func isUntaggedPartition(value []byte) bool {
	const (
		brokerArrayCount = 4 // Replicas, Isr, RemovingReplicas and AddingReplicas
		int32FieldCount  = 3 // Leader, LeaderEpoch and PartitionEpoch
	)

	offset := partitionStateOffset // skip the header, the partition number and the topic ID
	for range brokerArrayCount {
		length, ok := shortArrayLength(value, offset)
		if !ok {
			return false
		}
		offset += prefixSize + length*int32Size
	}

	offset += int32FieldCount * int32Size

	if value[versionOffset] >= directoriesVersion {
		length, ok := shortArrayLength(value, offset)
		if !ok {
			return false
		}
		offset += prefixSize + length*uuidSize
	}

	// All that may remain is the number of tagged fields, which must be 0.
	return offset == len(value)-1 && value[offset] == 0
}

// shortArrayLength returns the number of elements of the array at value[offset:]. It returns
// false if the array is missing or null, or if its length prefix takes several bytes.
func shortArrayLength(value []byte, offset int) (length int, ok bool) {
	if offset >= len(value) {
		return 0, false
	}
	prefix := value[offset] // the length plus one (KIP-482)
	if prefix == nullPrefix || prefix >= continuationBit {
		return 0, false
	}
	return int(prefix) - 1, true
}
