package status

import (
	"slices"

	"github.com/kraftctl/kraftctl/access/source/podstatus"
)

// Pod is what Kubernetes reports about the pod of a node.
type Pod struct {
	Name   string          `json:"name"`
	State  podstatus.State `json:"state"`
	Reason string          `json:"reason,omitempty"` // such as OOMKilled
}

// ResourceCondition is the stable JSON form of a [podstatus.Condition].
type ResourceCondition struct {
	Kind    string `json:"kind"`
	Name    string `json:"name"`
	Type    string `json:"type"`
	Status  string `json:"status"`
	Reason  string `json:"reason,omitempty"`
	Message string `json:"message,omitempty"`
	IsStale bool   `json:"isStale,omitempty"`
}

// AddPods adds the pods of a cluster that could not be queried, and the conditions of its Kafka
// resource. They do not affect the verdict, because they show neither the quorum nor the partitions.
func (s *Summary) AddPods(pods []podstatus.Status) {
	for _, pod := range pods {
		s.Pods = append(s.Pods, Pod{Name: pod.Name, State: pod.State, Reason: pod.Reason})
		if pod.Strimzi == nil {
			continue
		}
		for _, condition := range pod.Strimzi.Conditions {
			if !slices.Contains(s.ResourceConditions, ResourceCondition(condition)) {
				s.ResourceConditions = append(s.ResourceConditions, ResourceCondition(condition))
			}
		}
	}
}
