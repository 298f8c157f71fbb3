package disks

import (
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/clusterrules"
	"github.com/kraftctl/kraftctl/diagnose/check/replicadiff"
	"github.com/kraftctl/kraftctl/diagnose/start/replicas"
	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/inspect/selector"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/risky"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
)

var replicasDiffer = finding.Register(finding.Rule{
	Slug:     "replica-assignment-mismatch",
	Severity: finding.Warning,
	Causes:   finding.Causes{InCluster: []*finding.Rule{clusterrules.MetadataLost}},
	What: "The replicas in a broker's log directories do not match the assignments in the cluster metadata. For a " +
		"stopped broker, a difference that the next start resolves is reported only as information.",
	Why: "A broker serves only the replicas that the cluster metadata assigns to it.",
	Fix: "Search the broker's server log for disk errors and for the affected partitions.",
})

var mostRecentReplica = finding.Register(finding.Rule{
	Slug:     "leaderless-partition-has-replicas",
	Severity: finding.Info,
	What:     "A partition has no leader, and the given log directories contain some of its replicas.",
	Why:      "If Kafka elects a replica that is behind, the other replicas delete their newer records.",
	Fix:      startAwaitedBrokers + "\n" + compareOtherReplicas,
})

const (
	startAwaitedBrokers = "Start the brokers that the partition is waiting for, after you have checked their disks " +
		"with 'kraftctl doctor'."
	compareOtherReplicas = "If they are permanently lost, pass the log directories of all other replicas to see " +
		"which one is the most up to date."
)

// ReplicaInventoryCheck lists how the log directories of a broker differ from the metadata.
var ReplicaInventoryCheck = &check.Check{
	Subject:     "the replicas",
	Rules:       []*finding.Rule{replicasDiffer},
	Needs:       facts.KindDirectories | facts.KindReplicas,
	Metadata:    check.AnyMetadata,
	BrokersOnly: true,
	EachNode:    checkReplicaInventory,
}

// OfflineReplicasCheck ranks the replicas of the partitions without a leader, which an
// operator must know before an unclean election.
var OfflineReplicasCheck = &check.Check{
	Subject:  "the replicas of offline partitions",
	Rules:    []*finding.Rule{mostRecentReplica},
	Needs:    facts.KindDirectories | facts.KindReplicas,
	Metadata: check.AnyMetadata,
	Cluster:  checkOfflineReplicas,
}

func checkReplicaInventory(p *check.Pass, n *check.Node) {
	if n.Facts.Ready && p.MetadataSource != check.FromLiveCluster {
		return // a running broker follows metadata that is newer than any stored copy
	}

	p.SkipDisklessTopics(n)
	dirs := n.DataDirectories()
	for i, inventory := range replicadiff.TakeInventories(dirs, p.Metadata, n.DisklessTopics(p.Metadata)...) {
		dir := dirs[i]
		err := replicadiff.CheckComparable(dir)
		switch {
		case err != nil && n.Facts.Ready:
			skipped := finding.Skipped{What: "the replicas in " + dir.Path, Because: err.Error()}
			skipped.IsFailure = dir.Meta.Value.ReadFailed || !dir.IsListed()
			p.SkipItem(skipped)
		case err != nil:
			// The checks of package start have reported the unusable directory.
		case n.Facts.Ready:
			reportRunningInventory(p, n, dir, inventory)
		default:
			reportStoppedInventory(p, n, inventory)
		}
	}
}

// reportRunningInventory reports the differences in a directory of a running broker, which
// should have resolved all of them.
func reportRunningInventory(p *check.Pass, n *check.Node, dir *facts.Directory, inventory replicadiff.Inventory) {
	findings := describeEndangered(inventory)
	if len(inventory.Missing) > 0 {
		findings = append(findings, describeMissing(inventory))
	}
	if unreadable := inventory.Unreadable; len(unreadable) > 0 {
		f := replicasDiffer.At(finding.Place{File: dir.Path},
			"cannot read the topic ID of %s", text.Count(len(unreadable), "partition directory"))
		findings = append(findings, f.WithEvidence("partitions: "+text.JoinFirstTen(unreadable)))
	}
	if len(findings) > 0 && isInventoryChanging(p, n, dir, inventory) {
		findings = nil
	}

	if inventory.Expiring != nil {
		f := *inventory.Expiring
		f.Severity = finding.Warning // the broker is running despite the index
		findings = append(findings, f)
	}
	for _, f := range findings {
		p.Report(f)
	}
	reportStrayDirectories(p, n, inventory)
}

// isInventoryChanging reports whether a directory had other differences when it was read
// again after a pause. A broker needs time to create or delete many partitions, so only a
// difference that stays the same is a problem.
func isInventoryChanging(p *check.Pass, n *check.Node, dir *facts.Directory, first replicadiff.Inventory) bool {
	look := p.SecondLook()
	if look == nil {
		return false
	}

	isSameDirectory := func(other *facts.Directory) bool { return other.Path == dir.Path }
	if later, found := sliceutil.Find(look.Directories, isSameDirectory); found {
		dir = later
	}
	siblings := slices.DeleteFunc(n.DataDirectories(), isSameDirectory)
	if replicadiff.CheckComparable(dir) != nil {
		return false
	}
	metadata := p.SettledMetadata(p.Metadata)
	second := replicadiff.TakeInventories(slices.Insert(siblings, 0, dir), metadata, n.DisklessTopics(metadata)...)[0]
	return !slices.Equal(first.Missing, second.Missing) ||
		!slices.Equal(first.Unreadable, second.Unreadable) ||
		!reflect.DeepEqual(first.Endangered, second.Endangered)
}

// reportStoppedInventory reports the differences in a directory of a stopped broker. The
// checks of package start have already reported those that can lose records or stop the
// broker, so the rest is information.
func reportStoppedInventory(p *check.Pass, n *check.Node, inventory replicadiff.Inventory) {
	inventory.Missing = slices.DeleteFunc(inventory.Missing, n.IsReplicaReported)
	inventory.Endangered = slices.DeleteFunc(inventory.Endangered, func(replica replicadiff.Endangered) bool {
		return !replica.Danger.MarksAsStray() || n.IsReplicaReported(replica.Partition)
	})

	findings := describeEndangered(inventory)
	if len(inventory.Missing) > 0 {
		f := describeMissing(inventory)
		// The search for lost records may have been skipped, so do not promise that a copy exists.
		f.Why = "At startup, the broker will create each replica empty. The broker can recover the topic records " +
			"only if another broker has them."
		f.Fix = finding.Advice("Unless the disk was replaced or the partitions are new, " +
			"find out what deleted the replicas.")
		findings = append(findings, f)
	}
	if leftovers := describeOrphans(inventory.Orphans, "delete", "future"); len(leftovers) > 0 {
		f := replicasDiffer.At(finding.Place{File: inventory.Directory},
			"%s stopped before it finished deleting or moving %s", n.Title(), text.Count(len(leftovers), "replica"))
		f.Why = "The directories use disk space until the broker starts."
		f.Fix = finding.Advice("No action is needed.").Risky(risky.IgnoreLeftoverReplicas,
			risky.Observed{risky.LeftoverIsNotLastCopy: !hasLastCopyInLeftover(p, n, inventory)})
		findings = append(findings, f.WithEvidence(text.JoinFirstTen(leftovers)))
	}

	for _, f := range findings {
		f.Severity = finding.Info
		if p.MetadataSource == check.FromOwnCopy {
			f = f.WithEvidence("according to the broker's own metadata log, which may be stale")
		} else if p.MayBeCopiedWhileRunning(n) {
			f = f.WithEvidence("this is normal if the directory was copied while the broker was running")
		}
		p.Report(f)
	}
	reportStrayDirectories(p, n, inventory)
}

// hasLastCopyInLeftover reports whether a *-delete or *-future directory is all that a broker has
// of a partition that is assigned to it.
func hasLastCopyInLeftover(p *check.Pass, n *check.Node, inventory replicadiff.Inventory) bool {
	return slices.ContainsFunc(inventory.Orphans, func(orphan replicadiff.Orphan) bool {
		if _, hasReplica := n.FindReplica(orphan.Partition); hasReplica || orphan.Kind == "stray" {
			return false
		}
		topic, number, _ := selector.SplitTopicPartition(orphan.Partition)
		partition, exists := p.Metadata.Topics.ByName(topic).Partition(number)
		return exists && slices.Contains(partition.Replicas, n.NodeID)
	})
}

// describeEndangered returns a finding for each way in which replicas contradict the metadata.
func describeEndangered(inventory replicadiff.Inventory) []finding.Finding {
	var findings []finding.Finding
	for _, mismatch := range inventory.Mismatches() {
		f := replicasDiffer.At(finding.Place{File: inventory.Directory}, "broker %d has %s %s",
			inventory.NodeID, text.Count(len(mismatch.Partitions), "partition"), mismatch.Problem)
		f.Why = mismatch.Effect
		f.Fix = finding.Advice(mismatch.Advice)
		f = f.WithEvidence("partitions: " + text.JoinFirstTen(mismatch.Partitions))
		if !inventory.Registered {
			f = f.WithEvidence(fmt.Sprintf("broker %d is not registered in the metadata", inventory.NodeID))
		}
		findings = append(findings, f)
	}
	return findings
}

func describeMissing(inventory replicadiff.Inventory) finding.Finding {
	f := replicasDiffer.At(finding.Place{File: inventory.Directory},
		"%s missing from this log directory", text.CountWithVerb("assigned replica", len(inventory.Missing)))
	return f.WithEvidence("partitions: " + text.JoinFirstTen(inventory.Missing))
}

const strayTopic = "stray-replicas"

// reportStrayDirectories reports the replicas that the broker has already marked as stray.
func reportStrayDirectories(p *check.Pass, n *check.Node, inventory replicadiff.Inventory) {
	isOfDeletedTopic := func(orphan replicadiff.Orphan) bool {
		return slices.Contains(n.Facts.DeletedStrayTopics, orphan.TopicID)
	}
	if deleted := sliceutil.Filter(inventory.Orphans, isOfDeletedTopic); len(deleted) > 0 {
		p.Report(deletedStraysFinding(inventory.Directory, deleted))
	}
	inventory.Orphans = sliceutil.Reject(inventory.Orphans, isOfDeletedTopic)

	strays := describeOrphans(inventory.Orphans, "stray")
	if len(strays) == 0 {
		return
	}

	f := replicasDiffer.At(finding.Place{File: inventory.Directory},
		"%s marked as stray", text.CountWithVerb("replica", len(strays)))
	f.Why = "The broker does not serve a stray replica, which may be the only copy of its records."
	keepStrays := finding.Forbidf(finding.Action{}, "Do not delete a *-stray directory or rename it back yet.")
	f.Fix = keepStrays.Thenf("Read the runbook first.").See(strayTopic)
	f = f.WithEvidence(text.JoinFirstTen(strays))

	var withoutID []string
	for _, orphan := range inventory.Orphans {
		if orphan.Kind == "stray" && orphan.TopicID == clusterid.Zero {
			withoutID = append(withoutID, orphan.Partition)
		}
	}
	if len(withoutID) > 0 {
		// Kafka marks a replica without a topic ID as stray (KAFKA-16814; seen on 4.3.1).
		f = f.WithEvidence("possible cause: partition.metadata is missing or unreadable for " +
			text.JoinFirstTen(withoutID))
	}

	// A topic that exists again under its name has been restored or recreated.
	var missing, unrecorded []string
	for _, orphan := range inventory.Orphans {
		topic, _, _ := selector.SplitTopicPartition(orphan.Partition)
		if orphan.Kind != "stray" || p.Metadata.Topics.ByName(topic) != nil || slices.Contains(missing, topic) {
			continue
		}
		missing = append(missing, topic)
		if slices.Contains(n.Facts.UnrecordedTopics, orphan.TopicID) {
			unrecorded = append(unrecorded, topic)
		}
	}

	isUnrecorded := func(orphan replicadiff.Orphan) bool {
		return slices.Contains(n.Facts.UnrecordedTopics, orphan.TopicID)
	}
	restore := finding.Fixf("Follow the runbook.")
	if isOnlyNode(p, n) && slices.ContainsFunc(inventory.Orphans, isUnrecorded) {
		restore = replicas.RestoreStraysFix(p, n)
		f.Fix = keepStrays.Then(restore).See(strayTopic)
	}

	switch {
	case len(unrecorded) > 0:
		p.Report(resetFinding(n, f.Place, unrecorded, restore))
	case len(missing) > 0:
		f = f.WithEvidence("the cluster metadata lacks " + copies.FormatTopics(missing) + "; unless you deleted " +
			"topics while the broker was down, the controllers have lost metadata")
	}
	p.Report(f)
}

// deletedStraysFinding describes stray replicas whose topics the metadata log shows to have been deleted.
func deletedStraysFinding(directory string, strays []replicadiff.Orphan) finding.Finding {
	f := replicasDiffer.At(finding.Place{File: directory}, "deleted topics have left %s",
		text.Count(len(strays), "stray replica"))
	f.Severity = finding.Info
	f.Why = "The topics were deleted while the broker was stopped. Kafka never removes the directories, so they " +
		"keep using disk space."
	f.Fix = finding.Fixf("To reclaim the space, follow the runbook.").See(strayTopic)
	return f.WithEvidence(text.JoinFirstTen(describeOrphans(strays, "stray")))
}

// isOnlyNode reports whether n is the whole cluster, and 'recover plan' can read its stray replicas. That
// requires the node's configuration file and its disks on this machine.
func isOnlyNode(p *check.Pass, n *check.Node) bool {
	isOther := func(id int32) bool { return id != n.NodeID }
	hasOthers := len(p.Cluster.Nodes) > 1 || slices.ContainsFunc(sliceutil.SortedKeys(p.Metadata.Brokers), isOther)
	return n.IsOnlyVoter() && !hasOthers && n.Facts.HasConfigFile()
}

// resetFinding describes a broker whose stray replicas belong to topics that its metadata log has
// never had. The broker has therefore replaced its log with that of another history. restore is the
// fix if the old metadata is lost.
func resetFinding(n *check.Node, place finding.Place, topics []string, restore finding.Fix) finding.Finding {
	f := clusterrules.MetadataLost.At(place, "the cluster metadata was reset, and %s has marked its replicas as stray",
		n.Title())
	f.Why = "This happens if controllers with empty disks elect a leader. The stray directories still have the " +
		"topic records, but this node no longer has the old metadata."
	f.Fix = finding.Forbidf(finding.Start(),
		"Do not delete the *-stray directories, recreate the topics or start a stopped node.").
		Casef("If a stopped node or a backup still has the old metadata").Thenf("Pass it to 'kraftctl recover plan'.").
		Casef("Otherwise").Then(restore).See(strayTopic)
	return f.WithEvidence("the metadata log is complete from offset 0, and has never had " +
		copies.FormatTopics(topics))
}

// describeOrphans returns the name and size of each leftover directory of the given kinds.
func describeOrphans(orphans []replicadiff.Orphan, kinds ...string) []string {
	var descriptions []string
	for _, orphan := range orphans {
		if slices.Contains(kinds, orphan.Kind) {
			descriptions = append(descriptions, fmt.Sprintf("%s (%s)", orphan.Name, text.ByteSize(orphan.Bytes)))
		}
	}
	return descriptions
}

func checkOfflineReplicas(p *check.Pass) {
	const maxListed = 10

	var dirs []*facts.Directory
	for _, n := range p.AllNodes {
		if n.IsBroker() {
			dirs = append(dirs, n.DataDirectories()...)
		}
	}

	// There is nothing to choose if the only replica at hand is one that Kafka is waiting for.
	offline := slices.DeleteFunc(replicadiff.FindOfflinePartitions(dirs, p.Metadata),
		func(o replicadiff.OfflinePartition) bool {
			return len(o.Replicas) == 1 && slices.Contains(o.InSync, o.Replicas[0].Broker)
		})
	if len(offline) == 0 {
		return
	}

	f := mostRecentReplica.At(finding.Place{File: dirs[0].Path},
		"found replicas of %s without a leader, listed most up to date first", text.Count(len(offline), "partition"))
	f.Fix = finding.Advice(startAwaitedBrokers).Does(finding.Start()).Thenf(compareOtherReplicas)
	listed := offline[:min(len(offline), maxListed)]
	f = f.WithEvidence(sliceutil.Map(listed, describeOfflinePartition)...)
	if omitted := len(offline) - len(listed); omitted > 0 {
		f = f.WithEvidence(fmt.Sprintf("and %s", text.Count(omitted, "more partition")))
	}
	p.Report(f)
}

func describeOfflinePartition(partition replicadiff.OfflinePartition) string {
	ranking := strings.Join(text.Strings(partition.Replicas), ", ")
	if len(partition.InSync) == 0 {
		return partition.Partition + ": " + ranking
	}
	return fmt.Sprintf("%s (waiting for %s): %s", partition.Partition, text.Nodes("broker", partition.InSync), ranking)
}
