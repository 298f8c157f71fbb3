// Package decisions describes the decisions of ensure for the recorded starts. It is apart from package
// scenario, which the tests inside package start import.
package decisions

import (
	"fmt"

	"github.com/kraftctl/kraftctl/diagnose/start"
)

// Summarize returns the parts of a decision that determine whether and when a node starts.
func Summarize(decision start.Decision) string {
	summary := string(decision.Action) + "\n"
	if len(decision.AwaitedBrokers) > 0 {
		summary += fmt.Sprintf("after a limited wait for brokers %v\n", decision.AwaitedBrokers)
	}
	for _, blocker := range decision.Blockers {
		summary += "blocked by " + blocker.Rule + "\n"
	}
	return summary
}
