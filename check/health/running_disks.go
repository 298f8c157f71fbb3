package health

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/check"
	"github.com/kraftctl/kraftctl/check/disks"
	"github.com/kraftctl/kraftctl/check/start"
	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
)

var replicasDiffer = finding.Register(finding.Rule{
	Slug:     "replicas",
	Severity: finding.Warning,
	What:     "The replicas in a broker's log directories do not match the assignments in the cluster metadata.",
	Why:      "A broker serves only the replicas that the cluster metadata assigns to it.",
	Fix:      "Search the broker's server log for disk errors and for the affected partitions.",
})

func init() {
	register(check.Check{Subject: "the replicas", BrokersOnly: true, EachNode: checkRunningReplicas})
	register(check.Check{Subject: "the log directories", BrokersOnly: true, EachNode: checkDroppedDirectories})
}

// checkRunningReplicas compares the log directories of a ready broker with the metadata.
func checkRunningReplicas(p *check.Pass, n *check.Node) {
	if !n.Facts.Ready || !p.Cluster.LiveMetadata.Known() {
		return
	}
	metadata := p.Cluster.LiveMetadata.Value.Image

	for _, dir := range n.DataDirectories() {
		mismatches := findReplicaMismatches(p, dir, metadata)
		if len(mismatches) == 0 || mismatchesAreChanging(p, dir, metadata, mismatches) {
			continue
		}

		for _, mismatch := range mismatches {
			p.Report(replicaMismatchFinding(dir, mismatch))
		}
	}
}

// replicaMismatchFinding turns a text from findReplicaMismatches into a finding. The first
// sentence becomes the headline, and the remainder becomes evidence.
func replicaMismatchFinding(dir *collect.Directory, mismatch string) finding.Finding {
	headline, details, hasDetails := strings.Cut(mismatch, ". ")
	f := replicasDiffer.At(finding.Place{File: dir.Path}, "%s", headline)
	if hasDetails {
		f = f.WithEvidence(details)
	}
	return f
}

// mismatchesAreChanging reports whether a directory had other mismatches when it was read
// again after a pause. A broker needs time to create or delete many partitions, so only a
// mismatch that stays the same is a problem.
func mismatchesAreChanging(p *check.Pass, dir *collect.Directory, metadata *image.Image, mismatches []string) bool {
	look := p.SecondLook()
	if look == nil {
		return false
	}

	later, found := sliceutil.Find(look.Directories, func(other *collect.Directory) bool {
		return other.Path == dir.Path
	})
	if !found {
		later = dir
	}
	return !slices.Equal(findReplicaMismatches(p, later, p.SettledMetadata(metadata)), mismatches)
}

// findReplicaMismatches returns a description of each way in which dir differs from the
// metadata. If dir cannot be compared, it lists dir as not checked and returns nil.
func findReplicaMismatches(p *check.Pass, dir *collect.Directory, metadata *image.Image) []string {
	inventory, err := disks.TakeInventory(dir, metadata)
	if err != nil {
		p.Skip("the replicas in "+dir.Path, err.Error())
		return nil
	}

	mismatches := inventory.Warnings()
	if missing := inventory.Missing; len(missing) > 0 {
		mismatches = append(mismatches, text.CountWithVerb("assigned replica", len(missing))+
			" missing from this log directory. Missing: "+text.JoinFirstTen(missing))
	}

	var strays []string
	for _, orphan := range inventory.Orphans {
		if orphan.Kind == "stray" {
			strays = append(strays, orphan.Name)
		}
	}
	if len(strays) > 0 {
		mismatches = append(mismatches, text.CountWithVerb("replica", len(strays))+
			" marked as stray. These may be the only replicas that have the records: "+text.JoinFirstTen(strays))
	}
	return mismatches
}

// checkDroppedDirectories reports a broker that runs without some of its log directories.
func checkDroppedDirectories(p *check.Pass, n *check.Node) {
	if !n.Facts.Ready || !p.Cluster.LiveMetadata.Known() {
		return
	}
	broker := p.Cluster.LiveMetadata.Value.Brokers[n.NodeID]
	if broker == nil || !hasDroppedDirectories(broker, n) {
		return
	}

	// If the cause is still on the disk, a simulated restart runs into it again.
	causes := sliceutil.Filter(simulateRestart(p.Cluster, n.Facts).Findings, func(f finding.Finding) bool {
		return isInsideAny(f.File, n.LogDirs)
	})
	if len(causes) > 0 {
		for _, cause := range causes {
			cause.Fix = fmt.Sprintf("Stop %s first, and restart it after the repair. %s", n.Title(), cause.Fix)
			p.ReportOrReplace(cause)
		}
		return
	}

	f := start.LogDirectoryOffline.At(n.Place("log.dirs", "log.dir"),
		"%s is running with only %d of its %d log directories", n.Title(), len(broker.Directories), len(n.LogDirs))
	f.Severity = finding.Warning
	f.Why = "Replicas in a failed log directory are offline."
	f.Fix = "Look for disk errors in the broker's server log and in dmesg, then restart the broker once the disk is " +
		"usable. A replacement disk starts empty."
	p.Report(f)
}

// isInsideAny reports whether path is below one of dirs.
func isInsideAny(path string, dirs []string) bool {
	return slices.ContainsFunc(dirs, func(dir string) bool {
		return strings.HasPrefix(path, strings.TrimSuffix(dir, "/")+"/")
	})
}

// hasDroppedDirectories reports whether a broker has registered fewer log directories than
// its file lists. Before metadata.version 3.7-IV2, brokers do not register any.
func hasDroppedDirectories(registration *image.Broker, n *check.Node) bool {
	count := len(registration.Directories)
	return count > 0 && count < len(n.LogDirs)
}

// simulateRestart predicts what happens if a running node is restarted.
func simulateRestart(cluster *collect.Cluster, running *collect.Node) *check.Report {
	stopped := *running
	stopped.Ready = false
	alone := *cluster
	alone.Nodes = []*collect.Node{&stopped}

	return check.Run(&alone, Checks().Filter(func(c *check.Check) bool { return c.Stage < check.StageDiagnosis }))
}
