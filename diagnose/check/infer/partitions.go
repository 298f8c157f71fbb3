// This file finds the partitions that are offline or at risk.

package infer

import (
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/impact"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// PartitionsAtRisk returns the partitions in [LatestMetadata] that are offline or at risk. That
// metadata must be known.
func PartitionsAtRisk(p *check.Pass) *impact.Damage {
	return check.Cached(p, func() *impact.Damage {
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
		return model.CurrentDamage()
	})
}

// IsLagging reports whether a broker's replica of a partition should be in the ISR but is
// not. A replica that a reassignment is still adding is not expected to be in the ISR.
func IsLagging(partition *image.Partition, broker int32) bool {
	return !slices.Contains(partition.ISR, broker) && !slices.Contains(partition.Adding, broker)
}
