package quorum

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/internal/identity"
	"github.com/kraftctl/kraftctl/internal/majority"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// Probes holds what [Probe] learned about a quorum in addition to its [Status].
type Probes struct {
	// NonVoters are the registered controllers of a dynamic quorum that are not voters.
	NonVoters []int32 `json:"nonVoters,omitempty"`

	// Endpoints has the endpoints of the voters, followed by the bootstrap servers and
	// by any other address at which a second leader has answered.
	Endpoints []EndpointProbe `json:"endpoints,omitempty"`
}

// EndpointProbe is the result of connecting to one address of a controller.
type EndpointProbe struct {
	Server string `json:"server"`

	// Error is why the server did not answer. Inconclusive is true if the server has
	// accepted the handshake, or if the cause is on this machine: a time limit, a lack of resources or
	// unusable security settings.
	Error        string `json:"error,omitempty"`
	Inconclusive bool   `json:"inconclusive,omitempty"`

	// Other is set if the server belongs to another quorum. Its LeaderID is negative if only its
	// cluster ID is known.
	Other *Status `json:"other,omitempty"`

	// IsListed is true if the user passed the address, directly or in a configuration file, instead
	// of the leader reporting it.
	IsListed bool `json:"-"`
}

// maxProbedEndpoints limits the connections, because a server can name any number of voters.
const maxProbedEndpoints = 100

// rivalTimeout limits the query of an address that may no longer be in use.
const rivalTimeout = 2 * time.Second

// Probe collects what [Assess] needs in addition to s. It connects to the endpoints of the
// voters and to the servers of c. It also looks for a second leader at the listed servers,
// which need not be reachable.
func Probe(ctx context.Context, c *kafka.Cluster, s *Status, listed ...string) Probes {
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
	otherServers := slices.Clone(listed)
	nonVoters, listErr := queryNonVoters(ctx, c, s, kafka.Controller)
	for _, node := range nonVoters {
		if s.IsDynamic() {
			probes.NonVoters = append(probes.NonVoters, node.NodeID)
		}

		// A controller that has registered but no longer follows the leader may have formed a
		// quorum of its own. The leader's voters and configuration do not reveal its address.
		if s.Follower(node.NodeID) == nil && node.Host != "" {
			server := kafka.Server(node.Host, node.Port)
			c.NoteController(server)
			otherServers = append(otherServers, server)
		}
	}

	var group sync.WaitGroup
	probes.Endpoints = make([]EndpointProbe, len(servers))
	for i := range probes.Endpoints {
		if i >= maxProbedEndpoints {
			probes.Endpoints[i] = skippedProbe(servers[i])
			continue
		}
		isListed := slices.Contains(c.Servers(), servers[i]) || slices.Contains(listed, servers[i])
		group.Go(func() { probes.Endpoints[i] = probeEndpoint(ctx, c, servers[i], s, isListed) })
	}
	rivals := probeBriefly(ctx, c, s, distinctExcept(otherServers, servers...), listed)
	group.Wait()

	// Without the list of the controllers, a second leader may have been missed.
	for i, probe := range probes.Endpoints {
		if probe.Server == s.Answered && probe.Error == "" && kafka.IsUnanswered(listErr) {
			probes.Endpoints[i].Error = listErr.Error()
			probes.Endpoints[i].Inconclusive = true
		}
	}

	probes.Endpoints = append(probes.Endpoints, sliceutil.Filter(rivals, s.hasRivalAt)...)
	return probes
}

// SilentControllers returns, by node ID, why some of the controllers that follower lists do not answer.
// It returns nil if follower cannot list them (before Kafka 3.7, or without the Alter permission), or
// if none of the listed addresses works from this machine. lacksMajority is true if the other controllers
// are not a majority.
func SilentControllers(
	ctx context.Context, c *kafka.Cluster, follower string,
) (silent map[int32]error, lacksMajority bool) {
	versions, err := c.Versions(ctx, follower)
	if err != nil || !hasLoadedMetadata(versions) || c.RoleOf(follower) != kafka.Controller {
		return nil, false
	}
	cluster, err := c.DescribeCluster(ctx, follower)
	if err != nil {
		return nil, false
	}

	controllers := cluster.Brokers[:min(len(cluster.Brokers), maxProbedEndpoints)]
	silent = map[int32]error{}
	var mutex sync.Mutex
	var group sync.WaitGroup
	for _, node := range controllers {
		group.Go(func() {
			if _, err := c.Versions(ctx, kafka.Server(node.Host, node.Port)); err != nil {
				mutex.Lock()
				defer mutex.Unlock()
				silent[node.NodeID] = err
			}
		})
	}
	group.Wait()

	if len(silent) == len(controllers) {
		return nil, false
	}
	return silent, majority.Needs(len(silent), len(controllers))
}

// ProbeListed is the part of [Probe] that [Conflicts] needs. It contacts only the given servers.
func ProbeListed(ctx context.Context, c *kafka.Cluster, s *Status, servers []string) Probes {
	probes := probeBriefly(ctx, c, s, distinctExcept(servers, s.Answered), servers)
	for i := range probes {
		probes[i].Inconclusive = probes[i].Error != "" // the server did not get the whole timeout
	}
	return Probes{Endpoints: probes}
}

// distinctExcept returns the distinct servers that are not excluded, in sorted order.
func distinctExcept(servers []string, excluded ...string) []string {
	var kept []string
	for _, server := range servers {
		if !slices.Contains(excluded, server) {
			kept = append(kept, server)
		}
	}
	slices.Sort(kept)
	return slices.Compact(kept)
}

// probeBriefly probes servers that need not be reachable. listed are those that the user passed.
func probeBriefly(ctx context.Context, c *kafka.Cluster, s *Status, servers, listed []string) []EndpointProbe {
	ctx, cancel := context.WithTimeout(ctx, rivalTimeout)
	defer cancel()

	var group sync.WaitGroup
	probes := make([]EndpointProbe, len(servers))
	for i := range probes {
		if i >= maxProbedEndpoints {
			probes[i] = skippedProbe(servers[i])
			continue
		}
		group.Go(func() { probes[i] = probeEndpoint(ctx, c, servers[i], s, slices.Contains(listed, servers[i])) })
	}
	group.Wait()
	return probes
}

// skippedProbe is the result for a server beyond [maxProbedEndpoints].
func skippedProbe(server string) EndpointProbe {
	reason := fmt.Sprintf("%s was not contacted, because the quorum has more than %d addresses",
		server, maxProbedEndpoints)
	return EndpointProbe{Server: server, Error: reason, Inconclusive: true}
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
func probeEndpoint(ctx context.Context, c *kafka.Cluster, server string, s *Status, isListed bool) EndpointProbe {
	probe := EndpointProbe{Server: server, IsListed: isListed}
	versions, err := c.Versions(ctx, server)
	if err != nil {
		probe.Error = err.Error()
		probe.Inconclusive = kafka.IsLate(err) || kafka.IsLocal(err) || kafka.IsUnusable(err)
		return probe
	}
	if server == s.Answered {
		return probe
	}

	// The cluster ID comes first, because a broker without a quorum leader does not answer the next
	// request. A controller that has no metadata yet would log an error for DescribeCluster.
	clusterID := ""
	if isListed && hasLoadedMetadata(versions) {
		clusterID = clusterIDOf(ctx, c, server)
	}

	// A follower returns no status. Only for a listed address is it worth asking for its leader.
	other, err := queryStatus(ctx, c, server)
	if kafka.IsUnanswered(err) {
		probe.Error = err.Error()
		probe.Inconclusive = true // the server runs, but it may follow another leader
	}
	if _, isFollower := errors.AsType[*notLeaderError](err); isFollower && isListed {
		ctx, cancel := context.WithTimeout(ctx, rivalTimeout)
		defer cancel()
		other, err = queryLeaderOf(ctx, &sharedQueries{cluster: c}, server)
	}
	if err != nil {
		other = &Status{LeaderID: unknownID, Answered: server}
	} else if isListed && !hasLoadedMetadata(versions) {
		clusterID = clusterIDOf(ctx, c, other.Answered)
	}
	other.ClusterID = clusterID

	if s.HasOtherClusterID(other) || isOtherQuorum(ctx, c, s, other) {
		if other.ClusterID == "" {
			other.ClusterID = clusterIDOf(ctx, c, other.Answered)
		}
		probe = EndpointProbe{Server: server, IsListed: isListed, Other: other}
	}
	return probe
}

// HasOtherClusterID reports whether s and other have different cluster IDs, which are both known.
func (s *Status) HasOtherClusterID(other *Status) bool {
	return identity.ClustersDiffer(s.ClusterID, other.ClusterID)
}

// commitInterval is a time within which an idle leader commits a record. By default, it writes
// one every 500 ms (metadata.max.idle.interval.ms).
const commitInterval = 750 * time.Millisecond

// isOtherQuorum reports whether no election or change of the voters explains the difference
// between s and other, which was obtained after s.
func isOtherQuorum(ctx context.Context, c *kafka.Cluster, s, other *Status) bool {
	if other.LeaderID < 0 {
		return false
	}

	// The voters and the leader may both have changed since s was obtained, as when a leader
	// removes itself. There are two quorums only if the first leader still leads.
	again, err := queryStatus(ctx, c, s.Answered)
	if err != nil || !again.hasLeaderOf(s) {
		return false
	}
	if cannotBeBetween(s, other, again) {
		return true
	}
	if other.hasLeaderOf(s) {
		return false
	}

	// A leader that has just been replaced still answers for a few seconds, but commits nothing.
	select {
	case <-ctx.Done():
		return false
	case <-time.After(commitInterval):
	}
	keepsCommitting := func(earlier *Status) bool {
		later, err := queryStatus(ctx, c, earlier.Answered)
		return err == nil && later.hasLeaderOf(earlier) && later.HighWatermark > earlier.HighWatermark
	}
	return keepsCommitting(again) && keepsCommitting(other)
}

// cannotBeBetween reports whether middle cannot come from the quorum whose one leader gave the
// answers before and after, not even from a former leader.
func cannotBeBetween(before, middle, after *Status) bool {
	hasSameLeader := middle.LeaderID == before.LeaderID
	hasSameEpoch := middle.LeaderEpoch == before.LeaderEpoch
	hasSameVoters := middle.hasVotersOf(before) || middle.hasVotersOf(after)
	if hasSameLeader && hasSameEpoch {
		return middle.HighWatermark < before.HighWatermark || middle.HighWatermark > after.HighWatermark
	}

	// An epoch has one leader, and a node leads one epoch at a time.
	return hasSameLeader || hasSameEpoch || !hasSameVoters
}

func (s *Status) hasLeaderOf(other *Status) bool {
	return s.LeaderID == other.LeaderID && s.LeaderEpoch == other.LeaderEpoch
}

func (s *Status) hasVotersOf(other *Status) bool { return slices.Equal(s.VoterIDs(), other.VoterIDs()) }

// SharesNodeIDs reports whether two quorums have the same leader ID or the same voter IDs. They
// then run on different machines, and are probably two deployments of one configuration.
func (s *Status) SharesNodeIDs(other *Status) bool {
	return s.LeaderID == other.LeaderID || s.hasVotersOf(other)
}

// hasRivalAt reports whether a probe has reached a second leader of the same cluster.
func (s *Status) hasRivalAt(probe EndpointProbe) bool {
	other := probe.Other
	if other == nil || other.LeaderID < 0 {
		return false
	}
	if s.ClusterID != "" && other.ClusterID != "" {
		return identity.SameCluster(s.ClusterID, other.ClusterID)
	}

	// Before Kafka 3.7, controllers do not report the cluster ID.
	return other.Voter(s.LeaderID) != nil || s.Voter(other.LeaderID) != nil
}

// Rival returns the status of a second leader of the cluster of s, or nil if there is none.
func (p Probes) Rival(s *Status) *Status {
	probe, _ := sliceutil.Find(p.Endpoints, s.hasRivalAt)
	return probe.Other
}
