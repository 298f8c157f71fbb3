package operate

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/access/quorum"
	"github.com/kraftctl/kraftctl/access/source"
	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/kraft/config"
)

// makeDynamicFlags holds the flags of quorum make-dynamic.
type makeDynamicFlags struct {
	changeFlags
	yes bool
}

// newMakeDynamic returns the quorum make-dynamic command.
func newMakeDynamic(app *cli.App) *cobra.Command {
	f := &makeDynamicFlags{}
	cmd := &cobra.Command{
		Use:   "make-dynamic -c FILE | kafka://HOST:PORT | k8s://NAMESPACE/NAME",
		Short: "Convert a static quorum to a dynamic quorum",
		Long: `Convert a static quorum to a dynamic quorum (kraft.version 1), so that you can add and remove voters
with 'kraftctl quorum add-controller' and 'kraftctl quorum remove-controller'.

The conversion cannot be undone, so the command asks for confirmation. Pass --yes in scripts.

Requirements:
  - All controllers run Kafka 4.1 or later. The command refuses to run on Kafka 3.9 and 4.0, because
    those versions report success without converting the quorum.
  - All controllers still have controller.quorum.voters set.
  - Strimzi does not manage the cluster. The command can detect this only from a k8s:// address.
  - You have the Alter permission on the cluster.

After the conversion, the command lists the nodes that you must reconfigure and restart, in order.
Run the command again at any time to see the remaining steps. To include the brokers in the list,
connect through a broker's address. Without the DescribeConfigs permission, the list also includes
nodes that you have already reconfigured.

Exit codes:
  0  the quorum was converted, or was already dynamic
  1  the address is unreachable (pass --wait to keep trying), or the command timed out
  2  invalid arguments or configuration, or a controller's Kafka version is too old`,
		Example: `  kraftctl quorum make-dynamic -c /etc/kafka/server.properties --dry-run
  kraftctl quorum make-dynamic kafka://broker1:9092`,
		RunE: func(*cobra.Command, []string) error {
			if err := refuseStrimzi(app, f.File); err != nil {
				return err
			}
			return f.run(app, func(ctx context.Context, c *kafka.Cluster, _ *config.Node) (*quorum.Change, error) {
				return f.makeDynamic(ctx, app, c)
			})
		},
	}
	f.register(app, cmd)
	cmd.Flags().BoolVar(&f.yes, "yes", false, "skip the confirmation prompt")
	app.Declare(cmd, source.Needs{Default: source.NoDefault, Config: source.ConfigIsTarget})
	return cmd
}

// refuseStrimzi returns an error if target is the k8s:// address of a Strimzi cluster.
//
// Kafka accepts the conversion, but the operator keeps managing a static quorum. A controller whose
// volume it replaces then returns as an observer, while the Kafka resource stays Ready (observed
// with Strimzi 1.2.0 and Kafka 4.3.1).
func refuseStrimzi(app *cli.App, target string) error {
	if isManaged, err := app.Opener.Kubernetes.IsManagedByStrimzi(target); err != nil || !isManaged {
		return err
	}
	return cli.UsageError(errors.New("cannot convert the quorum of a cluster that Strimzi manages"),
		"keep the static quorum. In a dynamic quorum, a controller would stop voting when Strimzi replaces its volume")
}

// makeDynamic converts the quorum after the user has confirmed. It starts with a dry run, so
// that the user is not prompted if the quorum is already dynamic.
func (f *makeDynamicFlags) makeDynamic(ctx context.Context, app *cli.App, c *kafka.Cluster) (*quorum.Change, error) {
	planned, planErr := quorum.PreviewMakeDynamic(ctx, c)
	if f.dryRun || quorum.IsUnreachable(planErr) && !f.waitsForServers() {
		return planned, planErr
	}
	if planErr == nil && !planned.Changed {
		return planned, nil // the quorum is already dynamic
	}

	// planErr is not returned here, because the conversion repeats the same checks.
	if !f.yes {
		if err := confirm(ctx, app.Console(), "Converting to a dynamic quorum cannot be undone."); err != nil {
			return nil, err
		}
	}
	return quorum.MakeDynamic(ctx, c)
}

// confirm prints a warning and asks the user whether to continue. It returns a usage error
// if the user declines or cannot be asked, and exit code 1 if ctx ends first.
func confirm(ctx context.Context, console source.Console, warning string) error {
	switch {
	case !console.IsInteractive():
		return cli.UsageError(fmt.Errorf("confirmation is required. %s", warning),
			"pass --yes to confirm, or --dry-run to preview the change")
	case console.Confirm(ctx.Done(), warning):
		return nil
	case ctx.Err() != nil:
		err := errors.New("nothing was changed, because the command was interrupted or --wait has elapsed")
		return &cli.ExitError{Code: cli.ExitFindings, Err: err}
	default:
		return cli.UsageError(errors.New("nothing was changed"), "run the command again and enter 'yes' to confirm")
	}
}
