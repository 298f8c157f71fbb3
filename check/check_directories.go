package check

import (
	"fmt"
	"maps"
	"slices"

	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
)

func init() {
	registerDiagnosis(check{subject: "the disks", eachNode: checkDisksAreWritable})
	registerDiagnosis(check{subject: "the log directories", cluster: checkDetachedDirectories})
	registerDiagnosis(check{subject: "the cluster IDs of the log directories", cluster: checkDetachedClusterIDs})
	registerDiagnosis(check{
		subject: "whether the Kafka version can load the log directories",
		needs:   collect.KindVersion,
		cluster: checkDetachedVersions,
	})
}

// checkDisksAreWritable reports full and inaccessible log directories. Unlike
// checkDiskAccess, it also covers running nodes.
func checkDisksAreWritable(p *pass, n *node) {
	for _, dir := range n.facts.Directories {
		reportDiskProblems(p, dir)
		if dir.Meta.Known() {
			p.markChecked(areaDirectories)
		} else if n.facts.Ready {
			// If the node is not ready, the simulated start has already listed the directory.
			p.skip("the log directory "+dir.Path, dir.Meta.Reason.String())
		}
	}
}

// reportDiskProblems reports why Kafka cannot write to a directory. A full disk is only a
// warning before a start, but here it is a likely cause of the problem being diagnosed.
func reportDiskProblems(p *pass, dir *collect.Directory) {
	if f, isFull := fullDiskFinding(dir); isFull {
		p.reportOrReplace(f)
	}
	if f, isUnusable := unusableDirectoryFinding(dir); isUnusable {
		p.reportOrReplace(f)
	}
}

// checkDetachedDirectories reports the problems of the log directories that were passed
// without a configuration file.
func checkDetachedDirectories(p *pass) {
	for _, dir := range p.cluster.DetachedDirectories {
		reportDiskProblems(p, dir)
	}
	for _, log := range p.cluster.DetachedLogs {
		p.markChecked(areaDirectories)
		for _, f := range log.Problems {
			p.report(f)
		}
	}
}

// checkDetachedVersions reports the metadata logs without a configuration file that the
// Kafka version cannot load.
func checkDetachedVersions(p *pass) {
	for _, log := range p.cluster.DetachedLogs {
		for _, f := range log.VersionProblems {
			p.report(f)
		}
	}
}

// checkDetachedClusterIDs compares the cluster IDs of the log directories that were passed
// without a configuration file, and reports an ID that only one node has. If every ID has
// several nodes, the machine simply hosts several clusters.
func checkDetachedClusterIDs(p *pass) {
	logsByCluster := map[string][]*collect.DetachedLog{}
	for _, log := range p.cluster.DetachedLogs {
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

	f := OtherCluster.At(finding.Place{File: slices.Min(suspects)}, "the log directories have different cluster IDs")
	f.Fix = "If these directories should belong to one cluster, find the disk that belongs to another cluster, " +
		"and mount the correct disk in its place. Do not format the disk."
	p.report(f.WithEvidence(evidence...))
}
