package replicas

import (
	"fmt"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/replicadiff"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
)

// LeaderEpochsCheck finds replicas with a later leader epoch than the metadata (KAFKA-18723).
var LeaderEpochsCheck = &check.Check{
	Subject:     "the replicas",
	Needs:       facts.KindReplicas,
	Metadata:    check.AnyMetadata,
	BrokersOnly: true,
	EachNode:    checkLeaderEpochs,
}

func checkLeaderEpochs(p *check.Pass, n *check.Node) {
	if p.MetadataSource == check.FromOwnCopy {
		return // the node's own metadata log may simply lack the latest leader changes
	}

	for _, dir := range n.LoadedDirectories() {
		var ahead []string
		for r := range dir.Contents.Value.Replicas.All() {
			mismatch := replicadiff.CompareReplica(&r, n.NodeID, p.Metadata)
			if mismatch.Danger == replicadiff.LaterLeaderEpoch {
				ahead = append(ahead, fmt.Sprintf("%s (epoch %d on disk, epoch %d in the metadata)",
					r.Name, mismatch.LeaderEpoch, mismatch.KnownLeaderEpoch))
			}
		}
		if len(ahead) > 0 && p.MayBeCopiedAfterMetadata(n) {
			p.SkipCopiedFiles()
		} else if len(ahead) > 0 {
			f := replicadiff.EpochAhead.At(finding.Place{File: dir.Path},
				"%s has topic records with a newer leader epoch than the cluster metadata", n.Title())
			p.Report(f.WithEvidence(text.JoinFirstTen(ahead)))
		}
	}
}
