package recovery

import (
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/recovery/reconcile"
)

// TieredTopicNames returns the names of the tiered topics that are in one of the states.
func (d *TopicData) TieredTopicNames(states ...reconcile.TieringChange) []string {
	var names []string
	for _, topic := range d.TieredTopics {
		if slices.Contains(states, topic.State) {
			names = append(names, topic.Topic)
		}
	}
	return names
}

// tieredStorageWarnings returns a warning for each kind of node whose configuration was passed
// and lacks tiered storage, if the recovered metadata has tiered topics.
func tieredStorageWarnings(data *TopicData, configs map[int32]config.Node) Sentences {
	if len(data.TieredTopicNames(reconcile.TieringKept, reconcile.TieringRestored)) == 0 {
		return nil
	}

	var brokers, controllers []int32
	for _, id := range sliceutil.SortedKeys(configs) {
		node := configs[id]
		switch {
		case node.File == "" || node.Bool(facts.RemoteStorageSystemKey):
			// A node without a file is only assumed to exist; see withAssumedBrokers.
		case node.IsBroker():
			brokers = append(brokers, id)
		default:
			controllers = append(controllers, id)
		}
	}

	var warnings Sentences
	if len(brokers) > 0 {
		warnings.Addf("%s is not true in the configuration of %s. Restore the tiered storage settings before you "+
			"start any broker, or Kafka will delete records in remote storage.",
			facts.RemoteStorageSystemKey, text.Nodes("broker", brokers))
	}
	if len(controllers) > 0 {
		warnings.Addf("Add %s=true to the configuration of %s. Otherwise, Kafka will reject every change to the "+
			"settings of a tiered topic.", facts.RemoteStorageSystemKey, text.Nodes("controller", controllers))
	}
	return warnings
}
