package quorum

import (
	"cmp"
	"fmt"
	"time"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/identity"
)

// Newcomer describes a controller that is about to be formatted.
type Newcomer struct {
	ID         int32
	FirstVoter int32 // the only node that may bootstrap a cluster, or -1

	// Until is the end of the cluster's first deployment (--first-deployment-until). After
	// that time, the node does not bootstrap a cluster: controllers that do not respond are
	// then assumed to be down rather than new.
	Until time.Time
	Now   time.Time // the current time

	Blank     bool   // whether the log directories have no data of any cluster
	ClusterID string // from the user or from disk; empty if unknown
}

// Decision is the result of [Newcomer.Decide].
type Decision struct {
	// Found is true if the node bootstraps a new cluster as its first voter.
	// Otherwise the node joins the cluster once it exists, which is always safe.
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
	if reason, mustJoin := n.reasonToJoin(evidence); mustJoin {
		if evidence.clusterID == "" {
			return Decision{}, missingClusterIDError(evidence)
		}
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
		if identity.ClustersDiffer(evidence.clusterID, peer.ClusterID) {
			return clusterEvidence{}, fault.New(fault.Conflict,
				"correct --cluster-id, or correct the controller addresses in the configuration file",
				"%s belongs to cluster %s, but cluster %s was expected",
				peer.Server, peer.ClusterID, evidence.clusterID)
		}
		if peer.Member {
			evidence.memberServer = peer.Server
			evidence.clusterID = cmp.Or(evidence.clusterID, peer.ClusterID)
		}
		evidence.peerErr = cmp.Or(evidence.peerErr, peer.Err)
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

// missingClusterIDError explains why a node that must join a cluster has no ID for it.
func missingClusterIDError(evidence clusterEvidence) error {
	switch {
	case evidence.memberServer != "":
		return fault.New(fault.Conflict, "pass the cluster ID with --cluster-id",
			"%s belongs to a cluster but does not report the cluster ID", evidence.memberServer)
	case evidence.peerErr != nil:
		return evidence.peerErr
	default:
		return fault.New(fault.Findings, "if you know the cluster ID, you can pass it with --cluster-id",
			"no controller has reported the cluster ID yet")
	}
}

// checkMayBootstrap returns an error if a cluster may exist although no peer has reported one.
func (n *Newcomer) checkMayBootstrap(evidence clusterEvidence) error {
	// A peer that could not be queried may be a member.
	if evidence.peerErr != nil {
		return evidence.peerErr
	}
	if !n.Now.Before(n.Until) {
		return fault.New(fault.Findings, "",
			"no controller reports an existing cluster, but bootstrapping is only allowed before "+
				"--first-deployment-until")
	}
	return nil
}
