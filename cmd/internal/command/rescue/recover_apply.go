// This file implements recover apply on this machine. It creates the seed, which is a log
// directory with the recovered metadata log, and saves the plan next to it.

package rescue

import (
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/stage"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/rescue/planfile"
	"github.com/kraftctl/kraftctl/rescue/recovery"
)

// planHash matches a valid value of --hash, which is a SHA-256 digest in hexadecimal.
var planHash = text.LazyRegexp(`^[0-9a-f]{64}$`)

// newRecoverApply returns the recover apply command.
func newRecoverApply(app *cli.App) *cobra.Command {
	o := &recoverOptions{}
	cmd := &cobra.Command{
		Use:   "apply SOURCE... --dead IDS --hash HASH",
		Short: "Create the recovered metadata log from a plan that you have reviewed",
		Long: `Create the seed, which is a new log directory with the recovered metadata log. Run this command as
'kraftctl recover plan' printed it. It creates the plan again from the same arguments, and writes
nothing unless the plan still has the hash that you reviewed. The sources are not modified, except
on Strimzi.

The seed is written to --out, and the plan is saved next to it. For k8s:// addresses, both are written
to the volumes of the pods. For a Strimzi cluster, the command also installs the seed on every
controller's volume, and renames the data that it replaces.

If the plan has one of the following risks, you must accept that risk with its flag:
  --accept-data-loss      the loss of topic records is rated certain. Some possible losses also need
                          this flag, such as when an out-of-sync replica will become leader.
  --allow-unseen-brokers  you did not pass the disks of a surviving broker

The printed command includes --accept-data-loss if you need it. It includes --allow-unseen-brokers
only if you passed that flag to 'kraftctl recover plan'.

Exit codes:
  0  the plan was applied
  2  an argument or a metadata log is invalid
  3  the recovery was refused, and nothing was written
  4  writing failed or was interrupted; run the command again to finish`,
		Example: `  kraftctl recover apply controller1/ broker4/ --dead 2,3 --out seed --hash HASH`,
		Args:    cobra.MinimumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := checkPlanHash(o.hash); err != nil {
				return err
			}
			return o.run(app, cmd, args)
		},
	}

	o.register(app, cmd)
	f := cmd.Flags()
	f.StringVar(&o.hash, "hash", "", "`hash` of the plan that you reviewed (required)")
	f.BoolVar(&o.Consent.DataLoss, "accept-data-loss", false, "apply a plan that loses topic records, or is likely to")
	f.BoolVar(&o.Consent.UnseenBrokers, "allow-unseen-brokers", false,
		"apply a plan that was created without the disks of some surviving brokers")
	f.StringVar(&o.report, "report", "",
		"save the plan as `PREFIX`.report.txt and PREFIX.report.json (default: the --out path)")
	return cmd
}

// checkPlanHash returns a usage error unless hash is a valid value of --hash.
func checkPlanHash(hash string) error {
	const hint = "run 'kraftctl recover plan' with the same arguments, review the plan, and run the command " +
		"that it prints"
	switch {
	case hash == "":
		return cli.UsageError(errors.New("missing --hash, which identifies the plan that you reviewed"), hint)
	case !planHash().MatchString(hash):
		err := fmt.Errorf("invalid value %q for --hash: must be a plan hash of 64 hexadecimal digits", hash)
		return cli.UsageError(err, hint)
	}
	return nil
}

// createSeed writes the recovered metadata log to --out, provided that --hash matches the
// plan's hash and the operator has accepted the plan's risks.
func (o *recoverOptions) createSeed(app *cli.App, plan *recovery.Plan) error {
	if err := plan.CheckApplicable(o.hash, o.Consent); err != nil {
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
			"which already contains the result of this plan: " + plan.InstallCommand(&o.Options),
	}
}

// createdText reports the directory that a plan has created, and the next command to run.
func (o *recoverOptions) createdText(plan *recovery.Plan) string {
	node := plan.Seed.NodeID
	reports := stage.ReportPaths(o.reportPrefix())
	textReport := reports[0]

	content := "the recovered metadata log"
	next := fmt.Sprintf("Do not start the controllers yet. First install the recovered log on node %d:", node)
	if plan.IsClone() {
		content = "the metadata log of the cloned cluster"
		next = fmt.Sprintf(
			"To start the clone, configure node %d as described in %s. Then install the log on that node:",
			node, textReport)
	}

	return text.Escapef("Created %s for node %d in directory %q (reports: %s).\n%s\n  %s\n",
		content, node, o.out, strings.Join(reports, ", "), next, plan.InstallCommand(&o.Options))
}
