// This file adds the topics and partitions that exist on the brokers' disks, but not in
// the recovered metadata. Kafka would otherwise mark their replicas as stray.

package reconcile

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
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
	ReplicationFactor int `json:"replicationFactor"`

	// ReplacesID is the ID of a topic of the same name in the metadata, which has no replica
	// left. It is assumed to have been deleted and recreated.
	ReplacesID string `json:"replacesTopicId,omitempty"`

	// DeletingBrokers have marked a partition of a new topic for deletion, so the topic may
	// have been deleted while the brokers that still have it were down.
	DeletingBrokers []int32 `json:"deletingNodeIds,omitempty"`
}

// adoptedTopic is an [Adoption] together with what is needed to create its new partitions.
type adoptedTopic struct {
	Adoption
	id       clusterid.ID
	replaces *image.Topic
	// lastBrokers have the last partition. A partition that has no replica left is recreated there.
	lastBrokers []int32
}

// maxMissingPartitions bounds the gaps between the partition numbers of an adopted topic, so
// that one oddly named directory cannot create millions of partitions.
const maxMissingPartitions = 10_000

var legalTopicName = text.LazyRegexp(`^[a-zA-Z0-9._-]{1,249}$`)

// findAdoptions returns the topics and partitions to add to the metadata, sorted by name.
func (c *cluster) findAdoptions() ([]adoptedTopic, error) {
	// Complete metadata lacks a topic only if it was deleted.
	if c.in.MetadataIsComplete {
		return nil, nil
	}

	newPartitions := map[clusterid.ID][]int32{}
	for id := range c.index.topics {
		known := c.in.Metadata.Topics.ByID(id)
		for _, number := range c.index.numbersOf(id) {
			if _, isKnown := known.Partition(number); !isKnown && !c.in.DeletedTopics[id] {
				newPartitions[id] = append(newPartitions[id], number)
			}
		}
	}

	var topics []adoptedTopic
	byText := func(a, b clusterid.ID) int { return cmp.Compare(a.String(), b.String()) }
	for _, id := range slices.SortedFunc(maps.Keys(newPartitions), byText) {
		topic, err := c.adopt(id, newPartitions[id])
		if err != nil {
			return nil, err
		}
		topics = append(topics, topic)
	}

	slices.SortStableFunc(topics, func(a, b adoptedTopic) int { return cmp.Compare(a.Topic, b.Topic) })
	for i := 1; i < len(topics); i++ {
		if topics[i].Topic == topics[i-1].Topic {
			return nil, c.twoIDsError(topics[i].Topic, topics[i-1].id, topics[i].id)
		}
	}
	return topics, nil
}

// adopt describes the new partitions of one topic. numbers are in ascending order.
func (c *cluster) adopt(id clusterid.ID, numbers []int32) (adoptedTopic, error) {
	name, err := c.topicName(id, numbers)
	if err != nil {
		return adoptedTopic{}, err
	}

	topic := adoptedTopic{id: id}
	topic.Topic = name
	topic.TopicID = id.String()
	topic.Count = int(numbers[len(numbers)-1]) + 1
	if existing := c.in.Metadata.Topics.ByID(id); existing != nil {
		topic.PreviousCount = existing.Len()
	} else if namesake := c.in.Metadata.Topics.ByName(name); namesake != nil {
		if c.mayHaveReplicas(namesake) {
			return adoptedTopic{}, c.twoIDsError(name, namesake.ID, id)
		}
		topic.replaces = namesake
		topic.ReplacesID = namesake.ID.String()
	}

	if topic.PreviousCount == 0 && topic.replaces == nil {
		topic.DeletingBrokers = c.brokersDeleting(name, numbers)
	}

	if missing := topic.Count - topic.PreviousCount - len(numbers); missing > maxMissingPartitions {
		return adoptedTopic{}, fault.New(fault.Conflict,
			"if that directory is not a real partition, move it out of the log directory and create the plan again",
			"cannot recover topic %s: directory %s-%d exists, but %d lower-numbered partitions are missing",
			name, name, topic.Count-1, missing)
	}

	topic.lastBrokers = c.brokersOf(PartitionID{Topic: id, Number: numbers[len(numbers)-1]})
	for number := range topic.newNumbers {
		found := c.index.replicasOf(PartitionID{Topic: id, Number: number})
		topic.ReplicationFactor = max(topic.ReplicationFactor, len(found))
	}
	return topic, nil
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
	brokers := c.brokersOf(PartitionID{Topic: topic.id, Number: number})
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
		Directories: make([]clusterid.ID, len(replicas)),
		LeaderEpoch: -1, // below every epoch on disk
	}
}

// topicName returns the name under which a topic's partitions are stored.
func (c *cluster) topicName(id clusterid.ID, numbers []int32) (string, error) {
	const hint = "move the directories that are not real partitions out of the log directories, " +
		"and create the plan again"

	first := c.index.replicasOf(PartitionID{Topic: id, Number: numbers[0]})[0]
	for _, number := range numbers {
		for _, replica := range c.index.replicasOf(PartitionID{Topic: id, Number: number}) {
			if replica.topic != first.topic {
				return "", fault.New(fault.Conflict, hint,
					"directories %s on broker %d and %s on broker %d have the same topic ID (%s) "+
						"but different topic names",
					first.name(), first.brokerID, replica.name(), replica.brokerID, id)
			}
		}
	}
	if !legalTopicName().MatchString(first.topic) || first.topic == "." || first.topic == ".." {
		return "", fault.New(fault.Conflict, hint,
			"directory %q on broker %d does not have a valid topic name", first.name(), first.brokerID)
	}
	return first.topic, nil
}

// brokersOf returns the brokers on which a partition was found, in ascending order.
func (c *cluster) brokersOf(id PartitionID) []int32 {
	var brokers []int32
	for _, replica := range c.index.replicasOf(id) {
		brokers = append(brokers, replica.brokerID)
	}
	slices.Sort(brokers)
	return brokers
}

// mayHaveReplicas reports whether a replica of a topic was found, or could be on a disk
// that was not examined.
func (c *cluster) mayHaveReplicas(topic *image.Topic) bool {
	for partition := range topic.Partitions() {
		pc := c.newCase(topic.ID, &partition, nil)
		if len(pc.replicas) > 0 || slices.ContainsFunc(partition.Replicas, pc.is(unseen)) {
			return true
		}
	}
	return false
}

// twoIDsError reports that a topic name exists with two topic IDs, and where each was
// found.
func (c *cluster) twoIDsError(name string, first, second clusterid.ID) error {
	err := fault.New(fault.Conflict,
		"keep the directories of one topic ID, move the others out of the log directories, and create the plan again",
		"cannot recover topic %s because it exists with two topic IDs", name)

	for _, id := range []clusterid.ID{first, second} {
		brokers := map[int32]bool{}
		for _, number := range c.index.numbersOf(id) {
			for _, brokerID := range c.brokersOf(PartitionID{Topic: id, Number: number}) {
				brokers[brokerID] = true
			}
		}

		if len(brokers) == 0 {
			err.Details = append(err.Details,
				fmt.Sprintf("topic ID %s is in the metadata, and may be on a disk that was not examined", id))
			err.Hint = "stop all brokers and pass the disks of all of them, " +
				"so that kraftctl can see which topic still exists"
			continue
		}
		err.Details = append(err.Details,
			fmt.Sprintf("topic ID %s is on %s", id, text.Nodes("broker", slices.Sorted(maps.Keys(brokers)))))
	}
	err.Details = append(err.Details, "The topic was probably deleted and recreated. "+
		"The file partition.metadata in each directory shows its topic ID.")
	return err
}

// IsInternalTopic reports whether Kafka itself creates and configures a topic.
func IsInternalTopic(name string) bool {
	return name == "__consumer_offsets" || name == "__transaction_state" || name == "__share_group_state"
}

// adoptedConfigs returns the configuration of an adopted topic.
//
// The real configuration is lost, so an ordinary topic must not delete or compact anything
// until the operator has restored it. The internal topics get the settings with which Kafka
// creates them (the topicConfigs methods of the coordinators).
func adoptedConfigs(topic *Adoption) map[string]string {
	const segmentBytes = "104857600"
	minISR := strconv.Itoa(min(2, topic.ReplicationFactor))

	switch topic.Topic {
	case "__consumer_offsets":
		return map[string]string{
			"cleanup.policy":   "compact",
			"compression.type": "producer",
			"segment.bytes":    segmentBytes,
		}
	case "__transaction_state":
		return map[string]string{
			"cleanup.policy":                 "compact",
			"compression.type":               "uncompressed",
			"min.insync.replicas":            minISR,
			"segment.bytes":                  segmentBytes,
			"unclean.leader.election.enable": "false",
		}
	case "__share_group_state":
		return map[string]string{
			"cleanup.policy":      "delete",
			"compression.type":    "producer",
			"min.insync.replicas": minISR,
			"retention.ms":        "-1",
			"segment.bytes":       segmentBytes,
		}
	default:
		return map[string]string{"cleanup.policy": "delete", "retention.bytes": "-1", "retention.ms": "-1"}
	}
}
