package quorum

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/internal/fault"
)

// Peer is the result of asking one controller whether a cluster already exists. For a
// controller that is unreachable, only Server and Unanswered are set.
type Peer struct {
	Server string // HOST:PORT

	// Member is true if the controller has followed a leader since it started, which proves
	// that a cluster exists. False proves nothing: until a majority is back, a restarted
	// member of an existing cluster looks like a new controller.
	Member bool

	ClusterID string // empty if the controller does not report it
	Err       error  // why the controller could not be queried; nil if it answered or is unreachable

	// Unanswered is the error of a request that got no response, even if that does not matter for Member.
	Unanswered error
}

// Peers queries all controllers of c concurrently, including those that share a host name.
func Peers(ctx context.Context, c *kafka.Cluster) []Peer {
	controllers := c.Split(ctx)
	peers := make([]Peer, len(controllers))
	var group sync.WaitGroup
	for i, controller := range controllers {
		group.Go(func() {
			defer controller.Close()
			peer, err := queryPeer(ctx, controller, controller.Servers()[0])
			if kafka.IsUnanswered(err) {
				peer.Unanswered = err
			}
			peers[i] = peer
		})
	}
	group.Wait()
	return peers
}

// queryPeer asks one controller whether it belongs to a cluster. The result is valid even
// along with the error of a request.
func queryPeer(ctx context.Context, c *kafka.Cluster, server string) (Peer, error) {
	versions, err := c.Versions(ctx, server)
	if kafka.IsUnreachable(err) {
		return Peer{Server: server}, err
	}
	if err != nil {
		return Peer{Server: server, Err: explainPeerError(err)}, err
	}

	hasMetadata := hasLoadedMetadata(versions)
	clusterID, err := queryClusterID(ctx, c, server)
	if err != nil {
		if hasMetadata {
			return Peer{Server: server, Member: true}, err // The metadata is sufficient proof.
		}
		return Peer{Server: server, Err: explainPeerError(err)}, err
	}
	isMember := hasMetadata || clusterID != ""
	return Peer{Server: server, Member: isMember, ClusterID: clusterID}, nil
}

// explainPeerError adds the advice to wait to err, unless waiting cannot help.
func explainPeerError(err error) error {
	if kafka.IsClientError(err) {
		return err
	}
	return fault.New(fault.Findings, "pass --wait 5m to wait for the controller to respond",
		"cannot determine whether a cluster already exists: %w", err)
}

// queryClusterID returns the cluster ID that a controller reports. The ID is empty if the
// controller is older than Kafka 3.7, or has not loaded any metadata since it started.
func queryClusterID(ctx context.Context, c *kafka.Cluster, server string) (string, error) {
	if supported, err := c.Supports(ctx, server, kmsg.DescribeCluster); err != nil || !supported {
		return "", err
	}
	cluster, err := c.DescribeCluster(ctx, server)
	// Kafka answers with an error code, usually UNSUPPORTED_VERSION, until it knows the
	// metadata.version. An authorization failure is not returned as a kerr.Error.
	if _, answered := errors.AsType[*kerr.Error](err); answered {
		return "", nil
	}
	if err != nil {
		return "", err
	}
	return cluster.ClusterID, nil
}

// CheckClusterMayBeNew checks whether reading the metadata log may have failed with readErr
// just because the cluster does not exist yet. It returns nil if every controller is
// unreachable or has not followed a leader since it started. Otherwise it returns the reason
// why a cluster exists or may exist.
func CheckClusterMayBeNew(readErr error, peers []Peer) error {
	if !kafka.IsLeaderless(readErr) {
		return readErr
	}
	for _, peer := range peers {
		if peer.Err != nil {
			return peer.Err
		}
		if peer.Member {
			return fmt.Errorf("%s belongs to an existing cluster, but %w", peer.Server, readErr)
		}
	}
	return nil
}
