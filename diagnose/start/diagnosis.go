// This file has the simulated start that precedes the health checks.

package start

import (
	"slices"

	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/infer"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// ChecksForDiagnosis returns the part of the checks of doctor that predicts what the nodes do when they start.
func ChecksForDiagnosis() check.Suite {
	selection := check.Phase{
		Step: &check.Step{Subject: "the node IDs", Run: excludeUnidentifiedNodes},
	}
	return check.Suite{Start: slices.Insert(checksAfterLint().Start, 0, selection, check.Phase{Step: censusStep})}
}

// excludeUnidentifiedNodes removes the nodes whose files lack a valid node.id from the
// simulation, because no disk can be compared with them. The linter reports those files.
func excludeUnidentifiedNodes(p *check.Pass) {
	isUnidentified := func(n *check.Node) bool { return n.NodeID < 0 && n.Facts.HasConfigFile() }
	p.Nodes = sliceutil.Reject(p.Nodes, isUnidentified)
	p.AllNodes = sliceutil.Reject(p.AllNodes, isUnidentified)
}

var censusStep = &check.Step{
	Subject: "the voters",
	Run: func(p *check.Pass) {
		p.Census = infer.TakeCensus(p)
		if leader := p.Cluster.LeaderQuery(); leader != nil {
			p.Census.Status = leader.Status.Value
		}
	},
}
