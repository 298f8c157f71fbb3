package reconcile

import (
	"cmp"
	"iter"
	"slices"
)

// Ends maps a topic name to the ends of its partitions, sorted by partition number. The
// end of a partition is the end of its most up-to-date replica.
type Ends map[string][]PartitionEnd

// Find returns the end of a partition, if it is known.
func (e Ends) Find(topic string, number int32) (PartitionEnd, bool) {
	index, exists := searchEnds(e[topic], number)
	if !exists {
		return PartitionEnd{}, false
	}
	return e[topic][index], true
}

// RaiseStart makes the start offset of a partition at least offset. It ignores a partition
// whose end is not known.
func (e Ends) RaiseStart(topic string, number int32, offset int64) {
	if index, exists := searchEnds(e[topic], number); exists {
		end := &e[topic][index]
		end.startOffset = max(end.startOffset, offset)
	}
}

// searchEnds returns the position of a partition in a sorted list, or where it would be
// inserted.
func searchEnds(ends []PartitionEnd, number int32) (index int, exists bool) {
	return slices.BinarySearchFunc(ends, number, func(end PartitionEnd, number int32) int {
		return cmp.Compare(end.number, number)
	})
}

// All yields each end with its TOPIC-PARTITION, in no particular order.
func (e Ends) All() iter.Seq2[string, PartitionEnd] {
	return func(yield func(string, PartitionEnd) bool) {
		for topic, ends := range e {
			for _, end := range ends {
				if !yield(partitionName(topic, end.number), end) {
					return
				}
			}
		}
	}
}

// Ends returns the positions that the partitions must have reached after the recovery. It
// covers each partition whose best (most up-to-date) replica has data and is on a stopped
// broker, provided that an equally good replica is in sync in the new state.
//
// The result can be large, so it is computed on each call instead of being stored.
func (r *Result) Ends() Ends {
	builder := endsBuilder{ends: Ends{}, leaderLists: map[string]*[]int32{}}
	if len(r.cluster.index.topics) == 0 {
		return builder.ends // No replica was found, so there is no need to visit the partitions.
	}

	for topic, ev := range r.allEvidence {
		if !ev.hasData() || ev.bestReplica().isRunning {
			continue
		}
		partition := newPartition(topic, ev, ev.decide())
		if slices.ContainsFunc(partition.InSync(), ev.isBest) {
			partitionCount := len(ev.index.topics[ev.id.Topic].partitions)
			builder.add(&partition, ev.bestReplica().end, partitionCount)
		}
	}
	return builder.ends
}

// endsBuilder fills an [Ends].
type endsBuilder struct {
	ends Ends
	// leaderLists holds each distinct list of possible leaders, keyed by its text form, so
	// that partitions can share the lists.
	leaderLists map[string]*[]int32
}

// intern returns the shared copy of a list of possible leaders.
func (b *endsBuilder) intern(leaders []int32) *[]int32 {
	key := appendIDs(make([]byte, 0, typicalTextSize), leaders)
	shared := b.leaderLists[string(key)]
	if shared == nil {
		shared = new(leaders)
		b.leaderLists[string(key)] = shared
	}
	return shared
}

// add sets the end of a partition. partitionCount is the expected number of partitions in
// the topic, and is only used to size the topic's list.
func (b *endsBuilder) add(partition *Partition, end Position, partitionCount int) {
	added := PartitionEnd{
		number:      partition.ID,
		leaderEpoch: end.LeaderEpoch,
		endOffset:   end.EndOffset,
		startOffset: noStartOffset,
		leaders:     b.intern(partition.Candidates()),
	}

	ends := b.ends[partition.Topic]
	if ends == nil {
		ends = make([]PartitionEnd, 0, partitionCount)
	}
	if index, exists := searchEnds(ends, partition.ID); exists {
		ends[index] = added
	} else {
		b.ends[partition.Topic] = slices.Insert(ends, index, added)
	}
}
