package replicas

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/advice"
	"github.com/kraftctl/kraftctl/diagnose/check/clusterrules"
	"github.com/kraftctl/kraftctl/diagnose/check/infer"
	"github.com/kraftctl/kraftctl/diagnose/check/loadrules"
	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/risky"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// StrayReplica is the rule for a replica that a broker will mark as stray.
var StrayReplica = finding.Register(finding.Rule{
	Slug:     "stray-replica",
	Severity: finding.Error,
	Impact:   finding.Danger,
	Causes: finding.Causes{
		InCluster: []*finding.Rule{clusterrules.MetadataLost},
		OnNode:    []*finding.Rule{clusterrules.StaleLeader},
	},
	What: "A broker's log directory contains a replica that does not match the cluster metadata, and the metadata " +
		"does not show that the topic was deleted or that the replica was reassigned. The rule also covers a " +
		"replica whose partition.metadata has the ID of another topic.",
	Why: "At startup, the broker renames the replica's directory to *-stray (Kafka 3.6 and earlier deletes it). " +
		"If no other replica has the records, the partition starts empty.",
	Fix: "Before you start the broker, check that the disk belongs to this broker, and that no metadata was lost.\n" +
		"Read the runbook before you rename a *-stray directory back.",
	HelpTopic: "stray-replicas",
})

// StrayReplicasCheck predicts which replicas a broker will rename to *-stray at startup.
// Those that may be the last copy of their records are a hazard.
var StrayReplicasCheck = &check.Check{
	Subject:      "the replicas",
	Needs:        facts.KindDirectories | facts.KindReplicas,
	Metadata:     check.AnyMetadata,
	Provisional:  []*finding.Rule{StrayReplica},
	BrokersOnly:  true,
	FindsHazards: true,
	EachNode:     checkStrayReplicas,
}

// strayCause is the reason why a broker will mark a replica as stray
// (kafka.log.LogManager.isStrayKraftReplica).
type strayCause int

const (
	// notStray means that there is nothing to report. It also covers deleted and reassigned
	// replicas, and those that may be newer than the available metadata.
	notStray strayCause = iota

	missingTopicID   // partition.metadata is missing
	differentTopicID // a topic of the same name has another ID
	unknownPartition // the metadata has no such topic or partition
	otherBrokersDisk // the replica is on a disk that another broker has registered
	staleAssignment  // the replica is newer than the metadata that assigns it elsewhere
)

// mayBeNewerThanMetadata reports whether a replica also has the cause if it was read later than the metadata.
func mayBeNewerThanMetadata(cause strayCause) bool {
	return cause == unknownPartition || cause == differentTopicID || cause == staleAssignment
}

// strayEvidence introduces the list of the replicas with each cause in a finding.
var strayEvidence = map[strayCause]string{
	missingTopicID:   "partition.metadata is missing",
	differentTopicID: "the topic ID differs from the cluster metadata",
	unknownPartition: "not in the cluster metadata",
	otherBrokersDisk: "assigned to another broker, which this disk belonged to",
	staleAssignment:  "newer than the cluster metadata, which assigns the replica to other brokers",
}

func checkStrayReplicas(p *check.Pass, n *check.Node) {
	if n.LostLog != nil {
		return
	}

	// The empty leader wins only because this voter exits, and restoring the voters corrects both.
	leader := p.Election.Leader
	if leader != nil && !leader.HasMetadataRecords() && n.ExitsBecauseOf(loadrules.VotersChanged) {
		p.Skip("the replicas of "+n.Title(), "they depend on the leader, which the change of voters leaves open")
		return
	}

	var lastCopies, others []strayCandidate
	var mislabeled []check.StoredReplica
	for _, dir := range n.LoadedDirectories() {
		for r := range dir.Contents.Value.Replicas.All() {
			stray := strayCandidate{StoredReplica: check.StoredReplica{Replica: r, Dir: dir}}
			if isMislabeled(p, &r) {
				n.MarkReplicasReported(r.Name)
				mislabeled = append(mislabeled, stray.StoredReplica)
				continue
			}

			stray.cause = strayCauseOf(p, n, stray.StoredReplica)
			if stray.cause == notStray {
				continue
			}
			n.MarkReplicasReported(r.Name)
			if mayBeNewerThanMetadata(stray.cause) && p.MayBeCopiedAfterMetadata(n) {
				p.SkipCopiedFiles()
				continue
			}
			if n.Exits() && hasBadFile(stray.StoredReplica, facts.TopicIDFile, facts.EmptyTopicIDFile) {
				continue // checkLoadLogs has reported the file, and repairing it restores the topic ID
			}
			if stray.cause == missingTopicID && p.MayBeCopiedWhileRunning(n) {
				// During the copy, Kafka may have created partition.metadata, or deleted it with its topic.
				p.SkipCopiedFiles()
				continue
			}
			if mayBeLastCopy(p, n, stray) {
				lastCopies = append(lastCopies, stray)
			} else {
				others = append(others, stray)
			}
		}
	}

	if len(mislabeled) > 0 {
		p.Hazard(check.Hazard{Finding: mislabeledFinding(p, n, mislabeled), Affected: replicaNames(mislabeled)})
	}

	if len(lastCopies) > 0 {
		names := sliceutil.Map(lastCopies, func(s strayCandidate) string { return s.Name })
		f := lastCopiesFinding(p, n, lastCopies)
		p.Hazard(check.Hazard{Finding: advice.ExplainZooKeeperDisk(p, n, f), Affected: names})
	}

	if len(others) > 0 {
		p.Report(recoverableStraysFinding(p, n, others))
	}
}

// lastCopiesFinding returns an error about strays that may be the last copy of their records.
func lastCopiesFinding(p *check.Pass, n *check.Node, strays []strayCandidate) finding.Finding {
	f := describeStrays(p, n, strays, "will")
	replicas := sliceutil.Map(strays, func(s strayCandidate) check.StoredReplica { return s.StoredReplica })
	ifDeleted := deletedTopicsOption(p, n, replicas...)
	f.Fix = n.ForbidStart().Then(f.Fix).Then(ifDeleted)
	if reason := p.Cluster.LeaderDeletions.Reason; !ifDeleted.IsEmpty() && reason.Message != "" {
		f = f.WithEvidence("cannot search the leader's log for deleted topics: " + reason.String())
	}

	cause, hasCause := clusterrules.EarlierFinding(p, n, clusterrules.NodeReplaced, clusterrules.SnapshotDiverged,
		clusterrules.MetadataLost)
	comparison := n.Facts.LeaderComparison
	canRejoin := comparison.Known() && comparison.Value.Coverage != copies.OtherHistory
	isDiskFault := func(s strayCandidate) bool { return s.cause == missingTopicID || s.cause == otherBrokersDisk }
	isKnownPartition := func(s strayCandidate) bool { return s.cause != unknownPartition }

	switch {
	case infer.HasReturned(p, n) && hasCause:
		f.Fix = cause.Fix // which covers the replicas
	case infer.HasReturned(p, n) && canRejoin && !slices.ContainsFunc(strays, isDiskFault):
		// A recovery can restore every topic, but miss a partition that only this node had.
		f = f.WithEvidence("the quorum was recovered without " + n.Title())
		f.Fix = n.ForbidStart().Then(advice.AdoptLeaderHistoryFix(p, n))
	case !slices.ContainsFunc(strays, isKnownPartition):
		f = advice.WithDivergenceFix(p, f)
	}
	return f
}

// deletedTopicsOption returns the option for replicas whose topics may have been deleted before the
// oldest metadata record. Only the operator can tell that from a loss of metadata. The result is
// empty if every topic exists, or if there is a sign of such a loss.
func deletedTopicsOption(p *check.Pass, n *check.Node, replicas ...check.StoredReplica) finding.Fix {
	// A quorum that has lost its log also lacks the broker's registration.
	isRegistered := p.Metadata != nil && p.Metadata.Brokers[n.NodeID] != nil
	reportsLoss := func(f finding.Finding) bool {
		return check.HasRule(f, clusterrules.NodeReplaced, clusterrules.SnapshotDiverged, clusterrules.MetadataLost,
			clusterrules.StaleLeader)
	}
	if !isRegistered || slices.ContainsFunc(p.Predictions(), reportsLoss) {
		return finding.Fix{}
	}

	var topics, paths []string
	for _, r := range replicas {
		if r.TopicID == clusterid.Zero || p.Metadata.Topics.ByID(r.TopicID) != nil {
			continue
		}
		topic := r.Topic
		if p.Metadata.Topics.ByName(topic) != nil {
			topic = "an earlier topic named " + topic
		}
		topics = append(topics, topic)
		paths = append(paths, r.Path())
	}
	if len(paths) == 0 {
		return finding.Fix{}
	}
	slices.Sort(paths)
	slices.Sort(topics)
	topics = slices.Compact(topics)

	move := advice.MoveReplicasFix("While "+n.Title()+" is stopped, move the replicas away.", paths).
		Risky(risky.MoveDeletedReplicas,
			risky.Observed{risky.AssignmentsAreCurrent: p.MetadataSource != check.FromOwnCopy})
	return finding.Casef("If you deleted these topics (%s)", strings.Join(topics, ", ")).Then(move)
}

// recoverableStraysFinding returns a warning about strays that are unlikely to be the last
// copy of their records.
func recoverableStraysFinding(p *check.Pass, n *check.Node, strays []strayCandidate) finding.Finding {
	verb := "will"
	why := "The broker will rename each directory to *-stray and copy the records from the partition's leader."
	if p.MetadataSource == check.FromOwnCopy {
		verb = "may"
		why = "If the topic was recreated just before the broker's unclean shutdown, nothing is wrong. " +
			"Otherwise, the broker will rename each directory to *-stray."
	}

	f := describeStrays(p, n, strays, verb)
	f.Severity = finding.Warning
	f.Why = why
	doctor := n.DoctorCommand()
	if n.Pod == nil {
		doctor = finding.NewCommand("kraftctl", "doctor").With(n.Facts.PresentArguments()...).
			With(p.Cluster.Access.Flags...)
	}
	f.Fix = finding.Advice("After the broker has started, list any stray replicas.").Run(doctor)
	return f
}

// strayCandidate is a replica together with the reason why it will be marked as stray.
type strayCandidate struct {
	check.StoredReplica
	cause strayCause
}

// strayCauseOf compares a replica with the cluster metadata.
func strayCauseOf(p *check.Pass, n *check.Node, r check.StoredReplica) strayCause {
	if !r.HasRecords && !p.DependsOnRemoteData(&r.Replica) {
		return notStray // nothing can be lost
	}
	if r.TopicID == clusterid.Zero {
		return missingTopicID
	}

	// The broker's own metadata log may lack the newest topics, partitions and assignments.
	isCurrent := p.MetadataSource != check.FromOwnCopy

	topic := p.Metadata.Topics.ByID(r.TopicID)
	if topic == nil {
		switch {
		case wasDeleted(p, n, r.TopicID):
			return notStray
		case p.Metadata.Topics.ByName(r.Topic) != nil:
			return differentTopicID
		case isCurrent:
			return unknownPartition
		default:
			return notStray // the topic may be newer than the metadata
		}
	}

	partition, exists := topic.Partition(r.Partition)
	if !exists {
		if isCurrent || topic.Name != r.Topic {
			return unknownPartition
		}
		return notStray // the partition may be newer than the metadata
	}

	switch {
	case slices.Contains(partition.Replicas, n.NodeID):
		return notStray
	case wasOnOtherBroker(p, n, r.Dir, &partition):
		return otherBrokersDisk
	case isCurrent && r.LatestEpoch > partition.LeaderEpoch:
		return staleAssignment
	default:
		return notStray // the replica was reassigned
	}
}

// wasDeleted reports whether the metadata shows that a topic was deleted.
func wasDeleted(p *check.Pass, n *check.Node, topicID clusterid.ID) bool {
	if slices.Contains(n.Log.DeletedTopics, topicID) || slices.Contains(p.Cluster.LeaderDeletions.Value, topicID) {
		return true
	}

	// Otherwise, the node's own metadata log must have the topic, and p.Metadata, which lacks
	// the topic, must be a later state of that log.
	own := n.Log.State
	if own.Topics.ByID(topicID) == nil || p.Metadata.Provenance.Offset < n.Log.EndOffset {
		return false
	}

	// A higher offset is not enough, because a quorum that has lost its log starts a new one.
	// Such a quorum lacks the broker's registration.
	ownRegistration := own.Brokers[n.NodeID]
	registration := p.Metadata.Brokers[n.NodeID]
	if ownRegistration == nil {
		return false // nothing ties the two logs together
	}
	if registration == nil {
		return false
	}
	return registration.Epoch >= ownRegistration.Epoch
}

// wasOnOtherBroker reports whether a log directory belonged to one of the brokers that a
// partition is assigned to. That is the case if the directory's node ID was edited.
func wasOnOtherBroker(p *check.Pass, n *check.Node, dir *facts.Directory, partition *image.Partition) bool {
	id := dir.Meta.Value.DirectoryID
	return slices.ContainsFunc(partition.Replicas, func(brokerID int32) bool {
		broker := p.Metadata.Brokers[brokerID]
		if broker == nil {
			return false
		}
		if id == nil || len(broker.Directories) == 0 {
			// Without directory IDs, the only sign is that this node has never registered.
			return p.Metadata.Brokers[n.NodeID] == nil
		}
		return slices.Contains(broker.Directories, *id)
	})
}

// mayBeLastCopy reports whether marking a replica as stray is likely to lose records.
func mayBeLastCopy(p *check.Pass, n *check.Node, stray strayCandidate) bool {
	// A broker does not flush its own metadata log. After an unclean shutdown, a different
	// topic ID can therefore just mean that the log lacks the recreation of the topic.
	if p.MetadataSource == check.FromOwnCopy {
		mayBeRecreated := stray.cause == differentTopicID && !stray.Dir.CleanShutdown
		return !mayBeRecreated
	}

	partition, exists := p.Metadata.Topics.ByName(stray.Topic).Partition(stray.Partition)
	if !exists {
		return true // no other broker keeps a replica of an unknown partition
	}
	if stray.cause != missingTopicID {
		return true // the records may be other than those of the partition with this name
	}
	return !infer.HasRunningCandidate(p, n, &partition) // the broker copies the records from a leader
}

// describeStrays returns a finding about some replicas. verb is "will" or "may".
func describeStrays(p *check.Pass, n *check.Node, strays []strayCandidate, verb string) finding.Finding {
	f := StrayReplica.At(finding.Place{File: n.File},
		"%s %s mark %s as stray", n.Title(), verb, text.Count(len(strays), "replica"))

	names := map[strayCause][]string{}
	for _, stray := range strays {
		names[stray.cause] = append(names[stray.cause], stray.Name)
	}
	for _, cause := range slices.Sorted(maps.Keys(names)) {
		f = f.WithEvidence(fmt.Sprintf("%s: %s", strayEvidence[cause], text.JoinFirstTen(names[cause])))
	}

	if len(names[missingTopicID]) == len(strays) {
		replicas := sliceutil.Map(strays, func(s strayCandidate) check.StoredReplica { return s.StoredReplica })
		hasTopic := func(r check.StoredReplica) bool { return p.Metadata.Topics.ByName(r.Topic) != nil }
		if slices.ContainsFunc(replicas, hasTopic) {
			f.Fix = advice.WriteTopicIDsFix(p, n, replicas)
		}
	}
	return f
}

// RestoreStraysFix returns the recovery of a cluster's only node that has started without its metadata log.
func RestoreStraysFix(p *check.Pass, n *check.Node) finding.Fix {
	self := []int32{n.NodeID}
	recovery := advice.NewQuorumRecovery(p.Cluster, self, self)
	preparation, arguments := advice.WithoutMetadataArguments(p, recovery)
	return advice.StopIfRunning(n).Then(preparation).
		Then(recovery.PlanStep("Restore the stray replicas. "+advice.FollowPlan, arguments...))
}
