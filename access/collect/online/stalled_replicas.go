// This file collects [facts.Node.StalledReplicas].

package online

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/internal/identity"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// QueryStalledReplicas sets [facts.Node.StalledReplicas] for the first node of c. Call it after a query
// of the controllers. Brokers keep serving their last metadata while the quorum is down, so they can show
// what the node's own disk cannot: that it is outdated.
//
// A cluster must be able to restart in any order, so a broker that does not answer promptly is ignored.
func QueryStalledReplicas(c *facts.Cluster, connector Connector) {
	n := c.Nodes[0]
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

	view, err := readFirstView(conn, access.options.Servers, n.ClusterID())
	if err != nil {
		return
	}
	n.StalledReplicas, n.AreStalledReplicasDenied = readStalledReplicas(conn, view.Image, settings.NodeID)

	// Replication needs only ClusterAction, and a broker silently omits the topics that a client may not
	// describe. The requests that ClusterAction allows are answered only by a partition's leader.
	unlisted := unlistedTopics(n.MetadataLog.Value.State.Image, view.Image, settings.NodeID)
	if conn.RefusesAnyTopic(context.Background(), view.Server, unlisted) {
		n.AreStalledReplicasDenied = true
	}
}

// unlistedTopics returns the topics that view lacks, and that own replicates between broker and another.
func unlistedTopics(own, view *image.Image, broker int32) []string {
	isShared := func(p *image.Partition) bool { return len(p.Replicas) > 1 && slices.Contains(p.Replicas, broker) }
	var names []string
	for topic := range own.Topics.WithPlacement(isShared) {
		if view.Topics.ByName(topic.Name) == nil {
			names = append(names, topic.Name)
		}
	}
	return slices.Compact(names)
}

// mayAskOtherBrokers reports whether n is a broker that no quorum leader has answered, and whose metadata
// log has the addresses of its cluster.
func mayAskOtherBrokers(c *facts.Cluster, n *facts.Node) bool {
	if !n.Settings().IsBroker() || !n.HasMetadataRecords() {
		return false
	}
	if !n.Config.Known() || n.Config.Value.Refusal != nil {
		return false // its settings for other brokers may be incomplete
	}
	if id := c.Intent.ClusterID; id != "" && !identity.SameCluster(id, n.ClusterID()) {
		return false // the brokers of another cluster must not get the node's credentials
	}
	if hasMoved(n) {
		return false // the disk may be a clone, whose log has the brokers of the original cluster
	}
	if c.LiveMetadata.WasRequested() {
		return !c.LiveMetadata.Known()
	}
	return n.LeaderComparison.WasRequested() && !n.LeaderComparison.Known()
}

// hasMoved reports whether a broker will advertise another address to its peers than in its own metadata log.
func hasMoved(n *facts.Node) bool {
	settings := n.Settings()
	registered := accessAsPeer(settings, BrokerQuery{State: n.MetadataLog.Value.State.Image}).addresses[settings.NodeID]
	for _, listener := range settings.AdvertisedListeners {
		if listener.Host != "" && strings.EqualFold(listener.Name, settings.InterBrokerListenerName) {
			return registered != kafka.Server(listener.Host, int32(listener.Port))
		}
	}
	return false // Kafka chooses the host name
}

// readFirstView returns the metadata of the first of servers that answers as a broker of the cluster.
func readFirstView(conn *kafka.Cluster, servers []string, clusterID string) (*BrokerState, error) {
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
	return state, state.readImage(context.Background(), conn, withELR)
}

// readStalledReplicas queries the brokers that view lists as running about the partitions that depend on
// the stopped broker. isDenied is true if one of them has refused to answer about a topic.
func readStalledReplicas(
	conn *kafka.Cluster, view *image.Image, stopped int32,
) (stalled facts.StalledReplicas, isDenied bool) {
	byBroker := replicatedPartitionsByBroker(view.Topics.Unsettled(), func(p *image.Partition) bool {
		if p.Offline() {
			return p.IsCandidate(stopped)
		}
		// While another member of the ISR is running, the controller fences the stopped broker before that
		// broker can register again (seen on 3.9.2 and 4.4.0).
		return slices.Equal(p.ISR, []int32{stopped})
	})
	running := sliceutil.Filter(sliceutil.SortedKeys(byBroker), func(id int32) bool {
		return id != stopped && !view.Brokers[id].Fenced
	})

	answers := make([]facts.StalledReplicas, len(running))
	errs := make([]error, len(running))
	sliceutil.ForEachConcurrently(running, maxConcurrentQueries, func(i int, id int32) {
		server := view.Brokers[id].Endpoints[0].Address()
		ends, err := conn.ReplicaEnds(context.Background(), server, byBroker[id]) // any part helps
		errs[i] = err
		answers[i] = queryWatermarks(conn, server, id, byBroker[id], ends)
	})

	addStalledReplicas(&stalled, answers)
	return stalled, errors.Is(errors.Join(errs...), kerr.TopicAuthorizationFailed)
}

// queryWatermarks returns the replicas of a running broker whose high watermarks it reports. ends is its
// answer to [kafka.Cluster.ReplicaEnds].
func queryWatermarks(
	conn *kafka.Cluster, server string, broker int32, queries []kafka.ReplicaQuery,
	ends map[metadata.TopicPartition]metalog.OffsetAndEpoch,
) facts.StalledReplicas {
	watermarks, _ := conn.HighWatermarks(context.Background(), server, queries, ends) // any part helps

	var stalled facts.StalledReplicas
	for _, query := range queries {
		stalled.Add(query.TopicPartition.String(), facts.StalledReplica{
			Broker:        broker,
			TopicID:       query.TopicID,
			HighWatermark: watermarks[metadata.TopicIDPartition{TopicID: query.TopicID, Partition: query.Partition}],
			LastEpoch:     ends[query.TopicPartition].Epoch,
		})
	}
	return stalled
}

func addStalledReplicas(stalled *facts.StalledReplicas, answers []facts.StalledReplicas) {
	for _, answer := range answers {
		for partition, replica := range answer {
			stalled.Add(partition, replica)
		}
	}
}
