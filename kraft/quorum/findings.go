package quorum

import (
	"context"
	"slices"
	"strings"
	"sync"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/remote"
)

// Probes holds what [Probe] learned about a quorum in addition to its [Status].
type Probes struct {
	// NonVoters are the registered controllers of a dynamic quorum that are not voters.
	NonVoters []int32 `json:"nonVoters,omitempty"`

	// LeaderIsLoading is true if the leader does not serve requests yet; see [LeaderIsServing].
	LeaderIsLoading bool `json:"leaderIsLoading,omitempty"`

	// Endpoints has the endpoints of the voters, followed by the bootstrap servers.
	Endpoints []EndpointProbe `json:"endpoints,omitempty"`
}

// EndpointProbe is the result of connecting to one address of a controller.
type EndpointProbe struct {
	Server string `json:"server"`

	// Error says why the server did not answer. Inconclusive is true if the cause is on
	// this machine: a time limit, a lack of resources or unusable security settings.
	Error        string `json:"error,omitempty"`
	Inconclusive bool   `json:"inconclusive,omitempty"`

	// OtherLeaderID is set if the server belongs to a quorum that does not include the
	// leader. OtherClusterID is the cluster ID of that quorum, if the server reports it.
	OtherLeaderID  *int32 `json:"otherLeaderId,omitempty"`
	OtherClusterID string `json:"otherClusterId,omitempty"`
}

// maxProbedEndpoints limits the connections, because a server can name any number of voters.
const maxProbedEndpoints = 100

// Probe connects to the endpoints of the voters and to the servers of c.
func Probe(ctx context.Context, c *remote.Cluster, s *Status) Probes {
	// s may have come through another Cluster, so c may not know yet that these addresses
	// need the security settings for controllers.
	var servers []string
	for _, voter := range s.Voters {
		for _, server := range voter.Servers() {
			c.NoteController(server)
			servers = append(servers, server)
		}
	}
	slices.Sort(servers)
	servers = slices.Compact(servers)
	for _, server := range c.Servers() {
		if !slices.Contains(servers, server) {
			servers = append(servers, server)
		}
	}

	var probes Probes
	if s.IsDynamic() {
		for _, node := range s.nonVoters(ctx, c, remote.Controller) {
			probes.NonVoters = append(probes.NonVoters, node.NodeID)
		}
	}

	var group sync.WaitGroup
	group.Go(func() {
		// A leader that does not answer at all is not loading.
		serves, err := LeaderIsServing(ctx, c, s)
		probes.LeaderIsLoading = err == nil && !serves
	})
	probes.Endpoints = make([]EndpointProbe, min(len(servers), maxProbedEndpoints))
	for i := range probes.Endpoints {
		group.Go(func() { probes.Endpoints[i] = probeEndpoint(ctx, c, servers[i], s.LeaderID) })
	}
	group.Wait()
	return probes
}

// probeEndpoint checks that server responds, and that its quorum includes leaderID.
func probeEndpoint(ctx context.Context, c *remote.Cluster, server string, leaderID int32) EndpointProbe {
	probe := EndpointProbe{Server: server}
	if _, err := c.Versions(ctx, server); err != nil {
		probe.Error = err.Error()
		probe.Inconclusive = remote.IsLate(err) || remote.IsLocal(err) || remote.IsUnusable(err)
		return probe
	}

	if other, err := queryStatus(ctx, c, server); err == nil && other.Voter(leaderID) == nil {
		probe.OtherLeaderID = &other.LeaderID
		probe.OtherClusterID = clusterIDOf(ctx, c, server)
	}
	return probe
}

// Assess returns the problems of a quorum, located at place. It performs no I/O.
//
// asNode is true if the probes ran with a node's own settings, so that every failure also
// affects that node. If it is false, an endpoint may be unreachable from this machine only,
// or may require other credentials. Such an endpoint is returned as skipped if its voter is
// caught up.
func Assess(s *Status, probes Probes, origin Origin, place Place, asNode bool) ([]Finding, []Skipped) {
	findings := assessVoters(s, origin, place)

	for _, id := range probes.NonVoters {
		// The leader lists a removed voter as an observer for some minutes after it has stopped.
		if observer := findReplica(s.Observers, id, anyDirectory); observer != nil && !observer.hasStopped() {
			f := ruleNeverVotes.At(place, "controller %d is an observer, not a voter", id)
			findings = append(findings, aboutNode(id, f))
		}
	}

	// A quorum of one or two voters never has a spare voter.
	if len(s.Voters) > 2 && s.SpareVoters() <= 0 {
		findings = append(findings, ruleNoSpare.At(place, "the quorum will lose its majority if one more voter fails"))
	}

	endpointFindings, skipped := assessEndpoints(s, probes.Endpoints, place, asNode)
	findings = append(findings, endpointFindings...)

	if probes.LeaderIsLoading {
		f := ruleLoading.At(place,
			"the quorum leader (node %d) is still loading metadata, so brokers cannot register yet", s.LeaderID)
		findings = append(findings, aboutNode(s.LeaderID, f))
	}
	return findings, skipped
}

// assessVoters returns a finding for each voter that a scale-down has removed, followed by
// one for each other voter that is not caught up. The result is never nil.
func assessVoters(s *Status, origin Origin, place Place) []Finding {
	findings := []Finding{}
	gone := origin.GoneVoters(s)
	for _, id := range gone {
		f := ruleLagging.At(place, "node %d is still a voter, but a scale-down has removed its pod", id)
		f.Fix = origin.LeaveAdvice(s)
		findings = append(findings, aboutNode(id, f))
	}

	removable := origin.removableVoters(s)
	for _, voter := range s.Voters {
		if voter.IsCaughtUp() || slices.Contains(gone, voter.ID) {
			continue
		}
		f := laggingVoterFinding(s, voter, place)
		if slices.Contains(removable, voter.ID) {
			f.Fix += " " + origin.conditionalLeaveAdvice(voter.ID)
		}
		findings = append(findings, aboutNode(voter.ID, f))
	}
	return findings
}

// aboutNode returns f with its node ID set to id.
func aboutNode(id int32, f Finding) Finding {
	f.NodeID = &id
	return f
}

// laggingVoterFinding explains why a voter is not caught up.
func laggingVoterFinding(s *Status, voter Replica, place Place) Finding {
	// If the same node is caught up as an observer, it runs with another disk.
	if other := s.Follower(voter.ID); other != nil && other.DirectoryID != "" {
		return ruleOtherDisk.At(place, "node %d has directory ID %s, but the voter set has %s",
			voter.ID, other.DirectoryID, voter.DirectoryID)
	}
	if voter.CaughtUpAgo < 0 {
		return ruleLagging.At(place, "voter %d has not contacted the current quorum leader", voter.ID)
	}
	return ruleLagging.At(place, "voter %d is %d records behind and last caught up %s ago",
		voter.ID, voter.Lag, voter.timeBehind())
}

// assessEndpoints returns a finding for each probe that proves a problem. Inconclusive
// failures are grouped by their message and returned as skipped. See [Assess] for asNode.
func assessEndpoints(s *Status, probes []EndpointProbe, place Place, asNode bool) ([]Finding, []Skipped) {
	var findings []Finding
	serversByProblem := map[string][]string{}
	for _, probe := range probes {
		var f Finding
		var isCertain bool
		switch {
		case probe.Error != "":
			f = ruleUnreachable.At(place, "%s", probe.Error)
			affectsNodes := asNode || s.hasLaggingVoterAt(probe.Server)
			isCertain = affectsNodes && !probe.Inconclusive
		case probe.OtherLeaderID != nil:
			f = SecondCluster.At(place, "%s belongs to a second cluster, whose quorum leader is node %d",
				probe.Server, *probe.OtherLeaderID)
			// From this machine, the address may lead to an unrelated cluster.
			hasSameClusterID := probe.OtherClusterID != "" && probe.OtherClusterID == s.ClusterID
			isCertain = asNode || hasSameClusterID
		default:
			continue
		}

		if isCertain {
			findings = append(findings, f)
			continue
		}

		// Without the leading address, the same problem has the same text for all servers.
		problem := strings.TrimPrefix(f.Message, probe.Server)
		serversByProblem[problem] = append(serversByProblem[problem], probe.Server)
	}

	skipped := []Skipped{}
	for _, problem := range sliceutil.SortedKeys(serversByProblem) {
		servers := serversByProblem[problem]
		what := "the controllers at " + text.JoinFirstTen(servers)
		skipped = append(skipped, Skipped{What: what, Because: servers[0] + problem})
	}
	return findings, skipped
}

// hasLaggingVoterAt reports whether server is an endpoint of a voter that is not caught up.
func (s *Status) hasLaggingVoterAt(server string) bool {
	return slices.ContainsFunc(s.Voters, func(voter Replica) bool {
		return !voter.IsCaughtUp() && slices.Contains(voter.Servers(), server)
	})
}
