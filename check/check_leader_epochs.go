package check

import (
	"fmt"

	"github.com/kraftctl/kraftctl/check/disks"
	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
)

func init() {
	register(check{
		subject:     "the replicas",
		stage:       stageReplicas,
		needs:       collect.KindReplicas,
		metadata:    anyMetadata,
		brokersOnly: true,
		eachNode:    checkLeaderEpochs,
	})
}

// checkLeaderEpochs finds replicas with a later leader epoch than the metadata (KAFKA-18723).
func checkLeaderEpochs(p *pass, n *node) {
	if p.metadataSource == fromOwnCopy {
		return // the node's own metadata log may simply lack the latest leader changes
	}

	for _, dir := range n.loadedDirectories() {
		var ahead []string
		for _, r := range dir.Contents.Value.Replicas {
			mismatch := disks.CompareReplica(r, n.NodeID, p.metadata)
			if mismatch.Danger == disks.LaterLeaderEpoch {
				ahead = append(ahead, fmt.Sprintf("%s (epoch %d on disk, epoch %d in the metadata)",
					r.Name, mismatch.LeaderEpoch, mismatch.KnownLeaderEpoch))
			}
		}
		if len(ahead) > 0 {
			f := disks.EpochAhead.At(finding.Place{File: dir.Path},
				"%s has topic records with a newer leader epoch than the cluster metadata", n.Title())
			p.report(f.WithEvidence(text.JoinFirstTen(ahead)))
		}
	}
}
