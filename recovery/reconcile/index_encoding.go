// This file defines the compact form in which a [replicaIndex] stores replicas. Numbers are
// variable-length integers, so a small difference takes less space than a large value.

package reconcile

import (
	"cmp"
	"slices"

	"github.com/kraftctl/kraftctl/internal/varint"
)

// absoluteOffsets is the base argument of pack and unpack for an end offset that is not
// relative to the end offset of another replica.
const absoluteOffsets int64 = 0

// packedPartition is the encoded form of a partition: its [divergence] in one byte,
// followed by its replicas, best first, as written by [indexedTopic.pack].
type packedPartition []byte

func (p packedPartition) divergence() divergence     { return divergence(p[0]) }
func (p packedPartition) setDivergence(d divergence) { p[0] = byte(d) }
func (p packedPartition) replicas() varint.Reader    { return varint.Reader(p[1:]) }

// appendUnranked appends a replica, preceded by its partition number, to a topic whose
// partitions have not been ranked yet.
func (t *indexedTopic) appendUnranked(replica *foundReplica) {
	t.packed.Int32(replica.number)
	t.pack(replica, absoluteOffsets)
}

// reserve makes room for count unranked replicas in a topic that has exactly one. If the lists of
// all topics grew step by step, the gaps between them would take almost as much memory as the lists.
func (t *indexedTopic) reserve(count int) {
	const slack = 1 // in bytes, because a higher partition number is longer
	t.packed = slices.Grow(t.packed, max(count-1, 0)*(len(t.packed)+slack))
}

// readUnranked returns the replicas that [indexedTopic.appendUnranked] has appended. It
// overwrites buffer, which may be nil.
func (x *replicaIndex) readUnranked(topic *indexedTopic, buffer []foundReplica) []foundReplica {
	replicas := buffer[:0]
	for unread := varint.Reader(topic.packed); len(unread) > 0; {
		number := unread.Int32()
		replicas = append(replicas, foundReplica{topic: topic.name, number: number})
		x.unpack(&unread, &replicas[len(replicas)-1], absoluteOffsets)
	}
	return replicas
}

// appendPartition appends a [packedPartition]. Partitions must be added in ascending order.
func (t *indexedTopic) appendPartition(ranked []foundReplica, verdict divergence) {
	start := uint32(len(t.packed)) //nolint:gosec // a topic would need 400 million replicas to overflow
	t.partitions = append(t.partitions, indexedPartition{number: ranked[0].number, start: start})

	t.packed = append(t.packed, byte(verdict))
	previousEnd := absoluteOffsets
	for i := range ranked {
		t.pack(&ranked[i], previousEnd)
		previousEnd = ranked[i].end.EndOffset
	}
}

// partition returns the part of t.packed that describes a partition. It returns nil if
// the partition has no replica, or if t is nil.
func (t *indexedTopic) partition(number int32) packedPartition {
	if t == nil {
		return nil
	}

	// Usually, every partition of the topic has a replica.
	i := int(number)
	if i < 0 || i >= len(t.partitions) || t.partitions[i].number != number {
		var exists bool
		i, exists = slices.BinarySearchFunc(t.partitions, number, func(p indexedPartition, number int32) int {
			return cmp.Compare(p.number, number)
		})
		if !exists {
			return nil
		}
	}

	start := t.partitions[i].start
	if i == len(t.partitions)-1 {
		return packedPartition(t.packed[start:])
	}
	end := t.partitions[i+1].start
	return packedPartition(t.packed[start:end])
}

// pack appends a replica, without its partition number. Its end offset is stored relative to
// base, because the replicas of a partition usually end at nearly the same offset.
// The high watermark, the start and the last batch's epoch are also stored as small differences.
func (t *indexedTopic) pack(replica *foundReplica, base int64) {
	// The names are stored only in the rare case that they do not follow from the topic.
	hasOwnName := replica.topic != t.name || replica.nonstandardName != ""
	// Most replicas have no start offsets; see [forgetHarmlessStarts].
	hasStart := replica.start.offset != 0 || replica.start.firstSegment != 0

	// unpack must read the fields in this order.
	w := &t.packed
	w.Flags(replica.hasRecords, replica.lacksEpochs, replica.isTorn, hasOwnName, hasStart,
		replica.start.hasDeletedSegments, replica.start.isRetained)
	w.Int(int64(replica.directoryIndex))
	w.Int(replica.end.EndOffset - base)
	w.Int(replica.end.EndOffset - replica.highWatermark)
	if hasStart {
		w.Int(replica.end.EndOffset - replica.start.offset)
		w.Int(replica.start.offset - replica.start.firstSegment)
	}
	w.Int32(replica.latestEpoch)
	w.Int32(replica.latestEpoch - replica.end.LeaderEpoch)
	if hasOwnName {
		w.Text(replica.topic)
		w.Text(replica.nonstandardName)
	}
}

// unpack reads what [indexedTopic.pack] wrote with the same base into replica, which already has its
// topic and number.
func (x *replicaIndex) unpack(r *varint.Reader, replica *foundReplica, base int64) {
	var hasOwnName, hasStart bool
	r.Flags(&replica.hasRecords, &replica.lacksEpochs, &replica.isTorn, &hasOwnName, &hasStart,
		&replica.start.hasDeletedSegments, &replica.start.isRetained)
	replica.examinedDirectory = &x.directories[r.Int()]
	replica.end.EndOffset = base + r.Int()
	replica.highWatermark = replica.end.EndOffset - r.Int()
	if hasStart {
		replica.start.offset = replica.end.EndOffset - r.Int()
		replica.start.firstSegment = replica.start.offset - r.Int()
	}
	replica.latestEpoch = r.Int32()
	replica.end.LeaderEpoch = replica.latestEpoch - r.Int32()
	if hasOwnName {
		replica.topic = r.Text()
		replica.nonstandardName = r.Text()
	}
}
