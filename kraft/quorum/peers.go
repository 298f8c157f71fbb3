package quorum

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/kraft/remote"
)

// Peer is the evidence of an existing cluster that one controller provides.
type Peer struct {
	Server string

	// Member is true if the controller has followed a leader since it started, which proves
	// that a cluster exists. False proves nothing: until a majority is back, a restarted
	// member of an existing cluster looks like a new controller.
	Member bool

	ClusterID string // empty if the controller does not report it
	Err       error  // why the controller could not be queried; nil if it answered or is unreachable
}

// Peers queries all controllers of c concurrently, including those that share a host name.
func Peers(ctx context.Context, c *remote.Cluster) []Peer {
	controllers := c.Split(ctx)
	peers := make([]Peer, len(controllers))
	var group sync.WaitGroup
	for i, controller := range controllers {
		group.Go(func() {
			defer controller.Close()
			peers[i] = queryPeer(ctx, controller, controller.Servers()[0])
		})
	}
	group.Wait()
	return peers
}

func queryPeer(ctx context.Context, c *remote.Cluster, server string) Peer {
	peer := Peer{Server: server}
	versions, err := c.Versions(ctx, server)
	if remote.IsUnreachable(err) {
		return peer
	}
	if err == nil {
		peer.ClusterID, err = queryClusterID(ctx, c, server)
		peer.Member = versions.FinalizedFeaturesEpoch >= 0 || peer.ClusterID != ""
	}

	switch {
	case err == nil || peer.Member:
	case remote.IsClientError(err):
		peer.Err = err
	default:
		peer.Err = fault.New(fault.Findings, "pass --wait 5m to wait for the controller to respond",
			"cannot determine whether a cluster already exists: %w", err)
	}
	return peer
}

// queryClusterID returns the cluster ID that a controller reports. The ID is empty if the
// controller is older than Kafka 3.7, or has not loaded any metadata since it started.
func queryClusterID(ctx context.Context, c *remote.Cluster, server string) (string, error) {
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

// CheckClusterMayBeNew returns nil if a failure to read the metadata log, readErr, is
// consistent with a cluster that does not exist yet: every controller is unreachable, or
// has answered that it has never followed a leader. Otherwise it returns the reason why
// a cluster exists or may exist.
func CheckClusterMayBeNew(readErr error, peers []Peer) error {
	if !remote.IsLeaderless(readErr) {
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

// Newcomer is the local knowledge of a node that is about to be formatted.
type Newcomer struct {
	ID         int32
	FirstVoter int32 // the only node that may bootstrap a cluster, or -1

	// Until is the end of the first deployment. From then on, controllers that do not
	// respond no longer indicate that the cluster is new.
	Until time.Time
	Now   time.Time

	Blank     bool   // whether the log directories have no data of any cluster
	ClusterID string // from the user or from disk; empty if unknown
}

// Decision is the result of [Newcomer.Decide].
type Decision struct {
	// Found is true if the node bootstraps a new cluster as its first voter. Otherwise the
	// node joins the cluster once it exists, which is always safe.
	Found bool

	ClusterID string // empty if a new ID must be generated
	Reason    string // an explanation for the user
}

// Decide determines whether the node bootstraps a cluster or joins one. Two clusters are worse
// than none, so it bootstraps only if the node is the first voter, its disks are blank, no
// peer reports a cluster, and the first deployment has not ended. The error is of kind
// [fault.Findings] if waiting may help.
func (n *Newcomer) Decide(peers []Peer) (Decision, error) {
	clusterID := n.ClusterID
	var memberServer string // a peer that belongs to a cluster
	var peerErr error       // the first failure to query a peer
	for _, peer := range peers {
		if clusterID != "" && peer.ClusterID != "" && clusterID != peer.ClusterID {
			return Decision{}, fault.New(fault.Conflict,
				"correct --cluster-id, or correct the controller addresses in the configuration file",
				"%s belongs to cluster %s, but cluster %s was expected", peer.Server, peer.ClusterID, clusterID)
		}
		if peer.Member {
			clusterID = cmp.Or(clusterID, peer.ClusterID)
			memberServer = peer.Server
		}
		peerErr = cmp.Or(peerErr, peer.Err)
	}

	// Joining is safe, but requires the cluster ID.
	isFirstVoter := n.ID == n.FirstVoter
	if clusterID != "" {
		join := func(reason string) Decision { return Decision{ClusterID: clusterID, Reason: reason} }
		switch {
		case memberServer != "":
			return join(memberServer + " is already a member of the cluster"), nil
		case !n.Blank:
			return join("the node's log directories already belong to the cluster"), nil
		case !isFirstVoter:
			return join(fmt.Sprintf("only node %d may bootstrap the cluster", n.FirstVoter)), nil
		}
	}

	// Any doubt prevents bootstrapping.
	switch {
	case memberServer != "":
		return Decision{}, fault.New(fault.Conflict, "pass the cluster ID with --cluster-id",
			"%s belongs to a cluster but does not report the cluster ID", memberServer)
	case peerErr != nil:
		return Decision{}, peerErr
	case !isFirstVoter || !n.Blank:
		return Decision{}, fault.New(fault.Findings,
			"start the other controllers, or pass the cluster ID with --cluster-id",
			"no controller has reported the cluster ID yet")
	case !n.Now.Before(n.Until):
		return Decision{}, fault.New(fault.Findings,
			"start the other controllers; if this is a new cluster, set --first-deployment-until to a time in "+
				"the near future",
			"no controller reports an existing cluster, but bootstrapping is only allowed before "+
				"--first-deployment-until")
	}

	return Decision{
		Found:     true,
		ClusterID: clusterID,
		Reason: "this node is the first voter, its log directories are empty, and no controller reports an " +
			"existing cluster",
	}, nil
}
