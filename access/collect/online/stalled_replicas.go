// This file collects [facts.Node.StalledReplicas].

package online

import (
	"context"
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/internal/identity"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// QueryStalledReplicas sets [facts.Node.StalledReplicas] for the only node of c. Call it after
// [CompareOwnHistory]. Brokers keep serving their last metadata while the quorum is down, so they can show
// what the node's own disk cannot: that it is outdated.
//
// A cluster must be able to restart in any order, so a broker that does not answer promptly is ignored.
func QueryStalledReplicas(c *facts.Cluster, connector Connector) {
	n := c.Nodes[0]
	if c.LiveMetadata.Known() {
		n.StalledReplicas = nil
		return
	}
	if !mayAskOtherBrokers(c, n) {
		return
	}

	settings := n.Settings()
	access := accessAsPeer(settings, BrokerQuery{State: n.MetadataLog.Value.State.Image})
	delete(access.addresses, settings.NodeID)
	for _, id := range sliceutil.SortedKeys(access.addresses) {
		access.options.Servers = append(access.options.Servers, access.addresses[id])
	}
	if len(access.options.Servers) == 0 {
		return
	}
	conn, err := connector.Connect(access.options)
	if err != nil {
		return
	}
	defer conn.Close()

	// After a failure, an earlier result stands, because a failed request must not lift a refusal.
	if view, err := readFirstView(conn, access.options.Servers, n.ClusterID()); err == nil {
		if stalled := readStalledReplicas(conn, view, settings.NodeID); len(stalled) > 0 {
			n.StalledReplicas = stalled
		}
	}
}

// mayAskOtherBrokers reports whether n is a broker that no quorum leader has answered, and whose metadata
// log has the addresses of its cluster.
func mayAskOtherBrokers(c *facts.Cluster, n *facts.Node) bool {
	if !n.Settings().IsBroker() || !n.HasMetadataRecords() {
		return false
	}
	if n.Config.Value.Refusal != nil {
		return false // its settings for other brokers may be incomplete
	}
	if id := c.Intent.ClusterID; id != "" && !identity.SameCluster(id, n.ClusterID()) {
		return false // the brokers of another cluster must not get the node's credentials
	}
	return n.LeaderComparison.WasRequested() && !n.LeaderComparison.Known()
}

// readFirstView returns the metadata of the first of servers that answers as a broker of the cluster.
func readFirstView(conn *kafka.Cluster, servers []string, clusterID string) (*image.Image, error) {
	ctx, cancel := context.WithTimeout(context.Background(), promptTimeout)
	defer cancel()
	first := kafka.First(ctx, servers, func(ctx context.Context, server string) (string, error) {
		described, err := conn.DescribeCluster(ctx, server)
		if err == nil && !identity.SameCluster(described.ClusterID, clusterID) {
			err = fmt.Errorf("%s belongs to another cluster", server)
		}
		return server, err
	})[0]
	if first.Err != nil {
		return nil, first.Err
	}

	state := &BrokerState{Image: image.New()}
	state.Server = first.Value
	return state.Image, state.readImage(context.Background(), conn, withELR)
}

// readStalledReplicas queries the brokers that view lists as running about the partitions that depend on
// the stopped broker.
func readStalledReplicas(conn *kafka.Cluster, view *image.Image, stopped int32) []facts.StalledReplica {
	byBroker := replicatedPartitionsByBroker(view.Topics.Unsettled(), func(p *image.Partition) bool {
		if p.Offline() {
			return p.IsCandidate(stopped)
		}
		return slices.Equal(p.ISR, []int32{stopped}) // otherwise, Kafka will elect another member of the ISR
	})
	running := sliceutil.Filter(sliceutil.SortedKeys(byBroker), func(id int32) bool {
		return id != stopped && !view.Brokers[id].Fenced
	})

	stalled := make([][]facts.StalledReplica, len(running))
	sliceutil.ForEachConcurrently(running, maxConcurrentQueries, func(i int, id int32) {
		server := view.Brokers[id].Endpoints[0].Address()
		watermarks, _ := conn.HighWatermarks(context.Background(), server, byBroker[id]) // any part helps
		for _, query := range byBroker[id] {
			partition := metadata.TopicIDPartition{TopicID: query.TopicID, Partition: query.Partition}
			if watermark := watermarks[partition]; watermark > 0 {
				stalled[i] = append(stalled[i], facts.StalledReplica{
					Broker: id, Partition: query.TopicPartition.String(), TopicID: query.TopicID, HighWatermark: watermark,
				})
			}
		}
	})
	return slices.Concat(stalled...)
}
