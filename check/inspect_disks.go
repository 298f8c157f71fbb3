package check

import (
	"path/filepath"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/check/disks"
	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// DiskReport is the result of [InspectDisks]. Its JSON form is stable at Version 1.
type DiskReport struct {
	Version int `json:"version"`

	// Directories lists every difference from the metadata, including harmless ones.
	Directories []disks.Inventory        `json:"directories"`
	Offline     []disks.OfflinePartition `json:"offline"`

	// Erasures has the complete lists of partitions for the last-replica findings.
	Erasures []*disks.Erasure `json:"erasures"`

	Findings   []finding.Finding `json:"findings"`
	NotChecked []finding.Skipped `json:"notChecked"`

	// IsIncomplete is true if a log directory could not be compared with the metadata.
	IsIncomplete bool `json:"-"`
}

// OK reports whether all log directories were examined and match the metadata.
func (r *DiskReport) OK() bool {
	differs := slices.ContainsFunc(r.Directories, func(dir disks.Inventory) bool { return !dir.MatchesMetadata() })
	hasProblems := len(r.Offline) > 0 || len(r.Findings) > 0
	return !differs && !hasProblems && !r.IsIncomplete
}

// InspectDisks runs the checks of the [Disks] command, and lists how the brokers' log
// directories differ from the cluster metadata. It returns nil if neither
// cluster.LiveMetadata nor a node's metadata log provides that metadata.
func InspectDisks(cluster *collect.Cluster) *DiskReport {
	p := simulate(cluster, Disks, orderedChecks())

	metadata := p.metadata
	if metadata == nil {
		// Nodes that will fail to start still show what the disks should contain.
		best := mostUpToDate(p.nodes, (*node).hasMetadataRecords)
		if best == nil {
			return nil
		}
		metadata = best.log.State.Image
	}
	if p.metadataSource == fromOwnCopy {
		p.skip("whether the cluster metadata is up to date", "the metadata was read from a node's own metadata "+
			"log; to use current metadata, pass a controller's log directory or kafka://HOST:PORT to --metadata")
	}

	report := &DiskReport{
		Version:     1,
		Directories: []disks.Inventory{},
		Erasures:    append([]*disks.Erasure{}, p.erasures...),
	}
	var allDirs []*collect.Directory
	for _, n := range p.nodes {
		if n.IsBroker() {
			report.addInventories(p, n, metadata)
			allDirs = append(allDirs, n.dataDirectories()...)
		}
	}
	report.Offline = disks.FindOfflinePartitions(allDirs, metadata)

	checked := p.buildReport()
	report.Findings = checked.Findings
	report.NotChecked = checked.NotChecked
	return report
}

// addInventories compares each log directory of a broker with metadata.
func (r *DiskReport) addInventories(p *pass, n *node, metadata *image.Image) {
	for _, path := range n.LogDirs {
		dir := n.facts.Directory(path)
		inventory, err := disks.TakeInventory(dir, metadata, n.dataDirectories()...)
		if err != nil {
			p.skip("the replicas in "+path, err.Error())
			r.IsIncomplete = true
			continue
		}

		// Assess the indexes again with the node's settings, which can disable retention.
		// The list of partitions is needed only for hazards.
		inventory.Expiring, _ = disks.FindUntrimmedIndexes(dir, n.NodeID, n.Node, metadata)
		r.Directories = append(r.Directories, inventory)
	}
}

// Warnings describes how a directory differs from the metadata. It omits the differences
// that the report's findings already describe.
func (r *DiskReport) Warnings(dir disks.Inventory) []string {
	isReported := func(rule *finding.Rule, path string) bool {
		return slices.ContainsFunc(r.Findings, func(f finding.Finding) bool {
			return f.Rule == rule.Slug && strings.HasSuffix(f.File, path)
		})
	}

	if isReported(disks.UntrimmedIndex, dir.Directory) {
		dir.Expiring = nil
	}
	dir.Endangered = slices.DeleteFunc(slices.Clone(dir.Endangered), func(replica disks.Endangered) bool {
		switch replica.Danger {
		case disks.LaterLeaderEpoch:
			return isReported(disks.EpochAhead, dir.Directory)
		case disks.InTwoDirectories:
			return isReported(partitionTwice, string(filepath.Separator)+replica.Partition)
		default:
			return false
		}
	})
	return dir.Warnings()
}
