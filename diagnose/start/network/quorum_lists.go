package network

import (
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/infer"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/validate/rules"
)

// QuorumListsCheck predicts whether a node finds the leader at the addresses in its configuration.
// The linter compares those addresses, and this check adds what only the node's disk shows.
var QuorumListsCheck = &check.Check{
	Subject:  "the controller addresses",
	Rules:    []*finding.Rule{&rules.BootstrapEndpointMismatch.Rule, &rules.VoterEndpointMismatch.Rule},
	Needs:    facts.KindConfig | facts.KindVoters,
	Wants:    facts.KindMetadataLog | facts.KindDirectories,
	Linted:   true,
	EachNode: checkQuorumLists,
}

func checkQuorumLists(p *check.Pass, n *check.Node) {
	if n.Outcome != check.Starts || !takesPart(p, n) {
		return
	}

	faults := check.Cached(p, func() quorumListFaults { return findQuorumListFaults(p) })
	for _, fault := range faults {
		// A voter knows the other voters. Kafka prefers those in the metadata log to the voter list.
		isBootstrap := fault.Key == "controller.quorum.bootstrap.servers"
		isUnused := isBootstrap && n.IsVoter() || !isBootstrap && n.HasDynamicQuorum()
		if fault.Node != n.Node || isUnused {
			continue
		}

		f := fault.Finding
		f.Place = n.Place(f.Key)
		switch {
		case !fault.LeadsNowhere:
			p.Report(f)
		case infer.RemembersLeader(n.Log.QuorumState):
			f.Severity = finding.Error
			f.Why = "The node can reach only the leader that it last followed, and will not find any other leader."
			p.Report(f)
		default:
			f.Severity = finding.Error
			p.NeverReady(n, f)
		}
	}
}

type quorumListFaults []rules.QuorumListFault

// findQuorumListFaults compares the configurations of all nodes, including the running ones.
func findQuorumListFaults(p *check.Pass) quorumListFaults {
	var configs []*config.Node
	var controllers []int32
	for _, n := range p.AllNodes {
		if !n.Facts.Config.Known() || !takesPart(p, n) {
			continue
		}

		configs = append(configs, n.Node)
		if n.IsController() {
			controllers = append(controllers, n.NodeID)
		}
	}

	voters := infer.KnownVoters(p)
	isUnseen := func(id int32) bool { return !slices.Contains(controllers, id) }
	mayLackControllers := len(voters) == 0 || slices.ContainsFunc(voters, isUnseen)
	return rules.CheckQuorumLists(configs, mayLackControllers)
}
