package online

import (
	"context"
	"iter"
	"maps"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/access/quorum"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// QueryReplicaEnds sets [facts.Cluster.ReplicaEnds] for nodes that are about to start. It queries no broker
// unless one of the nodes has a partition without a running leader, and uses that node's settings.
func QueryReplicaEnds(c *facts.Cluster, connector Connector) {
	if !c.LiveMetadata.Known() {
		return
	}
	given := map[int32]*facts.Node{}
	for _, n := range c.Nodes {
		given[n.Settings().NodeID] = n
	}

	state := c.LiveMetadata.Value.Image
	partitions := replicatedPartitionsByBroker(state.Topics.All(), func(p *image.Partition) bool {
		if p.Offline() {
			return true
		}
		leader := given[p.Leader]
		if leader == nil {
			return false
		}
		// A stopped broker remains the leader, with its whole ISR, until the controller fences it.
		return !leader.MayBeServing()
	})
	node, isAffected := sliceutil.Find(c.Nodes, func(n *facts.Node) bool {
		return n.Config.Known() && n.Config.Value.Refusal == nil && len(partitions[n.Settings().NodeID]) > 0
	})
	if !isAffected {
		return
	}
	settings := node.Settings()
	delete(partitions, settings.NodeID)

	query := BrokerQuery{
		State:       state,
		Controllers: quorum.ControllerOptions(settings),
		Status:      &quorum.Status{ClusterID: node.ClusterID()},
	}
	brokers := connectBrokers(connector, query, settings, func(id int32) bool { return len(partitions[id]) > 0 })
	defer brokers.Close()

	queryReplicaEnds(brokers.targets, partitions)
	probes := sliceutil.Map(brokers.targets, func(t *brokerTarget) *facts.BrokerProbe { return t.BrokerProbe })

	// An earlier answer stands in for a missing one, because a failed request must not lift a refusal.
	ends := replicaEndsOf(probes)
	for id, earlier := range c.ReplicaEnds {
		maps.Copy(earlier, ends[id])
		ends[id] = earlier
	}
	c.ReplicaEnds = ends

	answers := make([]facts.StalledReplicas, len(brokers.targets))
	sliceutil.ForEachConcurrently(brokers.targets, maxConcurrentQueries, func(i int, t *brokerTarget) {
		if t.conn != nil {
			answers[i] = queryWatermarks(t.conn, t.Address, t.NodeID, partitions[t.NodeID], t.ReplicaEnds)
		}
	})
	addStalledReplicas(&node.StalledReplicas, answers)
}

// replicatedPartitionsByBroker lists the selected partitions under each broker that has one of their
// replicas. It considers only those that have several replicas.
func replicatedPartitionsByBroker(
	partitions iter.Seq2[*image.Topic, image.Partition], isSelected func(*image.Partition) bool,
) map[int32][]kafka.ReplicaQuery {
	byBroker := map[int32][]kafka.ReplicaQuery{}
	for topic, partition := range partitions {
		if len(partition.Replicas) < 2 || !isSelected(&partition) {
			continue
		}
		for _, id := range partition.Replicas {
			byBroker[id] = append(byBroker[id], kafka.ReplicaQuery{
				TopicPartition: metadata.TopicPartition{Topic: topic.Name, Partition: partition.ID},
				TopicID:        topic.ID,
				LeaderEpoch:    partition.LeaderEpoch,
			})
		}
	}
	return byBroker
}

// queryReplicaEnds sets the ReplicaEnds of the connected targets.
func queryReplicaEnds(targets []*brokerTarget, partitions map[int32][]kafka.ReplicaQuery) {
	forEachProbe(targets, func(t *brokerTarget) {
		if t.conn == nil {
			return
		}
		var err error
		t.ReplicaEnds, err = t.conn.ReplicaEnds(context.Background(), t.Address, partitions[t.NodeID])
		t.ReplicaEndsFailure = failureOf(err)
	})
}

func replicaEndsOf(probes []*facts.BrokerProbe) facts.ReplicaEnds {
	ends := facts.ReplicaEnds{}
	for _, probe := range probes {
		ends[probe.NodeID] = map[string]metalog.OffsetAndEpoch{}
		for partition, end := range probe.ReplicaEnds {
			ends[probe.NodeID][partition.String()] = end
		}
	}
	return ends
}
