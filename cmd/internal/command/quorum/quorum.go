// Package quorum has the commands that ask a running cluster: ready, and those below quorum.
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
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/quorum"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/kraft/remote"
)

// NewQuorum builds the command quorum.
func NewQuorum(app *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "quorum",
		Short: "Show the controller quorum of a running cluster and change its voters",
		Long: `Show the state of a running cluster's KRaft controller quorum, or change which controllers are
voters.

Adding and removing voters requires a dynamic quorum (kraft.version 1). To convert a static quorum,
use 'kraftctl quorum make-dynamic'.`,
		RunE: cli.ForCommands,
	}
	cmd.AddCommand(newStatus(app), newJoin(app), newLeave(app), newMakeDynamic(app))
	return cmd
}

type changeFlags struct {
	target
	wait   time.Duration
	dryRun bool
}

func (f *changeFlags) register(app *cli.App, cmd *cobra.Command) {
	f.target.register(app, cmd)
	cmd.Flags().DurationVar(&f.wait, "wait", time.Minute, "maximum time to wait for the change to complete")
	cmd.Flags().BoolVar(&f.dryRun, "dry-run", false, "show the planned changes without applying them")
}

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
		RunE: func(*cobra.Command, []string) error {
			return f.run(app, func(ctx context.Context, c *remote.Cluster, node *config.Node) (*quorum.Change, error) {
				if node == nil {
					return nil, cli.UsageError(errors.New("'quorum join' requires the controller's configuration "+
						"file, not an address"),
						"run 'kraftctl quorum join -c FILE' on the controller's machine")
				}
				if !node.IsController() {
					return nil, cli.UsageError(fmt.Errorf("%s: process.roles does not include controller", f.File),
						"only controllers can be voters; pass a controller's configuration file")
				}
				m, err := Member(node)
				if err != nil {
					return nil, err
				}
				return quorum.Join(ctx, c, m, f.dryRun)
			})
		},
	}
	f.register(app, cmd)
	return cmd
}

func newLeave(app *cli.App) *cobra.Command {
	f := &changeFlags{}
	id := int32(-1)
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
		RunE: func(*cobra.Command, []string) error {
			return f.run(app, func(ctx context.Context, c *remote.Cluster, node *config.Node) (*quorum.Change, error) {
				if id < 0 {
					if node == nil {
						return nil, cli.UsageError(errors.New("no controller to remove was specified"),
							"pass --node ID; 'kraftctl quorum status' lists the voters")
					}
					id = node.NodeID
				}
				return quorum.Leave(ctx, c, id, f.dryRun)
			})
		},
	}
	f.register(app, cmd)
	cli.RegisterNodeID(cmd.Flags(), &id, "node", "node `ID` of the controller to remove (default: node.id in the -c file)")
	return cmd
}

func newMakeDynamic(app *cli.App) *cobra.Command {
	f := &changeFlags{}
	yes := false
	cmd := &cobra.Command{
		Use:     "make-dynamic -c FILE | kafka://HOST:PORT | k8s://NAMESPACE/NAME",
		Aliases: []string{"upgrade"}, // its old name, which people took for the upgrade of Kafka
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
				if would, err := quorum.MakeDynamic(ctx, c, true); f.dryRun || err == nil && !would.Changed {
					return would, err
				}
				if !yes {
					if err := confirm(app, "Converting to a dynamic quorum cannot be undone."); err != nil {
						return nil, err
					}
				}
				return quorum.MakeDynamic(ctx, c, false)
			})
		},
	}
	f.register(app, cmd)
	cmd.Flags().BoolVar(&yes, "yes", false, "skip the confirmation prompt")
	return cmd
}

// confirm asks a person on a terminal whether to go on; elsewhere it refuses.
func confirm(app *cli.App, what string) error {
	in, ok := app.In.(*os.File)
	if !ok || !isatty.IsTerminal(in.Fd()) {
		return cli.UsageError(fmt.Errorf("confirmation is required. %s", what),
			"pass --yes to confirm, or --dry-run to preview the change")
	}
	defer app.Progress.Pause()()
	fmt.Fprintf(app.Err, "%s Continue? (yes/no) ", what)
	answer, _ := bufio.NewReader(in).ReadString('\n') // without an answer it is no yes
	if strings.TrimSpace(answer) != "yes" {
		return cli.UsageError(errors.New("nothing was changed"), "run the command again and enter 'yes' to confirm")
	}
	return nil
}

func (f *changeFlags) run(app *cli.App, change func(context.Context, *remote.Cluster, *config.Node) (*quorum.Change, error)) error {
	c, node, err := f.cluster(app)
	if err != nil {
		return err
	}
	defer c.Close()
	ctx, stop := cli.Interruptible()
	defer stop()
	ctx, cancel := context.WithTimeout(ctx, f.wait)
	defer cancel()
	done, err := change(ctx, c, node)
	if done == nil || err != nil && !done.Changed {
		return err
	}
	said := "done: "
	if f.dryRun {
		said = "would do: "
	}
	var lines []string
	for _, step := range done.Steps {
		lines = append(lines, said+step)
	}
	if !done.Changed {
		lines = []string{"nothing to do"}
	}
	for _, step := range done.Next {
		lines = append(lines, "next: "+step)
	}
	return errors.Join(err, app.Print(struct {
		Version int `json:"version"`
		*quorum.Change
	}{1, done}, cli.Lines(lines)))
}

// target is what a command is for: the node of a configuration, or in its place the address of a running cluster.
type target struct {
	cli.ConfigOptions

	// usesStoredNodeID makes the node ID in meta.properties overrule the configuration file.
	usesStoredNodeID bool
}

func (t *target) register(app *cli.App, cmd *cobra.Command, outputs ...string) {
	t.Register(cmd)
	app.RegisterRemote(cmd.Flags())
	app.RegisterRoleConfigs(cmd.Flags())
	app.RegisterKubernetes(cmd.Flags())
	app.RegisterOutput(cmd, outputs...)
}

// read returns the node, or else the way to the address.
func (t *target) read(app *cli.App) (node *config.Node, at remote.Options, err error) {
	if cli.IsCluster(t.File) {
		at, err = app.ClusterOptions(t.File)
		return nil, at, err
	}
	if err := cli.RejectVolumeAddress(t.File); err != nil {
		return nil, at, err
	}
	r, err := app.ReleaseOr(t.KafkaVersion, release.Newest(), t.File)
	if err != nil {
		return nil, at, err
	}
	if t.usesStoredNodeID {
		if err := t.UseStoredNodeID(app, r); err != nil {
			return nil, at, err
		}
	}
	node, err = t.Node(app, r)
	return node, at, err
}

// Member returns the node of the configuration as the quorum knows it.
func Member(node *config.Node) (quorum.Member, error) {
	host, err := os.Hostname()
	if err != nil {
		return quorum.Member{}, err
	}
	return quorum.MemberOf(node, host)
}

// cluster connects to the address, or to the controllers of the node, which is nil for an address.
func (t *target) cluster(app *cli.App) (*remote.Cluster, *config.Node, error) {
	node, at, err := t.read(app)
	if err != nil {
		return nil, nil, err
	}
	if node != nil {
		at = quorum.Controllers(node)
	}
	c, err := app.Connect(at)
	return c, node, err
}
