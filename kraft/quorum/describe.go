package quorum

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/remote"
)

// Describe returns the state of the quorum according to its leader. It queries all servers
// concurrently. Each may be the leader, another controller or a broker.
func Describe(ctx context.Context, c *remote.Cluster, servers ...string) (*Status, error) {
	answers := remote.First(ctx, servers, func(ctx context.Context, server string) (*Status, error) {
		status, err := queryStatus(ctx, c, server)
		if follower, ok := errors.AsType[*notLeaderError](err); ok {
			status, err = queryLeaderOf(ctx, c, follower)
		}
		if err != nil && ctx.Err() != nil {
			err = ctx.Err()
		}
		return status, err
	})

	var errs []error
	for _, answer := range answers {
		switch {
		case answer.Err == nil:
			answer.Value.ClusterID = clusterIDOf(ctx, c, answer.Value.Answered)
			return answer.Value, nil
		case errors.Is(answer.Err, context.Canceled):
			return nil, answer.Err
		case answer.Err != ctx.Err(): //nolint:errorlint // the caller's deadline proves nothing about the server
			errs = append(errs, answer.Err)
		}
	}
	return nil, noLeaderError(errs)
}

// notLeaderError is the response of a controller that is not the leader. The response does
// not identify the leader.
type notLeaderError struct{ server string }

func (e *notLeaderError) Error() string { return e.server + " is not the quorum leader" }

// queryStatus sends one DescribeQuorum request. It succeeds if server is the leader or a
// broker, which forwards the request. Other controllers cause a *notLeaderError.
func queryStatus(ctx context.Context, c *remote.Cluster, server string) (*Status, error) {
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

// queryLeaderOf returns the status from the leader that a follower reports. If the follower
// cannot report a leader, the error is follower.
func queryLeaderOf(ctx context.Context, c *remote.Cluster, follower *notLeaderError) (*Status, error) {
	// A controller that has no metadata yet would log an error for DescribeCluster.
	versions, err := c.Versions(ctx, follower.server)
	if err != nil || versions.FinalizedFeaturesEpoch < 0 {
		return nil, follower
	}
	cluster, err := c.DescribeCluster(ctx, follower.server)
	if err != nil {
		return nil, follower
	}

	for _, node := range cluster.Brokers {
		if node.NodeID != cluster.ControllerID {
			continue
		}
		status, err := queryStatus(ctx, c, remote.Server(node.Host, node.Port))
		if remote.IsUnknownHost(err) {
			cause := fmt.Errorf("%s reports node %d as the quorum leader, but %w", follower.server, node.NodeID, err)
			err = fault.New(fault.Failure,
				"specify the address of the leader or a broker, or map the leader's host name with --resolve "+
					"NAME:PORT=ADDRESS:PORT",
				"%w", &unresolvedLeaderError{cause})
		}
		return status, err
	}
	return nil, follower
}

// unresolvedLeaderError reports that the leader's host name cannot be resolved on this
// machine. The leader may be running nevertheless.
type unresolvedLeaderError struct{ error }

func (e *unresolvedLeaderError) Unwrap() error { return e.error }

// noLeaderError combines the errors of all servers. An error that the user can fix on this
// machine takes precedence over servers that did not respond.
func noLeaderError(errs []error) error {
	combined := fault.New(fault.Findings,
		"a majority of the controllers must be running and able to reach each other; "+
			"if they are, specify the address of another controller or a broker",
		"no quorum leader responded")
	allClosed := len(errs) > 0
	for _, err := range errs {
		if explained, ok := errors.AsType[*fault.Error](err); ok {
			_, isUnresolved := errors.AsType[*unresolvedLeaderError](err)
			if isUnresolved || remote.IsClientError(err) {
				return explained
			}
			combined.Hint = cmp.Or(explained.Hint, combined.Hint)
		}
		if detail := err.Error(); !slices.Contains(combined.Details, detail) {
			combined.Details = append(combined.Details, detail)
		}
		allClosed = allClosed && remote.IsClosedByServer(err)
	}

	// Servers that close the connection usually require other security settings.
	if allClosed {
		return errs[0]
	}
	// A server that there was no time to query may be the leader.
	if late, found := sliceutil.Find(errs, remote.IsLate); found {
		return late
	}
	return combined
}

// clusterIDOf returns the cluster ID that server reports, or "" if the request fails.
func clusterIDOf(ctx context.Context, c *remote.Cluster, server string) string {
	if cluster, err := c.DescribeCluster(ctx, server); err == nil {
		return cluster.ClusterID
	}
	return ""
}

// nonVoters returns the nodes with the given role that are not voters. A server lists only
// nodes of its own role, so the result is nil if s came from a server of the other role.
func (s *Status) nonVoters(
	ctx context.Context, c *remote.Cluster, role remote.Role,
) []kmsg.DescribeClusterResponseBroker {
	isBroker, err := c.IsBroker(ctx, s.Answered)
	if err != nil || isBroker != (role == remote.Broker) {
		return nil
	}
	cluster, err := c.DescribeCluster(ctx, s.Answered)
	if err != nil {
		return nil
	}
	return sliceutil.Filter(cluster.Brokers, func(node kmsg.DescribeClusterResponseBroker) bool {
		return s.Voter(node.NodeID) == nil
	})
}
