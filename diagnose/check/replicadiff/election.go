// This file plans unclean elections. Kafka does not compare the logs: it elects the first running
// replica of the assignment, and the other replicas delete whatever that replica lacks.

package replicadiff

import (
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/kafkatool"
	"github.com/kraftctl/kraftctl/internal/risky"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// Peers describes the replicas of a partition, apart from that of one broker.
type Peers struct {
	// These lists are in the order of the assignment. Unknown are those whose log ends are not known.
	Running, Stopped, Unknown []int32

	// Best is the most up-to-date of the known replicas, and BestRunning is that of the running
	// ones. Either can be nil. Among equals, the first in the assignment is chosen.
	Best, BestRunning *ReplicaEnd
}

// ComparePeers compares the replicas of a partition that are not on the excluded broker.
func (c Cluster) ComparePeers(excluded int32, topic *image.Topic, partition *image.Partition) Peers {
	var peers Peers
	for _, id := range partition.Replicas {
		if id == excluded {
			continue
		}
		isRunning := c.IsServing(id, partition)
		if isRunning {
			peers.Running = append(peers.Running, id)
		} else {
			peers.Stopped = append(peers.Stopped, id)
		}

		end, isKnown := c.EndOf(id, topic, partition)
		if !isKnown {
			peers.Unknown = append(peers.Unknown, id)
			continue
		}
		if peers.Best == nil || end.IsAheadOf(*peers.Best) {
			peers.Best = &end
		}
		if isRunning && (peers.BestRunning == nil || end.IsAheadOf(*peers.BestRunning)) {
			peers.BestRunning = &end
		}
	}
	return peers
}

// IsServing reports whether the controller would accept a broker's replica in an unclean election.
func (c Cluster) IsServing(id int32, partition *image.Partition) bool {
	return facts.IsServing(c.Metadata, id, partition)
}

// An electionPlan makes the most up-to-date replica of each of some partitions the leader.
type electionPlan struct {
	elections []kafkatool.Partition

	// reordered has the assignments that put the right replica first, and original has those that
	// they replace. kafka-reassign-partitions.sh rejects a broker that is not running, so the
	// reordered assignments omit the brokers in removed.
	reordered, original []kafkatool.Partition
	removed             []int32

	// These brokers keep some partitions from being part of elections.
	mustStart, mustStop []int32

	// afterStop are the partitions that can be elected once mustStop are stopped, and mustRun are their
	// future leaders. isIncomplete is true if another partition needs the opposite.
	afterStop    []kafkatool.Partition
	mustRun      []int32
	isIncomplete bool

	// These brokers have replicas that could be ahead of those that will be elected.
	unknownRunning, unknownStopped []int32
	isExcludedAhead                bool
}

// planElection plans the election of a replica that is not on the excluded broker.
func (c Cluster) planElection(excluded int32, partitions []metadata.TopicPartition) electionPlan {
	var plan electionPlan
	for _, id := range partitions {
		topic := c.Metadata.Topics.ByName(id.Topic)
		partition, _ := topic.Partition(id.Partition)
		peers := c.ComparePeers(excluded, topic, &partition)
		plan.add(topic.Name, &partition, peers)

		if own, isKnown := c.EndOf(excluded, topic, &partition); isKnown && peers.Best != nil {
			plan.isExcludedAhead = plan.isExcludedAhead || own.IsAheadOf(*peers.Best)
		}
	}
	return plan
}

func (plan *electionPlan) add(topic string, partition *image.Partition, peers Peers) {
	best := peers.BestRunning
	switch {
	case len(peers.Running) == 0:
		plan.mustStart = addBrokers(plan.mustStart, peers.Stopped...)
		return
	case peers.Best != nil && peers.Best.EndOffset > 0 && (best == nil || peers.Best.IsAheadOf(*best)):
		plan.mustStart = addBrokers(plan.mustStart, peers.Best.Broker)
		return
	}

	// An empty replica is no better than an unknown one.
	current := kafkatool.Partition{Topic: topic, Partition: partition.ID, Replicas: partition.Replicas}
	if best != nil && best.EndOffset > 0 && best.Broker != peers.Running[0] {
		i := slices.Index(peers.Running, best.Broker)
		if partition.Reassigning() {
			// A second reassignment can leave the first one unable to complete; see endlessMove.
			plan.addAfterStop(current, peers, peers.Running[:i])
			return
		}

		reordered := current
		reordered.Replicas = slices.Concat([]int32{best.Broker}, peers.Running[:i], peers.Running[i+1:])
		plan.reordered = append(plan.reordered, reordered)
		plan.original = append(plan.original, current)
		isKept := func(id int32) bool { return slices.Contains(peers.Running, id) }
		plan.removed = addBrokers(plan.removed, sliceutil.Reject(partition.Replicas, isKept)...)
	}
	plan.elections = append(plan.elections, current)
	plan.addUnknown(peers)
}

// addAfterStop plans an election that peers.BestRunning wins once the brokers before it are stopped.
func (plan *electionPlan) addAfterStop(partition kafkatool.Partition, peers Peers, before []int32) {
	best := peers.BestRunning.Broker
	isNeeded := func(id int32) bool { return slices.Contains(plan.mustRun, id) }
	if slices.Contains(plan.mustStop, best) || slices.ContainsFunc(before, isNeeded) {
		plan.isIncomplete = true
		return
	}
	plan.mustStop = addBrokers(plan.mustStop, before...)
	plan.mustRun = addBrokers(plan.mustRun, best)
	plan.afterStop = append(plan.afterStop, partition)
	plan.addUnknown(peers)
}

func (plan *electionPlan) addUnknown(peers Peers) {
	for _, id := range peers.Unknown {
		if slices.Contains(peers.Stopped, id) {
			plan.unknownStopped = addBrokers(plan.unknownStopped, id)
		} else if len(peers.Running) > 1 {
			plan.unknownRunning = addBrokers(plan.unknownRunning, id)
		}
	}
}

// addBrokers returns the sorted union of two lists of node IDs.
func addBrokers(ids []int32, more ...int32) []int32 {
	ids = append(ids, more...)
	slices.Sort(ids)
	return slices.Compact(ids)
}

// ElectPeerFix returns the steps that make the most up-to-date replica on another broker than the
// excluded one the leader of each partition. The partitions must exist and have several replicas.
func (c Cluster) ElectPeerFix(excluded int32, partitions []metadata.TopicPartition) finding.Fix {
	return c.electionFix(excluded, partitions,
		"First elect another replica as leader (it may be missing the latest records).")
}

// doctorOnSameNodes names the command that plans the next election. The operator would mistake "this
// command" for the election or reassignment above it, whose repetition can drop a replica.
const doctorOnSameNodes = "'kraftctl doctor' on the same nodes"

const remainingStep = "To get the steps for the remaining partitions, run " + doctorOnSameNodes + "."

// electionFix implements [Cluster.ElectPeerFix]. instruction is the text of the election's step.
func (c Cluster) electionFix(excluded int32, partitions []metadata.TopicPartition, instruction string) finding.Fix {
	plan := c.planElection(excluded, partitions)
	if len(plan.elections) == 0 && len(plan.mustStart) > 0 {
		return finding.Fixf("First start %s, which may have the records, then run %s.",
			text.Nodes("broker", plan.mustStart), doctorOnSameNodes).Does(finding.Start(plan.mustStart...))
	}

	const situation = "Another replica must become the leader in an unclean election, which can lose the latest " +
		"records."
	if len(plan.elections) == 0 {
		steps := c.electionAfterStopSteps(plan, excluded)
		return riskyOrExplained(steps, risky.ElectUncleanLeader, c.electionFacts(plan.afterStop), situation)
	}
	steps := precautions(plan, excluded).Then(c.electionSteps(plan, instruction))
	if len(plan.mustStart)+len(plan.mustStop) > 0 {
		steps = steps.Thenf(remainingStep)
	}
	return riskyOrExplained(steps, risky.ElectUncleanLeader, c.electionFacts(plan.elections), situation)
}

// electionAfterStopSteps has the election directly after the stop. A later run could no longer compare the
// stopped replicas, and would advise starting them.
func (c Cluster) electionAfterStopSteps(plan electionPlan, excluded int32) finding.Fix {
	if objection := c.quorumObjection(plan.mustStop); !objection.IsEmpty() {
		return objection
	}
	steps := precautions(plan, excluded).Then(stopSteps(plan.mustStop)).
		Thenf("Elect the most up-to-date replica as leader (it may be missing the latest records).").
		Run(BrokerConnection(c.Metadata).ElectUnclean(plan.afterStop)).
		Thenf("Start %s again.", text.Nodes("broker", plan.mustStop)).Does(finding.Start(plan.mustStop...))
	if plan.isIncomplete {
		steps = steps.Thenf(remainingStep)
	}
	return steps
}

// StopShorterReplicasFix is for running brokers that would win an election, where the order of the
// assignment cannot prevent that. next are the steps after the stop.
func (c Cluster) StopShorterReplicasFix(brokers []int32, next finding.Fix) finding.Fix {
	return c.quorumObjection(brokers).Or(stopSteps(brokers).Then(next))
}

// SwapVoterFix is [Cluster.StopShorterReplicasFix] for a single broker, if next starts a stopped voter. The
// quorum then has as many running voters as before.
func (c Cluster) SwapVoterFix(broker, voter int32, next finding.Fix) finding.Fix {
	brokers := []int32{broker}
	if c.quorumObjection(brokers).IsEmpty() {
		return stopSteps(brokers).Then(next)
	}
	var fix finding.Fix
	if c.Quorum != nil {
		others := sliceutil.Reject(c.Quorum.VoterIDs(), func(id int32) bool { return id == broker || id == voter })
		fix = finding.Forbidf(finding.Stop(others...), "Keep %s running.", text.Nodes("node", others))
	}
	return fix.Thenf("Be ready to start node %d at once, because the quorum may have no leader between the stop "+
		"of broker %d and that start.", voter, broker).Then(stopSteps(brokers)).Then(next)
}

// quorumObjection returns the steps that replace the stop of some brokers if the quorum may need them.
func (c Cluster) quorumObjection(brokers []int32) finding.Fix {
	names := text.Nodes("broker", brokers)

	// Without a quorum, no controller could fence those brokers or elect another replica.
	if c.Quorum != nil && c.Quorum.LosesMajorityWithout(brokers) {
		return finding.Forbidf(finding.Stop(brokers...), "Do not stop %s, because the quorum would lose its "+
			"majority.", names).
			Thenf("Back up the partition directories on every broker, because Kafka would elect %s instead of "+
				"the most up-to-date replica.", names).
			Thenf("If another voter can catch up, wait for that, then run %s. Otherwise, decide whether to accept "+
				"the loss.", doctorOnSameNodes).
			See("override-refusal")
	}

	// Of the commands that read the live metadata, only doctor collects the state of the voters.
	isController := func(id int32) bool { return c.Metadata.Controllers[id] != nil || c.Metadata.Voters[id] != nil }
	if c.Quorum == nil && c.IsLive && slices.ContainsFunc(brokers, isController) {
		return finding.Fixf("Run %s, which checks whether the quorum can do without %s.", doctorOnSameNodes, names)
	}
	return finding.Fix{}
}

func stopSteps(brokers []int32) finding.Fix {
	names := text.Nodes("broker", brokers)
	return finding.Fixf("Run 'kraftctl inspect impact' on the cluster to see what else depends on %s.", names).
		Thenf("Stop %s, which Kafka would elect instead of the most up-to-date replica.", names).
		Does(finding.Stop(brokers...))
}

// precautions returns the steps for the replicas that may have more records than the future leaders.
func precautions(plan electionPlan, excluded int32) finding.Fix {
	var fix finding.Fix
	if len(plan.unknownStopped) > 0 {
		fix = fix.Thenf("If %s can be started, do that first and run %s. A stopped replica may have more records.",
			text.Nodes("broker", plan.unknownStopped), doctorOnSameNodes)
	}
	if len(plan.unknownRunning) > 0 {
		fix = fix.Thenf("To compare the replicas, pass the disks of %s to 'kraftctl doctor' too. Kafka elects "+
			"the first running replica, even if another has more records.", text.Nodes("broker", plan.unknownRunning))
	}
	if plan.isExcludedAhead {
		fix = fix.Thenf("Back up the partition directories of broker %d, which has records that the other "+
			"replicas lack.", excluded)
	}
	return fix
}

func (c Cluster) electionSteps(plan electionPlan, instruction string) finding.Fix {
	connection := BrokerConnection(c.Metadata)
	if len(plan.reordered) == 0 {
		return finding.Fixf("%s", instruction).Run(connection.ElectUnclean(plan.elections))
	}

	// The election must not run if the reassignment has failed.
	fix := finding.Fixf("Move the most up-to-date replicas to the front of their assignments, and elect them.").
		Run(finding.Sequence(connection.ReassignAdditional(plan.reordered), connection.ElectUnclean(plan.elections)))
	if len(plan.removed) > 0 {
		fix = fix.Thenf("Save the next command, because the reassignment has removed %s from %s.",
			text.Nodes("broker", plan.removed), text.Count(len(plan.reordered), "partition")).
			Thenf("Run %s, and follow its advice until each removed broker is running again. "+
				"Replace a lost broker with one that has the same ID.", doctorOnSameNodes)
	}

	// Without --additional, the tool refuses to run until the first reassignment is complete.
	fix = fix.Thenf("Restore the original assignments.").Run(connection.Reassign(plan.original))
	if len(plan.removed) > 0 {
		fix = fix.Thenf("A removed broker can keep its old replicas as *-stray directories. To reclaim the space, " +
			"read 'kraftctl help stray-replicas'.")
	}
	return fix
}
