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

var voterUnroutableRule = &model.Rule{Rule: failure("voter-unroutable"), CheckNode: checkVoterUnroutable}

// checkVoterUnroutable reports quorum addresses with an empty or wildcard host.
func checkVoterUnroutable(n *model.Node, r *model.Rule) {
	n.ForEachQuorumAddress(func(key string, address config.HostPort) {
		// Up to Kafka 3.7, 0.0.0.0:0 stands for an address that is filled in later.
		isPlaceholder := n.Release < release.V3_8 && address.Port == 0
		switch {
		case address.Host == "":
			r.Report(n, key, "an entry in %s has no host", key).
				Because("Kafka 4.0 and later will exit. Older versions connect to the local host instead "+
					"of the controller.").
				PointAt(addressEntry(address.String())).
				SeverityIf(n.Release < release.V4_0, finding.Warning)
		case config.IsWildcard(address.Host) && !isPlaceholder:
			r.Report(n, key, "%s contains the wildcard address %s", key, address).
				PointAt(addressEntry(address.String()))
		}
	})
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
