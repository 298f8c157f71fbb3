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
	partitionIDOffset    = headerSize
	topicIDOffset        = partitionIDOffset + int32Size
	partitionStateOffset = topicIDOffset + uuidSize // all other fields, such as the replicas
)

// PartitionOf returns the topic ID and partition number of an encoded PartitionRecord or
// PartitionChangeRecord. It returns false for other types and for unknown versions. Both
// types start with these fields in all versions, so the rest is not read.
func PartitionOf(value []byte) (topic UUID, partition int32, ok bool) {
	if !hasPartitionPrefix(value) {
		return UUID{}, 0, false
	}
	return UUID(value[topicIDOffset:]), int32(binary.BigEndian.Uint32(value[partitionIDOffset:])), true
}

// hasPartitionPrefix reports whether value starts with the header of a partition record of a known
// version, a partition number and a topic ID.
func hasPartitionPrefix(value []byte) bool {
	if len(value) < partitionStateOffset || value[frameVersionOffset] != frameVersion {
		return false
	}

	key := value[apiKeyOffset]
	isPartition := key == partitionKey || key == partitionChangeKey
	return isPartition && value[versionOffset] <= shapes[key].latest
}

// IsPartitionChange reports whether the header of an encoded record has the type
// PartitionChangeRecord. It does not validate the record.
func IsPartitionChange(value []byte) bool {
	return len(value) >= headerSize && value[apiKeyOffset] == partitionChangeKey
}

// MovesLeader reports whether value is a PartitionChangeRecord that is certain to change the leader, or to
// belong to a reassignment. Before version 1, Kafka also repeats the leader whenever an ISR shrinks.
func MovesLeader(value []byte) bool {
	if !IsPartitionChange(value) || !hasPartitionPrefix(value) {
		return false
	}

	// All other fields are tagged, and only the ISR has a lower tag than the leader.
	const isrTag, leaderTag = 0, 1
	fields := value[partitionStateOffset:]
	fields = fields[min(1, len(fields)):] // the number of tags
	if len(fields) > 1 && fields[0] == isrTag {
		size, length := binary.Uvarint(fields[1:])
		if length <= 0 || size > uint64(len(fields)-1-length) {
			return false
		}
		fields = fields[1+length+int(size):]
	}
	if len(fields) < 2+int32Size || fields[0] != leaderTag {
		return false
	}
	r := PartitionChangeRecord{Leader: int32(binary.BigEndian.Uint32(fields[2:]))}
	return r.MovesLeader(int16(value[versionOffset]))
}

// MovesLeader is like the function [MovesLeader], for a decoded record of the given version.
func (x *PartitionChangeRecord) MovesLeader(version int16) bool {
	return x.Leader == -1 || x.Leader >= 0 && version >= 1
}

// IsValidPartitionRecord reports whether value is certain to be a valid partition record.
func IsValidPartitionRecord(value []byte) bool {
	return hasPartitionPrefix(value) && IsCertainlyValid(value)
}

// AppendPartition appends the start of the JSON object of an encoded partition record:
// the opening brace, the partition number and the topic ID. [PartitionOf] must accept value.
func AppendPartition(dst, value []byte) []byte {
	topic, partition, _ := PartitionOf(value)
	dst = appendInt(append(dst, `{"partitionId":`...), partition)
	return appendUUID(append(dst, `,"topicId":`...), topic)
}

// PartitionCache caches one value for each group of partition records that differ only in their
// topic ID and partition number. Nearly all records of a snapshot fall into few such
// groups. The zero value is an empty cache. It is not safe for concurrent use.
type PartitionCache[T any] struct {
	byAPIKey [partitionChangeKey + 1]stateCache[T] // only the two partition types are used
}

// stateCache holds the cached values for one version of one record type.
type stateCache[T any] struct {
	version byte
	byState map[string]T // keyed by the bytes from partitionStateOffset on
}

// maxCachedStates bounds the cache for each record type. Most clusters have fewer
// combinations of replicas, epochs and leaders.
const maxCachedStates = 1 << 14

// Get returns the cached value for the group of an encoded record, and whether there is one.
func (c *PartitionCache[T]) Get(value []byte) (cached T, ok bool) {
	if !hasPartitionPrefix(value) {
		return cached, false
	}

	states := &c.byAPIKey[value[apiKeyOffset]]
	if states.version != value[versionOffset] {
		return cached, false
	}
	cached, ok = states.byState[string(value[partitionStateOffset:])]
	return cached, ok
}

// Put caches the result of compute for the group of an encoded record. It does nothing
// if value is not a partition record or the cache is full. A record of another version
// discards the cached values for its type.
func (c *PartitionCache[T]) Put(value []byte, compute func() T) {
	if !hasPartitionPrefix(value) {
		return
	}

	states := &c.byAPIKey[value[apiKeyOffset]]
	version := value[versionOffset]
	if states.byState == nil || states.version != version {
		*states = stateCache[T]{version: version, byState: map[string]T{}}
	}
	if len(states.byState) < maxCachedStates {
		states.byState[string(value[partitionStateOffset:])] = compute()
	}
}
