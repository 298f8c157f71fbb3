// This file computes the new states of the partitions for callers of [Reconcile].

package reconcile

import (
	"cmp"
	"iter"
	"slices"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// Partition is the new state of a partition.
type Partition struct {
	Topic   string
	TopicID clusterid.ID

	// The embedded LeaderEpoch is the highest one in the metadata or on any disk. The caller
	// must increase it and the partition epoch before writing the state to the log.
	image.Partition

	// Missing is the risk that the disaster has destroyed records, and Truncation is the risk that the
	// recovery discards surviving records.
	Missing    Risk
	Truncation Risk
	// Changed is true if the state differs from the metadata in more than the leader epoch.
	Changed bool

	// Survivors are the brokers whose replica is not lost, and Ranking lists the replicas on
	// the disks, the most up-to-date first. Both are set only if [Partition.IsUnclean] is true.
	Survivors []int32
	Ranking   []ReplicaEnd
}

// ReplicaEnd is the end of one broker's replica.
type ReplicaEnd struct {
	BrokerID int32
	Position
}

// IsUnclean reports whether the partition needs an unclean election. If the best survivor is unknown
// because a disk was not examined, the partition has no in-sync replica.
func (p *Partition) IsUnclean() bool {
	return p.Missing == likely(OutOfSync)
}

// Name returns TOPIC-PARTITION.
func (p *Partition) Name() string {
	return metadata.PartitionName(p.Topic, p.ID)
}

// Partition returns the new state of one partition. The boolean is false if the partition
// is neither in the recovered metadata nor adopted from the disks.
func (r *Result) Partition(topicName string, number int32) (Partition, bool) {
	topicID, old, exists := r.initialState(topicName, number)
	if !exists {
		return Partition{}, false
	}
	ev := r.cluster.gatherEvidence(topicID, &old, nil)
	return newPartition(topicName, &ev, ev.decide()), true
}

// initialState returns the topic ID and the state of a partition before it is reconciled,
// and whether the partition exists.
func (r *Result) initialState(topicName string, number int32) (clusterid.ID, image.Partition, bool) {
	byName := func(adopted adoptedTopic, name string) int { return cmp.Compare(adopted.Topic, name) }
	if index, isAdopted := slices.BinarySearchFunc(r.adopted, topicName, byName); isAdopted {
		adopted := &r.adopted[index]
		isNewPartition := int(number) >= adopted.PreviousCount && int(number) < adopted.Count
		if isNewPartition {
			return adopted.id, r.cluster.initialPartition(adopted, number), true
		}
		if adopted.replaces != nil {
			// The topic of this name in the metadata will be removed with all its partitions.
			return clusterid.Zero, image.Partition{}, false
		}
	}

	topic := r.cluster.in.Metadata.Topics.ByName(topicName)
	partition, exists := topic.Partition(number)
	if !exists {
		return clusterid.Zero, image.Partition{}, false
	}
	return topic.ID, partition, true
}

// Partitions yields the new state of all partitions: first those in the metadata, by topic
// name, and then the adopted ones. The states are computed on each call, because there may be
// a million. Their slices must not be modified.
func (r *Result) Partitions() iter.Seq[Partition] {
	return func(yield func(Partition) bool) {
		for topic, ev := range r.allEvidence {
			if !yield(newPartition(topic, ev, ev.decide())) {
				return
			}
		}
	}
}

// allEvidence yields the topic name and the evidence of each partition, in the order of
// [Result.Partitions]. The evidence is overwritten by the next iteration.
func (r *Result) allEvidence(yield func(topic string, ev *partitionEvidence) bool) {
	// A topic is removed from the metadata if an adopted topic takes its name.
	replaced := map[*image.Topic]bool{}
	for _, topic := range r.adopted {
		if topic.replaces != nil {
			replaced[topic.replaces] = true
		}
	}

	// There can be a million partitions, so these variables and ev.replicas are reused.
	var old image.Partition
	var ev partitionEvidence

	for topic, partition := range r.cluster.in.Metadata.Topics.All() {
		if replaced[topic] {
			continue
		}
		old = partition
		ev = r.cluster.gatherEvidence(topic.ID, &old, ev.replicas)
		if !yield(topic.Name, &ev) {
			return
		}
	}
	for _, topic := range r.adopted {
		for number := range topic.newNumbers {
			old = r.cluster.initialPartition(&topic, number)
			ev = r.cluster.gatherEvidence(topic.id, &old, ev.replicas)
			if !yield(topic.Topic, &ev) {
				return
			}
		}
	}
}

// newPartition converts a decision to its exported form.
func newPartition(topic string, ev *partitionEvidence, decided decision) Partition {
	partition := Partition{
		Topic:      topic,
		TopicID:    ev.id.TopicID,
		Partition:  decided.partition,
		Missing:    decided.missing,
		Truncation: decided.truncation,
		Changed:    ev.isAdopted() || decided.differsFrom(ev.old),
	}
	partition.LeaderEpoch = max(partition.LeaderEpoch, 0) // an adopted partition starts with noEpoch

	if partition.IsUnclean() {
		partition.Survivors = ev.survivors(partition.Replicas)
		for _, replica := range ev.replicas {
			partition.Ranking = append(partition.Ranking, ReplicaEnd{BrokerID: replica.brokerID, Position: replica.end})
		}
	}
	return partition
}
