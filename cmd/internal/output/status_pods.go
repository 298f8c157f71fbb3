package output

import (
	"strings"

	"github.com/kraftctl/kraftctl/cluster/check/status"
	"github.com/kraftctl/kraftctl/internal/table"
)

// formatPods returns the tables of the pods and of the conditions of their Strimzi resources.
func formatPods(s *status.Summary) string {
	if len(s.Pods) == 0 {
		return ""
	}
	pods := table.Table{Columns: table.Columns("POD", "STATE")}
	for _, pod := range s.Pods {
		pods.Add(pod.Name, withReason(string(pod.State), pod.Reason))
	}

	conditions := table.Table{Title: "\n", Columns: table.Columns("RESOURCE", "CONDITION")}
	for _, condition := range s.ResourceConditions {
		state := condition.Type + "=" + condition.Status
		description := strings.TrimSuffix(withReason(state, condition.Reason)+": "+condition.Message, ": ")
		if condition.IsStale {
			description += " (before the last change to the resource)"
		}
		conditions.Add(condition.Kind+" "+condition.Name, description)
	}
	return pods.String() + conditions.String()
}

func withReason(state, reason string) string {
	if reason == "" {
		return state
	}
	return state + " (" + reason + ")"
}
