package reconcile

import (
	"cmp"
	"slices"
	"strconv"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/internal/varint"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// replicaIndex finds the replicas of a partition in all inventories. A cluster can have
// millions of replicas, so the index keeps only what the decisions need, in about 12 bytes
// for each replica, and never holds more than one loaded directory.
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
	// packed has each partition's divergence in one byte, followed by its replicas, best first.
	packed varint.Writer
}

// indexedPartition locates one partition in the packed form of its topic.
type indexedPartition struct {
	number int32
	// start is the position in indexedTopic.packed.
	start uint32
}

// indexReplicas reads the replicas in some directories.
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
		if known := topics.ByID(replica.TopicID); known != nil && known.Name != replica.Topic {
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

// rankPartitions groups the replicas that addDirectory appended to a topic by partition, and
// ranks them. It marks the directories that compareHistories must read.
func (x *replicaIndex) rankPartitions(topic *indexedTopic, needsHistory []bool) {
	var all []foundReplica
	for unread := varint.Reader(topic.packed); len(unread) > 0; {
		number := unread.Int32()
		all = append(all, x.unpack(&unread, topic, number, 0))
	}
	slices.SortStableFunc(all, func(a, b foundReplica) int { return cmp.Compare(a.number, b.number) })

	topic.packed = topic.packed[:0]
	for len(all) > 0 {
		count := 1
		for count < len(all) && all[count].number == all[0].number {
			count++
		}
		replicas := rank(all[:count])
		all = all[count:]

		best := &replicas[0]
		start := uint32(len(topic.packed)) //nolint:gosec // a topic would need 400 million replicas to overflow
		topic.partitions = append(topic.partitions, indexedPartition{number: best.number, start: start})

		found := findDivergence(replicas, nil)
		topic.packed = append(topic.packed, byte(found))
		previousEnd := int64(0)
		for i := range replicas {
			topic.pack(&replicas[i], previousEnd)
			previousEnd = replicas[i].end.EndOffset
		}
		if found == mayHaveDiverged {
			needsHistory[best.position] = true
		}
	}

	// Release the spare capacity.
	topic.packed = slices.Clone(topic.packed)
	topic.partitions = slices.Clone(topic.partitions)
}

// compareHistories decides whether replicas have diverged from a best replica in dir.
func (x *replicaIndex) compareHistories(dir *examinedDirectory) error {
	loaded, err := dir.Load()
	if err != nil {
		return err
	}

	for _, replica := range loaded.Contents.Value.Replicas {
		id := PartitionID{Topic: replica.TopicID, Number: replica.Partition}
		replicas, found := x.find(id, nil)
		if found == mayHaveDiverged && replicas[0].examinedDirectory == dir && replicas[0].name() == replica.Name {
			x.topics[id.Topic].packedPartition(id.Number)[0] = byte(findDivergence(replicas, replica.Epochs))
		}
	}
	return nil
}

// packedPartition returns the part of t.packed that describes a partition. It returns nil if
// the partition has no replica, or if t is nil.
func (t *indexedTopic) packedPartition(number int32) []byte {
	if t == nil {
		return nil
	}
	i, exists := slices.BinarySearchFunc(t.partitions, number, func(p indexedPartition, number int32) int {
		return cmp.Compare(p.number, number)
	})

	switch {
	case !exists:
		return nil
	case i == len(t.partitions)-1:
		return t.packed[t.partitions[i].start:]
	default:
		return t.packed[t.partitions[i].start:t.partitions[i+1].start]
	}
}

// find returns the ranked replicas of a partition. It overwrites buffer, which may be nil.
func (x *replicaIndex) find(id PartitionID, buffer []foundReplica) ([]foundReplica, divergence) {
	replicas := buffer[:0]
	topic := x.topics[id.Topic]
	packed := topic.packedPartition(id.Number)
	if packed == nil {
		return replicas, notDiverged
	}

	const usualReplicationFactor = 3
	replicas = slices.Grow(replicas, usualReplicationFactor)
	previousEnd := int64(0)
	for unread := varint.Reader(packed[1:]); len(unread) > 0; {
		replica := x.unpack(&unread, topic, id.Number, previousEnd)
		replicas = append(replicas, replica)
		previousEnd = replica.end.EndOffset
	}
	return replicas, divergence(packed[0])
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
func (t *indexedTopic) pack(replica *foundReplica, base int64) {
	hasOddName := replica.topic != t.name || replica.oddName != ""

	w := &t.packed
	w.Flags(replica.hasRecords, hasOddName)
	w.Int(int64(replica.position))
	w.Int(replica.end.EndOffset - base)
	w.Int(replica.end.EndOffset - replica.highWatermark)
	w.Int32(replica.latestEpoch)
	w.Int32(replica.latestEpoch - replica.end.LeaderEpoch)
	if hasOddName {
		w.Text(replica.topic)
		w.Text(replica.oddName)
	}
}

// unpack reads a replica that [indexedTopic.pack] wrote with the same base.
func (x *replicaIndex) unpack(r *varint.Reader, topic *indexedTopic, number int32, base int64) foundReplica {
	replica := foundReplica{topic: topic.name, number: number}

	var hasOddName bool
	r.Flags(&replica.hasRecords, &hasOddName)
	replica.examinedDirectory = &x.directories[r.Int()]
	replica.end.EndOffset = base + r.Int()
	replica.highWatermark = replica.end.EndOffset - r.Int()
	replica.latestEpoch = r.Int32()
	replica.end.LeaderEpoch = replica.latestEpoch - r.Int32()
	if hasOddName {
		replica.topic = r.Text()
		replica.oddName = r.Text()
	}
	return replica
}

// foundReplica is a replica in an inventory.
type foundReplica struct {
	*examinedDirectory

	topic  string
	number int32
	// oddName is the name of the replica's directory if that is not TOPIC-PARTITION as Kafka
	// would write it, such as orders-01.
	oddName string

	end        Position
	hasRecords bool
	// latestEpoch is the highest leader epoch in the log or its leader-epoch-checkpoint.
	latestEpoch int32
	// highWatermark is the offset up to which the broker knew the records to be committed.
	highWatermark int64
}

func newFoundReplica(replica *collect.Replica, dir *examinedDirectory, checkpoint collect.Checkpoint) foundReplica {
	found := foundReplica{
		examinedDirectory: dir,
		topic:             replica.Topic,
		number:            replica.Partition,
		end:               PositionOf(replica),
		hasRecords:        replica.HasRecords,
		latestEpoch:       max(replica.LatestEpoch, replica.LastBatchEpoch),
		highWatermark:     checkpoint.HighWatermark,
	}
	if replica.Name != found.name() {
		found.oddName = replica.Name
	}
	return found
}

// name returns the name of the replica's directory.
func (r *foundReplica) name() string {
	if r.oddName != "" {
		return r.oddName
	}
	return partitionName(r.topic, r.number)
}

func partitionName(topic string, number int32) string {
	return topic + "-" + strconv.Itoa(int(number))
}
