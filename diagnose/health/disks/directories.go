package disks

import (
	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/start/storage"
)

// DisksAreWritableCheck reports full and inaccessible log directories. Unlike
// storage.DiskAccessCheck, it also covers running nodes. A full disk is only a warning before a
// start, but here it is a likely cause of the problem being diagnosed.
var DisksAreWritableCheck = &check.Check{
	Subject:  "the disks",
	Needs:    facts.KindDisks,
	EachNode: checkDisksAreWritable,
}

func checkDisksAreWritable(p *check.Pass, n *check.Node) {
	for _, dir := range n.Facts.Directories {
		if f, isFull := storage.FullDiskFinding(dir); isFull {
			p.Report(f)
		}
		if f, isUnusable := storage.UnusableDirectoryFinding(dir); isUnusable {
			p.Report(f)
		}

		// If the node is not ready, the simulated start has already listed the directory.
		if !dir.Meta.Known() && n.Facts.Ready {
			p.SkipUnknown("the log directory "+dir.Path, dir.Meta.Reason)
		}
	}
	markCheckedDisks(p, n)
	requireMetadata(p, n)
}

// requireMetadata keeps the log directories of a broker from passing if no argument has the metadata
// to compare them with.
func requireMetadata(p *check.Pass, n *check.Node) {
	reason := n.Facts.MetadataLog.Reason
	if !n.IsBroker() || reason.Cause != facts.NotProvided || p.Cluster.NewestMetadata() != nil {
		return
	}
	skipped := reason.Skipped(reason.Subject)
	skipped.IsFailure = true
	p.SkipItem(skipped)
}

// markCheckedDisks records how much of a node's disks the checks could examine.
func markCheckedDisks(p *check.Pass, n *check.Node) {
	certainty, _ := p.Cluster.Certainty(n.Facts, facts.KindDirectories|facts.KindReplicas)
	switch {
	case certainty != facts.Unknown && len(n.Facts.Directories) > 0:
		p.MarkChecked(check.AreaDirectories)
	case n.Facts.MetadataLog.Known():
		p.MarkChecked(check.AreaMetadataLogs)
	}
}
