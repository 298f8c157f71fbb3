package quorum

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/identity"
	"github.com/kraftctl/kraftctl/internal/once"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// Describe returns the state of the quorum according to its leader. It queries all servers
// concurrently. Each may be the leader, another controller or a broker.
func Describe(ctx context.Context, c *kafka.Cluster, servers ...string) (*Status, error) {
	shared := &sharedQueries{cluster: c}
	answers := kafka.First(ctx, servers, func(ctx context.Context, server string) (*Status, error) {
		return describeVia(ctx, shared, server)
	})

	var serverErrs []error
	for _, answer := range answers {
		if answer.Err == nil {
			status := answer.Value
			status.ClusterID = clusterIDOf(ctx, c, status.Answered)
			return status, nil
		}
		if errors.Is(answer.Err, context.Canceled) {
			return nil, answer.Err
		}

		// The caller's deadline proves nothing about the server, so it is not reported.
		hitDeadline := answer.Err == ctx.Err() //nolint:errorlint // describeVia does not wrap this error
		if !hitDeadline {
			serverErrs = append(serverErrs, answer.Err)
		}
	}

	err := noLeaderError(serverErrs)
	explained, isExplained := errors.AsType[*fault.Error](err)
	if isExplained && explained.Code == fault.Findings && !shared.hasAnswer.Load() {
		explained.Err = &unansweredError{explained.Err}
	}
	return nil, err
}

// unansweredError marks an error for [IsUnanswered].
type unansweredError struct{ error }

func (e *unansweredError) Unwrap() error { return e.error }

// IsUnanswered reports whether [Describe] failed without any server having reported that it is not
// the leader or knows none. Such a failure alone says nothing about the quorum.
func IsUnanswered(err error) bool {
	_, ok := errors.AsType[*unansweredError](err)
	return ok
}

// sharedQueries sends at most one DescribeQuorum request to each server. All followers refer
// to the same leader, and the requests to one server run in sequence. If the leader hangs,
// a second request would wait for the timeout again, or start too late to prove anything.
type sharedQueries struct {
	cluster *kafka.Cluster
	results sync.Map // a func() statusResult for each HOST:PORT

	hasAnswer atomic.Bool // a server has described its own role in the quorum
}

type statusResult struct {
	status *Status
	err    error
}

// status returns the result of [queryStatus] for server.
func (q *sharedQueries) status(ctx context.Context, server string) (*Status, error) {
	query, _ := q.results.LoadOrStore(server, once.Value(func() (result statusResult) {
		result.status, result.err = queryStatus(ctx, q.cluster, server)
		return result
	}))
	result := query.(func() statusResult)()
	return result.status, result.err
}

// describeVia obtains the status from server or, if server is a follower, from its leader.
// If ctx ends first, the error is ctx.Err().
func describeVia(ctx context.Context, shared *sharedQueries, server string) (*Status, error) {
	status, err := shared.status(ctx, server)
	_, isFollower := errors.AsType[*notLeaderError](err)
	if err == nil || isFollower {
		shared.hasAnswer.Store(true)
	}
	if isFollower {
		status, err = queryLeaderOf(ctx, shared, server)
	}
	if err != nil && ctx.Err() != nil {
		return nil, ctx.Err()
	}
	if err == nil && status.LeaderID < 0 {
		return nil, fmt.Errorf("%s reports that the quorum has no leader", server)
	}
	return status, err
}

// notLeaderError is the response of a controller that is not the leader. The response does
// not identify the leader.
type notLeaderError struct{ server string }

func (e *notLeaderError) Error() string { return e.server + " is not the quorum leader" }

// queryStatus sends one DescribeQuorum request. It succeeds if server is the leader or a
// broker, which forwards the request. Other controllers cause a *notLeaderError.
func queryStatus(ctx context.Context, c *kafka.Cluster, server string) (*Status, error) {
	resp, err := c.DescribeQuorum(ctx, server)
	if err != nil {
		return nil, err
	}

	partition := &resp.Topics[0].Partitions[0]
	if partition.ErrorCode == kerr.NotLeaderForPartition.Code {
		return nil, &notLeaderError{server: server}
	}
	if err := c.ResponseError(server, "Describe", partition.ErrorCode, partition.ErrorMessage); err != nil {
		return nil, err
	}
	return newStatus(server, partition, resp.Nodes), nil
}

// hasLoadedMetadata reports whether the controller that sent versions has loaded any metadata
// since it started. Until then, it has no finalized features.
func hasLoadedMetadata(versions *kmsg.ApiVersionsResponse) bool {
	return versions.FinalizedFeaturesEpoch >= 0
}

// queryLeaderOf asks the controller at follower for the leader, and returns the status from
// that leader. If the follower cannot report a leader, the error wraps a *notLeaderError.
func queryLeaderOf(ctx context.Context, shared *sharedQueries, follower string) (*Status, error) {
	c := shared.cluster

	// A controller that has no metadata yet would log an error for DescribeCluster.
	versions, err := c.Versions(ctx, follower)
	if err != nil || !hasLoadedMetadata(versions) {
		reported, err := c.ReportedLeader(ctx, follower)
		return nil, unlocatedLeaderError(c, follower, reported, err) // the leader may be from before a restart
	}

	// DescribeCluster fails before metadata.version 3.7, and without the Alter permission.
	cluster, err := c.DescribeCluster(ctx, follower)
	if err != nil || len(cluster.Brokers) == 0 {
		reported, err := c.ReportedLeader(ctx, follower)
		if reported.Server == "" {
			return nil, unlocatedLeaderError(c, follower, reported, err)
		}
		return queryReportedLeader(ctx, shared, follower, reported)
	}

	// In a controller's response, Brokers lists the controllers.
	for _, node := range cluster.Brokers {
		if node.NodeID == cluster.ControllerID {
			reported := kafka.ReportedLeader{ID: node.NodeID, Server: kafka.Server(node.Host, node.Port)}
			return queryReportedLeader(ctx, shared, follower, reported)
		}
	}
	if status := findLeaderAmongPeers(ctx, shared, cluster); status != nil {
		return status, nil
	}
	return nil, &notLeaderError{server: follower}
}

// unlocatedLeaderError returns the error for a follower that has led to neither the leader nor the other
// controllers. reported and queryErr are the results of [kafka.Cluster.ReportedLeader].
//
// A controller that was not queried may be the leader. The follower's answer therefore counts against
// the quorum only if the follower has no leader, and is not the only server that is queried.
func unlocatedLeaderError(c *kafka.Cluster, follower string, reported kafka.ReportedLeader, queryErr error) error {
	notLeader := &notLeaderError{server: follower}
	if queryErr == nil && reported.ID < 0 && len(c.Servers()) > 1 {
		return notLeader
	}
	return &outOfReachError{notLeader}
}

// queryReportedLeader returns the status from the leader that follower has reported.
func queryReportedLeader(
	ctx context.Context, shared *sharedQueries, follower string, leader kafka.ReportedLeader,
) (*Status, error) {
	status, err := shared.status(ctx, leader.Server)
	if !kafka.IsUnknownHost(err) && !kafka.IsUnreachable(err) {
		return status, err
	}

	cause := fmt.Errorf("%s reports node %d as the quorum leader, but %w", follower, leader.ID, err)
	if kafka.IsUnknownHost(err) {
		return nil, fault.New(fault.Failure,
			"specify the address of the leader or a broker, or map the leader's host name with --resolve "+
				"NAME:PORT=ADDRESS:PORT",
			"%w", &unresolvedLeaderError{cause})
	}
	return nil, &outOfReachError{cause}
}

// maxPeers limits the controllers that one server can make [Describe] query.
const maxPeers = 15

// findLeaderAmongPeers returns the status from one of the controllers that a controller without a
// leader lists, or nil. That controller may only be cut off from a majority that has a leader.
func findLeaderAmongPeers(ctx context.Context, shared *sharedQueries, cluster *kmsg.DescribeClusterResponse) *Status {
	var servers []string
	for _, peer := range cluster.Brokers[:min(maxPeers, len(cluster.Brokers))] {
		servers = append(servers, kafka.Server(peer.Host, peer.Port))
	}
	for _, answer := range kafka.First(ctx, servers, shared.status) {
		// An address such as localhost:9093 may belong to another cluster on this machine.
		status := answer.Value
		isLeader := answer.Err == nil && status.LeaderID >= 0
		if isLeader && identity.SameCluster(clusterIDOf(ctx, shared.cluster, status.Answered), cluster.ClusterID) {
			return status
		}
	}
	return nil
}

// outOfReachError marks an error for [IsLeaderOutOfReach].
type outOfReachError struct{ error }

func (e *outOfReachError) Unwrap() error { return e.error }

// IsLeaderOutOfReach reports whether [Describe] failed although every server answered as a follower,
// because their leader cannot be located or reached from this machine. The leader may be running.
func IsLeaderOutOfReach(err error) bool {
	_, ok := errors.AsType[*outOfReachError](err)
	return ok
}

// unresolvedLeaderError reports that the leader's host name cannot be resolved on this
// machine. The leader may be running nevertheless.
type unresolvedLeaderError struct{ error }

func (e *unresolvedLeaderError) Unwrap() error { return e.error }

// noLeaderError returns the error to report when no server has provided a status. errs has
// the errors of the individual servers.
func noLeaderError(errs []error) error {
	// An error that the user can fix on this machine takes precedence.
	for _, err := range errs {
		_, isUnresolved := errors.AsType[*unresolvedLeaderError](err)
		isFixableHere := isUnresolved || kafka.IsClientError(err)
		if explained, ok := errors.AsType[*fault.Error](err); ok && isFixableHere {
			return explained
		}
	}

	// Servers that close the connection usually require other security settings.
	// If all of them do, that is the likely cause.
	if allSatisfy(errs, kafka.IsClosedByServer) {
		return errs[0]
	}

	// If the time ran out before a server could be queried, that server may be the leader.
	if late, found := sliceutil.Find(errs, kafka.IsLate); found {
		return late
	}
	return combineErrors(errs)
}

// allSatisfy reports whether errs is not empty, and test is true for each of them.
func allSatisfy(errs []error, test func(error) bool) bool {
	return len(errs) > 0 && len(sliceutil.Filter(errs, test)) == len(errs)
}

// combineErrors returns an error with the distinct messages of errs as its details. It takes
// its hint from the last error that has one.
func combineErrors(errs []error) error {
	combined := fault.New(fault.Findings,
		"a majority of the controllers must be running and able to reach each other; "+
			"if they are, specify the address of another controller or a broker",
		"no quorum leader responded")
	if allSatisfy(errs, kafka.IsUnreachable) {
		combined.Err = &unreachableError{combined.Err}
	}
	if slices.ContainsFunc(errs, kafka.IsSilent) {
		combined.Err = &silentServerError{combined.Err}
	}
	for _, err := range errs {
		if explained, ok := errors.AsType[*fault.Error](err); ok && explained.Hint != "" {
			combined.Hint = explained.Hint
			combined.HintFlag = explained.HintFlag
			combined.HintCommand = explained.HintCommand
		}
		if detail := err.Error(); !slices.Contains(combined.Details, detail) {
			combined.Details = append(combined.Details, detail)
		}
	}
	if allSatisfy(errs, IsLeaderOutOfReach) {
		combined.Err = &outOfReachError{combined.Err}
		combined.Hint = "specify the addresses of all controllers, or the address of a broker"
		combined.HintFlag = ""
	}
	return combined
}

// silentServerError marks an error for [HasSilentServer].
type silentServerError struct{ error }

// HasSilentServer reports whether [Describe] failed, and a server had accepted the connection
// without responding.
func HasSilentServer(err error) bool {
	_, ok := errors.AsType[*silentServerError](err)
	return ok
}

// unreachableError marks an error for [IsUnreachable].
type unreachableError struct{ error }

// IsUnreachable reports whether [Describe] failed because it could not connect to any server.
func IsUnreachable(err error) bool {
	_, ok := errors.AsType[*unreachableError](err)
	return ok
}

// clusterIDOf returns the cluster ID that server reports, or "" if the request fails.
func clusterIDOf(ctx context.Context, c *kafka.Cluster, server string) string {
	if cluster, err := c.DescribeCluster(ctx, server); err == nil {
		return cluster.ClusterID
	}
	return ""
}

// queryNonVoters returns the nodes with the given role that are not voters in s. It asks the
// server that s came from. A server lists only nodes of its own role, so the result is nil if
// that server has the other role.
func queryNonVoters(
	ctx context.Context, c *kafka.Cluster, s *Status, role kafka.Role,
) ([]kmsg.DescribeClusterResponseBroker, error) {
	isBroker, err := c.IsBroker(ctx, s.Answered)
	wantsBrokers := role == kafka.Broker
	if err != nil || isBroker != wantsBrokers {
		return nil, err
	}
	cluster, err := c.DescribeCluster(ctx, s.Answered)
	if err != nil {
		return nil, err
	}
	return sliceutil.Filter(cluster.Brokers, func(node kmsg.DescribeClusterResponseBroker) bool {
		return s.Voter(node.NodeID) == nil
	}), nil
}
