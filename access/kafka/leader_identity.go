package kafka

import (
	"context"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/kraftctl/kraftctl/internal/identity"
)

// HasLeaderOf reports whether the servers lead to a quorum leader of the cluster with the given ID. It
// does not wait for an election, and stops looking for the leader after limit, unless the responses until
// then show that the network is slow. Any failure makes the result false.
func (c *Cluster) HasLeaderOf(ctx context.Context, clusterID string, limit time.Duration) bool {
	l := leader{cluster: c}
	if err := l.discoverPromptly(ctx, limit); err != nil {
		return false
	}
	if reported := l.queryClusterID(); reported != "" {
		return identity.SameCluster(reported, clusterID)
	}

	// A controller reports its ID only since metadata.version 3.7, and only to a user with the Alter
	// permission. But every version rejects a Fetch request that has another ID
	// (KafkaRaftClient.hasValidClusterId).
	req := newFetchRequest(l.epoch, logPosition{offset: offsetPastEnd}, smallFetchBytes)
	req.ClusterID = &clusterID
	resp, err := req.RequestWith(ctx, c.At(l.server))
	return err == nil && resp.ErrorCode != kerr.InconsistentClusterID.Code
}
