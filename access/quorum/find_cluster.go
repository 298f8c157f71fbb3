package quorum

import (
	"cmp"
	"context"
	"sync"

	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/internal/identity"
)

// FindCluster reports whether one of the controllers of c shows that the cluster with the given ID
// has had a leader. False proves nothing; see [Peer.Member].
//
// If no controller shows that, the error is that of a controller that may know, but that kraftctl
// cannot query with its settings. A server that is down or does not answer causes no error.
func FindCluster(ctx context.Context, c *kafka.Cluster, clusterID string) (isFound bool, err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	controllers := c.Split(ctx)
	found := make([]bool, len(controllers))
	errs := make([]error, len(controllers))
	var group sync.WaitGroup
	for i, controller := range controllers {
		group.Go(func() {
			defer controller.Close()
			found[i], errs[i] = showsCluster(ctx, controller, clusterID)
			if found[i] {
				cancel()
			}
		})
	}
	group.Wait()

	if cmp.Or(found...) {
		return true, nil
	}
	return false, cmp.Or(errs...)
}

// showsCluster is [FindCluster] for a client with one server.
func showsCluster(ctx context.Context, c *kafka.Cluster, clusterID string) (bool, error) {
	server := c.Servers()[0]
	peer, err := queryPeer(ctx, c, server)
	if peer.ClusterID != "" {
		return identity.SameCluster(peer.ClusterID, clusterID), nil
	}
	if err != nil && !peer.Member {
		return false, onlyClientError(err)
	}

	membership, err := c.QueryMembership(ctx, server, clusterID)
	if err != nil && peer.Member {
		return false, err // a cluster exists, and it may be this one
	}
	if err != nil {
		return false, onlyClientError(err)
	}
	if !membership.HasClusterID {
		return false, nil
	}

	// A controller has its cluster ID from the start, so only a leader proves that the cluster has run.
	return peer.Member || membership.KnowsLeader, nil
}

// onlyClientError returns err if it satisfies [kafka.IsClientError], and otherwise nil. A proxy or a
// published port accepts connections before Kafka has ever started.
func onlyClientError(err error) error {
	if kafka.IsClientError(err) {
		return err
	}
	return nil
}
