// This file applies the refusals of ensure to a plan of the format command.

package ensure

import (
	"context"
	"fmt"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/collect/online"
	"github.com/kraftctl/kraftctl/access/quorum"
	"github.com/kraftctl/kraftctl/diagnose/start"
	"github.com/kraftctl/kraftctl/format"
	"github.com/kraftctl/kraftctl/internal/fault"
)

// RefusePlan returns a conflict if [Run] would keep node from starting on the directories that plan
// formats. It reports the reasons to env.Notes, or else the step that makes a controller a voter.
// It writes nothing.
//
// The caller must have found a leader of the plan's cluster. Whoever formats a node by hand declares
// that the cluster is new, and only such a leader proves otherwise.
func RefusePlan(ctx context.Context, env Env, node *Node, plan *format.Plan) error {
	r := &Request{
		Env: env, Node: node, Format: plan.Request, FirstDeploymentUntil: quorum.PastDeadline(), onlyFormats: true,
	}
	cluster := r.readNode(ctx)
	nextStep := r.stepToBecomeVoter(cluster.Nodes[0], &plan.Request)
	cluster.AssumeFormatted(cluster.Nodes[0], plan)
	cluster.ReportedClusterIDs = online.QueryClusterIDs(env.Connector, cluster.Nodes[0].Settings())

	_, decision := r.awaitDecision(ctx, cluster)
	if len(decision.Blockers) == 0 {
		r.noteSteps(nextStep)
		return nil
	}

	// The warnings are about the start, which this command does not precede.
	decision = start.Decision{Action: decision.Action, Blockers: decision.Blockers}
	env.Notes.Diagnose(newResult(cluster, decision, nil).Report)
	return planError(cluster.Nodes[0], decision)
}

// planError returns the error of [RefusePlan]. The tokens are left out, because only ensure accepts them.
func planError(node *facts.Node, decision start.Decision) error {
	return &fault.Error{
		Code: fault.Conflict,
		Err: fmt.Errorf("cannot format %s for its running cluster (nothing was changed): %s",
			node.Settings().Title(), greatestDanger(decision).Message),
		Hint: "follow the fix above, or use 'kraftctl ensure', which can wait for other nodes (--wait) and " +
			"accept a loss of data (--allow)",
	}
}
