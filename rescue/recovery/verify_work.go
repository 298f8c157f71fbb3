package recovery

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/check/disks"
	"github.com/kraftctl/kraftctl/check/impact"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/majority"
	"github.com/kraftctl/kraftctl/internal/risky"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/coordinator"
	"github.com/kraftctl/kraftctl/kraft/remote"
	"github.com/kraftctl/kraftctl/rescue/reconcile"
)

// listWork returns what the operator has to do after a recovery, the most urgent first. It omits
// the work that the cluster shows to be done.
func (v *verifier) listWork(verdict CheckVerdict, ahead []remote.GroupOffset) finding.Fix {
	work := v.clientWork(ahead).Then(v.voterWork())
	if verdict == CheckPending || verdict == CheckFailed {
		return work
	}

	lost := v.selectNodes(func(node *Node) bool {
		isNeeded := v.plan.mustBeVoter(node) || v.health.assigned[node.ID]
		return isNeeded && v.Cluster.Follower(node.ID) == nil
	})
	if len(lost) > 0 {
		work = work.Thenf("Replace %s: run the same 'recover apply' command with the configuration of each "+
			"replacement. Until then, the cluster has fewer voters or replicas.", text.Nodes("node", lost))
	}

	work = work.Then(v.metadataWork()).Then(v.topicWork())
	if verdict == CheckPassed && len(lost) == 0 {
		work = work.Then(v.uncleanElectionWork())
	} else if !v.uncleanElectionWork().IsEmpty() {
		work = work.Thenf("Leave unclean leader election disabled until every node has rejoined and is verified.")
	}
	return work.Then(v.retentionWork())
}

// connection returns the flags with which one of Kafka's tools connects to a running broker.
func (v *verifier) connection() []string {
	return disks.BrokerConnection(v.Cluster.State, "--command-config")
}

// findGroupsAhead returns the positions that must be reset. The plan's list is needed even for
// consumer groups, because a negative lag disappears when producers have written enough.
func (v *verifier) findGroupsAhead() []remote.GroupOffset {
	var ahead []remote.GroupOffset
	ends := v.plan.TopicData.newEnds()
	for _, current := range v.Groups {
		if current.Offset <= current.EndOffset {
			continue
		}
		if end, isKnown := ends.find(current.TopicPartition()); isKnown {
			current.EndOffset = min(current.EndOffset, end)
		}
		ahead = append(ahead, current)
	}

	for _, planned := range v.plan.Clients.GroupsAhead {
		index, isListed := slices.BinarySearchFunc(v.Groups, planned, remote.GroupOffset.Compare)
		if isListed && v.Groups[index].Offset < planned.Offset {
			continue // the group has been reset
		}

		// A share group can move only to the start or the present end, and the latter would skip records.
		if planned.IsShare && v.Cluster.Offsets.Ends[planned.TopicPartition().String()] > planned.EndOffset {
			planned.EndOffset = 0
		}
		ahead = append(ahead, planned)
	}

	slices.SortStableFunc(ahead, remote.GroupOffset.Compare)
	return slices.CompactFunc(ahead, func(a, b remote.GroupOffset) bool { return a.Compare(b) == 0 })
}

func (v *verifier) clientWork(ahead []remote.GroupOffset) finding.Fix {
	var work finding.Fix
	for _, feature := range v.plan.Clients.Features {
		if v.Cluster.State.Features[feature.Name] < feature.Level && allNodesSupport(v.Cluster.State, feature) {
			work = work.Thenf("Enable %s, then restart the clients that use it.", feature.Name).
				Run(feature.upgradeCommand(v.connection()...))
		}
	}

	if len(ahead) > 0 {
		work = work.Then(finding.Forbidf(finding.Action{}, "Do not resume the producers until each group below has "+
			"been reset, or its consumers will skip new records. Do not repeat a reset that you have already run.")).
			Then(disks.ResetGroups(ahead, v.connection())).See("clients-after-recovery")
	}
	if v.plan.Clients.HasUnreadGroups && v.Cluster.State.Topics.ByName(coordinator.ShareStateTopic) != nil {
		work = work.Thenf("Before producers resume, reset the share groups of the partitions that lost records. " +
			"Their offsets were not all checked.").See("clients-after-recovery")
	}
	if len(ahead) > 0 || v.plan.requiresClientRestart() {
		work = work.Thenf("Restart all clients. " + whyRestartClients)
	}
	if v.plan.TopicData.MayLoseTransactions {
		work = work.Thenf("Check for hanging transactions with 'kraftctl doctor', because records of " +
			"__transaction_state may be lost.")
	}
	return work
}

func (v *verifier) voterWork() finding.Fix {
	cluster := v.Cluster
	following := v.selectNodes(func(node *Node) bool {
		return v.plan.mustBeVoter(node) && cluster.Follower(node.ID) != nil
	})

	var work finding.Fix
	if v.plan.Mode == Static {
		// The operator has shortened the list, so that the node could lead without a second machine.
		planned := len(v.plan.Seed.Voters)
		if len(cluster.Voters) < planned && majority.Reached(len(following), planned) {
			work = work.Thenf("List all voters in controller.quorum.voters on node %d, and restart that node.",
				cluster.LeaderID).Does(finding.Restart(cluster.LeaderID))
		}
		return work
	}

	for _, id := range sliceutil.Reject(following, cluster.isActiveVoter) {
		if node := v.Nodes[id]; !node.JoinsByItself {
			file := cmp.Or(node.ConfigFile, "server.properties")
			work = work.Thenf("On the machine of controller %d, add the controller to the voters.", id).
				Run(finding.NewCommand("kraftctl", "quorum", "add-controller", "-c", file)).
				Risky(risky.AddVoter, risky.Observed{risky.QuorumIsDynamic: true})
		}
	}
	return work
}

func (v *verifier) metadataWork() finding.Fix {
	switch {
	case v.plan.Rebuild != nil:
		return finding.Fixf("Create the users, ACLs, quotas and dynamic broker settings again.")
	case v.plan.mayRestoreCredentials():
		return finding.Fixf("Repeat any lost changes to topics, users, ACLs, quotas, configurations and feature " +
			"levels. Passwords and delegation tokens that were revoked after the source log ended work again.")
	default:
		return finding.Fix{}
	}
}

// topicWork covers the topics that the recovery has added from the brokers' disks.
func (v *verifier) topicWork() finding.Fix {
	state := v.Cluster.State
	var unconfigured, underReplicated []string
	for _, adoption := range v.plan.TopicData.Adoptions {
		topic := state.Topics.ByName(adoption.Topic)
		if topic == nil || v.plan.hasOtherID(topic.Name, topic.ID) {
			continue
		}
		isNew := adoption.PreviousCount == 0 && !reconcile.IsInternalTopic(topic.Name)
		if isNew && hasUnlimitedRetention(state, topic.Name) {
			unconfigured = append(unconfigured, topic.Name)
		}

		// A replica on a lost disk leaves no trace, so the original replication factor is unknown.
		lowest := math.MaxInt
		for partition := range topic.Partitions() {
			lowest = min(lowest, len(partition.Replicas))
		}
		if lowest <= adoption.ReplicationFactor {
			underReplicated = append(underReplicated, fmt.Sprintf("%s=%d", topic.Name, lowest))
		}
	}

	var work finding.Fix
	if len(underReplicated) > 0 {
		work = work.Thenf("Check these replication factors, which exclude any replicas on lost disks, and raise "+
			"them with a reassignment: %s.", text.JoinFirstTen(underReplicated))
	}
	if len(unconfigured) > 0 {
		work = work.Thenf("Restore the configuration of these topics, which have unlimited retention and no "+
			"compaction: %s.", text.JoinFirstTen(unconfigured))
	}
	if tiered := v.plan.TopicData.tieredTopicNames(reconcile.TieringRestored); len(tiered) > 0 {
		work = work.Thenf("Set local.retention.ms or local.retention.bytes again, and keep "+
			"remote.storage.enable=true, for these topics: %s.", text.JoinFirstTen(tiered))
	}
	return work
}

// uncleanElectionWork may be printed only after every node has rejoined.
func (v *verifier) uncleanElectionWork() finding.Fix {
	isDisabled := map[string]bool{}
	for resource, configs := range v.Cluster.State.Configs {
		if configs[impact.Unclean] == "false" {
			isDisabled[entityFlag(resource)] = true
		}
	}

	var work finding.Fix
	for _, entity := range v.plan.Replicas.Unclean {
		if isDisabled[entity] {
			command := finding.NewCommand("kafka-configs.sh", v.connection()...).
				With("--alter", "--add-config", impact.Unclean+"=true").With(strings.SplitN(entity, " ", 2)...)
			work = work.Thenf("Enable unclean leader election again, which the recovery has disabled.").Run(command).
				Risky(risky.ResumeUncleanElections, risky.Observed{risky.RecoveryIsComplete: true})
		}
	}
	return work
}

// retentionWork deliberately omits the values in the source log, which could delete the records.
func (v *verifier) retentionWork() finding.Fix {
	topics := v.plan.Retention.stillSuspended(v.Cluster.State)
	if len(topics) == 0 {
		return finding.Fix{}
	}

	command := finding.NewCommand("kafka-configs.sh", v.connection()...).With("--alter", "--topic", topics[0],
		"--add-config", retentionMsKey+"=MILLISECONDS,"+retentionBytesKey+"=BYTES")
	return finding.Fixf("Retention is still suspended, so the disks will grow. Find out which retention these "+
		"topics had just before the failure: %s.", text.JoinFirstTen(topics)).
		Casef("When you know the retention").
		Thenf("Set it for each topic. Kafka deletes older records at once.").Run(command).
		Risky(risky.ResumeRetention, risky.Observed{risky.RecoveryIsComplete: true, risky.RetentionIsKnown: true})
}
