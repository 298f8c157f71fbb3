package quorum

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/mattn/go-isatty"
	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/quorum"
	"github.com/kraftctl/kraftctl/kraft/remote"
)

// This file implements the commands that change the quorum: join, leave and make-dynamic.

// changeFlags holds the flags that the commands in this file share.
type changeFlags struct {
	target
	wait   time.Duration
	dryRun bool
}

// register defines the shared flags on cmd.
func (f *changeFlags) register(app *cli.App, cmd *cobra.Command) {
	f.target.register(app, cmd)
	cmd.Flags().DurationVar(&f.wait, "wait", time.Minute, "maximum time to wait for the change to complete")
	cmd.Flags().BoolVar(&f.dryRun, "dry-run", false, "show the planned changes without applying them")
}

// A changeFunc changes the quorum, or only plans the change for --dry-run. node is nil if the
// target is an address.
type changeFunc func(ctx context.Context, cluster *remote.Cluster, node *config.Node) (*quorum.Change, error)

// changeJSON is the JSON report of a change.
type changeJSON struct {
	Version int `json:"version"`
	*quorum.Change
}

// run connects to the target, calls apply with a time limit of --wait, and prints the result.
func (f *changeFlags) run(app *cli.App, apply changeFunc) error {
	cluster, node, err := f.connect(app)
	if err != nil {
		return err
	}
	defer cluster.Close()

	ctx, stop := cli.Interruptible()
	defer stop()
	ctx, cancel := context.WithTimeout(ctx, f.wait)
	defer cancel()

	// If a change fails partway, the completed steps are printed along with the error.
	change, err := apply(ctx, cluster, node)
	if change == nil {
		return err
	}
	if err != nil && !change.Changed {
		return err
	}
	report := changeJSON{Version: 1, Change: change}
	return errors.Join(err, app.Print(report, cli.Lines(f.describe(change))))
}

// describe returns the lines of the text report.
func (f *changeFlags) describe(change *quorum.Change) []string {
	prefix := "done: "
	if f.dryRun {
		prefix = "would do: "
	}

	lines := []string{"nothing to do"}
	if change.Changed {
		lines = sliceutil.Map(change.Steps, func(step string) string { return prefix + step })
	}
	for _, step := range change.Next {
		lines = append(lines, "next: "+step)
	}
	return lines
}

// newJoin returns the quorum join command.
func newJoin(app *cli.App) *cobra.Command {
	f := &changeFlags{}
	cmd := &cobra.Command{
		Use:   "join -c FILE",
		Short: "Add a running controller as a voter, or re-add it after a disk replacement",
		Long: `Add a running controller as a voter of a dynamic quorum. Run this command on that controller's
machine, and pass its configuration file with -c.

The command waits until the controller has caught up with the leader, and then adds it. If the
controller is already a voter, nothing changes.

After a disk replacement, the quorum still lists the controller with its old directory ID. The
command removes that old entry first. This requires the other voters to form a majority.

Requires Kafka 3.9 or later, a dynamic quorum (kraft.version 1) and the Alter permission on the
cluster.

Exit codes:
  0  the controller was added, or was already a voter
  1  the command timed out; run it again
  2  invalid arguments or configuration
  3  the controller belongs to a different cluster, or the other voters do not form a majority`,
		Example: `  kraftctl quorum join -c /etc/kafka/server.properties
  kraftctl quorum join -c server.properties --output json | jq .changed`,
		RunE: func(*cobra.Command, []string) error { return f.run(app, f.join) },
	}
	f.register(app, cmd)
	return cmd
}

// join is the [changeFunc] of quorum join.
func (f *changeFlags) join(ctx context.Context, cluster *remote.Cluster, node *config.Node) (*quorum.Change, error) {
	if node == nil {
		return nil, cli.UsageError(
			errors.New("'quorum join' requires the controller's configuration file, not an address"),
			"run 'kraftctl quorum join -c FILE' on the controller's machine")
	}
	if !node.IsController() {
		return nil, cli.UsageError(fmt.Errorf("%s: process.roles does not include controller", f.File),
			"only controllers can be voters; pass a controller's configuration file")
	}

	member, err := Member(node)
	if err != nil {
		return nil, err
	}
	return quorum.Join(ctx, cluster, member, f.dryRun)
}

// leaveFlags holds the flags of quorum leave.
type leaveFlags struct {
	changeFlags
	nodeID int32 // -1 if --node was not passed
}

// newLeave returns the quorum leave command.
func newLeave(app *cli.App) *cobra.Command {
	f := &leaveFlags{}
	cmd := &cobra.Command{
		Use:   "leave -c FILE | (kafka://HOST:PORT | k8s://NAMESPACE/NAME) --node ID",
		Short: "Remove a controller from the voters of a dynamic quorum",
		Long: `Remove a controller from the voters of a dynamic quorum. Use this command before you decommission a
controller, or after one is permanently lost. A removed controller that is still running becomes an
observer.

Select the controller in one of two ways:
  - Pass the controller's configuration file with -c.
  - Pass the cluster's address as kafka://HOST:PORT or k8s://NAMESPACE/NAME, and the controller's
    ID with --node.

When to stop the controller depends on its controller.quorum.auto.join.enable setting:
  - If it is false (the default), remove the controller first and stop it afterward. Stopping it
    first could cost the quorum its majority, and then the voters cannot be changed.
  - If it is true, stop the controller first and then remove it with --node. Otherwise, the
    controller would add itself as a voter again.

Requires Kafka 3.9 or later, a dynamic quorum (kraft.version 1) and the Alter permission on the
cluster.

Exit codes:
  0  the controller was removed, or was not a voter
  1  the command timed out; run it again
  2  invalid arguments or configuration
  3  the controller was not removed, because the remaining voters would not form a majority`,
		Example: `  kraftctl quorum leave -c /etc/kafka/server.properties
  kraftctl quorum leave kafka://controller1:9093 --node 3
  kraftctl quorum leave k8s://prod/kafka --node 3`,
		RunE: func(*cobra.Command, []string) error { return f.run(app, f.leave) },
	}
	f.register(app, cmd)
	cli.RegisterNodeID(cmd.Flags(), &f.nodeID, "node",
		"node `ID` of the controller to remove (default: node.id in the -c file)")
	return cmd
}

// leave is the [changeFunc] of quorum leave.
func (f *leaveFlags) leave(ctx context.Context, cluster *remote.Cluster, node *config.Node) (*quorum.Change, error) {
	id := f.nodeID
	if id < 0 {
		if node == nil {
			return nil, cli.UsageError(errors.New("no controller to remove was specified"),
				"pass --node ID; 'kraftctl quorum status' lists the voters")
		}
		id = node.NodeID
	}
	return quorum.Leave(ctx, cluster, id, f.dryRun)
}

// makeDynamicFlags holds the flags of quorum make-dynamic.
type makeDynamicFlags struct {
	changeFlags
	yes bool
}

// newMakeDynamic returns the quorum make-dynamic command.
func newMakeDynamic(app *cli.App) *cobra.Command {
	f := &makeDynamicFlags{}
	cmd := &cobra.Command{
		Use:     "make-dynamic -c FILE | kafka://HOST:PORT | k8s://NAMESPACE/NAME",
		Aliases: []string{"upgrade"}, // the former name, which users mistook for a Kafka upgrade
		Short:   "Convert a static quorum to a dynamic quorum",
		Long: `Convert a static quorum to a dynamic quorum (kraft.version 1), so that you can add and remove voters
with 'kraftctl quorum join' and 'kraftctl quorum leave'.

The conversion cannot be undone, so the command asks for confirmation. Pass --yes in scripts.

Requirements:
  - All controllers run Kafka 4.1 or later. The command refuses to run on Kafka 3.9 and 4.0, because
    those versions report success without converting the quorum.
  - All controllers still have controller.quorum.voters set.
  - You have the Alter permission on the cluster, and DescribeConfigs to check node configurations.

After the conversion, the command lists the nodes that you must reconfigure and restart, in order.
Run the command again at any time to see the remaining steps. To include the brokers in the list,
connect through a broker's address.

Exit codes:
  0  the quorum was converted, or was already dynamic
  1  the command timed out; run it again
  2  invalid arguments or configuration, or a controller's Kafka version is too old`,
		Example: `  kraftctl quorum make-dynamic -c /etc/kafka/server.properties --dry-run
  kraftctl quorum make-dynamic kafka://broker1:9092`,
		RunE: func(*cobra.Command, []string) error {
			return f.run(app, func(ctx context.Context, c *remote.Cluster, _ *config.Node) (*quorum.Change, error) {
				return f.makeDynamic(ctx, app, c)
			})
		},
	}
	f.register(app, cmd)
	cmd.Flags().BoolVar(&f.yes, "yes", false, "skip the confirmation prompt")
	return cmd
}

// makeDynamic converts the quorum after the user has confirmed. It starts with a dry run, so
// that the user is not prompted if the quorum is already dynamic.
func (f *makeDynamicFlags) makeDynamic(ctx context.Context, app *cli.App, c *remote.Cluster) (*quorum.Change, error) {
	const planOnly = true
	planned, err := quorum.MakeDynamic(ctx, c, planOnly)
	isAlreadyDynamic := err == nil && !planned.Changed
	if f.dryRun || isAlreadyDynamic {
		return planned, err
	}

	// An error from the dry run is not returned, because the conversion repeats its checks.
	if !f.yes {
		if err := confirm(app, "Converting to a dynamic quorum cannot be undone."); err != nil {
			return nil, err
		}
	}
	return quorum.MakeDynamic(ctx, c, f.dryRun)
}

// confirm prints a warning and asks the user whether to continue. It returns a usage error
// unless standard input is a terminal and the answer is "yes".
func confirm(app *cli.App, warning string) error {
	in, ok := app.In.(*os.File)
	if !ok || !isatty.IsTerminal(in.Fd()) {
		return cli.UsageError(fmt.Errorf("confirmation is required. %s", warning),
			"pass --yes to confirm, or --dry-run to preview the change")
	}

	resumeProgress := app.Progress.Pause()
	defer resumeProgress()

	fmt.Fprintf(app.Err, "%s Continue? (yes/no) ", warning)
	answer, _ := bufio.NewReader(in).ReadString('\n') // the end of the input means no
	if strings.TrimSpace(answer) != "yes" {
		return cli.UsageError(errors.New("nothing was changed"), "run the command again and enter 'yes' to confirm")
	}
	return nil
}
