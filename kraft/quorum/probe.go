package quorum

import (
	"context"
	"slices"
	"sync"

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

	// Error is why the server did not answer. Inconclusive is true if the cause is on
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

// Probe collects what [Assess] needs in addition to s. It connects to the endpoints of the
// voters and to the servers of c, and checks whether the leader serves requests.
func Probe(ctx context.Context, c *remote.Cluster, s *Status) Probes {
	// s may have come through another Cluster, so c may not know yet that these addresses
	// need the security settings for controllers.
	servers := voterServers(s)
	for _, server := range servers {
		c.NoteController(server)
	}
	for _, server := range c.Servers() {
		if !slices.Contains(servers, server) {
			servers = append(servers, server)
		}
	}

	var probes Probes
	if s.IsDynamic() {
		for _, node := range queryNonVoters(ctx, c, s, remote.Controller) {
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

// voterServers returns the distinct endpoints of the voters as HOST:PORT, in sorted order.
func voterServers(s *Status) []string {
	var servers []string
	for _, voter := range s.Voters {
		servers = append(servers, voter.Servers()...)
	}
	slices.Sort(servers)
	return slices.Compact(servers)
}

// probeEndpoint checks that server responds, and that its quorum includes leaderID.
func probeEndpoint(ctx context.Context, c *remote.Cluster, server string, leaderID int32) EndpointProbe {
	probe := EndpointProbe{Server: server}
	if _, err := c.Versions(ctx, server); err != nil {
		probe.Error = err.Error()
		probe.Inconclusive = remote.IsLate(err) || remote.IsLocal(err) || remote.IsUnusable(err)
		return probe
	}

	// A follower returns no status, so a second quorum is detected only at its leader or at
	// one of its brokers.
	if other, err := queryStatus(ctx, c, server); err == nil && other.Voter(leaderID) == nil {
		probe.OtherLeaderID = &other.LeaderID
		probe.OtherClusterID = clusterIDOf(ctx, c, server)
	}
	return probe
}
