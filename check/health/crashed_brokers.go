package health

import (
	"slices"

	"github.com/kraftctl/kraftctl/internal/finding"
)

// compareBeforeStart makes each step that starts one of the given brokers depend on a comparison
// of the replicas. See [check.Report.UncomparedBrokers].
func compareBeforeStart(findings []finding.Finding, brokers []int32) {
	startsBroker := func(step finding.Step) bool {
		return step.Action.Verb == finding.VerbStart &&
			slices.ContainsFunc(step.Action.NodeIDs, func(id int32) bool { return slices.Contains(brokers, id) })
	}
	names := nameNodes("node", brokers)
	comparison := finding.Fixf("Compare the replicas first, because %s may have lost records in an unclean "+
		"shutdown. Pass all nodes to 'kraftctl doctor' (as ssh://HOST/PATH/server.properties), and follow that "+
		"advice instead.", names).
		Thenf("If you cannot compare them, start the other nodes before %s, and run this check again. "+
			"If this advice remains, back up their log directories before you continue.", names)

	for i, f := range findings {
		// A fix that prohibits a start has its own order of starts.
		if !f.Prohibits(finding.Start()) {
			findings[i].Fix = f.InsertBefore(startsBroker, comparison.Steps()...)
		}
	}
}
