package health

import (
	"fmt"
	"maps"
	"slices"

	"github.com/kraftctl/kraftctl/check"
	"github.com/kraftctl/kraftctl/check/start"
	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
)

func init() {
	register(check.Check{
		Subject:  "the disks",
		Needs:    collect.KindDisks,
		Optional: collect.KindDirectories,
		EachNode: checkDisksAreWritable,
	})
	register(check.Check{
		Subject: "the log directories",
		Needs:   collect.KindDetached,
		Cluster: checkDetachedDirectories,
	})
	register(check.Check{
		Subject: "the cluster IDs of the log directories",
		Needs:   collect.KindDetached,
		Cluster: checkDetachedClusterIDs,
	})
	register(check.Check{
		Subject: "whether the Kafka version can load the log directories",
		Needs:   collect.KindVersion | collect.KindDetached,
		Cluster: checkDetachedVersions,
	})
}

// checkDisksAreWritable reports full and inaccessible log directories. Unlike
// checkDiskAccess, it also covers running nodes.
func checkDisksAreWritable(p *check.Pass, n *check.Node) {
	for _, dir := range n.Facts.Directories {
		reportDiskProblems(p, dir)
		if dir.Meta.Known() {
			p.MarkChecked(check.AreaDirectories)
		} else if n.Facts.Ready {
			// If the node is not ready, the simulated start has already listed the directory.
			p.Skip("the log directory "+dir.Path, dir.Meta.Reason.String())
		}
	}
}

// reportDiskProblems reports why Kafka cannot write to a directory. A full disk is only a
// warning before a start, but here it is a likely cause of the problem being diagnosed.
func reportDiskProblems(p *check.Pass, dir *collect.Directory) {
	if f, isFull := start.FullDiskFinding(dir); isFull {
		p.ReportOrReplace(f)
	}
	if f, isUnusable := start.UnusableDirectoryFinding(dir); isUnusable {
		p.ReportOrReplace(f)
	}
}

// checkDetachedDirectories reports the problems of the log directories that were passed
// without a configuration file.
func checkDetachedDirectories(p *check.Pass) {
	for _, dir := range p.Cluster.DetachedDirectories {
		reportDiskProblems(p, dir)
	}
	for _, log := range p.Cluster.DetachedLogs {
		p.MarkChecked(check.AreaDirectories)
		for _, f := range log.Problems {
			p.Report(f)
		}
	}
}

// checkDetachedVersions reports the metadata logs without a configuration file that the
// Kafka version cannot load.
func checkDetachedVersions(p *check.Pass) {
	for _, log := range p.Cluster.DetachedLogs {
		for _, f := range log.VersionProblems {
			p.Report(f)
		}
	}
}

// checkDetachedClusterIDs compares the cluster IDs of the log directories that were passed
// without a configuration file, and reports an ID that only one node has. If every ID has
// several nodes, the machine simply hosts several clusters.
func checkDetachedClusterIDs(p *check.Pass) {
	logsByCluster := map[string][]*collect.DetachedLog{}
	for _, log := range p.Cluster.DetachedLogs {
		if log.ClusterID != "" {
			logsByCluster[log.ClusterID] = append(logsByCluster[log.ClusterID], log)
		}
	}

	var evidence, suspects []string
	for _, id := range slices.Sorted(maps.Keys(logsByCluster)) {
		var dirs []string
		nodeIDs := map[int32]bool{}
		for _, log := range logsByCluster[id] {
			dirs = append(dirs, log.Directory)
			nodeIDs[log.NodeID] = true
		}
		slices.Sort(dirs)
		evidence = append(evidence, fmt.Sprintf("cluster ID %s: %s", id, text.And(dirs)))
		if len(nodeIDs) == 1 {
			suspects = append(suspects, dirs[0])
		}
	}

	if len(logsByCluster) < 2 || len(suspects) == 0 {
		return
	}

	f := start.OtherCluster.At(finding.Place{File: slices.Min(suspects)},
		"the log directories have different cluster IDs")
	f.Fix = finding.Advice("If these directories should belong to one cluster, find the disk that belongs to another " +
		"cluster, and mount the correct disk in its place. Do not format the disk.")
	p.Report(f.WithEvidence(evidence...))
}
