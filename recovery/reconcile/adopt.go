// This file adds the topics and partitions that exist on the brokers' disks, but not in
// the recovered metadata. Kafka would otherwise mark their replicas as stray.

package reconcile

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// Adoption describes partitions that exist on the brokers' disks but not in the metadata.
type Adoption struct {
	Topic   string `json:"topic"`
	TopicID string `json:"topicId"`

	// PreviousCount is the number of partitions in the metadata. It is 0 for a topic that
	// the metadata lacks.
	PreviousCount int `json:"previousPartitionCount"`
	// Count is inferred from the highest partition number on any disk. It is too low if the
	// last partitions were only on lost disks, which changes the partition of record keys.
	Count int `json:"partitionCount"`
	// ReplicationFactor is the highest number of replicas found for one partition.
	// MinReplicationFactor is the lowest number that a new partition gets. Replicas on lost disks
	// leave no trace, so both can be lower than the topic's original replication factor.
	ReplicationFactor    int `json:"replicationFactor"`
	MinReplicationFactor int `json:"minReplicationFactor,omitzero"`

	// ReplacesID is set if the metadata has a topic with the same name and another ID.
	// It is the ID of that topic, which is assumed to have been deleted.
	ReplacesID string `json:"replacesTopicId,omitempty"`

	// DeletingBrokers have marked a partition of a new topic for deletion, so the topic may
	// have been deleted while the brokers that still have it were down.
	DeletingBrokers []int32 `json:"deletingNodeIds,omitempty"`
}

// adoptedTopic is an [Adoption] together with what is needed to create its new partitions.
type adoptedTopic struct {
	Adoption
	id       clusterid.ID
	replaces *image.Topic // the topic that ReplacesID names, or nil
	// lastBrokers are the brokers that have the highest-numbered partition. A partition that
	// has no replica left is recreated on them.
	lastBrokers []int32
	// missingCount is the number of new partitions that are on no disk.
	missingCount int
}

// The limits on the gaps between the partition numbers of adopted topics. They keep oddly named
// directories from creating millions of partitions. Real gaps are the partitions of lost disks.
const (
	maxMissingPerTopic = 10_000
	maxMissingInTotal  = 1_000_000
)

// topicNamePattern matches the characters and the length that Kafka allows in a topic name.
var topicNamePattern = text.LazyRegexp(`^[a-zA-Z0-9._-]{1,249}$`)

// isValidTopicName reports whether Kafka accepts name as the name of a topic.
func isValidTopicName(name string) bool {
	return topicNamePattern().MatchString(name) && name != "." && name != ".."
}

// findAdoptions returns the topics and partitions to add to the metadata, sorted by name.
func (c *cluster) findAdoptions() ([]adoptedTopic, error) {
	// Complete metadata lacks a topic only if it was deleted.
	if c.in.MetadataIsComplete {
		return nil, nil
	}

	newPartitions := c.partitionsOnlyOnDisks()

	// The IDs are sorted so that the same input always leads to the same error.
	var topics []adoptedTopic
	missingInTotal := 0
	byText := func(a, b clusterid.ID) int { return cmp.Compare(a.String(), b.String()) }
	for _, id := range slices.SortedFunc(maps.Keys(newPartitions), byText) {
		topic, err := c.adopt(id, newPartitions[id])
		if err != nil {
			return nil, err
		}

		// The gaps are checked first, because the next step visits every new partition number.
		missingInTotal += topic.missingCount
		if err := topic.checkGaps(missingInTotal); err != nil {
			return nil, err
		}
		topic.MinReplicationFactor, topic.ReplicationFactor = c.replicaCountRange(&topic)
		topics = append(topics, topic)
	}

	// Sorting by name makes topics with the same name and different IDs adjacent.
	slices.SortStableFunc(topics, func(a, b adoptedTopic) int { return cmp.Compare(a.Topic, b.Topic) })
	for i := 1; i < len(topics); i++ {
		if topics[i].Topic == topics[i-1].Topic {
			return nil, c.twoIDsError(topics[i].Topic, topics[i-1].id, topics[i].id)
		}
	}
	return topics, nil
}

// partitionsOnlyOnDisks maps a topic ID to the ascending numbers of its partitions that
// were found on a disk but are not in the metadata. It omits deleted topics.
func (c *cluster) partitionsOnlyOnDisks() map[clusterid.ID][]int32 {
	numbersByTopic := map[clusterid.ID][]int32{}
	for id := range c.index.topics {
		if c.deletedTopics[id] || c.superseded[id] {
			continue
		}
		topic := c.in.Metadata.Topics.ByID(id) // A nil topic has no partitions.
		for _, number := range c.index.numbersOf(id) {
			if _, inMetadata := topic.Partition(number); !inMetadata {
				numbersByTopic[id] = append(numbersByTopic[id], number)
			}
		}
	}
	return numbersByTopic
}

// adopt describes the new partitions of one topic, except for their replication factor. numbers
// lists the partitions that are only on the disks. It must be in ascending order and must not be
// empty.
func (c *cluster) adopt(id clusterid.ID, numbers []int32) (adoptedTopic, error) {
	name, err := c.topicName(id, numbers)
	if err != nil {
		return adoptedTopic{}, err
	}

	highestNumber := numbers[len(numbers)-1]
	topic := adoptedTopic{
		Adoption:    Adoption{Topic: name, TopicID: id.String(), Count: int(highestNumber) + 1},
		id:          id,
		lastBrokers: c.brokersOf(metadata.TopicIDPartition{TopicID: id, Partition: highestNumber}),
	}

	if existing := c.in.Metadata.Topics.ByID(id); existing != nil {
		topic.PreviousCount = existing.Len()
	} else {
		topic.replaces, err = c.findReplacedTopic(name, id)
		if err != nil {
			return adoptedTopic{}, err
		}
	}
	if topic.replaces != nil {
		topic.ReplacesID = topic.replaces.ID.String()
	}

	isNewName := topic.PreviousCount == 0 && topic.replaces == nil
	if isNewName {
		topic.DeletingBrokers = c.brokersDeleting(name, numbers)
	}

	topic.missingCount = topic.Count - topic.PreviousCount - len(numbers)
	return topic, nil
}

// findReplacedTopic returns the topic in the metadata that has the name of a topic with a
// new ID, or nil. The former topic is assumed to have been deleted and recreated. It is an
// error if the former topic may still have replicas that the plan does not give up.
func (c *cluster) findReplacedTopic(name string, newID clusterid.ID) (*image.Topic, error) {
	former := c.in.Metadata.Topics.ByName(name)
	if former == nil {
		return nil, nil
	}
	if c.superseded[former.ID] {
		return former, nil // the plan gives up its replicas
	}
	if c.mayHaveReplicas(former) {
		return nil, c.twoIDsError(name, former.ID, newID)
	}
	return former, nil
}

// checkGaps returns an error if too many new partitions are on no disk, in this topic or in all
// topics so far (missingInTotal).
func (t *adoptedTopic) checkGaps(missingInTotal int) error {
	switch {
	case t.missingCount > maxMissingPerTopic:
		return fault.New(fault.Conflict,
			"if that directory is not a real partition, move it out of the log directory and create the plan again",
			"cannot recover topic %s: directory %s-%d exists, but %d lower-numbered partitions are missing",
			t.Topic, t.Topic, t.Count-1, t.missingCount)
	case missingInTotal > maxMissingInTotal:
		return fault.New(fault.Conflict,
			"pass the disks of every surviving broker, and check that the highest-numbered directory of each topic "+
				"is a real partition",
			"cannot recover the topics on the disks: more than %d partitions are missing "+
				"(for example, %d partitions of topic %s)", maxMissingInTotal, t.missingCount, t.Topic)
	default:
		return nil
	}
}

// replicaCountRange returns the fewest and the most replicas that a new partition gets.
func (c *cluster) replicaCountRange(topic *adoptedTopic) (lowest, highest int) {
	lowest = len(topic.lastBrokers) // A partition that is on no disk gets these brokers.
	for number := range topic.newNumbers {
		id := metadata.TopicIDPartition{TopicID: topic.id, Partition: number}
		if found := c.index.replicasOf(id); len(found) > 0 {
			lowest = min(lowest, len(found))
			highest = max(highest, len(found))
		}
	}
	return lowest, highest
}

// newNumbers yields the numbers of the partitions to create.
func (t *adoptedTopic) newNumbers(yield func(int32) bool) {
	for number := t.PreviousCount; number < t.Count; number++ {
		if !yield(int32(number)) { //nolint:gosec // Count is at most the highest int32 number plus 1
			return
		}
	}
}

// initialPartition returns the state of an adopted partition before its replicas are ranked.
func (c *cluster) initialPartition(topic *adoptedTopic, number int32) image.Partition {
	brokers := c.brokersOf(metadata.TopicIDPartition{TopicID: topic.id, Partition: number})
	if len(brokers) == 0 {
		brokers = topic.lastBrokers
	}

	// The first replica is the preferred leader, so rotating spreads the leaders.
	first := int(number) % len(brokers)
	replicas := slices.Concat(brokers[first:], brokers[:first])
	return image.Partition{
		ID:          number,
		Replicas:    replicas,
		ISR:         replicas,
		Leader:      replicas[0],
		Directories: make([]clusterid.ID, len(replicas)), // zero until the brokers report them
		LeaderEpoch: noEpoch,
	}
}

// topicName returns the name under which a topic's partitions are stored. It returns an
// error if the directories disagree about the name, or if the name is invalid.
func (c *cluster) topicName(id clusterid.ID, numbers []int32) (string, error) {
	const hint = "move the directories that are not real partitions out of the log directories, " +
		"and create the plan again"

	// Each listed partition has a replica. All replicas are compared with the first one.
	lowestPartition := metadata.TopicIDPartition{TopicID: id, Partition: numbers[0]}
	first := c.index.replicasOf(lowestPartition)[0]
	for _, number := range numbers {
		for _, replica := range c.index.replicasOf(metadata.TopicIDPartition{TopicID: id, Partition: number}) {
			if replica.topic != first.topic {
				return "", fault.New(fault.Conflict, hint,
					"directories %s on broker %d and %s on broker %d have the same topic ID (%s) "+
						"but different topic names",
					first.name(), first.brokerID, replica.name(), replica.brokerID, id)
			}
		}
	}
	if !isValidTopicName(first.topic) {
		return "", fault.New(fault.Conflict, hint,
			"directory %q on broker %d does not have a valid topic name", first.name(), first.brokerID)
	}
	return first.topic, nil
}

// brokersOf returns the brokers on which a partition was found, in ascending order.
func (c *cluster) brokersOf(id metadata.TopicIDPartition) []int32 {
	var brokers []int32
	for _, replica := range c.index.replicasOf(id) {
		brokers = append(brokers, replica.brokerID)
	}
	slices.Sort(brokers)
	return brokers
}

// brokersOfTopic returns the brokers on which any partition of a topic was found, in
// ascending order.
func (c *cluster) brokersOfTopic(id clusterid.ID) []int32 {
	brokers := map[int32]bool{}
	for _, number := range c.index.numbersOf(id) {
		for _, brokerID := range c.brokersOf(metadata.TopicIDPartition{TopicID: id, Partition: number}) {
			brokers[brokerID] = true
		}
	}
	return slices.Sorted(maps.Keys(brokers))
}

// mayHaveReplicas reports whether a replica of a topic was found, or could be on a disk
// that was not examined.
func (c *cluster) mayHaveReplicas(topic *image.Topic) bool {
	for partition := range topic.Partitions() {
		ev := c.gatherEvidence(topic.ID, &partition, nil)
		if len(ev.replicas) > 0 || ev.anyInState(partition.Replicas, replicaUnexamined) {
			return true
		}
	}
	return false
}

// twoIDsError reports that a topic name exists with two topic IDs, and where each was
// found.
func (c *cluster) twoIDsError(name string, first, second clusterid.ID) error {
	err := fault.New(fault.Conflict,
		"choose the topic ID to keep, move the partition directories with the other ID out of the log directories, "+
			"and create the plan again. Each partition directory has its topic ID in the file partition.metadata",
		"cannot recover topic %s because it exists with two topic IDs", name)

	for _, id := range []clusterid.ID{first, second} {
		brokers := c.brokersOfTopic(id)
		if len(brokers) == 0 {
			err.Details = append(err.Details, fmt.Sprintf(
				"topic ID %s is in the metadata log, and may have replicas on a disk that you did not pass", id))
			err.Hint = "stop all brokers, and run the command again with the log directories of every broker. " +
				"If both topic IDs have replicas, you will have to choose the ID to keep"
			continue
		}
		err.Details = append(err.Details,
			fmt.Sprintf("topic ID %s has replicas on %s", id, text.Nodes("broker", brokers)))
	}
	err.Details = append(err.Details, "The topic was probably deleted and recreated.")
	return err
}
