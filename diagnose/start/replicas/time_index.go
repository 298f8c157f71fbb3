package replicas

import (
	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/replicadiff"
)

// TimeIndexesCheck finds replicas whose time index was not trimmed, so that retention will
// delete their newest records. See [replicadiff.FindUntrimmedIndexes].
var TimeIndexesCheck = &check.Check{
	Subject:       "the replicas",
	Needs:         facts.KindReplicas,
	Wants:         facts.KindConfig,
	Metadata:      check.AnyMetadata,
	BrokersOnly:   true,
	FindsHazards:  true,
	IgnoresLeader: true, // the damage is in the node's own files
	EachNode:      checkTimeIndexes,
}

func checkTimeIndexes(p *check.Pass, n *check.Node) {
	for _, dir := range n.LoadedDirectories() {
		if f, partitions := replicadiff.FindUntrimmedIndexes(dir, n.NodeID, n.Node, p.Metadata); f != nil {
			p.Hazard(check.Hazard{Finding: *f, Affected: partitions})
		}
	}
}
