package quorum

import (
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

// queryPeer asks one controller whether it belongs to a cluster.
func queryPeer(ctx context.Context, c *remote.Cluster, server string) Peer {
	versions, err := c.Versions(ctx, server)
	if remote.IsUnreachable(err) {
		return Peer{Server: server}
	}
	if err != nil {
		return Peer{Server: server, Err: explainPeerError(err)}
	}

	// A controller has finalized features only after it has loaded metadata. That proves
	// membership even if the request for the cluster ID fails.
	clusterID, err := queryClusterID(ctx, c, server)
	isMember := versions.FinalizedFeaturesEpoch >= 0 || clusterID != ""
	if err != nil && !isMember {
		return Peer{Server: server, Err: explainPeerError(err)}
	}
	return Peer{Server: server, Member: isMember, ClusterID: clusterID}
}

// explainPeerError adds the advice to wait to err, unless waiting cannot help.
func explainPeerError(err error) error {
	if remote.IsClientError(err) {
		return err
	}
	return fault.New(fault.Findings, "pass --wait 5m to wait for the controller to respond",
		"cannot determine whether a cluster already exists: %w", err)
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

// Newcomer describes a controller that is about to be formatted.
type Newcomer struct {
	ID         int32
	FirstVoter int32 // the only node that may bootstrap a cluster, or -1

	// Until is the end of the first deployment. From then on, controllers that do not
	// respond no longer indicate that the cluster is new.
	Until time.Time
	Now   time.Time // the current time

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
	evidence, err := collectEvidence(n.ClusterID, peers)
	if err != nil {
		return Decision{}, err
	}

	// Joining is always safe, but requires the cluster ID.
	if reason, mustJoin := n.reasonToJoin(evidence); mustJoin && evidence.clusterID != "" {
		return Decision{ClusterID: evidence.clusterID, Reason: reason}, nil
	}

	if err := n.checkMayBootstrap(evidence); err != nil {
		return Decision{}, err
	}
	return Decision{
		Found:     true,
		ClusterID: evidence.clusterID,
		Reason: "this node is the first voter, its log directories are empty, and no controller reports an " +
			"existing cluster",
	}, nil
}

// clusterEvidence summarizes what the peers report about an existing cluster.
type clusterEvidence struct {
	clusterID    string // the expected ID, or else that of a member; empty if unknown
	memberServer string // a peer that belongs to a cluster; empty if there is none
	peerErr      error  // the first failure to query a peer
}

// collectEvidence summarizes peers. It fails if their cluster IDs differ from each other or
// from expectedID, which may be empty.
func collectEvidence(expectedID string, peers []Peer) (clusterEvidence, error) {
	evidence := clusterEvidence{clusterID: expectedID}
	for _, peer := range peers {
		bothHaveIDs := evidence.clusterID != "" && peer.ClusterID != ""
		if bothHaveIDs && evidence.clusterID != peer.ClusterID {
			return clusterEvidence{}, fault.New(fault.Conflict,
				"correct --cluster-id, or correct the controller addresses in the configuration file",
				"%s belongs to cluster %s, but cluster %s was expected",
				peer.Server, peer.ClusterID, evidence.clusterID)
		}
		if peer.Member {
			evidence.memberServer = peer.Server
			if evidence.clusterID == "" {
				evidence.clusterID = peer.ClusterID
			}
		}
		if evidence.peerErr == nil {
			evidence.peerErr = peer.Err
		}
	}
	return evidence, nil
}

// reasonToJoin reports whether the node must join a cluster instead of bootstrapping one,
// and why.
func (n *Newcomer) reasonToJoin(evidence clusterEvidence) (reason string, mustJoin bool) {
	switch {
	case evidence.memberServer != "":
		return evidence.memberServer + " is already a member of the cluster", true
	case !n.Blank:
		return "the node's log directories already belong to the cluster", true
	case n.ID != n.FirstVoter:
		return fmt.Sprintf("only node %d may bootstrap the cluster", n.FirstVoter), true
	}
	return "", false
}

// checkMayBootstrap returns an error if there is any doubt that the cluster is new, or if
// another node is responsible for bootstrapping it.
func (n *Newcomer) checkMayBootstrap(evidence clusterEvidence) error {
	switch {
	case evidence.memberServer != "":
		return fault.New(fault.Conflict, "pass the cluster ID with --cluster-id",
			"%s belongs to a cluster but does not report the cluster ID", evidence.memberServer)
	case evidence.peerErr != nil:
		return evidence.peerErr
	case n.ID != n.FirstVoter || !n.Blank:
		return fault.New(fault.Findings,
			"start the other controllers, or pass the cluster ID with --cluster-id",
			"no controller has reported the cluster ID yet")
	case !n.Now.Before(n.Until):
		return fault.New(fault.Findings,
			"start the other controllers; if this is a new cluster, set --first-deployment-until to a time in "+
				"the near future",
			"no controller reports an existing cluster, but bootstrapping is only allowed before "+
				"--first-deployment-until")
	}
	return nil
}
