// This file decides about the start of a node whose cluster runs a newer Kafka version than kraftctl supports.

package start

import (
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/infer"
	"github.com/kraftctl/kraftctl/inspect/distribution"
	"github.com/kraftctl/kraftctl/inspect/load/survey"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// unreadRecordsCheck replaces the checks for hazards that cannot run, because a record that kraftctl
// cannot read may have made the node a partition's last replica. It blocks only a node that lacks
// data, so that an old kraftctl does not stop an upgrade of Kafka.
var unreadRecordsCheck = &check.Check{
	Subject:      "the log directories",
	Rules:        []*finding.Rule{checkFailed},
	Needs:        facts.KindDirectories | facts.KindIntent,
	Wants:        facts.KindMetadataLog | facts.KindReplicas,
	FindsHazards: true,
	// Formatting cannot be undone, and the Kafka that will run may be able to read the records.
	IncludeFailed: true,
	EachNode:      checkUnreadRecords,
}

func checkUnreadRecords(p *check.Pass, n *check.Node) {
	hidden := p.MetadataFor(n).HiddenChanges()
	if len(hidden) == 0 {
		noteNewerMetadata(p, n)
		return
	}
	missing := evidenceOfMissingData(n)
	if missing == "" {
		return
	}

	reason := facts.UnreadRecordsReason(hidden)
	f := checkFailed.At(finding.Place{File: n.File}, "cannot check whether it is safe to start %s without its data",
		n.Title())
	f = f.WithEvidence(missing, reason.Message)
	f.Why = "If the node has the last in-sync replica of a partition, the other replicas would delete their records."
	f.Fix = finding.Fixf("If a disk of %s is not mounted, mount that disk.", n.Title()).
		Thenf("Upgrade kraftctl, then run this command again.")
	p.Hazard(check.Hazard{Finding: f, Cause: reason.Cause})
}

// noteNewerMetadata tells the user once that the metadata has newer records that kraftctl can read.
func noteNewerMetadata(p *check.Pass, n *check.Node) {
	if slices.ContainsFunc(n.Log.Survey.Obstacles, survey.Obstacle.IsFromFuture) {
		return // metadatalog.IsSupportedCheck has the note
	}
	if note := distribution.NewerNote(p.MetadataFor(n).Extensions); note != "" {
		p.SkipWithFix(check.NewerMetadataSubject, note, finding.Advice("Upgrade kraftctl."))
	}
}

// evidenceOfMissingData returns a clause about data that a node lacks, or "". It relies on the disks, and
// not on the assignments of the replicas, which may be outdated.
func evidenceOfMissingData(n *check.Node) string {
	if planned := infer.PlannedDirectories(n.Facts); len(planned) > 0 {
		return planned[0] + " is not formatted"
	}
	if !n.IsBroker() {
		return "" // the checks of a controller's log do not need the records
	}
	if n.Facts.MetadataLog.Known() && infer.HasIncompleteLog(n) {
		return "the node's metadata log is empty or incomplete"
	}
	if evidence := evidenceOfLostDirectory(n); evidence != "" {
		return evidence
	}
	if partition := findReplicaWithLostRecords(n); partition != "" {
		return "the node's checkpoints show that " + partition + " has lost records"
	}
	return ""
}

// evidenceOfLostDirectory is the part of [evidenceOfMissingData] for a log directory that was removed or replaced.
func evidenceOfLostDirectory(n *check.Node) string {
	if !n.HasMetadataRecords() {
		return ""
	}
	if registration := n.Log.State.Brokers[n.NodeID]; registration != nil && len(registration.Directories) > 0 {
		if infer.HasAllData(n) {
			return "" // any unused directory is only being added
		}
		return "a log directory that the broker has registered is missing"
	}

	for _, dir := range n.DataDirectories() {
		if !dir.UsedByBroker && !dir.HasMetadataLog {
			return "the broker has never used " + dir.Path
		}
	}
	return ""
}

// findReplicaWithLostRecords returns the name of a replica that lacks records that the broker had
// flushed, or "". An ordinary power failure does not remove such records.
func findReplicaWithLostRecords(n *check.Node) string {
	dirs := n.LoadedDirectories()
	for r := range infer.ReplicasIn(dirs) {
		if r.EndOffset < r.RecoveryPoint {
			return r.Name
		}
		if r.HasNoSegment && r.HighWatermark > 0 {
			return r.Name
		}
	}

	for _, dir := range dirs {
		contents := dir.Contents.Value
		for _, name := range sliceutil.SortedKeys(contents.UnmatchedCheckpoints) {
			// Kafka updates the recovery points, but not the high watermarks, when it deletes a replica.
			if contents.UnmatchedCheckpoints[name].RecoveryPoint == 0 {
				continue
			}
			if _, hasMoved := n.FindReplica(name); hasMoved {
				continue
			}
			isSetAside := func(r facts.InactiveReplica) bool { return r.Partition == name }
			if !slices.ContainsFunc(contents.Inactive, isSetAside) {
				return name
			}
		}
	}
	return ""
}
