// Package quorum asks a running cluster about its controllers: who leads, who follows how closely, whether a node is ready; and changes who
// votes.
package quorum

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/remote"
)

// Replica is a node that follows the metadata log, as the leader sees it.
type Replica struct {
	ID           int32  `json:"nodeId"`
	DirectoryID  string `json:"directoryId,omitempty"` // names the disk with its copy; "" in a static quorum, and before Kafka 3.9
	LogEndOffset int64  `json:"endOffset"`
	Lag          int64  `json:"lag"`
	// FetchedAgo and CaughtUpAgo are for how many milliseconds the leader has not heard from it, and for how long it has been behind; -1
	// when the leader does not know.
	FetchedAgo  int64    `json:"lastFetchMsAgo"`
	CaughtUpAgo int64    `json:"lastCaughtUpMsAgo"`
	Endpoints   []string `json:"endpoints,omitempty"` // where the others reach a voter, as NAME://host:port; from Kafka 3.9 on
}

// Status is the quorum as its leader sees it.
type Status struct {
	ClusterID     string    `json:"clusterId,omitempty"` // "" when nobody says
	LeaderID      int32     `json:"leaderId"`
	LeaderEpoch   int32     `json:"leaderEpoch"`
	HighWatermark int64     `json:"highWatermark"`
	Voters        []Replica `json:"voters"`
	Observers     []Replica `json:"observers"`
	Answered      string    `json:"answered"` // the server that gave the answer
	Now           int64     `json:"-"`        // when it did, by the leader's clock, in milliseconds since 1970
}

// behind is how long a replica may be behind before it no longer counts as one that follows: an idle leader writes twice a second.
const behind = 3000

// Follows reports whether the replica has caught up just now.
func (r *Replica) Follows() bool { return r.CaughtUpAgo >= 0 && r.CaughtUpAgo <= behind }

// Follower returns what the leader knows of a node that follows it, voter or not; nil when it has not heard of it lately.
func (s *Status) Follower(id int32) *Replica {
	for _, r := range slices.Concat(s.Voters, s.Observers) {
		if r.ID == id && r.Follows() {
			return &r
		}
	}
	return nil
}

// quiet is how long a node that runs may say nothing, in milliseconds: it asks for records twice a second.
const quiet = 2000

// Silent reports whether the leader hears nothing from a node.
func (s *Status) Silent(id int32) bool {
	r := s.Follower(id)
	return r == nil || r.FetchedAgo < 0 || r.FetchedAgo > quiet
}

// hasStopped reports whether the replica no longer fetches from the leader, or never did.
func (r *Replica) hasStopped() bool {
	return r.FetchedAgo < 0 || r.FetchedAgo > behind
}

// Servers returns the endpoints of a voter as HOST:PORT. It is empty before Kafka 3.9.
func (r *Replica) Servers() (servers []string) {
	for _, endpoint := range r.Endpoints {
		_, server, _ := strings.Cut(endpoint, "://")
		servers = append(servers, server)
	}
	return servers
}

// BootstrapServers returns the voters as a value of controller.quorum.bootstrap.servers; "" when the leader does not say where they are.
func (s *Status) BootstrapServers() string {
	var servers []string
	for _, voter := range s.Voters {
		for _, server := range voter.Servers() {
			servers = append(servers, config.Address(server, fmt.Sprintf("HOST%d:PORT", voter.ID)))
		}
	}
	return strings.Join(servers, ",")
}

// Dynamic reports whether voters can be added and removed. Only their directory IDs prove it.
func (s *Status) Dynamic() bool { return len(s.Voters) > 0 && s.Voters[0].DirectoryID != "" }

// Voter returns the voter with an ID; nil when there is none.
func (s *Status) Voter(id int32) *Replica { return find(s.Voters, id, "") }

// find returns the replica with an ID, and a directory ID if one is given and the cluster knows them.
func find(replicas []Replica, id int32, directory string) *Replica {
	i := slices.IndexFunc(replicas, func(r Replica) bool {
		return r.ID == id && (directory == "" || r.DirectoryID == "" || r.DirectoryID == directory)
	})
	if i < 0 {
		return nil
	}
	return &replicas[i]
}

// Spare returns how many more voters may fail before the quorum has no majority; -1 when it has none.
func (s *Status) Spare() int {
	follow := 0
	for i := range s.Voters {
		if s.Voters[i].Follows() {
			follow++
		}
	}
	return max(-1, follow-len(s.Voters)/2-1)
}

// notLeaderError is the answer of a controller that does not lead; it does not say who does.
type notLeaderError struct{ server string }

func (e *notLeaderError) Error() string { return e.server + " is not the quorum leader" }

// ask returns the status by one server: the leader, or a broker, which asks the leader.
func ask(ctx context.Context, c *remote.Cluster, server string) (*Status, error) {
	resp, err := c.DescribeQuorum(ctx, server)
	if err != nil {
		return nil, err
	}
	p := &resp.Topics[0].Partitions[0]
	if p.ErrorCode == kerr.NotLeaderForPartition.Code {
		return nil, &notLeaderError{server}
	}
	if err := c.Refused(server, "Describe", p.ErrorCode, p.ErrorMessage); err != nil {
		return nil, err
	}
	return newStatus(server, p, resp.Nodes), nil
}

func newStatus(server string, p *kmsg.DescribeQuorumResponseTopicPartition, nodes []kmsg.DescribeQuorumResponseNode) *Status {
	s := &Status{LeaderID: p.LeaderID, LeaderEpoch: p.LeaderEpoch, HighWatermark: p.HighWatermark, Answered: server}
	var now, end int64 // by the leader's clock and log, which its own row has
	for _, r := range slices.Concat(p.CurrentVoters, p.Observers) {
		now, end = max(now, r.LastFetchTimestamp), max(end, r.LogEndOffset)
	}
	s.Now = now
	ago := func(then int64) int64 {
		if then < 0 {
			return -1
		}
		return now - then
	}
	rows := func(states []kmsg.DescribeQuorumResponseTopicPartitionReplicaState) []Replica {
		replicas := []Replica{}
		for _, r := range states {
			one := Replica{
				ID: r.ReplicaID, LogEndOffset: r.LogEndOffset, Lag: end - max(0, r.LogEndOffset),
				FetchedAgo: ago(r.LastFetchTimestamp), CaughtUpAgo: ago(r.LastCaughtUpTimestamp),
			}
			if one.ID == p.LeaderID {
				one.FetchedAgo, one.CaughtUpAgo = 0, 0
			}
			if id := clusterid.ID(r.ReplicaDirectoryID); id != clusterid.Zero {
				one.DirectoryID = id.String()
			}
			replicas = append(replicas, one)
		}
		slices.SortFunc(replicas, func(a, b Replica) int { return int(a.ID) - int(b.ID) })
		return replicas
	}
	s.Voters, s.Observers = rows(p.CurrentVoters), rows(p.Observers)
	for _, node := range nodes {
		voter := s.Voter(node.NodeID)
		for _, l := range node.Listeners {
			if voter != nil {
				voter.Endpoints = append(voter.Endpoints, EndpointText(l.Name, l.Host, int(l.Port)))
			}
		}
	}
	return s
}

// EndpointText returns an endpoint as Kafka writes it: NAME://host:port.
func EndpointText(name, host string, port int) string {
	return name + "://" + remote.Server(host, port)
}

// Describe returns the quorum as its leader sees it. It asks all servers at once; one that is no leader may know the leader.
func Describe(ctx context.Context, c *remote.Cluster, servers ...string) (*Status, error) {
	var errs []error
	for _, one := range remote.First(ctx, servers, func(ctx context.Context, server string) (*Status, error) {
		status, err := ask(ctx, c, server)
		if follower, ok := errors.AsType[*notLeaderError](err); ok {
			status, err = askLeader(ctx, c, follower)
		}
		if err != nil && ctx.Err() != nil {
			err = ctx.Err()
		}
		return status, err
	}) {
		switch {
		case one.Err == nil:
			one.Value.ClusterID = clusterOf(ctx, c, one.Value.Answered)
			return one.Value, nil
		case errors.Is(one.Err, context.Canceled):
			return nil, one.Err
		case one.Err != ctx.Err(): //nolint:errorlint // the caller's time was over: that says nothing about the server
			errs = append(errs, one.Err)
		}
	}
	return nil, noLeader(errs)
}

// noLeader returns the error for servers of which none could say who leads. What can be changed here counts more than who does not answer.
func noLeader(errs []error) error {
	out := fault.New(fault.Findings,
		"a majority of the controllers must be running and able to reach each other; "+
			"if they are, specify the address of another controller or a broker", "no quorum leader responded")
	for _, err := range errs {
		if known, ok := errors.AsType[*fault.Error](err); ok {
			if _, elsewhere := errors.AsType[*elsewhereError](err); elsewhere || remote.IsClientError(err) {
				return known
			}
			out.Hint = cmp.Or(known.Hint, out.Hint)
		}
		if detail := err.Error(); !slices.Contains(out.Details, detail) {
			out.Details = append(out.Details, detail)
		}
	}
	if len(errs) > 0 && !slices.ContainsFunc(errs, func(err error) bool { return !remote.Closed(err) }) {
		return errs[0]
	}
	// A server that there was no time to query may be the leader.
	if index := slices.IndexFunc(errs, remote.IsLate); index >= 0 {
		return errs[index]
	}
	return out
}

// elsewhereError is for a leader whose name is known only where it runs: that does not mean that it is gone.
type elsewhereError struct{ error }

func (e *elsewhereError) Unwrap() error { return e.error }

// askLeader returns the status by the leader that a controller names, if it may say.
func askLeader(ctx context.Context, c *remote.Cluster, follower *notLeaderError) (*Status, error) {
	versions, err := c.Versions(ctx, follower.server)
	if err != nil || versions.FinalizedFeaturesEpoch < 0 { // it has no metadata yet, and would log an error
		return nil, follower
	}
	cluster, err := c.DescribeCluster(ctx, follower.server)
	if err != nil {
		return nil, follower
	}
	for _, node := range cluster.Brokers {
		if node.NodeID == cluster.ControllerID {
			status, err := ask(ctx, c, remote.Server(node.Host, node.Port))
			if remote.IsUnknownHost(err) {
				err = fault.New(fault.Failure,
					"specify the address of the leader or a broker, or map the leader's host name with --resolve "+
						"NAME:PORT=ADDRESS:PORT", "%w",
					&elsewhereError{fmt.Errorf("%s reports node %d as the quorum leader, but %w",
						follower.server, node.NodeID, err)})
			}
			return status, err
		}
	}
	return nil, follower
}

// clusterOf returns the cluster ID by a server; "" when it does not say.
func clusterOf(ctx context.Context, c *remote.Cluster, server string) string {
	if cluster, err := c.DescribeCluster(ctx, server); err == nil {
		return cluster.ClusterID
	}
	return ""
}
