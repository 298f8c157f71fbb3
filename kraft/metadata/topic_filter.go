package metadata

// A TopicFilter is a set of topic IDs that recognizes, without decoding them, the records that
// cannot concern those topics. The zero value is an empty set.
//
// The filter excludes only partition records, which make up nearly all of a large log. No state
// other than that of its own partition depends on such a record. It never excludes:
//
//   - a record of another type, such as a configuration or an ACL, which refers to topics by name;
//   - a record that is malformed, or has an unknown version or tagged field, because the reader
//     must report that record whichever topic is selected.
type TopicFilter struct {
	// Selects, if not nil, chooses the topics that [TopicFilter.Skip] adds. It must not retain
	// its argument.
	Selects func(*TopicRecord) bool

	ids map[UUID]struct{}

	// hasLastByte is true for the last byte of each ID in the set. Kafka's topic IDs are random,
	// so this avoids nearly all lookups in a small set.
	hasLastByte [256]bool

	decoder Decoder // for TopicRecords
}

// Add adds a topic ID to the set.
func (f *TopicFilter) Add(id UUID) {
	if f.ids == nil {
		f.ids = map[UUID]struct{}{}
	}
	f.ids[id] = struct{}{}
	f.hasLastByte[id[uuidSize-1]] = true
}

// Has reports whether a topic ID is in the set.
func (f *TopicFilter) Has(id UUID) bool { return f.has(&id) }

// has is like Has, but does not copy the ID out of an encoded record.
func (f *TopicFilter) has(id *UUID) bool {
	if !f.hasLastByte[id[uuidSize-1]] {
		return false
	}
	_, found := f.ids[*id]
	return found
}

// Len returns the number of topic IDs in the set.
func (f *TopicFilter) Len() int { return len(f.ids) }

// Excludes reports whether an encoded record is a valid partition record of a topic that is not
// in the set. It does not modify f, so several goroutines can call it at once.
func (f *TopicFilter) Excludes(value []byte) bool {
	return hasPartitionPrefix(value) && !f.has((*UUID)(value[topicIDOffset:])) && IsCertainlyValid(value)
}

// Skip is like [TopicFilter.Excludes], but also adds the ID of each TopicRecord that
// [TopicFilter.Selects] accepts. It must see all records in log order.
//
// An ID stays in the set when its topic is deleted or its transaction is aborted, so a name that
// is created again has several IDs.
func (f *TopicFilter) Skip(value []byte) bool {
	if f.Selects == nil || !mayBeTopicRecord(value) {
		return f.Excludes(value)
	}

	decoded, _, _ := f.decoder.Decode(value) // the caller decodes the record again and reports errors
	if topic, ok := decoded.(*TopicRecord); ok && f.Selects(topic) {
		f.Add(topic.TopicId)
	}
	return false
}

// mayBeTopicRecord reports whether the header of an encoded record has the type TopicRecord, or has
// a varint of several bytes that only the decoder can read.
func mayBeTopicRecord(value []byte) bool {
	if len(value) < headerSize {
		return false
	}
	key := value[apiKeyOffset]
	hasLongVarint := (value[frameVersionOffset]|key)&continuationBit != 0
	return hasLongVarint || int16(key) == (*TopicRecord)(nil).APIKey()
}
