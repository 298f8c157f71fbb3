package replicadiff

import (
	"iter"
	"slices"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/kafkatool"
	"github.com/kraftctl/kraftctl/internal/risky"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// A LossFilter reports whether a broker has lost its replica of a partition, whose name has the
// form "orders-0".
type LossFilter func(partition *image.Partition, name string) bool

// ErasedPartitions returns the partitions that a broker would erase if it started without their
// records. The broker has their last in-sync replica, so Kafka elects it as leader, and the
// other replicas truncate their logs to match (seen on 3.9.2 and 4.3.1).
func (c Cluster) ErasedPartitions(broker int32, isLost LossFilter) []metadata.TopicPartition {
	isOtherBroker := func(id int32) bool { return id != broker }
	erased := c.selectLost(broker, func(partition *image.Partition, name string) bool {
		return !slices.ContainsFunc(partition.Candidates(), isOtherBroker) && isLost(partition, name)
	})
	return sliceutil.Map(erased, partitionID)
}

// PeersAtRisk returns the sorted IDs of the brokers whose records a broker could erase while the ISRs
// can still shrink. It then counts as the last in-sync replica of every partition that it could lead,
// because a broker that registers before it is fenced stays in the ISR (seen on 3.9.2).
func (c Cluster) PeersAtRisk(broker int32, isLost LossFilter) []int32 {
	var peers []int32
	for _, partition := range c.selectLost(broker, isLost) {
		peers = addBrokers(peers, partition.Replicas...)
	}
	return slices.DeleteFunc(peers, func(id int32) bool { return id == broker })
}

// selectLost returns the replicated partitions that a broker has lost, but could be elected to lead.
func (c Cluster) selectLost(broker int32, isLost LossFilter) []kafkatool.Partition {
	var partition image.Partition // escapes to the heap through isLost, so it is allocated only once
	var topic *image.Topic

	var lost []kafkatool.Partition
	for topic, partition = range partitionsOn(c.Metadata, broker) {
		if len(partition.Replicas) <= 1 {
			continue // it has no other log that could be truncated
		}
		if !partition.IsCandidate(broker) || c.isDiskless(topic.Name) {
			continue
		}
		if isLost(&partition, metadata.PartitionName(topic.Name, partition.ID)) {
			lost = append(lost,
				kafkatool.Partition{Topic: topic.Name, Partition: partition.ID, Replicas: partition.Replicas})
		}
	}
	return lost
}

// partitionsOn yields the partitions that have a replica on a broker.
func partitionsOn(state *image.Image, broker int32) iter.Seq2[*image.Topic, image.Partition] {
	return state.Topics.WithReplicaOn(func(id int32) bool { return id == broker })
}

// LostBrokerAdvice describes what to do before the replicas of
// a permanently lost broker can be reassigned. The fix is empty if no step is needed.
//
// Kafka 4.3.1 never completes a reassignment to a dead broker. It also accepts, but never
// completes, the reassignment of a partition whose last in-sync replica is on that broker.
func (c Cluster) LostBrokerAdvice(broker int32) finding.Fix {
	// A certain loss of records comes first, because it may change the decision to give up the broker.
	if advice := c.onlyReplicaAdvice(broker); !advice.IsEmpty() {
		return advice
	}
	return c.replicatedAdvice(broker, nil)
}

// replicatedAdvice is the part of [Cluster.LostBrokerAdvice] for the partitions that have
// replicas on other brokers. It advises no election for the excluded partitions.
func (c Cluster) replicatedAdvice(broker int32, excluded []kafkatool.Partition) finding.Fix {
	// If only the new replica was in sync, the partition needs an election first.
	movesToBroker := func(partition *image.Partition) bool {
		return slices.Contains(partition.Adding, broker) && hasOriginalReplicaInSync(partition)
	}
	if moves := selectPartitions(c.Metadata.Topics.Reassigning(), movesToBroker); len(moves) > 0 {
		cancel := finding.Fixf("First cancel the reassignment of %s to broker %d.",
			text.Count(len(moves), "partition"), broker).Run(BrokerConnection(c.Metadata).CancelReassignment(moves))
		return riskyOrExplained(cancel, risky.CancelReassignment, c.cancellationFacts(moves),
			"The reassignment of "+listPartitions(moves)+" will never complete.")
	}

	// The broker will not return, so the current ISRs apply.
	excludedNames := text.Strings(excluded)
	isLost := func(_ *image.Partition, name string) bool { return !slices.Contains(excludedNames, name) }
	if erased := c.ErasedPartitions(broker, isLost); len(erased) > 0 {
		return c.ElectPeerFix(broker, erased)
	}
	return finding.Fix{}
}
