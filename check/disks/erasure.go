package disks

import (
	"maps"
	"slices"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/risky"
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
	isRunningPeer := func(id int32) bool {
		registration := c.Metadata.Brokers[id]
		return id != broker && registration != nil && !registration.Fenced
	}

	var erased []string
	var electable []toolPartition // the erased partitions that have a replica on a running peer
	peers := map[int32]bool{}     // the other brokers with a replica of an erased partition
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
		if slices.ContainsFunc(partition.Replicas, isRunningPeer) {
			electable = append(electable, toolPartition{Topic: topic.Name, Partition: partition.ID})
		}
	}
	if len(erased) == 0 {
		return nil
	}

	return &Erasure{
		Broker:     broker,
		Partitions: erased,
		Unsettled:  isUnsettled,
		Fix:        c.erasureFix(isUnsettled, slices.Sorted(maps.Keys(peers)), electable),
	}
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

// erasureFix returns the value of [Erasure.Fix]. peers are the other brokers with a replica
// of an affected partition, and electable are the partitions that a running peer could lead.
func (c Cluster) erasureFix(isUnsettled bool, peers []int32, electable []toolPartition) finding.Fix {
	peerNames := text.Nodes("broker", peers)
	start := finding.Start(peers...)
	switch {
	case isUnsettled && len(peers) == 1:
		return finding.Fixf("Make sure that %s is running, then run this command again.", peerNames).Does(start)
	case isUnsettled:
		return finding.Fixf("Make sure that %s are running, then run this command again.", peerNames).Does(start)
	case len(electable) > 0:
		elect := finding.Advice("First elect another replica as leader (it may be missing the latest records).").
			Run(formatUncleanElection(electable, c.Metadata))
		return riskyOrExplained(elect, risky.ElectUncleanLeader, c.electionFacts(electable),
			"Another replica must become the leader in an unclean election, which can lose the latest records.")
	default:
		return finding.Fixf("First start %s, which may have the records, then run this command again.", peerNames).
			Does(start)
	}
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
func (c Cluster) replicatedAdvice(broker int32, excluded []toolPartition) finding.Fix {
	// If only the new replica was in sync, the partition needs an election first.
	movesToBroker := func(partition *image.Partition) bool {
		return slices.Contains(partition.Adding, broker) && hasOriginalReplicaInSync(partition)
	}
	if moves := selectPartitions(c.Metadata, movesToBroker); len(moves) > 0 {
		cancel := finding.Fixf("First cancel the reassignment of %s to broker %d.",
			text.Count(len(moves), "partition"), broker).Run(formatCancelReassignment(moves, c.Metadata))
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
