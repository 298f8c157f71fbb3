package validate

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// This file has the rules about the entries of the voter and bootstrap server lists.

// voterMap returns controller.quorum.voters as a [trait]. As in Kafka, the last entry for
// an ID wins.
func voterMap(n *node) string {
	if len(n.voters) != len(n.list(votersKey)) { // some entries are invalid
		return ""
	}

	last := map[int32]string{}
	for _, v := range n.voters {
		last[v.ID] = fmt.Sprintf("%d@%s", v.ID, v.HostPort)
	}
	return asSet(slices.Collect(maps.Values(last)))
}

// bootstrapSet returns controller.quorum.bootstrap.servers as a [trait].
func bootstrapSet(n *node) string { return asSet(text.Strings(n.bootstrap)) }

// checkDuplicateVoterID reports IDs that appear twice in the voter list.
func checkDuplicateVoterID(n *node, r *Rule) {
	seen := map[int32]config.Voter{}
	for _, v := range n.voters {
		if earlier, isDuplicate := seen[v.ID]; isDuplicate {
			r.at(n, votersKey, "voter %d is listed twice, as %s and %s", v.ID, earlier.HostPort, v.HostPort).
				pointAt(voterEntry(v))
		}
		seen[v.ID] = v
	}
}

// checkDuplicateVoterEndpoint reports different voters that have the same address.
func checkDuplicateVoterEndpoint(n *node, r *Rule) {
	idAt := map[config.HostPort]int32{}
	for _, v := range n.voters {
		if otherID, isTaken := idAt[v.HostPort]; isTaken && otherID != v.ID {
			r.at(n, votersKey, "voters %d and %d have the same address, %s", otherID, v.ID, v.HostPort).
				pointAt(voterEntry(v))
		}
		idAt[v.HostPort] = v.ID
	}
}

// checkVoterUnroutable reports quorum addresses with an empty or wildcard host.
func checkVoterUnroutable(n *node, r *Rule) {
	n.forEachQuorumAddress(func(key string, address config.HostPort) {
		// Up to Kafka 3.7, 0.0.0.0:0 stands for an address that is filled in later.
		isPlaceholder := n.Release < release.V3_8 && address.Port == 0
		switch {
		case address.Host == "":
			r.at(n, key, "an entry in %s has no host", key).
				because("Kafka 4.0 and later will exit. Older versions connect to the local host instead "+
					"of the controller.").
				pointAt(addressEntry(address.String())).
				severityIf(n.Release < release.V4_0, finding.Warning)
		case config.IsWildcard(address.Host) && !isPlaceholder:
			r.at(n, key, "%s contains the wildcard address %s", key, address).pointAt(addressEntry(address.String()))
		}
	})
}

// mayRunOn reports whether host may be the node's own machine. That is the case if the
// node's listeners name no host at all, or one that may be the same host.
func (n *node) mayRunOn(host string) bool {
	ownHosts := n.hosts()
	mayBeSame := func(own string) bool { return !hostsDiffer(own, host) }
	return len(ownHosts) == 0 || slices.ContainsFunc(ownHosts, mayBeSame)
}

// hostOwners maps each host in the listeners of nodes to its node, or to nil if several
// nodes use it.
func hostOwners(nodes []*node) map[string]*node {
	owners := map[string]*node{}
	for _, n := range nodes {
		for _, host := range n.hosts() {
			if _, isTaken := owners[host]; isTaken {
				owners[host] = nil
				continue
			}
			owners[host] = n
		}
	}
	return owners
}

// checkVoterNotAController reports voters for which a complete cluster has no node.
func checkVoterNotAController(c *cluster, r *Rule) {
	ref := c.voterSource
	if ref == nil || len(c.controllers) == 0 {
		return
	}

	hasUnknownID := slices.ContainsFunc(c.nodes, func(n *node) bool { return !n.hasID })
	hasCopiedID := len(countIDs(c.controllers)) < len(c.controllers)
	if c.partial || hasUnknownID || hasCopiedID {
		return // a voter that seems to be missing may exist
	}

	var missing []int32
	for _, v := range ref.voters {
		if ref.src.Deployment != nil && isIP(v.Host) {
			continue // another file may start the voter on that machine
		}
		if ref.src.Container.InPod && ref.resolve(v.Host).IsCertain {
			continue // reported by voter-address-has-no-controller
		}
		if c.ids[v.ID] == nil && !slices.Contains(missing, v.ID) {
			missing = append(missing, v.ID)
		}
	}

	if len(missing) > 0 {
		r.at(ref, votersKey, "controller.quorum.voters lists %s, but no matching node configuration was found",
			text.Nodes("voter", missing)).
			pointAt(func(entry string) bool { return strings.HasPrefix(entry, fmt.Sprintf("%d@", missing[0])) })
	}
}
