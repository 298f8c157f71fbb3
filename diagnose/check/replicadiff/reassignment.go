package replicadiff

import (
	"slices"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/risky"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// FindEndlessReassignments reports the partitions that were reassigned back to their
// original brokers while they were being moved. It returns nil if there are none.
//
// Kafka 4.3.1 then waits for a replica that it is both adding and removing, and does not
// count that replica once it is in sync.
func (c Cluster) FindEndlessReassignments() *finding.Finding {
	addsAndRemovesSameReplica := func(partition *image.Partition) bool {
		isBeingRemoved := func(id int32) bool { return slices.Contains(partition.Removing, id) }
		return slices.ContainsFunc(partition.Adding, isBeingRemoved)
	}
	moves := selectPartitions(c.Metadata.Topics.Reassigning(), addsAndRemovesSameReplica)
	if len(moves) == 0 {
		return nil
	}

	count := text.Count(len(moves), "partition")
	f := endlessMove.At(finding.Place{}, "the reassignment of %s will never complete", count)
	f = f.WithEvidence("partitions: " + listPartitions(moves))
	f.Fix = finding.Advice("Cancel the reassignment.").Run(BrokerConnection(c.Metadata).CancelReassignment(moves)).
		Risky(risky.CancelReassignment, c.cancellationFacts(moves))
	return &f
}
