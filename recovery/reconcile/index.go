package reconcile

import (
	"iter"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/internal/varint"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// replicaIndex finds the replicas of a partition in all inventories. A cluster can have
// millions of replicas, so the index keeps only what the decisions need, in about 12 bytes
// for each replica, and never holds more than one loaded directory.
//
// The index is built in four passes: addDirectory appends the replicas to their topics,
// rankPartitions groups and ranks them, compareHistories decides whether replicas that end in
// different leader epochs have diverged, and gradeDivergences decides whether the conflicting
// records were committed. See index_encoding.go for the format.
type replicaIndex struct {
	directories []examinedDirectory
	// topics has the topics of which at least one replica was found.
	topics map[clusterid.ID]*indexedTopic
	// unidentified are the replicas on stopped brokers that have records but no topic ID.
	unidentified []unidentifiedReplica
	// lostWrites is the set of brokers on which [foundReplica.hasLostWrites] is true for a replica.
	lostWrites map[int32]bool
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

// indexedPartition locates one partition in the packed form of its topic.
type indexedPartition struct {
	number int32
	// start is the position in indexedTopic.packed.
	start uint32
}

// indexReplicas indexes the replicas in directories.
func indexReplicas(in *Input, directories []examinedDirectory) (*replicaIndex, error) {
	index := &replicaIndex{
		directories: directories,
		topics:      map[clusterid.ID]*indexedTopic{},
		lostWrites:  map[int32]bool{},
	}
	for i := range directories {
		if err := index.addDirectory(&directories[i], in); err != nil {
			return nil, err
		}
	}

	needsHistory := index.rankPartitions()

	// Leader epoch histories are too large to keep, and matter only if the replicas of a
	// partition end in different epochs. The directories that are needed are read again.
	for i := range directories {
		if !needsHistory[i] {
			continue
		}
		if err := index.compareHistories(&directories[i]); err != nil {
			return nil, err
		}
	}
	if err := index.gradeDivergences(); err != nil {
		return nil, err
	}
	return index, nil
}

// addDirectory appends the replicas in a directory to their topics, in no particular order.
func (x *replicaIndex) addDirectory(dir *examinedDirectory, in *Input) error {
	loaded, err := dir.Load()
	if err != nil {
		return err
	}

	for replica := range loaded.Contents.Value.Replicas.All() {
		if replica.TopicID == clusterid.Zero {
			if replica.HasRecords && !dir.isRunning {
				x.unidentified = append(x.unidentified, newUnidentifiedReplica(&replica, dir))
			}
			continue
		}

		if topic := x.topicOf(&replica, &in.Metadata.Topics); topic != nil {
			found := newFoundReplica(&replica, dir)
			found.start = newLogStart(&replica, dir, in)
			isFirst := len(topic.packed) == 0
			topic.appendUnranked(&found)
			if isFirst {
				topic.reserve(expectedReplicaCount(&replica, &in.Metadata.Topics))
			}
			if found.hasLostWrites() {
				x.lostWrites[dir.brokerID] = true
			}
		}
	}
	return nil
}

// expectedReplicaCount estimates the number of replicas of the topic to which a replica belongs.
// It returns 0 if the metadata does not have the partition.
func expectedReplicaCount(replica *facts.Replica, topics *image.Topics) int {
	topic := topics.ByID(replica.TopicID)
	partition, exists := topic.Partition(replica.Partition)
	if !exists {
		return 0
	}

	// One partition with very many replicas must not cause a huge allocation.
	return topic.Len() * min(len(partition.Replicas), usualReplicationFactor)
}

// topicOf returns the entry to which a replica belongs, and adds it if necessary. It returns nil
// for a directory that was copied by hand, which has a topic's ID but not its name.
func (x *replicaIndex) topicOf(replica *facts.Replica, topics *image.Topics) *indexedTopic {
	topic := x.topics[replica.TopicID]
	if topic != nil && topic.name == replica.Topic {
		return topic
	}

	inMetadata := topics.ByID(replica.TopicID)
	switch {
	case inMetadata != nil && inMetadata.Name != replica.Topic:
		return nil
	case inMetadata != nil:
		topic = &indexedTopic{name: inMetadata.Name}
	case topic == nil:
		topic = &indexedTopic{name: strings.Clone(replica.Topic)}
	}
	x.topics[replica.TopicID] = topic
	return topic
}

// rankPartitions replaces the unranked replicas of every topic with ranked partitions. The
// result has one entry for each of x.directories, which is true if the directory holds the
// best replica of a partition whose divergence depends on that replica's epoch history.
func (x *replicaIndex) rankPartitions() (needsHistory []bool) {
	needsHistory = make([]bool, len(x.directories))
	var (
		unranked       []foundReplica
		scratch        indexedTopic // reused for each topic
		packedArena    arena[byte]
		partitionArena arena[indexedPartition]
	)
	for _, topic := range x.topics {
		unranked = x.readUnranked(topic, unranked)
		scratch.name = topic.name
		scratch.packed = scratch.packed[:0]
		scratch.partitions = scratch.partitions[:0]

		for replicas := range groupByPartition(unranked) {
			ranked := rankReplicas(replicas)
			forgetHarmlessStarts(ranked)
			verdict := findDivergence(ranked, nil) // The history is not loaded.
			scratch.appendPartition(ranked, verdict)
			if verdict == mayHaveDiverged {
				best := &ranked[0]
				needsHistory[best.directoryIndex] = true
			}
		}

		// Separate allocations would fill the gaps between the unranked lists, and so keep
		// their memory from being reused for anything else.
		topic.packed = packedArena.clone(scratch.packed)
		topic.partitions = partitionArena.clone(scratch.partitions)
	}
	return needsHistory
}

// An arena stores many short lists in few allocations. The zero value is ready to use.
type arena[T any] struct{ block []T }

// clone returns a copy of list without spare capacity.
func (a *arena[T]) clone(list []T) []T {
	const blockSize = 64 << 10 // in elements

	// A long list would leave much of a block unused.
	if len(list) > blockSize/16 {
		return slices.Clip(slices.Clone(list))
	}
	if len(list) > cap(a.block)-len(a.block) {
		a.block = make([]T, 0, blockSize)
	}
	start := len(a.block)
	a.block = append(a.block, list...)
	return slices.Clip(a.block[start:])
}

// groupByPartition yields the replicas of each partition of one topic, in ascending order of the
// partition numbers. It reuses the slice that it yields.
func groupByPartition(replicas []foundReplica) iter.Seq[[]foundReplica] {
	// A replica is large, so the keys are sorted instead. A key has the partition number in its
	// high half, and the index of the replica in its low half.
	const indexBits = 32
	keys := make([]int64, len(replicas))
	for i := range replicas {
		keys[i] = int64(replicas[i].number)<<indexBits | int64(i)
	}
	slices.Sort(keys)

	return func(yield func([]foundReplica) bool) {
		group := make([]foundReplica, 0, usualReplicationFactor)
		for i, key := range keys {
			group = append(group, replicas[key&(1<<indexBits-1)])
			if i+1 < len(keys) && keys[i+1]>>indexBits == key>>indexBits {
				continue
			}
			if !yield(group) {
				return
			}
			group = group[:0]
		}
	}
}

// compareHistories decides the divergence of each partition that is marked mayHaveDiverged
// and has its best replica in dir, using the leader epoch history of that replica.
func (x *replicaIndex) compareHistories(dir *examinedDirectory) error {
	loaded, err := dir.Load()
	if err != nil {
		return err
	}

	for replica := range loaded.Contents.Value.Replicas.All() {
		id := metadata.TopicIDPartition{TopicID: replica.TopicID, Partition: replica.Partition}
		ranked, verdict := x.find(id, nil)
		if verdict != mayHaveDiverged {
			continue
		}

		best := &ranked[0]
		if best.examinedDirectory == dir && best.name() == replica.Name {
			packed := x.topics[id.TopicID].partition(id.Partition)
			packed.setDivergence(findDivergence(ranked, replica.Epochs))
		}
	}
	return nil
}

// gradeDivergences applies [gradeDivergence] to each partition that has diverged. Few partitions
// have, so the leader epoch histories of all their replicas fit in memory.
func (x *replicaIndex) gradeDivergences() error {
	histories := map[metadata.TopicIDPartition]map[int32][]metalog.EpochStart{} // the inner key is a broker ID
	wanted := make([][]foundReplica, len(x.directories))
	for topicID, topic := range x.topics {
		for _, partition := range topic.partitions {
			if topic.partition(partition.number).divergence() != diverged {
				continue
			}
			id := metadata.TopicIDPartition{TopicID: topicID, Partition: partition.number}
			histories[id] = map[int32][]metalog.EpochStart{}
			for _, replica := range x.replicasOf(id) {
				wanted[replica.directoryIndex] = append(wanted[replica.directoryIndex], replica)
			}
		}
	}

	for i, replicas := range wanted {
		if len(replicas) == 0 {
			continue
		}
		loaded, err := x.directories[i].Load()
		if err != nil {
			return err
		}
		for _, found := range replicas {
			replica, _ := loaded.Contents.Value.Replicas.Find(found.name()) // It was indexed from this list.
			id := metadata.TopicIDPartition{TopicID: replica.TopicID, Partition: found.number}
			if byBroker := histories[id]; byBroker != nil {
				byBroker[found.brokerID] = replica.Epochs
			}
		}
	}

	for id, byBroker := range histories {
		x.topics[id.TopicID].partition(id.Partition).setDivergence(gradeDivergence(x.replicasOf(id), byBroker))
	}
	return nil
}

// find returns the replicas of a partition, best first, and whether they have diverged.
// It overwrites buffer, which may be nil.
func (x *replicaIndex) find(id metadata.TopicIDPartition, buffer []foundReplica) ([]foundReplica, divergence) {
	replicas := buffer[:0]
	topic := x.topics[id.TopicID]
	packed := topic.partition(id.Partition)
	if packed == nil {
		return replicas, notDiverged
	}

	replicas = slices.Grow(replicas, usualReplicationFactor)
	previousEnd := absoluteOffsets
	for unread := packed.replicas(); len(unread) > 0; {
		replicas = append(replicas, foundReplica{topic: topic.name, number: id.Partition})
		replica := &replicas[len(replicas)-1]
		x.unpack(&unread, replica, previousEnd)
		previousEnd = replica.end.EndOffset
	}
	return replicas, packed.divergence()
}

// topicsMissingFrom returns the IDs of the topics that have a replica but are not in topics.
func (x *replicaIndex) topicsMissingFrom(topics *image.Topics) map[clusterid.ID]bool {
	missing := map[clusterid.ID]bool{}
	for id := range x.topics {
		if topics.ByID(id) == nil {
			missing[id] = true
		}
	}
	return missing
}

// replicasOf returns the ranked replicas of a partition.
func (x *replicaIndex) replicasOf(id metadata.TopicIDPartition) []foundReplica {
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
