package check

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate"
)

// Since KIP-853, a node finds the leader's address by looking up the name of its own first
// controller listener among the leader's listeners. It exits if the leader has no listener
// of that name (seen on 3.9.2 and 4.3.1). Only brokers in a static quorum can use any name.
func init() {
	register(check{
		subject: "the controller listener names",
		stage:   stageVoters,
		needs:   collect.KindConfig | collect.KindVersion,
		linted:  true,
		cluster: checkVoterListenerNames,
	})
	register(check{
		subject:     "the controller listener name",
		stage:       stageJoin,
		needs:       collect.KindConfig,
		metadata:    currentMetadata,
		brokersOnly: true,
		eachNode:    checkBrokerListenerName,
	})
}

// checkVoterListenerNames predicts an exit for a voter whose listener name other voters do
// not have. It blames only the voters that disagree with the most others, because renaming
// their listeners is the smallest change.
func checkVoterListenerNames(p *pass) {
	if p.version < release.V3_9 {
		return
	}

	// Collect the disagreements first, because a node that exits no longer counts as a voter.
	votersLackingName := map[*node][]int32{}
	mostDisagreements := 0
	for _, n := range p.nodes {
		voters := votersWithoutListenerOf(n, p.nodes)
		votersLackingName[n] = voters
		mostDisagreements = max(mostDisagreements, len(voters))
	}
	if mostDisagreements == 0 {
		return
	}

	for _, n := range p.nodes {
		if voters := votersLackingName[n]; len(voters) == mostDisagreements {
			f := unknownListenerFinding(n, voters)
			f.Why = "A controller exits if the quorum leader has no listener with the name that the controller uses."
			p.exit(n, f, unknownEndpointMessage(voters[0], n))
		}
	}
}

// votersWithoutListenerOf returns the IDs of the voters among nodes that have no controller
// listener with the name that n uses. It returns nil if n is not a voter.
func votersWithoutListenerOf(n *node, nodes []*node) []int32 {
	name := n.ControllerListenerName()
	if name == "" || !n.isVoter() {
		return nil
	}

	var ids []int32
	for _, other := range nodes {
		if other.isVoterFor(n) && !other.IsControllerListener(name) {
			ids = append(ids, other.NodeID)
		}
	}
	return ids
}

// checkBrokerListenerName predicts an exit if no voter of a dynamic quorum has a listener
// with the name of the broker's controller listener.
func checkBrokerListenerName(p *pass, n *node) {
	voters := p.metadata.Voters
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
	isAboutToBeRecorded := slices.ContainsFunc(p.nodes, func(other *node) bool {
		return other.isVoter() && other.IsControllerListener(n.ControllerListenerName())
	})
	if recordedName == "" || isAboutToBeRecorded {
		return
	}

	f := unknownListenerFinding(n, ids)
	f.Why = "In a dynamic quorum, a broker that uses another name than the controllers exits or never registers."
	f.Fix = fmt.Sprintf("Rename the listener to %s in controller.listener.names and listener.security.protocol.map.",
		recordedName)
	p.exit(n, f, unknownEndpointMessage(ids[0], n))
}

func unknownListenerFinding(n *node, controllers []int32) finding.Finding {
	const key = "controller.listener.names"
	f := validate.ControllerListenerNameDiffers.Finding(n.Place(key),
		"%s uses controller listener %s, which does not exist on %s",
		n.Title(), n.ControllerListenerName(), text.Nodes("controller", controllers))
	f.Key = key
	return f
}

// unknownEndpointMessage returns the error that Kafka logs if the leader has no listener
// with the name that n uses.
func unknownEndpointMessage(leaderID int32, n *node) string {
	return fmt.Sprintf("Unknown endpoint for leader %d and listener ListenerName(%s)",
		leaderID, n.ControllerListenerName())
}
