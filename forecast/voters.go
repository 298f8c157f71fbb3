package forecast

import (
	"fmt"
	"net/netip"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// What voters in the metadata log know of each other may be wrong, although all configurations agree.

// recorded returns where the metadata log of a node has a voter. Such voters look for each other only there until one of them leads, and then write down
// where they are now (seen on 4.3.1).
func (n *node) recorded(id int32) (config.Voter, bool) {
	if n.state == nil || n.state.Voters[id] == nil {
		return config.Voter{}, false
	}
	for _, e := range n.state.Voters[id].Endpoints {
		if strings.EqualFold(e.Name, n.ControllerListenerName()) {
			return config.Voter{ID: id, HostPort: config.HostPort{Host: e.Host, Port: int(e.Port)}}, true
		}
	}
	return config.Voter{}, false
}

const oldAddresses = "Restore the previous controller addresses, then change them one controller at a time. " +
	"Until a leader is elected, voters connect to the addresses recorded in the metadata log."

// severalClusters finds controllers of which each leads a cluster of its own, because it was formatted as the only voter (seen on 4.3.1).
func (s *situation) severalClusters() {
	for i, c := range s.candidates {
		for _, first := range s.candidates[:i] {
			if c.votes(first.node) || first.votes(c.node) {
				continue
			}
			f := finding.Of("second-cluster", finding.Place{File: c.MetadataLogDir}, "%s and %s will each lead a separate quorum (split brain)", first.Title(), c.Title())
			f.Severity = finding.Error
			f.Why = "Each broker joins the quorum that it reaches first and marks replicas that are unknown to that " +
				"quorum as stray."
			f.Fix = fmt.Sprintf("Stop both controllers, and run 'kraftctl inspect topics' on each log directory to see "+
				"which one has your topics. The other controller must discard its metadata log. If that is %s, run: "+
				"mv %s /var/tmp/; then start both controllers and run: kraftctl quorum join -c %s", c.Title(),
				text.ShellQuote(filepath.Join(c.MetadataLogDir, metalog.PartitionDir)), text.ShellQuote(c.File))
			s.find(f)
			break
		}
	}
}

// renamedListeners finds controllers that call their listener by another name than the voters in the metadata log. They stop when an election begins, or
// when they hear of a leader (seen on 4.3.1).
func (s *situation) renamedListeners() {
	for _, n := range s.nodes {
		ids, inLog := n.voters()
		i := slices.IndexFunc(ids, func(id int32) bool {
			_, ok := n.recorded(id)
			return inLog && !ok && id != n.NodeID && len(n.state.Voters[id].Endpoints) > 0
		})
		if i < 0 || !n.IsController() || !n.runs() {
			continue
		}
		own, theirs := n.ControllerListenerName(), n.state.Voters[ids[i]].Endpoints[0].Name
		f := finding.Of("controller-listener-name-differs", n.Place("controller.listener.names"),
			"controller.listener.names is %s on %s, but the metadata log has %s", own, n.Title(), theirs)
		f.Why = "The node will exit as soon as it tries to contact another controller."
		f.Fix = "Rename the controller listener back to " + theirs + "."
		n.ends(f, fmt.Sprintf("Unknown endpoint for voter id %d for listener name ListenerName(%s)", ids[i], own))
	}
}

// renamedHosts warns when no controller can lead unless old names of hosts still lead to the other ones.
func (s *situation) renamedHosts() {
	for _, c := range s.candidates {
		if ids, _ := c.voters(); len(c.grants)-len(c.renamed) > len(ids)/2 {
			return
		}
	}
	c := s.candidates[0]
	at, _ := c.recorded(c.renamed[0])
	f := noLeader.At(finding.Place{File: c.MetadataLogDir}, "no leader can be elected unless node %d is still reachable at its old address %s", at.ID, at.HostPort)
	f.Severity, f.Fix = finding.Warning, oldAddresses
	s.find(f)
}

// renamed reports whether a controller has only other names than a given one. Of a name and an address it is not known whether they are one.
func (n *node) renamed(host string) bool {
	return isName(host) && !slices.ContainsFunc(n.AdvertisedControllerListeners, func(e config.Endpoint) bool {
		own, other := strings.ToLower(e.Host)+".", strings.ToLower(host)+"."
		return !isName(e.Host) || strings.HasPrefix(own, other) || strings.HasPrefix(other, own)
	})
}

func isName(host string) bool {
	_, err := netip.ParseAddr(host)
	return err != nil && !config.IsWildcard(host) && host != "localhost"
}
