package recovery

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
)

// refuseDisks returns the error for a contradiction between a node's disks and the plan.
// Its hint is the command that creates a new plan that includes those disks.
func (p Rollout) refuseDisks(machine *Machine, found *contradiction) error {
	var refusal *fault.Error
	if found.reason == NewerMetadataLog {
		refusal = p.refuseNewerLog(machine)
	} else {
		refusal = p.refuseReplicas(machine, found)
	}

	return withDetails(refusal,
		"A new plan restarts the recovery, and discards any metadata changes made since this recovery started.",
		"Run the command below where you created the first plan. If that is another machine, pass this "+
			"node as ssh://HOST/PATH.")
}

// refuseNewerLog returns the error for a node whose metadata log is more recent than the
// log that the plan recovers from.
func (p Rollout) refuseNewerLog(machine *Machine) *fault.Error {
	node := machine.Node

	refusal := conflictError(p.foundMetadataHint(machine),
		"the metadata log of node %d is more recent than the log that the recovery plan uses", node.NodeID)
	refusal.Details = []string{
		fmt.Sprintf("This node's log ends at offset %d in epoch %d. %s",
			machine.LogEnd.Offset-1, machine.LogEnd.Epoch, p.describeSourceEnd()),
		"If this node joined the recovered cluster, Kafka would discard the later metadata changes, such as " +
			"new topics, users and ACLs.",
		"To give up those changes instead, stop Kafka on this node, move its metadata log aside, and run this " +
			"command again. To move the log, run: " +
			copies.MoveAsideCommand(node.MetadataLogDir, p.metadataVersion()).String(),
	}
	return refusal
}

// refuseReplicas returns the error for a broker whose replicas contradict the plan.
func (p Rollout) refuseReplicas(machine *Machine, found *contradiction) *fault.Error {
	const (
		ifJoined    = "If this broker joined the recovered cluster, "
		howToGiveUp = "To give up those records instead, move these directories out of the log directory and " +
			"run this command again."
	)

	var format string // takes the broker ID and the number of partitions
	var advice []string
	switch found.reason {
	case UnknownPartition:
		format = "broker %d has records in %s that the recovery plan does not contain"
		advice = []string{
			ifJoined + "Kafka would mark these partitions as stray (Kafka 3.6 and earlier deletes them).",
			howToGiveUp,
		}
	case ShorterReplica:
		format = "broker %d is a planned leader of %s, but has lost records since the plan was created"
		advice = []string{
			"If this broker became the leader, the other replicas would delete the records that it lacks.",
			"If a disk is not mounted, mount it and run this command again.",
			"If the plan used a backup or a duplicate of this broker's disks, replace that " +
				"argument with the current disks in the command below.",
		}
	default: // LongerReplica
		format = "broker %d is ahead of the planned leader in %s"
		advice = []string{ifJoined + "Kafka would delete the records that the leader lacks.", howToGiveUp}
	}

	partitions := text.Count(len(found.replicas), "partition")
	refusal := conflictError(p.replanHint(machine), format, machine.Node.NodeID, partitions)
	refusal.Details = append(p.listReplicas(found), advice...)
	return refusal
}

// describeSourceEnd returns a sentence about where the plan's source log ends.
func (p Rollout) describeSourceEnd() string {
	source := p.SourceLog()
	if source.EndOffset <= 0 {
		return "The plan was created without a metadata log."
	}
	return fmt.Sprintf("The plan's source log ends at offset %d in epoch %d.", source.EndOffset-1, source.LastEpoch)
}

// listReplicas returns one line for each of the first replicas of a contradiction.
func (p Rollout) listReplicas(found *contradiction) []string {
	const maxListed = 10

	var lines []string
	for _, replica := range found.replicas[:min(maxListed, len(found.replicas))] {
		lines = append(lines, describeReplica(replica)+p.describeMismatch(replica, found.reason))
	}
	if more := len(found.replicas) - maxListed; more > 0 {
		lines = append(lines, fmt.Sprintf("... and %d more", more))
	}
	return lines
}

// describeReplica returns the location and the end of a replica.
func describeReplica(replica localReplica) string {
	if replica.dir == nil {
		return replica.Name + ": replica is missing"
	}
	return fmt.Sprintf("%s: end offset %d, leader epoch %d",
		filepath.Join(replica.dir.Path, replica.Name), replica.EndOffset, replica.LastBatchEpoch)
}

// describeMismatch returns a suffix for the result of describeReplica that shows how the
// replica differs from the plan.
func (p Rollout) describeMismatch(replica localReplica, reason Reason) string {
	end, hasLeader := p.TopicData.endOf(replica.Name)
	expected := end.Position()

	switch {
	case reason == UnknownPartition:
		return ", topic ID " + replica.TopicID.String()
	case reason == ShorterReplica:
		return fmt.Sprintf(" (the plan expects end offset %d)", expected.EndOffset)
	case hasLeader:
		return fmt.Sprintf(" (planned leader: end offset %d, leader epoch %d)",
			expected.EndOffset, expected.LeaderEpoch)
	default:
		return " (the plan found no replica)"
	}
}

// replanHint returns the instruction to create a plan that includes the disks of a node.
func (p Rollout) replanHint(machine *Machine) string {
	return describeReplan(p.Arguments, p.replanArguments(machine))
}

// replanArguments returns the arguments that a plan with the disks of a node needs in addition
// to those of p.
func (p Rollout) replanArguments(machine *Machine) []string {
	// The sources precede the flags. A file that was passed with --config has supplied no disks.
	isPassed := func(argument string) bool {
		i := slices.Index(p.Arguments, argument)
		return i == 0 || i > 0 && p.Arguments[i-1] != "--config"
	}
	added := sliceutil.Reject(machine.Arguments, isPassed)

	// The recovered log may already be installed, which cannot be seen from here. Its epoch
	// would outrank every log from before the disaster.
	return append(added, "--abandon-epoch", fmt.Sprint(p.Seed.Epoch), "--out", p.nextOutDir())
}

// describeReplan returns the instruction to create a plan with more arguments. original is
// empty if the arguments of the current plan are unknown.
func describeReplan(original, added []string) string {
	if len(original) == 0 {
		return "create a new plan with 'kraftctl recover plan', using the same metadata logs and --dead list " +
			"as before, and these additional arguments: " + finding.Command{Args: added}.String()
	}
	return "stop all nodes, then create a new plan that includes this node's disks: " +
		planCommandStart.With(original...).With(added...).String()
}

// nextOutDir returns the --out directory for a plan that replaces p. recover apply does not
// overwrite a directory, so each attempt gets its own: seed, seed-2, seed-3 and so on.
func (p Rollout) nextOutDir() string {
	attempt := len(p.AbandonedEpochs) + 1
	current := filepath.Clean(cmp.Or(p.Out, DefaultOut))
	base := strings.TrimSuffix(current, fmt.Sprintf("-%d", attempt))
	return fmt.Sprintf("%s-%d", base, attempt+1)
}
