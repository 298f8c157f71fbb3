// This file builds the fixes that change the replicas or the leader of a partition. They can
// lose records, so each one is withheld unless the facts on which it relies are known.

package replicadiff

import (
	"slices"

	"github.com/kraftctl/kraftctl/access/quorum"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/kafkatool"
	"github.com/kraftctl/kraftctl/internal/risky"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// Cluster is what the advice about partitions is based on.
type Cluster struct {
	Metadata *image.Image

	// IsLive is true if Metadata comes from the active controller, and not from a disk.
	IsLive bool

	// Quorum is the state of the voters according to their leader. It is nil if that is unknown.
	Quorum *quorum.Status

	// MayHaveRemoteData reports whether a partition has records in remote storage, or whether
	// that is unknown.
	MayHaveRemoteData func(topic *image.Topic, partition int32) bool

	// EndOf returns where a broker's replica ends, and whether that is known.
	EndOf func(broker int32, topic *image.Topic, partition *image.Partition) (ReplicaEnd, bool)

	// DisklessTopics are the sorted names of the topics whose records no broker can lose.
	DisklessTopics []string
}

func (c Cluster) isDiskless(topic string) bool {
	_, found := slices.BinarySearch(c.DisklessTopics, topic)
	return found
}

// isTiered reports whether a partition may have records in remote storage.
func (c Cluster) isTiered(p kafkatool.Partition) bool {
	return c.MayHaveRemoteData(c.Metadata.Topics.ByName(p.Topic), p.Partition)
}

// placementOf returns the state of a partition, which must exist in c.Metadata.
func (c Cluster) placementOf(p kafkatool.Partition) *image.Partition {
	partition, _ := c.Metadata.Topics.ByName(p.Topic).Partition(p.Partition)
	return &partition
}

// electionFacts returns what is known about an unclean election for some partitions.
func (c Cluster) electionFacts(partitions []kafkatool.Partition) risky.Observed {
	mayElectEmptyTieredReplica := func(p kafkatool.Partition) bool {
		return len(c.placementOf(p).Adding) > 0 && c.isTiered(p)
	}
	return risky.Observed{
		risky.AssignmentsAreCurrent:         c.IsLive,
		risky.NoNewReplicaOfTieredPartition: !slices.ContainsFunc(partitions, mayElectEmptyTieredReplica),
	}
}

// cancellationFacts returns what is known about canceling the reassignment of some partitions.
func (c Cluster) cancellationFacts(moves []kafkatool.Partition) risky.Observed {
	wouldLoseISR := func(p kafkatool.Partition) bool { return !hasOriginalReplicaInSync(c.placementOf(p)) }
	return risky.Observed{
		risky.AssignmentsAreCurrent:   c.IsLive,
		risky.OriginalReplicaIsInSync: !slices.ContainsFunc(moves, wouldLoseISR),
	}
}

// hasOriginalReplicaInSync reports whether the ISR has a replica that a reassignment has not added.
func hasOriginalReplicaInSync(partition *image.Partition) bool {
	return slices.ContainsFunc(partition.ISR, func(id int32) bool { return !slices.Contains(partition.Adding, id) })
}

// UncleanElectionFix advises an unclean election for the offline partitions
// that have no replica that Kafka would elect. The fix is empty if there are none.
func (c Cluster) UncleanElectionFix() finding.Fix {
	needsUncleanElection := func(p *image.Partition) bool { return len(p.Candidates()) == 0 }
	partitions := selectPartitions(c.Metadata.Topics.Offline(), needsUncleanElection)
	if len(partitions) == 0 {
		return finding.Fix{}
	}
	return c.electionFix(image.NoLeader, sliceutil.Map(partitions, partitionID),
		"If you accept that the partitions in this command may lose acknowledged records, run:")
}

// AwaitingElection returns the offline partitions whose only replica is electable and usable. Kafka does not
// elect a replica that a broker has recreated on a new disk until the next preferred election; see
// conformance/upstream/kafka-recreated-replica-awaits-election.sh.
//
// It omits replicated and tiered partitions, whose other records the election of an empty replica would delete.
func (c Cluster) AwaitingElection() []kafkatool.Partition {
	partitions := selectPartitions(c.Metadata.Topics.Offline(), func(p *image.Partition) bool {
		return len(p.Replicas) == 1 && p.IsCandidate(p.Replicas[0]) && c.IsServing(p.Replicas[0], p)
	})
	return sliceutil.Reject(partitions, c.isTiered)
}

// PreferredElectionFix advises electing the empty replicas that [Cluster.AwaitingElection] returns.
func (c Cluster) PreferredElectionFix(partitions []kafkatool.Partition) finding.Fix {
	return finding.Casef("If the old disk is permanently lost").Thenf("Run that election now.").
		Run(BrokerConnection(c.Metadata).ElectPreferred(partitions)).
		Risky(risky.RestartPartitionEmpty, risky.Observed{
			risky.AssignmentsAreCurrent:    c.IsLive,
			risky.PartitionHasNoRemoteData: !slices.ContainsFunc(partitions, c.isTiered),
		})
}

// riskyOrExplained is like [finding.Fix.Risky]. If the fix must be withheld, the sentence situation
// precedes the steps that find out the missing fact.
func riskyOrExplained(
	fix finding.Fix, procedure *risky.Procedure, observed risky.Observed, situation string,
) finding.Fix {
	fix = fix.Risky(procedure, observed)
	if procedure.Unobserved(observed) != nil {
		return finding.Advice(situation).Then(fix)
	}
	return fix
}
