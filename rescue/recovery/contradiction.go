package recovery

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/forecast/disks"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/rescue/reconcile"
)

// contradiction is a difference between a node's disks and the plan that would make Kafka
// discard data when the node joins the recovered cluster.
type contradiction struct {
	reason Reason // NewerMetadataLog, LongerReplica, ShorterReplica or UnknownPartition
	// replicas are the affected replicas, unless the reason is NewerMetadataLog. A missing
	// replica has only a name, and no directory.
	replicas []localReplica
}

// localReplica is a replica together with its log directory.
type localReplica struct {
	*collect.Replica
	dir *collect.Directory
}

// CheckDisks returns an error if the disks of a node contradict the plan. [Plan.Turn] includes
// this check.
func (p *Plan) CheckDisks(machine *Machine) error {
	if found := p.findContradiction(machine, nil); found != nil {
		return p.refuseDisks(machine, found)
	}
	return nil
}

// findContradiction returns the most fundamental contradiction, or nil.
func (p *Plan) findContradiction(machine *Machine, cluster *Cluster) *contradiction {
	// A clone shares no disks with the original cluster.
	if p.CopyOf != "" {
		return nil
	}
	if p.isUnknownNewerLog(machine.Node.NodeID, machine.LogEnd) {
		return &contradiction{reason: NewerMetadataLog}
	}

	// A running broker accepts records without a quorum, and a broker that has rejoined
	// receives new records and topics. Changing addresses does not affect replicas.
	changesOnlyAddresses := p.Mode == Endpoints
	if machine.Running || changesOnlyAddresses || p.hasFollowedSeed(machine, cluster) {
		return nil
	}

	withoutReplica := p.partitionsWithoutReplica()
	var longer, unknown []localReplica
	for _, replica := range p.usableReplicas(machine) {
		switch {
		case !p.hasPartition(replica.Replica):
			// Complete metadata lacks a topic only if it was deleted. If the plan has seen
			// the directory, it has already decided against adopting the topic.
			if !p.Loss.Safe && !p.hasExamined(machine.Node.NodeID, replica.dir) {
				unknown = append(unknown, replica)
			}
		case p.wouldTruncate(machine.Node.NodeID, replica.Replica, withoutReplica[replica.Name]):
			longer = append(longer, replica)
		}
	}

	shorter := p.findShorterReplicas(machine)

	switch {
	case len(unknown) > 0:
		return &contradiction{reason: UnknownPartition, replicas: unknown}
	case len(longer) > 0:
		return &contradiction{reason: LongerReplica, replicas: longer}
	case len(shorter) > 0:
		return &contradiction{reason: ShorterReplica, replicas: shorter}
	default:
		return nil
	}
}

// findShorterReplicas returns the partitions for which a broker can become leader
// although it no longer has the records that the plan found. The broker must not have
// joined the recovered cluster, in which replicas are legitimately truncated, moved and deleted.
func (p *Plan) findShorterReplicas(machine *Machine) []localReplica {
	brokerID := machine.Node.NodeID
	data := &p.TopicData

	// A surviving broker whose disks are all empty is refused as DiskNotMounted.
	node := p.findNode(brokerID)
	isUnmounted := machine.Bare && node != nil && !node.Dead
	wasStopped := slices.Contains(data.StoppedBrokers, brokerID)
	if len(machine.LogDirs) == 0 || isUnmounted || !wasStopped {
		return nil
	}

	found := map[string]localReplica{}
	for _, dir := range machine.LogDirs {
		for _, replica := range dir.Contents.Value.Replicas {
			best, isDuplicate := found[replica.Name]
			if !p.hasOtherID(replica.Topic, replica.TopicID) && (!isDuplicate || replica.EndOffset > best.EndOffset) {
				found[replica.Name] = localReplica{Replica: replica, dir: dir}
			}
		}
	}

	// The plan lets a stopped broker lead only if it has the best replica, or if that replica
	// may be on a disk that was not examined.
	isPartlyUnseen := slices.Contains(data.UnseenBrokers, brokerID)

	var shorter []localReplica
	for name, expected := range data.Ends.All() {
		leaders := expected.PossibleLeaders()
		if !slices.Contains(leaders, brokerID) || isPartlyUnseen && len(leaders) > 1 {
			continue
		}

		// Retention does not lower the end offset, even if it deletes all records.
		switch replica, exists := found[name]; {
		case !exists:
			shorter = append(shorter, localReplica{Replica: &collect.Replica{Name: name}})
		case replica.EndOffset < expected.Position().EndOffset:
			shorter = append(shorter, replica)
		}
	}
	slices.SortFunc(shorter, func(a, b localReplica) int { return cmp.Compare(a.Name, b.Name) })
	return shorter
}

// isUnknownNewerLog reports whether a node's metadata log has records from before the
// recovery that are more recent than the source log, and that the plan has not compared.
//
// Only the records count. A running broker writes the new epoch to quorum-state as soon as
// it hears of the leader, and then exits because it would have to truncate its log.
func (p *Plan) isUnknownNewerLog(nodeID int32, end metalog.OffsetAndEpoch) bool {
	isFromRecovery := end.Epoch >= p.Seed.Epoch || p.isAbandoned(end.Epoch)
	isEmpty := end.Offset == 0
	if isEmpty || isFromRecovery || end.Compare(logEndOf(p.chosen())) <= 0 {
		return false
	}

	return !slices.ContainsFunc(p.Copies, func(compared RankedCopy) bool {
		if compared.LastEpoch == end.Epoch && compared.EndOffset >= end.Offset {
			return true
		}

		// The plan records the end of the valid part of a corrupt log. The records after
		// that point would be of no use to a new plan either.
		isOwn := compared.NodeID != nil && *compared.NodeID == nodeID
		isCorrupt := compared.Cut > 0 || compared.EndOffset < 0
		return isOwn && (isCorrupt || end.Compare(logEndOf(compared)) <= 0)
	})
}

// logEndOf returns the end offset and the last epoch of a log that the plan compared.
func logEndOf(log RankedCopy) metalog.OffsetAndEpoch {
	return metalog.OffsetAndEpoch{Offset: log.EndOffset, Epoch: log.LastEpoch}
}

// hasFollowedSeed reports whether a broker has been part of the recovered cluster.
func (p *Plan) hasFollowedSeed(machine *Machine, cluster *Cluster) bool {
	// The first leader of the recovered log is elected in a later epoch than the seed's.
	if machine.LogEnd.Epoch > p.Seed.Epoch {
		return true
	}
	if cluster != nil && cluster.hasRegisteredSince(machine.Node.NodeID, p.Seed.EndOffset) {
		return true
	}

	// The metadata log may have been removed since, but the advanced leader epochs remain.
	firstAdvancedEpoch := int64(p.Seed.Epoch/epochStep) * epochMargin
	hasAdvancedEpoch := func(replica *collect.Replica) bool {
		return int64(max(replica.LatestEpoch, replica.LastBatchEpoch)) >= firstAdvancedEpoch
	}
	return slices.ContainsFunc(machine.LogDirs, func(dir *collect.Directory) bool {
		return slices.ContainsFunc(dir.Contents.Value.Replicas, hasAdvancedEpoch)
	})
}

// usableReplicas returns the replicas with records that a new plan would take into account.
func (p *Plan) usableReplicas(machine *Machine) []localReplica {
	var replicas []localReplica
	for _, dir := range machine.LogDirs {
		if id := dir.Meta.Value.DirectoryID; id != nil && slices.Contains(p.Replicas.DeadDirectories, id.String()) {
			continue
		}
		for _, replica := range dir.Contents.Value.Replicas {
			if replica.HasRecords && replica.TopicID != clusterid.Zero {
				replicas = append(replicas, localReplica{Replica: replica, dir: dir})
			}
		}
	}
	return replicas
}

// hasPartition reports whether the recovered metadata contains the partition of a replica.
func (p *Plan) hasPartition(replica *collect.Replica) bool {
	count := p.InSync[replica.Topic].Len()

	// The adoptions are sorted by topic.
	byTopic := func(adoption reconcile.Adoption, topic string) int { return cmp.Compare(adoption.Topic, topic) }
	if index, isAdopted := slices.BinarySearchFunc(p.TopicData.Adoptions, replica.Topic, byTopic); isAdopted {
		count = p.TopicData.Adoptions[index].Count
	}
	return int(replica.Partition) < count && !p.hasOtherID(replica.Topic, replica.TopicID)
}

// hasOtherID reports whether the plan knows a topic of the same name with a different ID.
func (p *Plan) hasOtherID(topic string, id clusterid.ID) bool {
	planned, isKnown := p.TopicData.TopicIDs[topic]
	return isKnown && planned != id.String()
}

// hasExamined reports whether the plan was created with the replicas of a log directory.
func (p *Plan) hasExamined(brokerID int32, dir *collect.Directory) bool {
	return slices.ContainsFunc(p.Brokers, func(examined disks.Comparison) bool {
		// Kafka 3.6 and earlier has no directory IDs, and supports only one log directory.
		id := dir.Meta.Value.DirectoryID
		return examined.NodeID == brokerID && (id == nil || examined.DirectoryID == id.String())
	})
}

// partitionsWithoutReplica returns the partitions that the plan expects to be empty.
func (p *Plan) partitionsWithoutReplica() map[string]bool {
	partitions := map[string]bool{}
	for _, loss := range p.TopicData.Losses {
		if loss.Cause != reconcile.NoReplica && loss.Cause != reconcile.NotOnAnyDisk {
			continue
		}
		for _, name := range loss.Partitions {
			partitions[name] = true
		}
	}
	return partitions
}

// wouldTruncate reports whether a stopped broker's replica has records that the partition's
// next leader lacks. isExpectedEmpty is true if the plan found no replica of the partition.
func (p *Plan) wouldTruncate(brokerID int32, replica *collect.Replica, isExpectedEmpty bool) bool {
	data := &p.TopicData
	keptRunning := func(id int32) bool { return slices.Contains(data.RunningBrokers, id) }
	if keptRunning(brokerID) {
		return false
	}

	if isExpectedEmpty {
		// A broker that was reported as lost has its disk after all. The records are safe
		// only if no other broker can become leader with an empty log.
		return !slices.Equal(p.InSync[replica.Topic].Of(replica.Partition), []int32{brokerID})
	}

	// If a possible leader kept running, the replica may have fetched the records from it.
	end, isKnown := data.endOf(replica.Name)
	expected := end.Position()
	leaders := end.PossibleLeaders()
	if !isKnown || slices.Contains(leaders, brokerID) || slices.ContainsFunc(leaders, keptRunning) {
		return false
	}

	// A log in which all records have expired has no epoch to compare.
	if expected.LeaderEpoch < 0 {
		return replica.EndOffset > expected.EndOffset
	}
	return reconcile.PositionOf(replica).Compare(expected) > 0
}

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
	source := p.chosen()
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
	const listed = 10

	var lines []string
	for _, replica := range found.replicas[:min(listed, len(found.replicas))] {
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
	if more := len(found.replicas) - listed; more > 0 {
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

	// --apply does not overwrite the directory of this plan.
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
		return log.NodeID != nil && *log.NodeID == node.NodeID && log.Name == node.MetadataLogDir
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
		needsLog = needsLog && dir.Path != node.MetadataLogDir
	}

	switch {
	case !needsLog:
		return arguments
	case machine.Disk == Unformatted:
		return append(arguments, text.ShellQuote(fmt.Sprintf("%d=%s", node.NodeID, node.MetadataLogDir)))
	default:
		return append(arguments, text.ShellQuote(node.MetadataLogDir))
	}
}
