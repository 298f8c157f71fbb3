package kafka

import (
	"context"

	"github.com/twmb/franz-go/pkg/kerr"
)

// Membership is what a controller's answer to a Fetch request shows about its cluster.
type Membership struct {
	HasClusterID bool // the controller was formatted with the ID in the request
	KnowsLeader  bool // the controller names a leader, which may have stopped since
}

// QueryMembership asks a controller whether it has the given cluster ID.
//
// A controller reports its ID only since metadata.version 3.7, and only to a user with the Alter
// permission. But every version rejects a Fetch request that has another ID
// (KafkaRaftClient.hasValidClusterId).
func (c *Cluster) QueryMembership(ctx context.Context, server, clusterID string) (Membership, error) {
	req := newFetchRequest(initialEpoch, logPosition{offset: offsetPastEnd}, smallFetchBytes)
	req.ClusterID = &clusterID
	resp, err := req.RequestWith(ctx, c.At(server))
	if err != nil {
		return Membership{}, err
	}
	if resp.ErrorCode == kerr.InconsistentClusterID.Code {
		return Membership{}, nil
	}
	if err := c.ResponseError(server, "ClusterAction", resp.ErrorCode, nil); err != nil {
		return Membership{}, err
	}

	membership := Membership{HasClusterID: true}
	if len(resp.Topics) == 1 && len(resp.Topics[0].Partitions) == 1 {
		membership.KnowsLeader = resp.Topics[0].Partitions[0].CurrentLeader.LeaderID >= 0
	}
	return membership, nil
}
