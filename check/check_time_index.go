package check

import (
	"github.com/kraftctl/kraftctl/check/disks"
	"github.com/kraftctl/kraftctl/collect"
)

func init() {
	register(check{
		subject:      "the replicas",
		stage:        stageReplicas,
		needs:        collect.KindReplicas,
		metadata:     anyMetadata,
		brokersOnly:  true,
		findsHazards: true,
		eachNode:     checkTimeIndexes,
	})
}

// checkTimeIndexes finds replicas whose time index was not trimmed, so that retention will
// delete their newest records. See [disks.FindUntrimmedIndexes].
func checkTimeIndexes(p *pass, n *node) {
	for _, dir := range n.loadedDirectories() {
		if f, partitions := disks.FindUntrimmedIndexes(dir, n.NodeID, n.Node, p.metadata); f != nil {
			p.hazard(Hazard{Finding: *f, Affected: partitions})
		}
	}
}
