// This file applies the refusals of ensure to a plan of the format command.

package ensure

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/collect/online"
	"github.com/kraftctl/kraftctl/access/quorum"
	"github.com/kraftctl/kraftctl/diagnose/check/infer"
	"github.com/kraftctl/kraftctl/diagnose/start"
	"github.com/kraftctl/kraftctl/format"
	"github.com/kraftctl/kraftctl/internal/fault"
)

// RefusePlan returns an error if the cluster is known to have run, and [Run] would keep the node from
// starting on the directories that plan formats. It reports the reasons to env.Notes, or else the step
// that makes a controller a voter. It writes nothing, and calls loadNode only if it has to read the disks.
//
// Whoever formats a node by hand declares that the cluster is new. Only the node's own directories or a
// controller can prove otherwise, so a controller that kraftctl cannot query is an error too.
func RefusePlan(ctx context.Context, env Env, plan *format.Plan, loadNode func() (*Node, error)) error {
	r := &Request{Env: env, Format: plan.Request, FirstDeploymentUntil: quorum.PastDeadline(), onlyFormats: true}
	readDisks := sync.OnceValues(func() (cluster *facts.Cluster, err error) {
		if r.Node, err = loadNode(); err != nil {
			return nil, err
		}
		return r.readNode(ctx), nil
	})

	hasRun, err := hasClusterRun(env.Connector, plan, readDisks)
	if err != nil || !hasRun {
		return err
	}
	cluster, err := readDisks()
	if err != nil {
		return err
	}
	return r.checkPlan(ctx, cluster, plan)
}

// hasClusterRun reports whether the node's directories or its controllers show that the cluster is not new.
func hasClusterRun(
	connector online.Connector, plan *format.Plan, readDisks func() (*facts.Cluster, error),
) (bool, error) {
	// A plan refuses data without meta.properties, so only a formatted directory can show an earlier run.
	if len(plan.Formatted) > 0 {
		cluster, err := readDisks()
		if err != nil {
			return false, err
		}

		// The metadata log is not the only proof, because it may have been on the lost disk.
		if infer.WasEverStarted(cluster.Nodes[0]) {
			return true, nil
		}
	}

	isFound, err := online.FindCluster(connector, plan.Node, plan.ClusterID)
	if err != nil {
		return false, uncheckedError(plan, err)
	}
	return isFound, nil
}

// uncheckedError returns the error for a controller that is listening, but that kraftctl cannot query.
func uncheckedError(plan *format.Plan, cause error) error {
	reason := online.QueryErrorReason(cause)
	refusal := &fault.Error{
		Code: fault.Usage,
		Err: fmt.Errorf("cannot format %s (nothing was changed): a controller is listening, but kraftctl cannot "+
			"query it", plan.Node.Title()),
		Details: slices.Concat([]string{reason.Message}, reason.Details, []string{
			"If the disk replaces a lost one, formatting it without that check can erase topic records.",
			"If the node has never had data, you can use 'kafka-storage format' instead, which queries no controller.",
		}),
		Hint: reason.Hint,
	}
	if reason.Cause == facts.LocalError {
		refusal.Code = fault.Failure
	}
	return refusal
}

// checkPlan applies the refusals of [Run] to the state that plan would leave on the only node of cluster.
func (r *Request) checkPlan(ctx context.Context, cluster *facts.Cluster, plan *format.Plan) error {
	nextStep := r.stepToBecomeVoter(cluster.Nodes[0], &plan.Request)
	cluster.AssumeFormatted(cluster.Nodes[0], plan)
	cluster.ReportedClusterIDs = online.QueryClusterIDs(r.Env.Connector, cluster.Nodes[0].Settings())

	_, decision := r.awaitDecision(ctx, cluster)
	if len(decision.Blockers) == 0 {
		r.noteSteps(nextStep)
		return nil
	}

	// The warnings are about the start, which this command does not precede.
	decision = start.Decision{Action: decision.Action, Blockers: decision.Blockers}
	r.Env.Notes.Diagnose(newResult(cluster, decision, nil).Report)
	return planError(cluster.Nodes[0], decision)
}

// planError returns the error of [RefusePlan]. The tokens are left out, because only ensure accepts them.
func planError(node *facts.Node, decision start.Decision) error {
	code := fault.Conflict
	if decision.Action == start.Wait && !waitingMayHelp(decision) {
		code = waitKind(decision.Blockers[0].Cause) // kraftctl cannot query the controllers
	}
	return &fault.Error{
		Code: code,
		Err: fmt.Errorf("cannot format %s for an existing cluster (nothing was changed): %s",
			node.Settings().Title(), greatestDanger(decision).Message),
		Hint: "follow the fix above, or use 'kraftctl ensure', which can wait for other nodes (--wait) and " +
			"accept a loss of data (--allow)",
	}
}
