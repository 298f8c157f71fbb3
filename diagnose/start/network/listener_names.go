package network

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/connection"
	"github.com/kraftctl/kraftctl/validate/rules"
)

// VoterListenerNamesCheck compares the controller listener names of the voters.
//
// Since KIP-853, a node finds the leader's address by looking up the name of its own first
// controller listener among the leader's listeners. It exits if the leader has no listener
// of that name (seen on 3.9.2 and 4.3.1). Only brokers in a static quorum can use any name.
var VoterListenerNamesCheck = &check.Check{
	Subject: "the controller listener names",
	Needs:   facts.KindConfig | facts.KindVersion | facts.KindVoters,
	Linted:  true,
	Cluster: checkVoterListenerNames,
}

// BrokerListenerNameCheck predicts an exit if no voter of a dynamic quorum has a listener
// with the name of the broker's controller listener.
var BrokerListenerNameCheck = &check.Check{
	Subject:     "the controller listener name",
	Needs:       facts.KindConfig,
	Metadata:    check.CurrentMetadata,
	BrokersOnly: true,
	EachNode:    checkBrokerListenerName,
}

// checkVoterListenerNames predicts an exit for a voter whose listener name other voters do
// not have. It blames only the voters that disagree with the most others, because renaming
// their listeners is the smallest change.
func checkVoterListenerNames(p *check.Pass) {
	// Collect the disagreements first, because a node that exits no longer counts as a voter.
	votersLackingName := map[*check.Node][]int32{}
	mostDisagreements := 0
	for _, n := range p.Nodes {
		voters := votersWithoutListenerOf(n, p.Nodes)
		votersLackingName[n] = voters
		mostDisagreements = max(mostDisagreements, len(voters))
	}
	if mostDisagreements == 0 {
		return
	}

	for _, n := range p.Nodes {
		if voters := votersLackingName[n]; len(voters) == mostDisagreements {
			f := unknownListenerFinding(n, voters)
			f.Why = "A controller exits if the quorum leader has no listener with the name that the controller uses."
			p.Exit(n, f, unknownEndpointMessage(voters[0], n))
		}
	}
}

// votersWithoutListenerOf returns the IDs of the voters among nodes that have no controller
// listener with the name that n uses. It returns nil if n is not a voter.
func votersWithoutListenerOf(n *check.Node, nodes []*check.Node) []int32 {
	if !n.IsVoter() {
		return nil
	}

	var ids []int32
	for _, other := range nodes {
		if !other.IsVoterFor(n) {
			continue
		}
		if _, exists := connection.FindListener(n.Node, other.Node, connection.BetweenVoters); !exists {
			ids = append(ids, other.NodeID)
		}
	}
	return ids
}

func checkBrokerListenerName(p *check.Pass, n *check.Node) {
	voters := p.Metadata.Voters
	if n.IsController() || len(voters) == 0 || n.ControllerListenerName() == "" {
		return
	}

	var recordedName string // any listener name of the voters, to suggest in the fix
	ids := slices.Sorted(maps.Keys(voters))
	for _, id := range ids {
		for _, endpoint := range voters[id].Endpoints {
			if strings.EqualFold(endpoint.Name, n.ControllerListenerName()) {
				return
			}
			recordedName = endpoint.Name
		}
	}

	// A controller updates its recorded listeners once it runs.
	isAboutToBeRecorded := slices.ContainsFunc(p.Nodes, func(other *check.Node) bool {
		return other.IsVoter() && other.IsControllerListener(n.ControllerListenerName())
	})
	if recordedName == "" || isAboutToBeRecorded {
		return
	}

	f := unknownListenerFinding(n, ids)
	f.Why = "In a dynamic quorum, a broker that uses another name than the controllers exits or never registers."
	f.Fix = finding.Advice(rules.RenameListenerFix(n.Title(), n.ControllerListenerName(), recordedName))
	p.Exit(n, f, unknownEndpointMessage(ids[0], n))
}

func unknownListenerFinding(n *check.Node, controllers []int32) finding.Finding {
	const key = "controller.listener.names"
	f := rules.ControllerListenerNameDiffers.Finding(n.Place(key),
		"%s uses controller listener %s, which does not exist on %s",
		n.Title(), n.ControllerListenerName(), text.Nodes("controller", controllers))
	f.Key = key
	return f
}

// unknownEndpointMessage returns the error that Kafka logs if the leader has no listener
// with the name that n uses.
func unknownEndpointMessage(leaderID int32, n *check.Node) string {
	return fmt.Sprintf("Unknown endpoint for leader %d and listener ListenerName(%s)",
		leaderID, n.ControllerListenerName())
}
