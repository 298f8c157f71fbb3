package replicadiff

import (
	"maps"
	"slices"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/kafkatool"
	"github.com/kraftctl/kraftctl/internal/risky"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// onlyReplicaAdvice returns the steps for the offline partitions whose only replica is
// on a permanently lost broker. The fix is empty if there are none.
func (c Cluster) onlyReplicaAdvice(broker int32) finding.Fix {
	if c.Metadata.IsIncomplete() {
		return finding.Fix{} // the writer of an unknown record may keep topic records elsewhere
	}

	// A replica that a reassignment is still adding has no leader to copy the records from.
	hasOnlyReplica := func(partition *image.Partition) bool {
		if !partition.Offline() {
			return false
		}
		isBeingAdded := func(id int32) bool { return slices.Contains(partition.Adding, id) }
		original := sliceutil.Reject(partition.Replicas, isBeingAdded)
		hasOtherCandidate := slices.ContainsFunc(partition.Candidates(), isBeingAdded)
		return slices.Equal(original, []int32{broker}) && !hasOtherCandidate
	}
	isDiskless := func(partition kafkatool.Partition) bool { return c.isDiskless(partition.Topic) }
	partitions := sliceutil.Reject(selectPartitions(partitionsOn(c.Metadata, broker), hasOnlyReplica), isDiskless)
	if len(partitions) == 0 {
		return finding.Fix{}
	}

	// An empty leader starts again at offset 0 and deletes the partition's remote segments (seen
	// on 4.3.1), so no command is offered for a tiered partition.
	tiered := sliceutil.Filter(partitions, c.isTiered)
	local := sliceutil.Reject(partitions, c.isTiered)
	if len(local) == 0 {
		warning := finding.Forbidf(finding.Action{}, "Do not elect an empty replica as leader before you have copied "+
			"the records in remote storage, because Kafka would delete them.").
			Thenf("The local records of %s are lost, because broker %d had the only replica.",
				listPartitions(tiered), broker)

		// These partitions stay offline, so they must not hold up the repair of the others.
		if next := c.replicatedAdvice(broker, tiered); !next.IsEmpty() {
			return warning.Casef("For the other partitions").Then(next)
		}
		return warning
	}

	fix := finding.Fixf("The records of %s are lost, because broker %d had the only replica.",
		listPartitions(local), broker)
	if len(tiered) > 0 {
		fix = finding.Forbidf(finding.Action{}, "Do not elect a leader for %s, because an empty leader would delete "+
			"the records in remote storage.", listPartitions(tiered)).Then(fix)
	}

	targets := activeBrokers(c.Metadata)
	if len(targets) == 0 {
		return fix.Thenf("To restore writes, start another broker, then run 'kraftctl doctor' again.").
			Does(finding.StartOthers(broker))
	}

	fix = fix.Thenf("Decide whether to restore writes with a reassignment and an unclean leader election. The "+
		"records will then not return, even if broker %d does.", broker)
	restart := finding.Advice("To continue without the records, run this command, and then 'kraftctl doctor' again.").
		Run(formatEmptyRestart(local, targets, c.Metadata))
	return fix.Then(restart.Risky(risky.RestartPartitionEmpty, risky.Observed{
		risky.AssignmentsAreCurrent:    c.IsLive,
		risky.PartitionHasNoRemoteData: !slices.ContainsFunc(local, c.isTiered),
	}))
}

// formatEmptyRestart returns a command that gives each partition a new, empty replica on one of
// the target brokers, and elects that replica as leader.
func formatEmptyRestart(partitions []kafkatool.Partition, targets []int32, metadata *image.Image) finding.Command {
	isTarget := func(id int32) bool { return slices.Contains(targets, id) }

	var moves []kafkatool.Partition
	for _, p := range partitions {
		isAlreadyMoving := slices.ContainsFunc(p.Replicas, isTarget)
		if !isAlreadyMoving {
			p.Replicas = []int32{targets[len(moves)%len(targets)]}
			moves = append(moves, p)
		}
	}

	election := BrokerConnection(metadata).ElectUnclean(partitions)
	if len(moves) == 0 {
		return election
	}

	// Without --additional, the tool fails if any other reassignment is in progress.
	return finding.Sequence(BrokerConnection(metadata).ReassignAdditional(moves), election)
}

// activeBrokers returns the sorted IDs of the brokers that are neither fenced nor shutting down.
func activeBrokers(metadata *image.Image) []int32 {
	return sliceutil.Reject(slices.Sorted(maps.Keys(metadata.Brokers)), func(id int32) bool {
		return !metadata.Brokers[id].IsActive()
	})
}

// listPartitions returns the names of the first few partitions.
func listPartitions(partitions []kafkatool.Partition) string {
	return text.JoinFirstTen(text.Strings(partitions))
}
