package ensure

import (
	"context"
	"fmt"
	"time"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/collect/ondisk"
	"github.com/kraftctl/kraftctl/access/collect/online"
	"github.com/kraftctl/kraftctl/access/quorum"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/start"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/text"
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

	r.awaitLeader(ctx, cluster, r.policy(cluster, marker))

	controllers := quorum.ControllerOptions(node.Settings())
	online.CompareOwnHistory(cluster, r.Env.Connector)
	online.ReadLaterRecords(cluster, r.Env.Connector, controllers)
	online.QueryStalledReplicas(cluster, r.Env.Connector)
	online.QueryBrokersOfOnlyController(cluster, r.Env.Connector)
	report := check.Run(cluster, start.NodeChecks())
	if !report.NeedsControllers {
		return report, start.DecideStart(cluster, report, r.policy(cluster, marker))
	}

	// A routine restart skips unchanged replicas, but the comparison with the controllers'
	// metadata needs all of them.
	ondisk.ReadSkippedReplicas(node)

	// A comparison downloads the leader's whole log, so one that has just succeeded is repeated only after a wait.
	isComparisonCurrent := node.LeaderComparison.Value.Snapshot != nil
	areLaterRecordsCurrent := node.LaterRecords.Known()
	decide := func() start.Decision {
		report = check.Run(cluster, start.NodeChecks())
		return start.DecideStart(cluster, report, r.policy(cluster, marker))
	}

	decision := r.repeatWhileWaiting(ctx, cluster, func() start.Decision {
		// After a failure, the earlier metadata stands, because a failed request must not lift a refusal.
		live := online.QueryControllers(r.Env.Connector, node.Settings())
		if live.Known() || !cluster.LiveMetadata.Known() {
			cluster.LiveMetadata = live
		}
		r.askForClusterIDBeforeFormatting(cluster)
		online.FetchLeaderSnapshot(cluster, r.Env.Connector, controllers)
		online.QueryReplicaEnds(cluster, r.Env.Connector)
		online.QueryElectionFacts(cluster, r.Env.Connector, controllers)
		if !isComparisonCurrent {
			compareAgain(cluster, r.Env.Connector)
		}
		isComparisonCurrent = false

		// A broker can have missed weeks of records, so they are not read again in every round of a wait.
		mustReadLaterRecords := !areLaterRecordsCurrent && cluster.LiveMetadata.Known()
		areLaterRecordsCurrent = false
		if mustReadLaterRecords && node.LaterRecords.Known() {
			if decision := decide(); decision.Action == start.Wait {
				return decision
			}
		}
		if mustReadLaterRecords {
			online.ReadLaterRecords(cluster, r.Env.Connector, controllers)
		}
		return decide()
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
// the time for it has elapsed or ctx has ended. It returns the last decision.
func (r *Request) repeatWhileWaiting(
	ctx context.Context, cluster *facts.Cluster, decide func() start.Decision,
) start.Decision {
	started := r.Env.Now()
	nodeTitle := cluster.Nodes[0].Settings().Title()
	hasNotedReplicas := false
	for isFirstQuery := true; ; isFirstQuery = false {
		decision := decide()
		waited := r.Env.Now().Sub(started)
		timeout := r.timeoutFor(cluster, decision)
		if waited >= timeout {
			return decision
		}

		if isFirstQuery && r.Wait > 0 && len(decision.Blockers) > 0 {
			r.noteWaiting(nodeTitle, decision.Blockers[0].Message)
		}
		if !hasNotedReplicas && len(decision.AwaitedBrokers) > 0 {
			r.noteWaitingForReplicas(nodeTitle, decision.AwaitedBrokers)
			hasNotedReplicas = true
		}
		if r.Env.Sleep(ctx, pauseAfter(waited, timeout)) != nil {
			return decision
		}
	}
}

// pauseAfter returns the pause before the next query. A long wait queries less often, except near its end.
func pauseAfter(waited, timeout time.Duration) time.Duration {
	if waited < fencingTimeout || timeout-waited < slowQueryInterval {
		return queryInterval
	}
	return slowQueryInterval
}

// timeoutFor returns how long after the first query a decision is still worth repeating.
func (r *Request) timeoutFor(cluster *facts.Cluster, decision start.Decision) time.Duration {
	switch {
	case len(decision.AwaitedBrokers) > 0 && !r.onlyFormats:
		return replicaTimeout
	case !waitingMayHelp(decision):
		return 0
	case r.Wait == 0 && cluster.LiveMetadata.Known():
		return fencingTimeout // even without --wait, the controllers get the time to fence the stopped broker
	default:
		return r.Wait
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

// noteWaitingForReplicas is like noteWaiting, for [start.Decision.AwaitedBrokers].
func (r *Request) noteWaitingForReplicas(nodeTitle string, brokers []int32) {
	r.Env.Notes.Note(
		fmt.Sprintf("%s has lost unflushed records that %s may have", nodeTitle, text.Nodes("broker", brokers)),
		fmt.Sprintf("Waiting up to %s to compare the replicas. If they cannot be compared, %s may start.",
			replicaTimeout, nodeTitle),
		"If those brokers have lost records too, as after a power failure of all hosts, each waits for the full time.")
}
