package rules

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate/model"
)

// This file has the rules about the entries of the voter and bootstrap server lists.

var duplicateVoterIDRule = &model.Rule{Rule: failure("duplicate-voter-id"), CheckNode: checkDuplicateVoterID}

// checkDuplicateVoterID reports IDs that appear twice in the voter list.
func checkDuplicateVoterID(n *model.Node, r *model.Rule) {
	seen := map[int32]config.Voter{}
	for _, v := range n.ValidVoters {
		if earlier, isDuplicate := seen[v.ID]; isDuplicate {
			r.Report(n, config.VotersKey, "voter %d is listed twice, as %s and %s", v.ID, earlier.HostPort, v.HostPort).
				PointAt(voterEntry(v))
		}
		seen[v.ID] = v
	}
}

var duplicateVoterEndpointRule = &model.Rule{
	Rule:      failure("duplicate-voter-endpoint"),
	CheckNode: checkDuplicateVoterEndpoint,
}

// checkDuplicateVoterEndpoint reports different voters that have the same address.
func checkDuplicateVoterEndpoint(n *model.Node, r *model.Rule) {
	idAt := map[config.HostPort]int32{}
	for _, v := range n.ValidVoters {
		if otherID, isTaken := idAt[v.HostPort]; isTaken && otherID != v.ID {
			r.Report(n, config.VotersKey, "voters %d and %d have the same address, %s", otherID, v.ID, v.HostPort).
				PointAt(voterEntry(v))
		}
		idAt[v.HostPort] = v.ID
	}
}

// VoterUnroutable reports a quorum address with an empty or wildcard host.
var VoterUnroutable = &model.Rule{Rule: failure(string(config.VoterUnroutable)), CheckNode: checkVoterUnroutable}

// checkVoterUnroutable reports quorum addresses with an empty or wildcard host.
func checkVoterUnroutable(n *model.Node, r *model.Rule) {
	for _, late := range addressFailures(n, config.VoterUnroutable) {
		address := config.HostPort{Host: model.CanonicalHost(late.Address.Host), Port: late.Address.Port}
		f := r.Report(n, late.Key, "%s", late.Headline).PointAt(addressEntry(address.String()))
		if address.Host == "" {
			why := "The node will not find a controller on another machine, and may exit."
			if late.Stops {
				why = "The node will exit."
			}
			f.Because(why).SeverityIf(n.Release < release.V4_0, finding.Warning)
		}
	}
}

var voterNotAControllerRule = &model.Rule{
	Rule:         failure("voter-not-a-controller"),
	CheckCluster: checkVoterNotAController,
}

// checkVoterNotAController reports voters for which a complete cluster has no node.
func checkVoterNotAController(c *model.Cluster, r *model.Rule) {
	ref := c.VoterSource
	if ref == nil || len(c.Controllers) == 0 {
		return
	}

	hasUnknownID := slices.ContainsFunc(c.Nodes, func(n *model.Node) bool { return !n.HasID })
	hasCopiedID := len(model.CountIDs(c.Controllers)) < len(c.Controllers)
	if c.Partial || hasUnknownID || hasCopiedID {
		return // a voter that seems to be missing may exist
	}

	var missing []int32
	for _, v := range ref.ValidVoters {
		if ref.Source.Deployment != nil && model.IsIP(v.Host) {
			continue // another file may start the voter on that machine
		}
		if ref.Source.Container.InPod && resolveFrom(ref, v.Host).IsCertain {
			continue // reported by voter-address-has-no-controller
		}
		if c.NodesByID[v.ID] == nil && !slices.Contains(missing, v.ID) {
			missing = append(missing, v.ID)
		}
	}

	if len(missing) > 0 {
		r.Report(ref, config.VotersKey,
			"controller.quorum.voters lists %s, but no matching node configuration was found",
			text.Nodes("voter", missing)).
			PointAt(func(entry string) bool { return strings.HasPrefix(entry, fmt.Sprintf("%d@", missing[0])) })
	}
}

// adviseBrokerInVoters returns the fix for a broker whose ID is in its own voter list. A node that has
// run cannot take another ID, so that is the advice only if the entry belongs to another node.
func adviseBrokerInVoters(n *model.Node) finding.Fix {
	voter, _ := n.Voter(n.ID)
	hasSameID := func(peer *model.Node) bool { return peer != n && peer.Controller && peer.HasID && peer.ID == n.ID }
	isOwnHost := model.IsNamed(voter.Host) && len(n.Hosts()) > 0 && n.MayRunOn(voter.Host) ||
		isContainerName(n, voter.Host)

	removeEntry := finding.Fixf("Remove voter %d from %s on every node.", n.ID, config.VotersKey).
		Thenf("If node %d has run as a controller, keep the entry, and restore its controller role and listener "+
			"instead.", n.ID)
	changeID := finding.Fixf("If the broker has never run, set %s to an ID that no other node uses.", n.IDKey()).
		Thenf("Otherwise, set %s to the ID in the broker's meta.properties.", n.IDKey())

	switch {
	case slices.ContainsFunc(n.Peers, hasSameID):
		return changeID
	case n.RolesOfListeners().Controller:
		return finding.Fixf("Add controller to %s.", config.RolesKey).
			Thenf("If node %d has never been a controller, remove it from %s on every node instead, and remove "+
				"its controller listener.", n.ID, config.VotersKey)
	case isOwnHost:
		return removeEntry
	}
	return changeID.Thenf("If that ID is %d, remove voter %[1]d from %s on every node.", n.ID, config.VotersKey)
}
