package reconcile

import (
	"cmp"
	"slices"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/internal/varint"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// replicaIndex finds the replicas of a partition in all inventories. A cluster can have
// millions of replicas, so the index keeps only what the decisions need, in about 12 bytes
// for each replica, and never holds more than one loaded directory.
//
// The index is built in three passes: addDirectory appends the replicas to their topics,
// rankPartitions groups and ranks them, and compareHistories settles the partitions whose
// divergence depends on a leader epoch history.
type replicaIndex struct {
	directories []examinedDirectory
	// topics has the topics of which at least one replica was found.
	topics map[clusterid.ID]*indexedTopic
	// unidentified are the replicas on stopped brokers that have records but no topic ID.
	unidentified []unidentifiedReplica
}

// indexedTopic holds the replicas that have one topic ID.
type indexedTopic struct {
	// name is the topic name of the first replica that was found.
	name string
	// partitions are sorted by number.
	partitions []indexedPartition
	// packed holds one [packedPartition] for each entry of partitions. Until rankPartitions
	// has run, it holds the unsorted replicas instead, each preceded by its partition number.
	packed varint.Writer
}

// packedPartition is the encoded form of a partition: its [divergence] in one byte,
// followed by its replicas, best first, as written by [indexedTopic.pack].
type packedPartition []byte

func (p packedPartition) divergence() divergence     { return divergence(p[0]) }
func (p packedPartition) setDivergence(d divergence) { p[0] = byte(d) }
func (p packedPartition) replicas() varint.Reader    { return varint.Reader(p[1:]) }

// indexedPartition locates one partition in the packed form of its topic.
type indexedPartition struct {
	number int32
	// start is the position in indexedTopic.packed.
	start uint32
}

// indexReplicas indexes the replicas in directories. topics are those in the metadata.
func indexReplicas(topics *image.Topics, directories []examinedDirectory) (*replicaIndex, error) {
	index := &replicaIndex{directories: directories, topics: map[clusterid.ID]*indexedTopic{}}
	for i := range directories {
		if err := index.addDirectory(&directories[i], topics); err != nil {
			return nil, err
		}
	}

	// Leader epoch histories are too large to keep, and matter only if replicas end in
	// different epochs. The directories with the best of those replicas are read again.
	needsHistory := make([]bool, len(directories))
	for _, topic := range index.topics {
		index.rankPartitions(topic, needsHistory)
	}
	for i := range directories {
		if !needsHistory[i] {
			continue
		}
		if err := index.compareHistories(&directories[i]); err != nil {
			return nil, err
		}
	}
	return index, nil
}

// addDirectory appends the replicas in a directory to their topics, in no particular order.
func (x *replicaIndex) addDirectory(dir *examinedDirectory, topics *image.Topics) error {
	loaded, err := dir.Load()
	if err != nil {
		return err
	}

	contents := loaded.Contents.Value
	for _, replica := range contents.Replicas {
		if replica.TopicID == clusterid.Zero {
			if replica.HasRecords && !dir.isRunning {
				x.unidentified = append(x.unidentified, unidentifiedReplica{Replica: replica, dir: dir})
			}
			continue
		}

		// A directory that was copied by hand has the topic's ID but not its name.
		if inMetadata := topics.ByID(replica.TopicID); inMetadata != nil && inMetadata.Name != replica.Topic {
			continue
		}

		topic := x.topics[replica.TopicID]
		if topic == nil {
			topic = &indexedTopic{name: replica.Topic}
			x.topics[replica.TopicID] = topic
		}
		found := newFoundReplica(replica, dir, contents.Checkpoints[replica.Name])
		topic.packed.Int32(found.number)
		topic.pack(&found, 0)
	}
	return nil
}

// rankPartitions groups the replicas that addDirectory appended to a topic by partition,
// and ranks them. It sets needsHistory[i] if compareHistories must read x.directories[i].
func (x *replicaIndex) rankPartitions(topic *indexedTopic, needsHistory []bool) {
	var remaining []foundReplica
	for unread := varint.Reader(topic.packed); len(unread) > 0; {
		number := unread.Int32()
		remaining = append(remaining, x.unpack(&unread, topic, number, 0))
	}
	slices.SortStableFunc(remaining, func(a, b foundReplica) int { return cmp.Compare(a.number, b.number) })

	topic.packed = topic.packed[:0]
	for len(remaining) > 0 {
		// The replicas of the next partition are now adjacent.
		count := 1
		for count < len(remaining) && remaining[count].number == remaining[0].number {
			count++
		}
		ranked := rankReplicas(remaining[:count])
		remaining = remaining[count:]

		verdict := findDivergence(ranked, nil)
		topic.appendPartition(ranked, verdict)
		if verdict == mayHaveDiverged {
			best := &ranked[0]
			needsHistory[best.directoryIndex] = true
		}
	}

	// Release the spare capacity.
	topic.packed = slices.Clone(topic.packed)
	topic.partitions = slices.Clone(topic.partitions)
}

// appendPartition appends a [packedPartition]. Partitions must be added in ascending order.
func (t *indexedTopic) appendPartition(ranked []foundReplica, verdict divergence) {
	start := uint32(len(t.packed)) //nolint:gosec // a topic would need 400 million replicas to overflow
	t.partitions = append(t.partitions, indexedPartition{number: ranked[0].number, start: start})

	t.packed = append(t.packed, byte(verdict))
	previousEnd := int64(0)
	for i := range ranked {
		t.pack(&ranked[i], previousEnd)
		previousEnd = ranked[i].end.EndOffset
	}
}

// compareHistories settles the divergence of each undecided partition whose best replica
// is in dir.
func (x *replicaIndex) compareHistories(dir *examinedDirectory) error {
	loaded, err := dir.Load()
	if err != nil {
		return err
	}

	for _, replica := range loaded.Contents.Value.Replicas {
		id := PartitionID{Topic: replica.TopicID, Number: replica.Partition}
		ranked, verdict := x.find(id, nil)
		if verdict != mayHaveDiverged {
			continue
		}

		best := &ranked[0]
		if best.examinedDirectory == dir && best.name() == replica.Name {
			packed := x.topics[id.Topic].partition(id.Number)
			packed.setDivergence(findDivergence(ranked, replica.Epochs))
		}
	}
	return nil
}

// partition returns the part of t.packed that describes a partition. It returns nil if
// the partition has no replica, or if t is nil.
func (t *indexedTopic) partition(number int32) packedPartition {
	if t == nil {
		return nil
	}
	i, exists := slices.BinarySearchFunc(t.partitions, number, func(p indexedPartition, number int32) int {
		return cmp.Compare(p.number, number)
	})
	if !exists {
		return nil
	}

	start := t.partitions[i].start
	if i == len(t.partitions)-1 {
		return packedPartition(t.packed[start:])
	}
	end := t.partitions[i+1].start
	return packedPartition(t.packed[start:end])
}

// find returns the replicas of a partition, best first, and whether they have diverged.
// It overwrites buffer, which may be nil.
func (x *replicaIndex) find(id PartitionID, buffer []foundReplica) ([]foundReplica, divergence) {
	replicas := buffer[:0]
	topic := x.topics[id.Topic]
	packed := topic.partition(id.Number)
	if packed == nil {
		return replicas, notDiverged
	}

	const usualReplicationFactor = 3
	replicas = slices.Grow(replicas, usualReplicationFactor)
	previousEnd := int64(0)
	for unread := packed.replicas(); len(unread) > 0; {
		replica := x.unpack(&unread, topic, id.Number, previousEnd)
		replicas = append(replicas, replica)
		previousEnd = replica.end.EndOffset
	}
	return replicas, packed.divergence()
}

// replicasOf returns the ranked replicas of a partition.
func (x *replicaIndex) replicasOf(id PartitionID) []foundReplica {
	replicas, _ := x.find(id, nil)
	return replicas
}

// numbersOf returns the numbers of a topic's partitions that have a replica, in ascending order.
func (x *replicaIndex) numbersOf(topicID clusterid.ID) []int32 {
	topic := x.topics[topicID]
	if topic == nil {
		return nil
	}

	numbers := make([]int32, len(topic.partitions))
	for i, partition := range topic.partitions {
		numbers[i] = partition.number
	}
	return numbers
}

// pack appends a replica, without its partition number. Its end offset is stored relative to
// base, because the replicas of a partition usually end at nearly the same offset.
// The high watermark and the last batch's epoch are also stored as small differences.
func (t *indexedTopic) pack(replica *foundReplica, base int64) {
	hasOwnName := replica.topic != t.name || replica.nonstandardName != ""

	w := &t.packed
	w.Flags(replica.hasRecords, hasOwnName)
	w.Int(int64(replica.directoryIndex))
	w.Int(replica.end.EndOffset - base)
	w.Int(replica.end.EndOffset - replica.highWatermark)
	w.Int32(replica.latestEpoch)
	w.Int32(replica.latestEpoch - replica.end.LeaderEpoch)
	if hasOwnName {
		w.Text(replica.topic)
		w.Text(replica.nonstandardName)
	}
}

// unpack reads a replica that [indexedTopic.pack] wrote with the same base.
func (x *replicaIndex) unpack(r *varint.Reader, topic *indexedTopic, number int32, base int64) foundReplica {
	replica := foundReplica{topic: topic.name, number: number}

	var hasOwnName bool
	r.Flags(&replica.hasRecords, &hasOwnName)
	replica.examinedDirectory = &x.directories[r.Int()]
	replica.end.EndOffset = base + r.Int()
	replica.highWatermark = replica.end.EndOffset - r.Int()
	replica.latestEpoch = r.Int32()
	replica.end.LeaderEpoch = replica.latestEpoch - r.Int32()
	if hasOwnName {
		replica.topic = r.Text()
		replica.nonstandardName = r.Text()
	}
	return replica
}
