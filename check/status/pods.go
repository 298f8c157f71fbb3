package status

import (
	"slices"

	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/source/podstatus"
)

// Pod is what Kubernetes reports about the pod of a node.
type Pod struct {
	Name   string          `json:"name"`
	State  podstatus.State `json:"state"`
	Reason string          `json:"reason,omitempty"` // such as OOMKilled
}

// Condition is the stable JSON form of a [podstatus.Condition].
type Condition struct {
	Kind    string `json:"kind"`
	Name    string `json:"name"`
	Type    string `json:"type"`
	Reason  string `json:"reason,omitempty"`
	Message string `json:"message,omitempty"`
	IsStale bool   `json:"isStale,omitempty"`
}

// addNodePods adds the pods that are not ready. Kafka can look healthy without them, for example
// if their nodes have never registered. Clients may also reach only the pods that are ready.
func (s *Summary) addNodePods(pods []podstatus.NodePod) {
	var unready []string
	for _, pod := range pods {
		if pod.State != podstatus.Ready && pod.Intent != podstatus.Removed {
			unready = append(unready, pod.Name)
		}
		s.addIntent(pod.Name, pod.State, pod.Intent)
	}

	switch {
	case len(unready) == 1:
		s.podProblems = []string{"pod " + unready[0] + " is not ready"}
	case len(unready) > 1:
		s.podProblems = []string{"pods " + text.JoinFirstTen(unready) + " are not ready"}
	}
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
			if !slices.Contains(s.ResourceConditions, Condition(condition)) {
				s.ResourceConditions = append(s.ResourceConditions, Condition(condition))
			}
		}
	}
}
