package health

import (
	"slices"

	"github.com/kraftctl/kraftctl/check/start"
	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/internal/finding"
)

// compareBeforeStart makes each step that starts one of the given brokers depend on a comparison
// of the replicas. See [check.Report.UncomparedBrokers].
func compareBeforeStart(findings []finding.Finding, brokers []int32, nodes []*collect.Node) {
	// The start of any other node can complete the start of a broker that is waiting for a quorum.
	var waiting []int32
	for _, n := range nodes {
		if id := n.Settings().NodeID; start.IsWaiting(n) && slices.Contains(brokers, id) {
			waiting = append(waiting, id)
		}
	}
	isUncompared := func(id int32) bool { return slices.Contains(brokers, id) }
	startsBroker := func(step finding.Step) bool {
		return step.Action.Verb == finding.VerbStart &&
			(len(waiting) > 0 || slices.ContainsFunc(step.Action.NodeIDs, isUncompared))
	}
	names := nameNodes("node", brokers)
	comparison := finding.Fixf("Compare the replicas first, because %s may have lost records in an unclean "+
		"shutdown. Pass all nodes to 'kraftctl doctor' (as ssh://HOST/PATH/server.properties), and follow that "+
		"advice instead.", names)
	if len(waiting) > 0 {
		comparison = comparison.Thenf("Unless you have compared the replicas, kill the waiting process of %s "+
			"with SIGKILL, and keep its service from restarting it.", nameNodes("node", waiting)).
			Does(finding.Stop(waiting...))
	}
	comparison = comparison.
		Thenf("If you cannot compare the replicas, start the other nodes before %s, and run this check again. "+
			"If this advice remains, back up the log directories of those nodes before you continue.", names)

	for i, f := range findings {
		// A fix that prohibits a start has its own order of starts.
		if !f.Prohibits(finding.Start()) {
			findings[i].Fix = f.InsertBefore(startsBroker, comparison.Steps()...)
		}
	}
}
