// This file collects [facts.Node.EpochEnds].

package online

import (
	"context"
	"slices"
	"sync"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/access/quorum"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// queryEpochEnds sets [facts.Node.EpochEnds]. c.LiveMetadata must be known, and options lead to its source.
func queryEpochEnds(c *facts.Cluster, connector Connector, options kafka.Options) {
	if !c.Recent.Known() || len(c.Recent.Value.Elections) == 0 {
		return
	}
	for _, n := range c.Nodes {
		byLeader := lastEpochsByLeader(c, n)
		if len(byLeader) == 0 {
			continue
		}

		var peer *config.Node
		if n.Config.Known() && n.Config.Value.Refusal == nil {
			peer = n.Settings()
		}
		query := BrokerQuery{
			State:       c.LiveMetadata.Value.Image,
			Controllers: options,
			Status:      &quorum.Status{ClusterID: n.ClusterID()},
		}
		brokers := connectBrokers(connector, query, peer, func(id int32) bool { return len(byLeader[id]) > 0 })
		n.EpochEnds = askForEpochEnds(brokers.targets, byLeader)
		brokers.Close()
	}
}

// epochsByLeader has a leader epoch for each of some partitions, grouped by the partition's present leader.
type epochsByLeader map[int32]map[metadata.TopicPartition]int32

// lastEpochsByLeader returns the last epochs of the replicas for which a stopped broker has missed an unclean
// election, as far as their partitions have a leader.
func lastEpochsByLeader(c *facts.Cluster, n *facts.Node) epochsByLeader {
	if n.MayBeServing() {
		return nil
	}

	var replicas *facts.ReplicaIndex
	byLeader := epochsByLeader{}
	for _, election := range c.Recent.Value.Elections {
		topic := c.LiveMetadata.Value.Topics.ByID(election.TopicID)
		partition, exists := topic.Partition(election.Partition)
		if !exists || partition.Offline() || !slices.Contains(election.Absent, n.Settings().NodeID) {
			continue
		}

		if replicas == nil {
			replicas = facts.NewReplicaIndex(n.Directories)
		}
		name := metadata.TopicPartition{Topic: topic.Name, Partition: partition.ID}
		var replica facts.Replica
		if replicas.Find(name.String(), &replica) == nil || replica.TopicID != topic.ID || !replica.HasRecords {
			continue
		}
		if byLeader[partition.Leader] == nil {
			byLeader[partition.Leader] = map[metadata.TopicPartition]int32{}
		}
		byLeader[partition.Leader][name] = replica.LastBatchEpoch
	}
	return byLeader
}

func askForEpochEnds(leaders []*brokerTarget, epochs epochsByLeader) facts.Fact[map[string]metalog.OffsetAndEpoch] {
	var mutex sync.Mutex
	ends := map[string]metalog.OffsetAndEpoch{}
	failure := queryEach(leaders, func(t *brokerTarget) error {
		answers, err := t.conn.EpochEnds(context.Background(), t.Address, epochs[t.NodeID])
		mutex.Lock()
		defer mutex.Unlock()
		for partition, end := range answers {
			ends[partition.String()] = end
		}
		return err
	})
	if len(ends) == 0 && failure != nil {
		return facts.NotKnown[map[string]metalog.OffsetAndEpoch](*failure)
	}
	return facts.Observe(ends)
}
