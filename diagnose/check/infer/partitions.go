// This file finds the partitions that are offline or at risk.

package infer

import (
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/impact"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// PartitionsAtRisk returns the partitions in [LatestMetadata] that are offline or at risk, the worst
// first. That metadata must be known.
func PartitionsAtRisk(p *check.Pass) []impact.Partition {
	return check.Cached(p, func() riskList {
		model := impact.Cluster{State: LatestMetadata(p)}

		// The metadata log lacks the values in the brokers' files.
		model.BrokerValues = map[int32]map[string]string{}
		for id, running := range RunningConfigs(p) {
			if value := running.Value[facts.MinISR].File; value != nil {
				model.BrokerValues[id] = map[string]string{facts.MinISR: *value}
			}
		}
		if view := p.Cluster.BrokerView; view != nil {
			model.AddDefaults(view.TopicDefaults)
		}
		for _, n := range check.Configured(p.GivenNodes) {
			model.Configure(n.Node)
		}
		return affectedPartitions(model)
	})
}

// IsLagging reports whether a broker's replica of a partition should be in the ISR but is
// not. A replica that a reassignment is still adding is not expected to be in the ISR.
func IsLagging(partition *image.Partition, broker int32) bool {
	return !slices.Contains(partition.ISR, broker) && !slices.Contains(partition.Adding, broker)
}

// riskList is the type under which the result of PartitionsAtRisk is cached.
type riskList []impact.Partition

// affectedPartitions is like [impact.Cluster.AffectedPartitions], except that a partition
// without a leader counts as offline even if the controller could elect one.
func affectedPartitions(model impact.Cluster) []impact.Partition {
	predicted := model.AffectedPartitions()
	isPredictedOffline := map[metadata.TopicPartition]bool{}
	for _, partition := range predicted {
		if partition.Effect == impact.Offline {
			isPredictedOffline[partition.TopicPartition()] = true
		}
	}

	// Find the partitions without a leader for which the model predicts a milder effect.
	var leaderless []impact.Partition
	isLeaderless := map[metadata.TopicPartition]bool{}
	for topic, partition := range model.State.Topics.Offline() {
		id := metadata.TopicPartition{Topic: topic.Name, Partition: partition.ID}
		if !isPredictedOffline[id] {
			isLeaderless[id] = true
			offline := impact.Partition{Topic: id.Topic, Partition: id.Partition, Effect: impact.Offline}
			leaderless = append(leaderless, offline)
		}
	}

	// Replace the milder entries. The result is sorted by effect, so offline partitions go first.
	predicted = slices.DeleteFunc(predicted, func(partition impact.Partition) bool {
		return isLeaderless[partition.TopicPartition()]
	})
	return append(leaderless, predicted...)
}
