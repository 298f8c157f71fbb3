package metadata

import "encoding/binary"

// This file reads partition records, which make up most of a log, without decoding them.

// The API keys of PartitionRecord and PartitionChangeRecord.
const (
	partitionKey       = 3
	partitionChangeKey = 5
)

// Positions in the value of a partition record, which starts with the header, the
// partition number and the topic ID.
const (
	topicIDOffset        = headerSize + int32Size
	partitionStateOffset = topicIDOffset + uuidSize
)

// PartitionOf returns the topic ID and partition number of an encoded PartitionRecord or
// PartitionChangeRecord. It returns false for other types and for unknown versions. Both
// types start with these fields in all versions, so the rest is not read.
func PartitionOf(value []byte) (topic UUID, partition int32, ok bool) {
	if len(value) < partitionStateOffset || value[0] != frameVersion {
		return UUID{}, 0, false
	}
	key := value[1]
	if (key != partitionKey && key != partitionChangeKey) || value[2] > shapes[key].latest {
		return UUID{}, 0, false
	}
	return UUID(value[topicIDOffset:partitionStateOffset]), int32(binary.BigEndian.Uint32(value[headerSize:])), true
}

// IsValidPartitionRecord reports whether value is certain to be a valid partition record.
func IsValidPartitionRecord(value []byte) bool {
	_, _, ok := PartitionOf(value)
	return ok && IsCertainlyValid(value)
}

// AppendPartition appends the start of the JSON object of an encoded partition record:
// the opening brace, the partition number and the topic ID.
func AppendPartition(dst, value []byte) []byte {
	topic, partition, _ := PartitionOf(value)
	dst = appendInt(append(dst, `{"partitionId":`...), partition)
	return appendUUID(append(dst, `,"topicId":`...), topic)
}

// PartitionCache caches one value for each group of partition records that differ only in their
// topic ID and partition number. Nearly all records of a snapshot fall into few such
// groups. The zero value is an empty cache.
type PartitionCache[T any] struct {
	byAPIKey [partitionChangeKey + 1]struct {
		version byte
		byState map[string]T
	}
}

// maxAlikeEntries bounds the cache for each record type. Most clusters have fewer
// combinations of replicas, epochs and leaders.
const maxAlikeEntries = 1 << 14

// Get returns the cached value for the group of an encoded record.
func (a *PartitionCache[T]) Get(value []byte) (found T, ok bool) {
	if _, _, isPartition := PartitionOf(value); !isPartition {
		return found, false
	}
	if cache := &a.byAPIKey[value[1]]; cache.version == value[2] {
		found, ok = cache.byState[string(value[partitionStateOffset:])]
	}
	return found, ok
}

// Put caches the result of compute for the group of an encoded record. It does nothing
// if value is not a partition record or the cache is full. A record of another version
// empties the cache.
func (a *PartitionCache[T]) Put(value []byte, compute func() T) {
	if _, _, isPartition := PartitionOf(value); !isPartition {
		return
	}
	cache := &a.byAPIKey[value[1]]
	if cache.byState == nil || cache.version != value[2] {
		cache.version = value[2]
		cache.byState = map[string]T{}
	}
	if len(cache.byState) < maxAlikeEntries {
		cache.byState[string(value[partitionStateOffset:])] = compute()
	}
}
