package reconcile

import (
	"cmp"
	"errors"
	"fmt"
	"iter"
	"slices"
	"strconv"
	"strings"
)

// textCapacity is enough for the text form of a typical [PartitionEnd].
const textCapacity = 48

// Ends maps a topic name to the ends of its partitions, in ascending order of their numbers.
type Ends map[string][]PartitionEnd

// PartitionEnd is the end of a partition's best (most up-to-date) replica, and the brokers
// that can become the partition's leader. Its text form is
// PARTITION:END_OFFSET:LEADER_EPOCH:BROKERS, such as "0:500:3:4,5".
type PartitionEnd struct {
	// The fields are ordered to need 24 bytes, because a plan can have millions of these.
	number      int32
	leaderEpoch int32
	endOffset   int64
	leaders     *[]int32 // shared by the partitions that have the same list
}

// Position returns the end of the best replica.
func (e PartitionEnd) Position() Position {
	return Position{LeaderEpoch: e.leaderEpoch, EndOffset: e.endOffset}
}

// PossibleLeaders returns the brokers that can become leader. The list must not be modified.
func (e PartitionEnd) PossibleLeaders() []int32 {
	if e.leaders == nil {
		return nil
	}
	return *e.leaders
}

// MarshalText implements [encoding.TextMarshaler].
func (e PartitionEnd) MarshalText() ([]byte, error) {
	text := make([]byte, 0, textCapacity)
	for _, number := range []int64{int64(e.number), e.endOffset, int64(e.leaderEpoch)} {
		text = strconv.AppendInt(text, number, 10)
		text = append(text, ':')
	}
	return appendIDs(text, e.PossibleLeaders()), nil
}

// appendIDs appends the comma-separated IDs to text.
func appendIDs(text []byte, ids []int32) []byte {
	for i, id := range ids {
		if i > 0 {
			text = append(text, ',')
		}
		text = strconv.AppendInt(text, int64(id), 10)
	}
	return text
}

// UnmarshalText implements [encoding.TextUnmarshaler].
func (e *PartitionEnd) UnmarshalText(text []byte) error {
	const (
		numberField = iota
		endOffsetField
		leaderEpochField
		leadersField
		fieldCount
	)
	const expected = "PARTITION:END_OFFSET:LEADER_EPOCH:BROKERS"
	invalid := func() error { return fmt.Errorf("invalid partition end %.100q: expected %s", text, expected) }

	fields := strings.Split(string(text), ":")
	if len(fields) != fieldCount {
		return invalid()
	}

	number, numberErr := strconv.ParseInt(fields[numberField], 10, 32)
	endOffset, offsetErr := strconv.ParseInt(fields[endOffsetField], 10, 64)
	leaderEpoch, epochErr := strconv.ParseInt(fields[leaderEpochField], 10, 32)
	leaders, leadersErr := parseIDs(fields[leadersField])
	if errors.Join(numberErr, offsetErr, epochErr, leadersErr) != nil {
		return invalid()
	}

	*e = PartitionEnd{number: int32(number), endOffset: endOffset, leaderEpoch: int32(leaderEpoch), leaders: &leaders}
	return nil
}

// parseIDs parses comma-separated broker IDs. It skips empty items.
func parseIDs(text string) ([]int32, error) {
	var ids []int32
	for field := range strings.FieldsFuncSeq(text, func(r rune) bool { return r == ',' }) {
		id, err := strconv.ParseInt(field, 10, 32)
		if err != nil {
			return nil, err
		}
		ids = append(ids, int32(id))
	}
	return ids, nil
}

// Find returns the end of a partition, if it is known.
func (e Ends) Find(topic string, number int32) (PartitionEnd, bool) {
	index, exists := searchEnds(e[topic], number)
	if !exists {
		return PartitionEnd{}, false
	}
	return e[topic][index], true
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

// Ends returns the partitions whose best replica is on a stopped broker and has data. The
// recovered partition must not end earlier than that replica. The result can be large, so
// it is computed on each call instead of being stored.
func (r *Result) Ends() Ends {
	builder := endsBuilder{ends: Ends{}, leaderLists: map[string]*[]int32{}}
	if len(r.cluster.index.topics) == 0 {
		return builder.ends
	}

	for topic, pc := range r.cases {
		if !pc.hasData() || pc.replicas[0].isRunning {
			continue
		}
		partition := newPartition(topic, pc, pc.decide())
		if slices.ContainsFunc(partition.InSync(), pc.isBest) {
			partitionCount := len(pc.index.topics[pc.id.Topic].partitions)
			builder.add(&partition, pc.replicas[0].end, partitionCount)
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
	key := appendIDs(make([]byte, 0, textCapacity), leaders)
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
