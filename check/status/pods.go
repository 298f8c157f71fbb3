package status

import (
	"slices"

	"github.com/kraftctl/kraftctl/source/podstatus"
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
	Reason  string `json:"reason,omitempty"`
	Message string `json:"message,omitempty"`
	IsStale bool   `json:"isStale,omitempty"`
}

// addIntent adds a note if a pod is meant not to be ready.
func (s *Summary) addIntent(name string, state podstatus.State, intent podstatus.Intent) {
	switch {
	case intent == podstatus.Removed:
		s.Notes = append(s.Notes, "a scale-down has removed pod "+name)
	case intent == podstatus.Replacing && state != podstatus.Ready:
		s.Notes = append(s.Notes, "a rolling update is in progress, and is replacing pod "+name)
	}
}

// AddPods adds the pods of a cluster that could not be queried, and the conditions of its Strimzi
// resources. They do not affect the verdict, because they show neither the quorum nor the partitions.
func (s *Summary) AddPods(pods []podstatus.Status) {
	for _, pod := range pods {
		s.Pods = append(s.Pods, Pod{Name: pod.Name, State: pod.State, Reason: pod.Reason})
		s.addIntent(pod.Name, pod.State, pod.Intent)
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
