package reconcile

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"iter"
	"slices"

	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// Ends maps a topic name to the ends of its partitions, sorted by partition number. The
// end of a partition is the end of its most up-to-date replica.
type Ends map[string][]PartitionEnd

// Find returns the end of a partition, if it is known.
func (e Ends) Find(topic string, number int32) (PartitionEnd, bool) {
	if end := FindEnd(e[topic], number); end != nil {
		return *end, true
	}
	return PartitionEnd{}, false
}

// FindEnd returns a partition's element of the ends of one topic, or nil if there is none.
func FindEnd(ends []PartitionEnd, number int32) *PartitionEnd {
	if index, exists := searchEnds(ends, number); exists {
		return &ends[index]
	}
	return nil
}

// searchEnds returns the position of a partition in a sorted list, or where it would be
// inserted.
func searchEnds(ends []PartitionEnd, number int32) (index int, exists bool) {
	// Usually, every partition of the topic is listed.
	if number >= 0 && int(number) < len(ends) && ends[number].number == number {
		return int(number), true
	}
	return slices.BinarySearchFunc(ends, number, func(end PartitionEnd, number int32) int {
		return cmp.Compare(end.number, number)
	})
}

// All yields each end with its TOPIC-PARTITION, in no particular order.
func (e Ends) All() iter.Seq2[string, PartitionEnd] {
	return func(yield func(string, PartitionEnd) bool) {
		for topic, ends := range e {
			for _, end := range ends {
				if !yield(metadata.PartitionName(topic, end.number), end) {
					return
				}
			}
		}
	}
}

// UnmarshalJSON implements [json.Unmarshaler]. It decodes one topic at a time, and lets the
// partitions share their lists of possible leaders, which would otherwise double their size.
func (e *Ends) UnmarshalJSON(data []byte) error {
	decoder := json.NewDecoder(bytes.NewReader(data))
	switch first, err := decoder.Token(); {
	case err != nil || first == nil:
		return err
	case first != json.Delim('{'):
		return errors.New("invalid partition ends: expected an object")
	}

	builder := newEndsBuilder()
	var ends []PartitionEnd
	for decoder.More() {
		key, err := decoder.Token()
		if err != nil {
			return err
		}
		clear(ends) // a null element would keep its previous value
		if err := decoder.Decode(&ends); err != nil {
			return err
		}
		for i := range ends {
			ends[i].leaders = builder.intern(ends[i].PossibleLeaders())
		}
		topic, _ := key.(string) // the decoder accepts no other keys
		builder.ends[topic] = slices.Clone(ends)
	}
	*e = builder.ends
	return nil
}

// endsBuilder fills an [Ends].
type endsBuilder struct {
	ends Ends
	// leaderLists holds each distinct list of possible leaders, keyed by its text form, so
	// that partitions can share the lists.
	leaderLists map[string]*[]int32
}

func newEndsBuilder() *endsBuilder {
	return &endsBuilder{ends: Ends{}, leaderLists: map[string]*[]int32{}}
}

// intern returns the shared copy of a list of possible leaders.
func (b *endsBuilder) intern(leaders []int32) *[]int32 {
	key := appendIDs(make([]byte, 0, typicalTextSize), leaders)
	shared := b.leaderLists[string(key)]
	if shared == nil {
		shared = new(slices.Clone(leaders))
		b.leaderLists[string(key)] = shared
	}
	return shared
}

// add sets the end of a partition, if [Result.Ends] covers it. leaders are the partition's
// candidates.
func (b *endsBuilder) add(partition *Partition, leaders []int32, ev *partitionEvidence) {
	if !ev.hasData() || ev.bestReplica().isRunning {
		return
	}
	if !slices.ContainsFunc(partition.ISR, ev.isBest) && !slices.ContainsFunc(partition.ELR, ev.isBest) {
		return
	}

	end := ev.bestReplica().end
	added := PartitionEnd{
		number:      partition.ID,
		leaderEpoch: end.LeaderEpoch,
		endOffset:   end.EndOffset,
		startOffset: noStartOffset,
		leaders:     b.intern(leaders),
	}

	ends := b.ends[partition.Topic]
	if ends == nil {
		ends = make([]PartitionEnd, 0, len(ev.index.topics[ev.id.TopicID].partitions))
	}
	if index, exists := searchEnds(ends, partition.ID); exists {
		ends[index] = added
	} else {
		b.ends[partition.Topic] = slices.Insert(ends, index, added)
	}
}
