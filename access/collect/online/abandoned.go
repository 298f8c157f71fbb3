package online

import (
	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/inspect/timeline"
	"github.com/kraftctl/kraftctl/internal/once"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// markKeptReplicas sets [timeline.AbandonedReplica.IsKept] for the replicas whose leader still has records
// from before the move. The metadata alone often cannot tell a lost disk from a directory that got a new ID.
func (q *Querier) markKeptReplicas(cluster *Cluster, abandoned []timeline.AbandonedReplica) {
	state := cluster.Metadata.Value.Image
	names := make([]metadata.TopicPartition, len(abandoned))
	for i, replica := range abandoned {
		if topic := state.Topics.ByID(replica.TopicID); topic != nil {
			names[i] = metadata.TopicPartition{Topic: topic.Name, Partition: replica.Partition}
		}
	}

	brokers := &Brokers{state: state, targets: cluster.brokerTargets(allBrokers)}
	defer brokers.Close()
	access := once.Value(func() brokerAccess { return cluster.findBrokerAccess(q.Connector) })
	forEachLimited(brokers.targets, cluster.metadataRoute().concurrency(maxConcurrentProbes), func(t *brokerTarget) {
		if err := cluster.connectToBroker(q.Connector, t, access); err != nil {
			t.Failure = new(QueryErrorReason(err))
		}
	})

	// Without an answer, the replica is reported.
	epochs, _ := brokers.queryLeaders(names, (*kafka.Cluster).LogStartEpochs)
	for i, name := range names {
		epoch, isKnown := epochs[name]
		if isKnown && epoch >= 0 && epoch < int64(abandoned[i].FirstNewEpoch) {
			abandoned[i].IsKept = true
		}
	}
}
