package quorum

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/remote"
)

// Probes holds what [Probe] learned about a quorum in addition to its [Status].
type Probes struct {
	// NonVoters are the registered controllers of a dynamic quorum that are not voters.
	NonVoters []int32 `json:"nonVoters,omitempty"`

	// LeaderIsLoading is true if the leader does not serve requests yet; see [LeaderIsServing].
	LeaderIsLoading bool `json:"leaderIsLoading,omitempty"`

	// Endpoints has the endpoints of the voters, followed by the bootstrap servers and
	// by any other address at which a second leader has answered.
	Endpoints []EndpointProbe `json:"endpoints,omitempty"`
}

// EndpointProbe is the result of connecting to one address of a controller.
type EndpointProbe struct {
	Server string `json:"server"`

	// Error is why the server did not answer. Inconclusive is true if the cause is on
	// this machine: a time limit, a lack of resources or unusable security settings.
	Error        string `json:"error,omitempty"`
	Inconclusive bool   `json:"inconclusive,omitempty"`

	// Other is set if the server belongs to a quorum with another leader and other voters.
	Other *Status `json:"other,omitempty"`
}

// maxProbedEndpoints limits the connections, because a server can name any number of voters.
const maxProbedEndpoints = 100

// rivalTimeout limits the query of an address that may no longer be in use.
const rivalTimeout = 2 * time.Second

// Probe collects what [Assess] needs in addition to s. It connects to the endpoints of the
// voters and to the servers of c, and checks whether the leader serves requests. It also
// looks for a second leader at otherServers, which need not be reachable.
func Probe(ctx context.Context, c *remote.Cluster, s *Status, otherServers ...string) Probes {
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
	for _, node := range queryNonVoters(ctx, c, s, remote.Controller) {
		if s.IsDynamic() {
			probes.NonVoters = append(probes.NonVoters, node.NodeID)
		}

		// A controller that has registered but no longer follows the leader may have formed a
		// quorum of its own. The leader's voters and configuration do not reveal its address.
		if s.Follower(node.NodeID) == nil && node.Host != "" {
			server := remote.Server(node.Host, node.Port)
			c.NoteController(server)
			otherServers = append(otherServers, server)
		}
	}
	otherServers = sliceutil.Reject(slices.Compact(slices.Sorted(slices.Values(otherServers))),
		func(server string) bool { return slices.Contains(servers, server) })

	var group sync.WaitGroup
	group.Go(func() {
		// A leader that does not answer at all is not loading.
		serves, err := LeaderIsServing(ctx, c, s)
		probes.LeaderIsLoading = err == nil && !serves
	})
	probes.Endpoints = make([]EndpointProbe, min(len(servers), maxProbedEndpoints))
	for i := range probes.Endpoints {
		group.Go(func() { probes.Endpoints[i] = probeEndpoint(ctx, c, servers[i], s) })
	}
	rivals := make([]EndpointProbe, min(len(otherServers), maxProbedEndpoints))
	for i := range rivals {
		group.Go(func() {
			ctx, cancel := context.WithTimeout(ctx, rivalTimeout)
			defer cancel()
			rivals[i] = probeEndpoint(ctx, c, otherServers[i], s)
		})
	}
	group.Wait()

	probes.Endpoints = append(probes.Endpoints, sliceutil.Filter(rivals, s.hasRivalAt)...)
	return probes
}

// SilentControllers returns, by node ID, why some of the controllers that follower lists do not answer.
// It returns nil if follower cannot list them (before Kafka 3.7, or without the Alter permission), or
// if none of the listed addresses works from this machine.
func SilentControllers(ctx context.Context, c *remote.Cluster, follower string) map[int32]error {
	versions, err := c.Versions(ctx, follower)
	if err != nil || !hasLoadedMetadata(versions) || c.RoleOf(follower) != remote.Controller {
		return nil
	}
	cluster, err := c.DescribeCluster(ctx, follower)
	if err != nil {
		return nil
	}

	controllers := cluster.Brokers[:min(len(cluster.Brokers), maxProbedEndpoints)]
	silent := map[int32]error{}
	var mutex sync.Mutex
	var group sync.WaitGroup
	for _, node := range controllers {
		group.Go(func() {
			if _, err := c.Versions(ctx, remote.Server(node.Host, node.Port)); err != nil {
				mutex.Lock()
				defer mutex.Unlock()
				silent[node.NodeID] = err
			}
		})
	}
	group.Wait()

	if len(silent) == len(controllers) {
		return nil
	}
	return silent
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

// probeEndpoint checks that server responds, and that it belongs to the quorum of s.
func probeEndpoint(ctx context.Context, c *remote.Cluster, server string, s *Status) EndpointProbe {
	probe := EndpointProbe{Server: server}
	if _, err := c.Versions(ctx, server); err != nil {
		probe.Error = err.Error()
		probe.Inconclusive = remote.IsLate(err) || remote.IsLocal(err) || remote.IsUnusable(err)
		return probe
	}

	// A follower returns no status, so a second quorum is detected only at its leader or at
	// one of its brokers.
	other, err := queryStatus(ctx, c, server)
	if err != nil || other.LeaderID == s.LeaderID || slices.Equal(other.VoterIDs(), s.VoterIDs()) {
		return probe
	}

	// The voters and the leader may both have changed since s was obtained, as when a leader
	// removes itself. There are two quorums only if the first leader still leads.
	if again, err := queryStatus(ctx, c, s.Answered); err != nil || again.LeaderID != s.LeaderID {
		return probe
	}
	other.ClusterID = clusterIDOf(ctx, c, server)
	probe.Other = other
	return probe
}

// hasRivalAt reports whether a probe has reached a second leader of the same cluster.
func (s *Status) hasRivalAt(probe EndpointProbe) bool {
	other := probe.Other
	if other == nil {
		return false
	}
	if s.ClusterID != "" && other.ClusterID != "" {
		return s.ClusterID == other.ClusterID
	}

	// Before Kafka 3.7, controllers do not report the cluster ID.
	return other.Voter(s.LeaderID) != nil || s.Voter(other.LeaderID) != nil
}

// Rival returns the status of a second leader of the cluster of s, or nil if there is none.
func (p Probes) Rival(s *Status) *Status {
	probe, _ := sliceutil.Find(p.Endpoints, s.hasRivalAt)
	return probe.Other
}
