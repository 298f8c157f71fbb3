package recovery

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/kraftctl/kraftctl/forecast/impact"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/rescue/reconcile"
)

// This file turns the decisions of next.go into sentences for the operator.

// explainRefusal returns the error for a step that refuses to continue with this node.
func (s *situation) explainRefusal(step *nextStep) error {
	node := s.machine.Node

	switch step.reason {
	case PlanSuperseded:
		return refuseSupersededPlan(node)

	case NotInPlan:
		planned := idsOf(s.plan.Nodes, func(other Node) int32 { return other.ID })
		return conflictError("pass the configuration file of a node in the recovery plan with -c; to add a new node, "+
			"finish the recovery first and then run 'kraftctl ensure' on the node",
			"the recovery plan covers nodes %s, but %s configures node %d", text.IDs(planned), node.File, node.NodeID)

	case OtherRecoveryUnfinished:
		return conflictError("run 'kraftctl recover --continue' with the --out directory of the interrupted recovery",
			"a different recovery was interrupted while it was replacing the metadata log in %s", node.MetadataLogDir)

	case DiskNotMounted:
		return conflictError(fmt.Sprintf("mount the node's disks; if they are permanently lost, create a new "+
			"plan with node %d added to --dead", node.NodeID),
			"directory %s is empty, but the recovery plan expects node %d to have its data; "+
				"starting the broker with an empty disk could cause Kafka to delete topic records",
			node.MetadataLogDir, node.NodeID)

	case WrongDirectoryID:
		hint := "if the log directory contains no other data, empty it and run the same command again"
		if s.machine.Disk == Before {
			hint = s.plan.replanHint(s.machine)
		}
		return conflictError(hint,
			"log directory %s has directory ID %s, but the recovery plan expects %s, so the node would not be a voter",
			node.MetadataLogDir, s.machine.DirectoryID, s.plan.Seed.DirectoryID)

	case DiskRolledBack:
		return conflictError("create a new recovery plan from the metadata logs of all controllers and brokers",
			"log directory %s was rolled back to an older state: another controller has already seen the epoch of "+
				"the recovered metadata log", node.MetadataLogDir)

	default:
		return s.plan.refuseDisks(s.machine, step.contradiction)
	}
}

// explain returns the paragraphs that describe a step.
func (s *situation) explain(step *nextStep) []string {
	switch step.reason {
	case NoQuorumLeader:
		return s.explainMissingLeader()
	case OffsetsNeedBroker, OffsetQueryFailed, OffsetsBelowPlan, OnlyFollowersLeft, RecoveryIsVerified:
		return slices.Concat(s.explainOutcome(step), s.plan.remainingWork())
	default:
		return []string{s.explainStartup(step)}
	}
}

// explainMissingLeader returns the paragraphs for a node that must wait until the quorum
// has a leader.
func (s *situation) explainMissingLeader() []string {
	paragraphs := []string{fmt.Sprintf("The quorum has no leader. Recover node %d first.", s.plan.Seed.NodeID)}

	configured := s.machine.Node.BootstrapServers
	planned := s.plan.servers()
	isConfigured := func(server string) bool { return slices.Contains(configured, server) }
	if len(configured) > 0 && !slices.ContainsFunc(planned, isConfigured) {
		paragraphs = append(paragraphs,
			fmt.Sprintf("If that node is already running, update the controller addresses in %s: %s=%s.",
				s.machine.Node.File, serversKey, strings.Join(planned, ",")))
	}
	return paragraphs
}

// explainStartup describes a step of a node that has not joined the recovered cluster yet.
// It passes any other step on to explainRunningNode.
func (s *situation) explainStartup(step *nextStep) string {
	const setAside = "The next step moves the old metadata log aside so that this node fetches the log from the leader."
	id := s.node.ID
	nodes := text.Nodes("node", step.nodes)

	switch step.reason {
	case SeedNotInstalled:
		if step.task == Stop {
			return "Stop Kafka on this node. " + whyKill
		}
		return "The next step replaces this node's metadata log with the recovered metadata log."
	case StaleMetadataLog:
		if step.task == Stop {
			return "Stop Kafka on this node. The node was started too early and still uses its old metadata log."
		}
		return setAside
	case AbandonedMetadataLog:
		if step.task == Stop {
			return "Stop Kafka on this node. The node still uses the metadata log of the abandoned recovery."
		}
		return setAside
	case UncleanElectionEnabled:
		return fmt.Sprintf("Set %s=false in %s until all nodes have rejoined. "+
			"Otherwise a replica on an empty disk could be elected leader.", impact.Unclean, s.machine.Node.File)
	case OtherVotersFirst:
		return fmt.Sprintf("Recover %s first. Otherwise voters with empty disks could elect one of themselves as "+
			"leader.", nodes)
	case OtherBrokersFirst:
		return fmt.Sprintf("Start %s first, so that replicas that still have their data become the partition leaders.",
			text.Nodes("broker", step.nodes))
	case WouldErasePartitions:
		return fmt.Sprintf("Starting node %d would erase %s for which it was the only in-sync replica: %s. "+
			"Create a new plan with the disks of the surviving brokers, so that a surviving replica becomes "+
			"the leader.",
			id, text.Count(len(step.partitions), "partition"), text.JoinFirstTen(step.partitions))
	case LeaderJustElected:
		return fmt.Sprintf("Node %d was just elected leader and needs up to %v to detect which brokers are running.",
			s.cluster.LeaderID, step.delay.Round(time.Second)+time.Second)
	case ReadyToStart:
		return "Start Kafka on this node."
	default:
		return s.explainRunningNode(step)
	}
}

// explainRunningNode describes a step of a node that is running and waits for the rest of
// the recovery.
func (s *situation) explainRunningNode(step *nextStep) string {
	id := s.node.ID
	nodes := text.Nodes("node", step.nodes)

	switch step.reason {
	case ElectingItself:
		return fmt.Sprintf("Node %d is starting and will become the leader. "+
			"If this takes more than a minute, check its server log.", id)
	case NeedsVotes:
		return fmt.Sprintf("Node %d is running but needs more votes to become the leader. Continue the recovery on %s.",
			id, nodes)
	case ElectionPending:
		return fmt.Sprintf("Node %d is running, but no leader has been elected yet. "+
			"If this takes more than a minute, check the server log of node %d.", id, s.plan.Seed.NodeID)
	case BrokerKeepsRunning:
		return fmt.Sprintf("Broker %d can keep running.", id)
	case CatchingUp:
		return fmt.Sprintf("Node %d is running but has not caught up with the leader (node %d).", id,
			s.cluster.LeaderID)
	case VotersNotConfigured:
		if step.task == Restart {
			return "List all voters in controller.quorum.voters, then restart Kafka on this node."
		}
		return fmt.Sprintf("Node %d is the leader, but not all voters are configured on it yet. "+
			"Continue the recovery on %s.", s.cluster.LeaderID, nodes)
	case NotAVoter:
		return fmt.Sprintf("The next step adds node %d as a voter.", id)
	case NotRegistered:
		return fmt.Sprintf("Broker %d is running but has not registered with the active controller.", id)
	case LoadingLogs:
		return fmt.Sprintf("Broker %d has registered and is still loading its logs.", id)
	case OtherNodesPending:
		return fmt.Sprintf("Node %d is running. Continue the recovery on %s.", id, nodes)

	case PartitionsOffline:
		return fmt.Sprintf("%s offline: %s. If this lasts more than a minute, only lost brokers had the latest "+
			"records. In that case, stop the nodes that rejoined with empty disks, because Kafka could elect them as "+
			"leaders. Then run 'kraftctl doctor %s' to see how to elect a surviving replica.",
			text.CountWithVerb("partition", len(step.partitions)), text.JoinFirstTen(step.partitions),
			text.ShellQuote(s.machine.Node.File))
	case ReplicasOutOfSync:
		return fmt.Sprintf("Some replicas of %s are still catching up with their leader: %s.",
			text.Count(len(step.partitions), "partition"), text.JoinFirstTen(step.partitions))
	case OffsetsNotQueried:
		return "The next step asks the partition leaders for their end offsets."
	default:
		return string(step.reason)
	}
}

// explainOutcome describes what the verification has shown, and what it could not check.
func (s *situation) explainOutcome(step *nextStep) []string {
	const healthy = "Every partition has a leader, and all replicas are in sync."

	switch step.reason {
	case OffsetsBelowPlan:
		return explainShortPartitions(step.offsets.short)
	case OnlyFollowersLeft:
		brokers := text.Nodes("broker", step.nodes)
		return []string{
			fmt.Sprintf("Every partition has a leader, so clients can use the cluster. The replicas on %s are still "+
				"offline. To complete the recovery, continue on %s, or reassign those replicas to other brokers.",
				brokers, brokers),
			s.explainOffsets(&step.offsets),
		}
	case RecoveryIsVerified:
		if s.health.count == 0 || s.plan.CopyOf != "" {
			return []string{"The recovery is complete. Create a backup now."}
		}
		return []string{"The recovery is complete. Create a backup now.", healthy, s.explainOffsets(&step.offsets)}
	default:
		return []string{healthy, s.explainOffsets(&step.offsets)}
	}
}

// explainOffsets describes the result of checking the end offsets of the partitions.
func (s *situation) explainOffsets(check *offsetCheck) string {
	unchecked := text.Count(len(check.unchecked), "partition")

	switch {
	case len(check.unchecked) > 0 && !s.machine.Node.IsBroker():
		return fmt.Sprintf("The end offsets of %s were NOT checked, because node %d is not a broker. "+
			"To check that no topic records were lost, run this command on a broker.", unchecked, s.node.ID)
	case len(check.unchecked) > 0:
		return fmt.Sprintf("The end offsets of %s were NOT checked (%s). The query failed: %s. "+
			"To check that no topic records were lost, run this command again, or compare the output of "+
			"kafka-get-offsets.sh with \"partitionEnds\" in the plan's JSON report.",
			unchecked, text.JoinFirstTen(check.unchecked), s.cluster.EndOffsets.Failure)
	case check.passedCount == 0:
		return "The end offsets were not checked, because the plan has no end offsets to compare them with."
	case check.passedCount < s.health.count:
		return fmt.Sprintf("The plan recorded the end offsets of %d of %s from the disks of stopped brokers. "+
			"None of those partitions ends at a lower offset now.",
			check.passedCount, text.Count(s.health.count, "partition"))
	default:
		return "No partition ends at a lower offset than it did on the surviving disks."
	}
}

// explainShortPartitions returns the lines that list the partitions that have lost
// records.
func explainShortPartitions(short []ShortPartition) []string {
	const maxListed = 10

	lines := []string{fmt.Sprintf("TOPIC RECORDS WERE LOST: %s now shorter than on the surviving disks.",
		text.CountWithVerb("partition", len(short)))}
	for _, partition := range short[:min(maxListed, len(short))] {
		lines = append(lines, fmt.Sprintf("  %s: end offset %d, expected at least %d",
			partition.Partition, partition.EndOffset, partition.Expected))
	}
	if more := len(short) - maxListed; more > 0 {
		lines = append(lines, fmt.Sprintf("  ... and %d more; use --output json to list all", more))
	}
	return append(lines, "Stop the producers of these partitions. A broker that has not been started since the "+
		"disaster may still have the records, so back up its log directories before you start it.")
}

// remainingWork repeats the losses that the plan announced, and the settings that the
// operator has to restore.
func (p *Plan) remainingWork() []string {
	data := &p.TopicData
	var paragraphs sentences

	const checkMetadata = "Check your topics, users, ACLs, quotas and configurations."
	switch {
	case p.CopyOf != "":
		// A clone loses no metadata of the original cluster.
	case p.Rebuild != nil:
		paragraphs.addf("The cluster has no users, ACLs, quotas or dynamic broker settings. Create them again.")
	case data.MetadataLoss == reconcile.Certain:
		paragraphs.addf("As the plan reported, metadata changes were lost. %s", checkMetadata)
	case !p.Loss.Safe:
		paragraphs.addf("As the plan reported, the latest metadata changes may have been lost. %s", checkMetadata)
	}

	for _, loss := range data.Losses {
		verb := "may have been lost"
		if loss.Level == reconcile.Certain {
			verb = "were lost"
		}
		paragraphs.addf("As the plan reported, topic records %s in %s: %s.",
			verb, text.Count(loss.Count, "partition"), affectedPartitions(&loss, nil))
	}

	// Kafka's internal topics were adopted with their standard settings.
	var unconfigured []string
	for _, adoption := range data.Adoptions {
		if adoption.PreviousCount == 0 && !reconcile.IsInternalTopic(adoption.Topic) {
			unconfigured = append(unconfigured, adoption.Topic)
		}
	}
	if len(unconfigured) > 0 {
		paragraphs.addf("Restore the configuration of %s that the recovery found only on the brokers' disks: %s. "+
			"Until you do, retention is unlimited and compaction is off.",
			text.Count(len(unconfigured), "topic"), strings.Join(unconfigured, ", "))
	}

	if entities := p.Replicas.Unclean; len(entities) > 0 {
		paragraphs.addf("Unclean leader election is still disabled. To enable it again, run: %s",
			enableUncleanCommand(entities))
	}
	return paragraphs
}
