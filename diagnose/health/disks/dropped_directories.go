package disks

import (
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/advice"
	"github.com/kraftctl/kraftctl/diagnose/check/clusterrules"
	"github.com/kraftctl/kraftctl/diagnose/start"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/metaprops"
)

// DroppedDirectoriesCheck reports a broker that runs without some of its log directories.
var DroppedDirectoriesCheck = &check.Check{
	Subject:     "the log directories",
	Needs:       facts.KindLiveMetadata,
	BrokersOnly: true,
	EachNode:    checkDroppedDirectories,
}

func checkDroppedDirectories(p *check.Pass, n *check.Node) {
	broker := p.Cluster.LiveMetadata.Value.Brokers[n.NodeID]
	if !n.Facts.Ready || broker == nil || !hasDroppedDirectories(broker, n) {
		return
	}

	// If the cause is still on the disk, a simulated restart runs into it again.
	causes := sliceutil.Filter(simulateRestart(p.Cluster, n.Facts).Findings, func(f finding.Finding) bool {
		return isInsideAny(f.File, n.LogDirs)
	})
	offline := reportedOfflineDirs(p, n.NodeID)
	isMetaOf := func(f finding.Finding, dir kafka.LogDir) bool { return f.File == metaprops.FileIn(dir.Path) }
	for _, cause := range causes {
		// Before a start, this is a warning, because the broker can run without the directory.
		if slices.ContainsFunc(offline, func(dir kafka.LogDir) bool { return isMetaOf(cause, dir) }) {
			cause.Severity = finding.Error
		}
		cause.Fix = finding.Fixf("Stop %s.", n.Title()).Does(finding.Stop(n.NodeID)).
			Then(cause.Fix).Finally().Then(advice.StartNodesFix("node", n.NodeID))
		p.Report(cause)
	}

	// Other causes, such as an unreadable file, do not show that the directory is already offline.
	for _, dir := range offline {
		isExplained := slices.ContainsFunc(causes, func(f finding.Finding) bool {
			return check.HasRule(f, clusterrules.LogDirectoryOffline) && isInsideAny(f.File, []string{dir.Path})
		})
		if !isExplained {
			f := offlineLogDirFinding(n.Place("log.dirs", "log.dir"), n.NodeID, dir)
			f.IsSymptom = slices.ContainsFunc(causes, func(cause finding.Finding) bool { return isMetaOf(cause, dir) })
			p.Report(f)
		}
	}
	if len(causes)+len(offline) > 0 {
		return
	}

	f := clusterrules.LogDirectoryOffline.At(n.Place("log.dirs", "log.dir"),
		"%s is running with only %d of its %d log directories", n.Title(), len(broker.Directories), len(n.LogDirs))
	f.Severity = finding.Warning
	f.Why = "Replicas in a failed log directory are offline."
	f.Fix = failedDiskFix(n.NodeID)
	p.Report(f)
}

// reportedOfflineDirs returns the log directories that a broker has described as offline.
func reportedOfflineDirs(p *check.Pass, broker int32) []kafka.LogDir {
	if probe := facts.FindProbe(p.Cluster.BrokerProbes, broker); probe != nil {
		return sliceutil.Filter(probe.LogDirs.Value, func(dir kafka.LogDir) bool { return dir.IsOffline })
	}
	return nil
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
func simulateRestart(cluster *facts.Cluster, running *facts.Node) *check.Report {
	stopped := *running
	stopped.Ready = false
	alone := *cluster
	alone.Nodes = []*facts.Node{&stopped}

	return check.Run(&alone, start.ChecksForDiagnosis())
}
