package recovery

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/forecast/disks"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// refuseDisks describes a contradiction, and both ways to resolve it.
func (p *Plan) refuseDisks(machine *Machine, found *contradiction) error {
	node := machine.Node
	hint := p.replanHint(machine)

	var err *fault.Error
	switch found.reason {
	case NewerMetadataLog:
		err = conflictError(p.useFoundMetadata(hint),
			"the metadata log of node %d is more recent than the log that the recovery plan uses", node.NodeID)
		log := filepath.Join(node.MetadataLogDir, metalog.PartitionDir)
		err.Details = []string{
			fmt.Sprintf("This node's log ends at offset %d in epoch %d. %s",
				machine.LogEnd.Offset-1, machine.LogEnd.Epoch, p.describeSourceEnd()),
			"If this node joined the recovered cluster, Kafka would discard the later metadata changes, such as " +
				"new topics, users and ACLs.",
			fmt.Sprintf("To give up those changes instead, stop Kafka on this node, move %s out of the log "+
				"directory, and run this command again.", text.ShellQuote(log)),
		}

	case UnknownPartition:
		err = conflictError(hint, "broker %d has records in %s that the recovery plan does not contain",
			node.NodeID, text.Count(len(found.replicas), "partition"))
		err.Details = p.describeReplicaContradiction(found,
			"Kafka would mark these partitions as stray (Kafka 3.6 and earlier deletes them).")

	case ShorterReplica:
		err = conflictError(hint, "broker %d is a planned leader of %s, but has lost records since the plan "+
			"was created",
			node.NodeID, text.Count(len(found.replicas), "partition"))
		err.Details = append(p.listReplicas(found),
			"If this broker became the leader, the other replicas would delete the records that it lacks.",
			"If a disk is not mounted, mount it and run this command again.",
			"If the plan used a 'kraftctl collect' file or a duplicate of this broker's disks, replace that "+
				"argument with the current disks in the command below.")

	default: // LongerReplica
		err = conflictError(hint, "broker %d is ahead of the planned leader in %s",
			node.NodeID, text.Count(len(found.replicas), "partition"))
		err.Details = p.describeReplicaContradiction(found, "Kafka would delete the records that the leader lacks.")
	}

	err.Details = append(err.Details,
		"A new plan restarts the recovery, and discards any metadata changes made since this recovery started.",
		"Run the command below where you created the first plan. If that is another machine, replace this "+
			"node's directories in the command with ssh://HOST/PATH arguments.")
	return err
}

// describeSourceEnd returns a sentence about where the plan's source log ends.
func (p *Plan) describeSourceEnd() string {
	source := p.sourceLog()
	if source.EndOffset <= 0 {
		return "The plan was created without a metadata log."
	}
	return fmt.Sprintf("The plan's source log ends at offset %d in epoch %d.", source.EndOffset-1, source.LastEpoch)
}

// describeReplicaContradiction lists the replicas that contradict the plan, and explains
// the consequence and how to accept it.
func (p *Plan) describeReplicaContradiction(found *contradiction, consequence string) []string {
	return append(p.listReplicas(found), "If this broker joined the recovered cluster, "+consequence,
		"To give up those records instead, move these directories out of the log directory and run this command again.")
}

// listReplicas returns one line for each of the first replicas of a contradiction.
func (p *Plan) listReplicas(found *contradiction) []string {
	const maxListed = 10

	var lines []string
	for _, replica := range found.replicas[:min(maxListed, len(found.replicas))] {
		line := replica.Name + ": replica is missing"
		if replica.dir != nil {
			line = fmt.Sprintf("%s: end offset %d, leader epoch %d",
				filepath.Join(replica.dir.Path, replica.Name), replica.EndOffset, replica.LastBatchEpoch)
		}

		end, hasLeader := p.TopicData.endOf(replica.Name)
		expected := end.Position()
		switch {
		case found.reason == UnknownPartition:
			line += ", topic ID " + replica.TopicID.String()
		case found.reason == ShorterReplica:
			line += fmt.Sprintf(" (the plan expects end offset %d)", expected.EndOffset)
		case hasLeader:
			line += fmt.Sprintf(" (planned leader: end offset %d, leader epoch %d)",
				expected.EndOffset, expected.LeaderEpoch)
		default:
			line += " (the plan found no replica)"
		}
		lines = append(lines, line)
	}
	if more := len(found.replicas) - maxListed; more > 0 {
		lines = append(lines, fmt.Sprintf("... and %d more", more))
	}
	return lines
}

// replanHint returns the instruction to create a plan that includes the disks of a node.
func (p *Plan) replanHint(machine *Machine) string {
	arguments := p.diskArguments(machine)

	// The recovered log may already be installed, which cannot be seen from here. Its epoch
	// would outrank every log from before the disaster.
	arguments = append(arguments, "--abandon-epoch", fmt.Sprint(p.Seed.Epoch))

	// --apply does not overwrite the directory of this plan, so each attempt gets its own:
	// seed, seed-2, seed-3 and so on.
	attempt := len(p.AbandonedEpochs) + 1
	out := strings.TrimSuffix(filepath.Clean(cmp.Or(p.Out, DefaultOut)), fmt.Sprintf("-%d", attempt))
	arguments = append(arguments, "--out", text.ShellQuote(fmt.Sprintf("%s-%d", out, attempt+1)))

	command, isKnown := p.planningCommand()
	if !isKnown {
		return "create a new plan with 'kraftctl recover', using the same metadata logs and --dead list as before, " +
			"and these additional arguments: " + strings.Join(arguments, " ")
	}
	return fmt.Sprintf("stop all nodes, then create a new plan that includes this node's disks: %s %s",
		command, strings.Join(arguments, " "))
}

// planningCommand returns the command that created the plan, without --out and the flags
// that follow it. Every version of kraftctl has recorded that command among the steps.
func (p *Plan) planningCommand() (string, bool) {
	for _, step := range p.Steps {
		for _, command := range step.Commands {
			end := strings.LastIndex(command.Line, " --out ")
			isApply := strings.HasPrefix(command.Line, "kraftctl recover ") && strings.HasSuffix(command.Line, p.Hash)
			if isApply && end >= 0 {
				return command.Line[:end], true
			}
		}
	}
	return "", false
}

// diskArguments returns the arguments of recover that add a node's directories to those
// that the plan was created from.
func (p *Plan) diskArguments(machine *Machine) []string {
	node := machine.Node
	isPassedLog := slices.ContainsFunc(p.Copies, func(log RankedCopy) bool {
		return log.belongsTo(node.NodeID) && log.Name == node.MetadataLogDir
	})
	needsLog := machine.LogEnd.Offset > 0 && !isPassedLog

	var arguments []string
	for _, dir := range machine.LogDirs {
		isPassed := slices.ContainsFunc(p.Brokers, func(examined disks.Comparison) bool {
			return examined.NodeID == node.NodeID && examined.Directory == dir.Path
		})
		if isPassed || dir.NeedsFormatting() {
			continue
		}

		// recover also reads the metadata log in a broker's directory.
		arguments = append(arguments, "--broker-dir", text.ShellQuote(dir.Path))
		if dir.Path == node.MetadataLogDir {
			needsLog = false
		}
	}

	switch {
	case !needsLog:
		return arguments
	case machine.Disk == Unformatted:
		// Without meta.properties, the node ID must be given as ID=PATH.
		return append(arguments, text.ShellQuote(fmt.Sprintf("%d=%s", node.NodeID, node.MetadataLogDir)))
	default:
		return append(arguments, text.ShellQuote(node.MetadataLogDir))
	}
}
