package disks

import (
	"slices"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/kafkatool"
	"github.com/kraftctl/kraftctl/internal/risky"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// Erasure describes the partitions that a broker would erase if it started without their
// records. The broker has their last in-sync replica, so Kafka elects it as leader, and the
// other replicas truncate their logs to match (seen on 3.9.2 and 4.3.1).
type Erasure struct {
	Broker     int32
	Partitions []string

	// Unsettled is true if the ISRs can still shrink, because the controllers may not have
	// fenced the broker yet. The broker then counts as the last in-sync replica of every
	// partition that it could lead, and Fix does not suggest an election. After an outage,
	// a broker that registers before it is fenced stays in the ISR (seen on 3.9.2).
	Unsettled bool

	// Peers are the other brokers that have a replica of one of the partitions.
	Peers []int32

	// Fix has the steps to take before the broker starts.
	Fix finding.Fix
}

// PredictErasure returns what a broker would erase if it started without some of its
// replicas, or nil if it would erase nothing.
//
// isLost reports whether the broker has lost its replica of a partition, whose name has the
// form "orders-0". isUnsettled tells whether the ISRs can still shrink; see
// [Erasure.Unsettled].
func (c Cluster) PredictErasure(
	broker int32, isUnsettled bool, isLost func(partition *image.Partition, name string) bool,
) *Erasure {
	// A partition with a single replica has no other log that could be truncated.
	isReplicatedOnBroker := func(partition *image.Partition) bool {
		return len(partition.Replicas) > 1 && slices.Contains(partition.Replicas, broker)
	}

	var erased []string
	var ids []metadata.TopicPartition
	peers := map[int32]bool{} // the other brokers with a replica of an erased partition
	for topic, partition := range c.Metadata.Topics.WithPlacement(isReplicatedOnBroker) {
		name := metadata.PartitionName(topic.Name, partition.ID)
		if !mayBeLastInSync(broker, &partition, isUnsettled) || !isLost(&partition, name) || c.isDiskless(topic.Name) {
			continue
		}

		erased = append(erased, name)
		for _, id := range partition.Replicas {
			if id != broker {
				peers[id] = true
			}
		}
		ids = append(ids, metadata.TopicPartition{Topic: topic.Name, Partition: partition.ID})
	}
	if len(erased) == 0 {
		return nil
	}

	erasure := &Erasure{Broker: broker, Partitions: erased, Peers: sliceutil.SortedKeys(peers), Unsettled: isUnsettled}
	if isUnsettled {
		erasure.Fix = startPeersFix(erasure.Peers)
	} else {
		erasure.Fix = c.ElectPeerFix(broker, ids)
	}
	return erasure
}

// mayBeLastInSync reports whether broker is the only replica that Kafka can elect cleanly,
// or can still become that replica because the ISR is unsettled.
func mayBeLastInSync(broker int32, partition *image.Partition, isUnsettled bool) bool {
	candidates := partition.Candidates()
	if !slices.Contains(candidates, broker) {
		return false
	}
	isOtherBroker := func(id int32) bool { return id != broker }
	return isUnsettled || !slices.ContainsFunc(candidates, isOtherBroker)
}

// startPeersFix is the value of [Erasure.Fix] while the ISRs are unsettled.
func startPeersFix(peers []int32) finding.Fix {
	verb := "are"
	if len(peers) == 1 {
		verb = "is"
	}
	return finding.Fixf("Make sure that %s %s running, then run this command again.",
		text.Nodes("broker", peers), verb).Does(finding.Start(peers...))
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

	const isUnsettled = false // the broker will not return, so the current ISRs apply
	excludedNames := text.Strings(excluded)
	isLost := func(_ *image.Partition, name string) bool { return !slices.Contains(excludedNames, name) }
	if erasure := c.PredictErasure(broker, isUnsettled, isLost); erasure != nil {
		return erasure.Fix
	}
	return finding.Fix{}
}
