package verification

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/diagnose/check/replicadiff"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/kafkatool"
	"github.com/kraftctl/kraftctl/internal/risky"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/coordinator"
	"github.com/kraftctl/kraftctl/recovery"
	"github.com/kraftctl/kraftctl/recovery/reconcile"
)

// remainingWork is what the operator has to do after a recovery.
type remainingWork struct {
	steps        finding.Fix
	isUnfinished bool // the cluster shows that a step has not been done
}

// require adds steps that the cluster shows to be necessary.
func (w *remainingWork) require(steps finding.Fix) {
	w.advise(steps)
	w.isUnfinished = w.isUnfinished || !steps.IsEmpty()
}

// advise adds steps of which only the operator knows whether they are done.
func (w *remainingWork) advise(steps finding.Fix) { w.steps = w.steps.Finally().Then(steps) }

// listWork returns the remaining work, the most urgent first. It omits the work that the cluster shows
// to be done.
func (v *verifier) listWork(report *Report) *remainingWork {
	work := &remainingWork{}
	v.addClientWork(work, report.GroupsAhead)
	if slices.ContainsFunc(report.Findings, isHangingTransaction) {
		work.require(finding.Fixf("End the hanging transactions as described above."))
	}
	work.require(v.voterWork(report.Findings))
	if report.Verdict == CheckPending || report.Verdict == CheckFailed {
		return work
	}

	lost := v.plan.SelectNodes(func(node *recovery.Node) bool {
		isNeeded := mustBeVoter(v.plan, node) || v.assigned[node.ID]
		return isNeeded && v.Cluster.Follower(node.ID) == nil && !v.hasJoinedWithNewDisk(node)
	})
	if len(lost) > 0 {
		work.require(finding.Fixf("Replace %s: run the same 'recover apply' command with the configuration of each "+
			"replacement, and pass it to 'recover verify' too. Until then, the cluster has fewer voters or replicas.",
			text.Nodes("node", lost)))
	}

	work.advise(v.metadataWork())
	v.addTopicWork(work)
	if report.Verdict == CheckPassed && len(lost) == 0 {
		work.require(v.uncleanElectionWork())
	} else if !v.uncleanElectionWork().IsEmpty() {
		work.require(finding.Fixf("Leave unclean leader election disabled until every node has rejoined and " +
			"is verified."))
	}
	work.require(v.retentionWork())
	work.require(v.compactionWork())
	return work
}

// connection returns how one of Kafka's tools connects to a running broker.
func (v *verifier) connection() kafkatool.Connection {
	return replicadiff.BrokerConnection(v.Cluster.State)
}

// findGroupsAhead returns the positions that must be reset. The plan's list is needed even for
// consumer groups, because a negative lag disappears when producers have written enough.
func (v *verifier) findGroupsAhead() []kafka.GroupOffset {
	var ahead []kafka.GroupOffset
	ends := v.plan.TopicData.NewEnds()
	for _, current := range v.Groups {
		if current.Offset <= current.EndOffset {
			continue
		}
		if end, isKnown := ends.Find(current.TopicPartition()); isKnown {
			current.EndOffset = min(current.EndOffset, end)
		}
		ahead = append(ahead, current)
	}

	for _, planned := range v.plan.Clients.GroupsAhead {
		index, isListed := slices.BinarySearchFunc(v.Groups, planned, kafka.GroupOffset.Compare)
		if isListed && v.Groups[index].Offset < planned.Offset {
			continue // the group has been reset
		}

		// A share group can move only to the start or the present end, and the latter would skip records.
		if planned.IsShare && v.Offsets.Ends[planned.TopicPartition()] > planned.EndOffset {
			planned.EndOffset = 0
		}
		ahead = append(ahead, planned)
	}

	slices.SortStableFunc(ahead, kafka.GroupOffset.Compare)
	return slices.CompactFunc(ahead, func(a, b kafka.GroupOffset) bool { return a.Compare(b) == 0 })
}

func (v *verifier) addClientWork(work *remainingWork, ahead []kafka.GroupOffset) {
	for _, feature := range v.plan.Clients.Features {
		if v.Cluster.State.Features[feature.Name] < feature.Level &&
			recovery.AllNodesSupport(v.Cluster.State, feature) {
			work.require(finding.Fixf("Enable %s, then restart the clients that use it.", feature.Name).
				Run(v.connection().UpgradeFeature(feature.Name, feature.Level)))
		}
	}

	if len(ahead) > 0 {
		add := work.advise
		if slices.ContainsFunc(ahead, v.hasNotMoved) {
			add = work.require
		}
		add(finding.Forbidf(finding.Action{}, "Do not resume the producers until each group below has "+
			"been reset, or its consumers will skip new records. Do not repeat a reset that you have already run.").
			Then(replicadiff.ResetGroups(ahead, v.connection())).See("clients-after-recovery"))
	}
	if v.plan.Clients.HasUnreadGroups && v.Cluster.State.Topics.ByName(coordinator.ShareStateTopic) != nil {
		work.advise(finding.Fixf("Before producers resume, reset the share groups of the partitions that lost " +
			"records. Their offsets were not all checked.").See("clients-after-recovery"))
	}
	if len(ahead) > 0 || v.plan.RequiresClientRestart() {
		work.advise(finding.Fixf("Restart all clients. " + recovery.WhyRestartClients))
	}

	// A coordinator that has lost records hands out producer epochs that the partitions reject as outdated.
	// A restart does not help; see TestLostProducerEpoch. A new ID does not fence the producer's old instances.
	if v.plan.TopicData.MayLoseTransactions {
		work.advise(finding.Fixf("If a restarted transactional producer hangs or gets INVALID_PRODUCER_EPOCH, Kafka " +
			"may have lost its epoch. End its hanging transactions, stop all its instances, and give it a new " +
			"transactional.id."))
	}
}

// hasNotMoved reports whether a group is still at the position that needs a reset. A group that has
// moved past it may have been reset before.
func (v *verifier) hasNotMoved(position kafka.GroupOffset) bool {
	index, isListed := slices.BinarySearchFunc(v.Groups, position, kafka.GroupOffset.Compare)
	return isListed && v.Groups[index].Offset == position.Offset
}

// voterWork adds the controllers to a dynamic quorum, except those whose metadata is in doubt. With
// such metadata, a controller must never become the leader.
func (v *verifier) voterWork(problems []finding.Finding) finding.Fix {
	if v.plan.Mode == recovery.Static {
		return finding.Fix{}
	}
	if v.Health == nil {
		return finding.Fix{} // no controller's metadata was checked
	}
	if len(v.returned) > 0 {
		return finding.Fix{} // the returned nodes must be repaired first
	}
	observers := v.plan.SelectNodes(func(node *recovery.Node) bool {
		if !mustBeVoter(v.plan, node) {
			return false
		}
		isObserver := v.Cluster.Follower(node.ID) != nil && !v.Cluster.IsActiveVoter(node.ID)
		if !isObserver {
			return false
		}
		isAbout := func(f finding.Finding) bool { return f.NodeID != nil && *f.NodeID == node.ID }
		if slices.ContainsFunc(problems, isAbout) || v.needsExamination(node) {
			return false // its metadata is in doubt
		}
		return !v.Nodes[node.ID].JoinsByItself
	})

	var work finding.Fix
	for _, id := range observers {
		file := cmp.Or(v.Nodes[id].ConfigFile, "server.properties")
		work = work.Thenf("On the machine of controller %d, add the controller to the voters.", id).
			Run(finding.NewCommand("kraftctl", "quorum", "add-controller", "-c", file)).
			Risky(risky.AddVoter, risky.Observed{risky.QuorumIsDynamic: true})
	}
	return work
}

func (v *verifier) metadataWork() finding.Fix {
	switch {
	case v.plan.Rebuild != nil || len(v.plan.Strays) > 0:
		return finding.Fixf("Create the users, ACLs, quotas and dynamic broker settings again.")
	case v.plan.MayRestoreCredentials():
		return finding.Fixf("Repeat any lost changes to topics, users, ACLs, quotas, configurations and feature " +
			"levels. Passwords and delegation tokens that were revoked after the source log ended work again.")
	default:
		return finding.Fix{}
	}
}

// addTopicWork covers the topics that the recovery has added from the brokers' disks.
func (v *verifier) addTopicWork(work *remainingWork) {
	state := v.Cluster.State
	var unconfigured, underReplicated []string
	for _, adoption := range v.plan.TopicData.Adoptions {
		topic := state.Topics.ByName(adoption.Topic)
		if topic == nil || v.plan.HasOtherID(topic.Name, topic.ID) {
			continue
		}
		isNew := adoption.PreviousCount == 0 && !coordinator.IsInternalTopic(topic.Name)
		if isNew && recovery.HasUnlimitedRetention(state, topic.Name) {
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

	if len(underReplicated) > 0 {
		work.advise(finding.Fixf("Check these replication factors, which exclude any replicas on lost disks, and "+
			"raise them with a reassignment: %s.", text.JoinFirstTen(underReplicated)))
	}
	if len(unconfigured) > 0 {
		work.require(finding.Fixf("Restore the configuration of these topics, which have unlimited retention and no "+
			"compaction: %s.", text.JoinFirstTen(unconfigured)))
	}
	if tiered := v.plan.TopicData.TieredTopicNames(reconcile.TieringRestored); len(tiered) > 0 {
		work.advise(finding.Fixf("Set local.retention.ms or local.retention.bytes again, and keep "+
			"remote.storage.enable=true, for these topics: %s.", text.JoinFirstTen(tiered)))
	}
}

// uncleanElectionWork may be printed only after every node has rejoined.
func (v *verifier) uncleanElectionWork() finding.Fix {
	isDisabled := map[string]bool{}
	for resource, configs := range v.Cluster.State.Configs {
		if configs[facts.Unclean] == "false" {
			isDisabled[recovery.EntityFlag(resource)] = true
		}
	}

	entities := sliceutil.Filter(v.plan.Replicas.Unclean, func(entity string) bool { return isDisabled[entity] })
	if len(entities) == 0 {
		return finding.Fix{}
	}
	return finding.Fixf("Enable unclean leader election again, which the recovery has disabled.").
		Run(recovery.EnableUncleanCommand(v.connection(), entities)).
		Risky(risky.ResumeUncleanElections, risky.Observed{risky.RecoveryIsComplete: true})
}

// retentionWork deliberately omits the values in the source log, which could delete the records.
func (v *verifier) retentionWork() finding.Fix {
	topics := v.plan.Retention.StillSuspended(v.Cluster.State)
	if len(topics) == 0 {
		return finding.Fix{}
	}

	command := recovery.ResumeRetentionCommand(v.connection(), topics[0])
	return finding.Fixf("Retention is still suspended, so the disks will grow. Find out which retention these "+
		"topics had just before the failure: %s.", text.JoinFirstTen(topics)).
		Casef("When you know the retention").
		Thenf("Set it for each topic. Kafka deletes older records at once.").Run(command).
		Risky(risky.ResumeRetention, risky.Observed{risky.RecoveryIsComplete: true, risky.RetentionIsKnown: true})
}

func (v *verifier) compactionWork() finding.Fix {
	topics := v.plan.Retention.StillUncompacted(v.Cluster.State)
	if len(topics) == 0 {
		return finding.Fix{}
	}

	observed := risky.Observed{risky.RecoveryIsComplete: true, risky.CleanupPolicyIsKnown: true}
	return finding.Fixf("Compaction is still suspended, so the disks will grow. Find out which cleanup.policy and "+
		"compaction lags these topics had just before the failure: %s.", text.JoinFirstTen(topics)).
		Then(recovery.ResumeCompactionFix(v.connection(), topics[0])).
		Risky(risky.ResumeCompaction, observed)
}
