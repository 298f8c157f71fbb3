package ensure

import (
	"context"
	"fmt"

	"github.com/kraftctl/kraftctl/cluster/check"
	"github.com/kraftctl/kraftctl/cluster/check/start"
	"github.com/kraftctl/kraftctl/cluster/collect/facts"
	"github.com/kraftctl/kraftctl/cluster/collect/ondisk"
	"github.com/kraftctl/kraftctl/cluster/collect/online"
	"github.com/kraftctl/kraftctl/cluster/quorum"
	"github.com/kraftctl/kraftctl/internal/fault"
)

// awaitDecision runs the checks, and queries the controllers if the checks need them. While
// the decision is to wait, it repeats the query until --wait has elapsed.
func (r *Request) awaitDecision(ctx context.Context, cluster *facts.Cluster) (*check.Report, start.Decision) {
	node := cluster.Nodes[0]

	// The skipped replicas are inferred from the metadata log, which a recovery has replaced.
	marker := r.readRecoveryMarker()
	if marker.isInEffect(cluster) {
		ondisk.ReadSkippedReplicas(node)
	}

	online.CompareOwnHistory(cluster, r.Env.Connector)
	report := check.Run(cluster, start.NodeChecks())
	if !report.NeedsControllers {
		return report, start.DecideStart(cluster, report, r.policy(cluster, marker))
	}

	// A routine restart skips unchanged replicas, but the comparison with the controllers'
	// metadata needs all of them.
	ondisk.ReadSkippedReplicas(node)

	// A comparison downloads the leader's whole log, so one that has just succeeded is repeated only after a wait.
	isComparisonCurrent := node.LeaderComparison.Value.Snapshot != nil

	decision := r.repeatWhileWaiting(ctx, cluster, func() start.Decision {
		cluster.LiveMetadata = online.QueryControllers(r.Env.Connector, node.Settings())
		online.FetchLeaderSnapshot(cluster, r.Env.Connector, quorum.ControllerOptions(node.Settings()))
		online.QueryReplicaEnds(cluster, r.Env.Connector)
		online.QueryUncleanDefault(cluster, r.Env.Connector, quorum.ControllerOptions(node.Settings()))
		if !isComparisonCurrent {
			compareAgain(cluster, r.Env.Connector)
		}
		isComparisonCurrent = false
		report = check.Run(cluster, start.NodeChecks())
		return start.DecideStart(cluster, report, r.policy(cluster, marker))
	})
	return report, decision
}

// compareAgain repeats the comparison of the node's metadata log with the leader's. If that fails, the
// previous result stands, because a failed request must not lift a refusal.
func compareAgain(cluster *facts.Cluster, connector online.Connector) {
	node := cluster.Nodes[0]
	previous := node.LeaderComparison

	online.CompareWithLeader(cluster, connector)
	online.CompareOwnHistory(cluster, connector)
	hasFailed := node.LeaderComparison.WasRequested() && !node.LeaderComparison.Known()
	if hasFailed && previous.Known() {
		node.LeaderComparison = previous
	}
}

// repeatWhileWaiting calls decide, which queries the controllers, until waiting cannot help,
// --wait has elapsed or ctx has ended. It returns the last decision.
func (r *Request) repeatWhileWaiting(
	ctx context.Context, cluster *facts.Cluster, decide func() start.Decision,
) start.Decision {
	started := r.Env.Now()
	for isFirstQuery := true; ; isFirstQuery = false {
		decision := decide()
		if !waitingMayHelp(decision) {
			return decision
		}

		// Even without --wait, running controllers get the time to fence the stopped broker.
		timeout := r.Wait
		if timeout == 0 && cluster.LiveMetadata.Known() {
			timeout = fencingTimeout
		}
		if r.Env.Now().Sub(started) >= timeout {
			return decision
		}
		if isFirstQuery && r.Wait > 0 {
			r.noteWaiting(cluster.Nodes[0].Settings().Title(), decision.Blockers[0].Message)
		}
		if r.Env.Sleep(ctx, queryInterval) != nil {
			return decision
		}
	}
}

// waitingMayHelp reports whether the decision is to wait for other nodes, as opposed to
// waiting because of a local error or invalid client settings.
func waitingMayHelp(decision start.Decision) bool {
	return decision.Action == start.Wait && waitKind(decision.Blockers[0].Cause) == fault.Findings
}

// noteWaiting reports why the node has started to wait. Without this note, a container's log
// would stay empty for the duration of --wait.
func (r *Request) noteWaiting(nodeTitle, reason string) {
	r.Env.Notes.Note(fmt.Sprintf("%s cannot start yet: %s", nodeTitle, reason),
		fmt.Sprintf("Waiting up to %s. If the problem remains, kraftctl will print the details and the fix.", r.Wait))
}
