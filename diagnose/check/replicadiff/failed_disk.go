package replicadiff

import (
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// BrokersWithFailedDisk returns the set of brokers for which [Cluster.FindLastReplicasOnFailedDisk]
// may have a finding. They have a replica in a log directory that is no longer part of their
// registration, and its partition has at most one in-sync replica.
func BrokersWithFailedDisk(metadata *image.Image) map[int32]bool {
	brokers := map[int32]bool{}
	for _, partition := range metadata.Topics.Unsettled() {
		if len(partition.ISR) > 1 {
			continue
		}
		for _, id := range partition.Replicas {
			if broker := metadata.Brokers[id]; broker != nil && !broker.HasOnlineReplica(&partition) {
				brokers[id] = true
			}
		}
	}
	return brokers
}

// FindLastReplicasOnFailedDisk reports the partitions whose last in-sync replica is on a
// failed disk of a running broker. It returns nil if there are none.
func (c Cluster) FindLastReplicasOnFailedDisk(broker *image.Broker) *finding.Finding {
	isOnFailedDisk := func(partition *image.Partition, _ string) bool { return !broker.HasOnlineReplica(partition) }
	erased := c.ErasedPartitions(broker.ID, isOnFailedDisk)
	if len(erased) == 0 {
		return nil
	}

	f := LastReplica.At(finding.Place{}, "broker %d has the last in-sync replica of %s on a failed disk",
		broker.ID, text.Count(len(erased), "partition"))
	f = f.WithEvidence("partitions: " + text.JoinFirstTen(text.Strings(erased)))
	f.Why = "With a new, empty disk, the broker would become leader with an empty log, and the other replicas " +
		"would delete their records."
	f.Fix = finding.Forbidf(finding.Start(broker.ID), "Do not start broker %d with an empty disk yet.", broker.ID).
		Casef("If the disk is usable again").Thenf("Restart broker %d.", broker.ID).Does(finding.Restart(broker.ID)).
		Casef("Otherwise, before you replace the disk").Then(c.ElectPeerFix(broker.ID, erased))
	return &f
}
