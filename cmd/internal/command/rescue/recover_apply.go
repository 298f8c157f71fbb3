// This file implements recover --apply on this machine. It creates the seed, which is a log
// directory with the recovered metadata log, and saves the plan next to it.

package rescue

import (
	"fmt"
	"strings"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/stage"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/rescue/planfile"
	"github.com/kraftctl/kraftctl/rescue/recovery"
)

// createSeed writes the recovered metadata log to --out, provided that --apply matches the
// plan's hash and the operator has accepted the plan's risks.
func (o *recoverOptions) createSeed(app *cli.App, plan *recovery.Plan) error {
	if err := plan.CheckApplicable(o.apply, o.Consent); err != nil {
		return err
	}

	ctx, stop := cli.Interruptible()
	defer stop()
	if err := stage.Make(ctx, fsx.OS{}, plan.Work(o.out, o.reportPrefix())); err != nil {
		return o.hintIfAlreadyApplied(err, plan)
	}
	return app.Print(plan.Report(), cli.Text(o.createdText(plan)))
}

// hintIfAlreadyApplied adds the next step to an error from writing the seed, if --out is
// occupied because an earlier run has applied the same plan. It returns other errors unchanged.
func (o *recoverOptions) hintIfAlreadyApplied(err error, plan *recovery.Plan) error {
	existing, _, readErr := planfile.Read(o.out)
	isAlreadyApplied := readErr == nil && existing.Hash == plan.Hash
	isConflict := cli.ExitCode(err) == int(cli.ExitConflict)
	if !isAlreadyApplied || !isConflict {
		return err
	}
	return &cli.ExitError{
		Code: cli.ExitConflict,
		Err:  err,
		Hint: "pass a new or empty directory to --out, or continue with the existing directory, " +
			"which already contains the result of this plan: " + o.continueCommand(),
	}
}

// createdText reports the directory that a plan has created, and the next command to run.
func (o *recoverOptions) createdText(plan *recovery.Plan) string {
	node := plan.Seed.NodeID
	reports := stage.ReportPaths(o.reportPrefix())
	textReport := reports[0]

	content := "the recovered metadata log"
	next := fmt.Sprintf("Do not start the controllers yet. First install the recovered log on node %d:", node)
	if o.ClusterID != "" {
		content = "the metadata log of the cloned cluster"
		next = fmt.Sprintf(
			"To start the clone, configure node %d as described in %s. Then install the log on that node:",
			node, textReport)
	}

	return text.Escapef("Created %s for node %d in directory %q (reports: %s).\n%s\n  %s\n",
		content, node, o.out, strings.Join(reports, ", "), next, o.continueCommand())
}

// continueCommand returns the command to run on each node after the seed was created.
func (o *recoverOptions) continueCommand() string {
	return "kraftctl recover --continue " + text.ShellQuote(o.out) + " -c server.properties"
}
