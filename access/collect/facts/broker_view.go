package facts

import "slices"

// BrokerView describes cluster metadata that was assembled from the answers of a broker.
//
// Such metadata has the features, voters, brokers, partitions and configurations. It never has
// ACLs, quotas, users, controller registrations, broker epochs or directory IDs, and has only one
// listener of each broker. It must not be compared with a disk or justify a risky fix.
type BrokerView struct {
	Server    string `json:"server"` // the broker that answered, as HOST:PORT
	ClusterID string `json:"clusterId,omitempty"`

	// Stale and Filtered are nil only if the metadata was proved to be current, and to have all topics.
	Stale    *Reason `json:"stale,omitempty"`
	Filtered *Reason `json:"filtered,omitempty"`

	// These fields are set if a request for a part of the metadata has failed.
	ReassignmentsFailure *Reason `json:"reassignmentsFailure,omitempty"`
	ELRFailure           *Reason `json:"elrFailure,omitempty"`
	TopicConfigsFailure  *Reason `json:"topicConfigsFailure,omitempty"`

	// TopicDefaults has the values that the broker uses for the configs that a topic does not set.
	TopicDefaults map[string]string `json:"topicDefaults,omitempty"`
}

// Gap is a part of the cluster's state that a [BrokerView] lacks.
type Gap struct {
	What   string
	Reason Reason
}

// Doubts returns the gaps because of which the cluster must not be called healthy. v may be nil.
func (v *BrokerView) Doubts() []Gap {
	if v == nil {
		return nil
	}
	return slices.Concat(gapIf("whether the metadata is current", v.Stale), gapIf("hidden topics", v.Filtered))
}

// Gaps returns [BrokerView.Doubts], followed by the details that could not be queried.
func (v *BrokerView) Gaps() []Gap {
	return slices.Concat(v.Doubts(),
		gapIf("the reassignments", v.ReassignmentsFailure),
		gapIf("the eligible leader replicas", v.ELRFailure),
		gapIf("the topic configurations", v.TopicConfigsFailure))
}

func gapIf(what string, reason *Reason) []Gap {
	if reason == nil {
		return nil
	}
	return []Gap{{What: what, Reason: *reason}}
}

// UnnamedListener stands for the name of the listener in a [BrokerView], which Kafka does not report.
const UnnamedListener = "<client>"
