// This file makes the ensure command take part in a recovery that is in progress.

package rescue

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/cmd/internal/command/setup"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/stage"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/rescue/recovery"
)

// NewEnsure returns the ensure command. If a recovery plan is next to the log directory,
// ensure performs the steps of recover --continue, which an operator cannot run in an init
// container.
func NewEnsure(app *cli.App) *cobra.Command {
	return setup.NewEnsure(app, func(start *setup.Start) (setup.Recovery, error) {
		return resumeRecovery(app, start)
	})
}

// resumeRecovery implements [setup.ResumeRecovery]. It returns the zero value if no recovery
// is in progress.
func resumeRecovery(app *cli.App, start *setup.Start) (setup.Recovery, error) {
	plan, seedDir, err := findPlan(app, start.Node, start.ClusterID)
	if err != nil {
		return setup.Recovery{}, err
	}
	if plan == nil {
		return setup.Recovery{}, nil
	}
	disk, owner, err := diskForNewFiles(start.Node)
	if err != nil {
		return setup.Recovery{}, err
	}

	r := &nodeRecovery{
		app:        app,
		plan:       plan,
		seedDir:    seedDir,
		configFile: start.Node.File,
		node:       start.Node,
		wait:       start.Wait,
		dryRun:     start.DryRun,
		disk:       disk,
		owner:      owner,
	}
	startsFirst, err := r.prepareStart()

	// A plan that is left over from a finished recovery must not keep the node from
	// starting. The usual checks of ensure apply instead.
	isRefused := fault.KindOf(err) == fault.Conflict
	hasLeader := r.cluster != nil
	if isRefused && hasLeader && plan.IsCompleteFor(r.node.NodeID, r.cluster) {
		return setup.Recovery{}, nil
	}
	if err != nil {
		return setup.Recovery{}, err
	}
	return setup.Recovery{
		HasPlan:        plan.HasNode(r.node.NodeID),
		StartsFirst:    startsFirst,
		AcceptedLosses: r.acceptedLosses,
	}, nil
}

// prepareStart performs the steps that precede the start of the node, and returns an error
// unless the node may start now. startsFirst is true if it starts before a leader is elected.
func (r *nodeRecovery) prepareStart() (startsFirst bool, err error) {
	planFile := r.seedDir + stage.JSONReportSuffix
	machine, err := r.plan.ReadMachine(r.node, r.disk)
	switch {
	case fault.KindOf(err) == fault.Conflict:
		// The plan does not apply to these directories. For example, they belong to
		// another cluster. The checks of ensure decide whether the node can start.
		return false, nil
	case err != nil:
		return false, fmt.Errorf("cannot check node %d against the recovery plan %s: %w",
			r.node.NodeID, planFile, err)
	case machine.Running:
		// The directories of a running node must not be changed.
		return false, nil
	case machine.Disk == recovery.Recovered || !r.plan.HasNode(r.node.NodeID):
		// The node has no steps to take, but its disks can still contradict the plan.
		if err := r.plan.CheckDisks(machine); err != nil {
			return false, err
		}
		r.acceptedLosses = r.plan.AcceptedLosses(machine, nil)
		return false, r.recordSeedUse(machine)
	}

	// The completed steps are reported even if a later one has failed.
	turn, err := r.runSteps()
	for _, done := range r.done {
		fmt.Fprintf(r.app.Err, "kraftctl: note: %s\n", text.Escape(done))
	}
	if err != nil {
		return false, err
	}
	if turn.Task == recovery.Start {
		hasLeader := turn.Leader >= 0
		return !hasLeader, nil
	}

	return false, &cli.ExitError{
		Code: cli.ExitFindings,
		Err: fmt.Errorf("node %d cannot start yet because a recovery is in progress. %s",
			turn.NodeID, strings.Join(turn.Next, " ")),
		Hint: "retry after that step is complete; if the recovery has already finished, remove " +
			text.ShellQuote(planFile),
	}
}
