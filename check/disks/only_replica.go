package disks

import (
	"maps"
	"slices"

	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// onlyReplicaAdvice returns a lowercase clause for the offline partitions whose only replica is
// on a permanently lost broker. The fix is empty if there are none.
//
// The fix is risky, because it gives up the records. It relies on the metadata being current,
// and on the operator's knowledge that the broker's disk is lost. TestDoctorNamesChanges in
// package conformance follows it on Kafka 4.3.1.
func onlyReplicaAdvice(broker int32, metadata *image.Image) finding.Fix {
	// A replica that a reassignment is still adding has no leader to copy the records from.
	hasOnlyReplica := func(partition *image.Partition) bool {
		isBeingAdded := func(id int32) bool { return slices.Contains(partition.Adding, id) }
		original := sliceutil.Reject(partition.Replicas, isBeingAdded)
		hasOtherCandidate := slices.ContainsFunc(partition.Candidates(), isBeingAdded)
		return partition.Offline() && slices.Equal(original, []int32{broker}) && !hasOtherCandidate
	}
	partitions := selectPartitions(metadata, hasOnlyReplica)
	if len(partitions) == 0 {
		return finding.Fix{}
	}

	// An empty leader starts again at offset 0 and deletes the partition's remote segments (seen
	// on 4.3.1), so no command is offered for a tiered partition.
	isTiered := func(p toolPartition) bool { return collect.HasRemoteStorageEnabled(metadata, p.Topic) }
	tiered := sliceutil.Filter(partitions, isTiered)
	local := sliceutil.Reject(partitions, isTiered)
	if len(local) == 0 {
		return finding.Fixf("the local records of %s are lost, because broker %d had the only replica. Do not "+
			"elect an empty replica as leader before you have copied the records in remote storage, because "+
			"Kafka would delete them.", listPartitions(tiered), broker)
	}

	fix := finding.Fixf("the records of %s are lost, because broker %d had the only replica.",
		listPartitions(local), broker)
	if len(tiered) > 0 {
		fix = fix.Append(" Do not elect a leader for %s, because an empty leader would delete the records in "+
			"remote storage.", listPartitions(tiered))
	}

	targets := activeBrokers(metadata)
	if len(targets) == 0 {
		return fix.Append(" To restore writes, start another broker, then run 'kraftctl doctor' again.")
	}
	return fix.Append(" A reassignment alone does not restore writes; an unclean leader election must follow. The "+
		"records will then not return, even if broker %d does. To continue without the records, run this command, "+
		"and then 'kraftctl doctor' again: %s", broker, formatEmptyRestart(local, targets, metadata))
}

// formatEmptyRestart returns a command that gives each partition a new, empty replica on one of
// the target brokers, and elects that replica as leader.
func formatEmptyRestart(partitions []toolPartition, targets []int32, metadata *image.Image) finding.Command {
	isTarget := func(id int32) bool { return slices.Contains(targets, id) }

	var moves []toolPartition
	for _, p := range partitions {
		isAlreadyMoving := slices.ContainsFunc(p.Replicas, isTarget)
		if !isAlreadyMoving {
			p.Replicas = []int32{targets[len(moves)%len(targets)]}
			moves = append(moves, p)
		}
	}

	election := formatUncleanElection(partitions, metadata)
	if len(moves) == 0 {
		return election
	}

	// Without --additional, the tool fails if any other reassignment is in progress.
	reassign := finding.NewCommand("kafka-reassign-partitions.sh", "--execute", "--additional").
		With(BrokerConnection(metadata, "--command-config")...).
		With("--reassignment-json-file", "/dev/stdin")
	return finding.Sequence(echoJSON(map[string]any{"version": 1, "partitions": moves}).PipeTo(reassign), election)
}

// activeBrokers returns the sorted IDs of the brokers that are neither fenced nor shutting down.
func activeBrokers(metadata *image.Image) []int32 {
	return sliceutil.Reject(slices.Sorted(maps.Keys(metadata.Brokers)), func(id int32) bool {
		return metadata.Brokers[id].Fenced || metadata.Brokers[id].InControlledShutdown
	})
}

// listPartitions returns the names of the first few partitions.
func listPartitions(partitions []toolPartition) string {
	return text.JoinFirstTen(text.Strings(partitions))
}
