package election

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/clusterrules"
	"github.com/kraftctl/kraftctl/diagnose/check/infer/peering"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/majority"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/validate/rules"
)

// RecordedListenerNameCheck examines the listener names that the metadata log has for the voters.
//
// The voters' endpoints in the metadata log of a dynamic quorum can be outdated even
// though all configuration files agree.
var RecordedListenerNameCheck = &check.Check{
	Subject:  "the metadata log",
	Needs:    facts.KindConfig | facts.KindMetadataLog | facts.KindVoters,
	EachNode: checkRecordedListenerName,
}

// RecordedHostsCheck warns if every candidate depends on a voter whose host was renamed.
// The old name may still resolve, so the election is not certain to fail.
var RecordedHostsCheck = &check.Check{
	Subject: "the controllers' host names",
	Needs:   facts.KindConfig | facts.KindVoters,
	Wants:   facts.KindMetadataLog,
	Cluster: checkRecordedHosts,
}

// checkRecordedListenerName finds a controller whose listener has a different name than in
// the metadata log. It exits when it first contacts another voter (seen on 4.3.1).
func checkRecordedListenerName(p *check.Pass, n *check.Node) {
	if !n.IsController() || !n.HasDynamicQuorum() {
		return
	}
	for _, id := range n.EffectiveVoterIDs() {
		endpoints := n.Log.State.Voters[id].Endpoints
		if id == n.NodeID || len(endpoints) == 0 {
			continue
		}
		if _, hasMatchingListener := n.RecordedAddress(id); hasMatchingListener {
			continue
		}

		configured := n.ControllerListenerName()
		recorded := endpoints[0].Name
		f := rules.ControllerListenerNameDiffers.Finding(n.Place("controller.listener.names"),
			"controller.listener.names is %s on %s, but the metadata log has %s", configured, n.Title(), recorded)
		f.Why = "The node will exit as soon as it tries to contact another controller."
		f.Fix = finding.Advice(rules.RenameListenerFix(n.Title(), configured, recorded))
		p.Exit(n, f, fmt.Sprintf("Unknown endpoint for voter id %d for listener name ListenerName(%s)", id, configured))
		return
	}
}

func checkRecordedHosts(p *check.Pass) {
	candidates := p.Election.Candidates
	winsWithoutOldHosts := func(c check.Candidate) bool {
		return majority.Reached(len(c.Supporters)-len(outdatedAddresses(c)), len(c.EffectiveVoterIDs()))
	}
	if len(candidates) == 0 || slices.ContainsFunc(candidates, winsWithoutOldHosts) {
		return
	}

	// A candidate has a majority with all of its supporters, so one address is outdated.
	example := candidates[0]
	address := outdatedAddresses(example)[0]
	f := clusterrules.NoLeader.At(finding.Place{File: example.MetadataLogDir},
		"no leader can be elected unless node %d is still reachable at its old address %s",
		address.ID, address.HostPort)
	f.Severity = finding.Warning
	f.Fix = finding.Advice(peering.RestoreAddressesFix)
	p.Report(f)
}

// outdatedAddresses returns the addresses that a candidate's metadata log has for those of
// its supporters whose host was renamed.
func outdatedAddresses(c check.Candidate) []config.Voter {
	var outdated []config.Voter
	for _, voter := range c.Supporters {
		address, isRecorded := c.RecordedAddress(voter.NodeID)
		if isRecorded && voter != c.Node && wasRenamed(voter, address.Host) {
			outdated = append(outdated, address)
		}
	}
	return outdated
}

// wasRenamed reports whether a controller advertises only host names that differ from
// oldHost. A short name matches its fully qualified form, and any name may match an address.
func wasRenamed(n *check.Node, oldHost string) bool {
	// A disk without its configuration does not show the present names.
	if !isHostName(oldHost) || len(n.AdvertisedControllerListeners) == 0 {
		return false
	}

	// With the trailing dot, "kafka1" is a prefix of "kafka1.example.com" but not of "kafka10".
	old := strings.ToLower(oldHost) + "."
	return !slices.ContainsFunc(n.AdvertisedControllerListeners, func(endpoint config.Endpoint) bool {
		current := strings.ToLower(endpoint.Host) + "."
		return !isHostName(endpoint.Host) || strings.HasPrefix(current, old) || strings.HasPrefix(old, current)
	})
}

// isHostName reports whether host is a DNS name other than localhost, and not an IP
// address.
func isHostName(host string) bool {
	_, err := netip.ParseAddr(host)
	return err != nil && !config.IsWildcard(host) && !config.IsLoopback(host)
}
