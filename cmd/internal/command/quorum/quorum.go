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
		RunE:  cli.ForCommands,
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
		Short: "Add a running controller to the voters, or re-add it after a disk replacement",
		Long: `Add a running controller to the voters of a dynamic quorum. Run this command on the controller's
machine. If the controller is already a voter, nothing changes.

The command waits until the controller has caught up with the leader. If the controller's disk was
replaced, it first removes the voter entry with the old directory ID, provided that the other voters
form a majority.

Requires Kafka 3.9 or later, a dynamic quorum (kraft.version 1) and the Alter permission on the
cluster.

Exit codes:
  0  the controller is a voter
  1  timed out; run the command again
  2  invalid arguments or configuration
  3  the node belongs to a different cluster, or the other voters do not form a majority`,
		Example: `  kraftctl quorum join -c /etc/kafka/server.properties
  kraftctl quorum join -c server.properties --output json | jq .changed`,
		RunE: func(*cobra.Command, []string) error {
			return f.run(app, func(ctx context.Context, c *remote.Cluster, node *config.Node) (*quorum.Change, error) {
				if node == nil {
					return nil, cli.UsageError(errors.New("join needs the controller's configuration file, not an address"),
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
		Use:   "leave -c FILE | kafka://HOST:PORT --node ID",
		Short: "Remove a controller from the voters",
		Long: `Remove a controller from the voters of a dynamic quorum. Use this command before you decommission a
controller, or after one is permanently lost. If the controller is not a voter, nothing changes.

The command fails if the remaining voters would not form a majority. Run it before you stop the
controller, because a quorum that has lost its majority cannot change its voters.

A removed controller keeps running as an observer.

Exception: a controller with controller.quorum.auto.join.enable=true would become a voter again.
Stop such a controller first, and then remove it with --node.

Requires Kafka 3.9 or later, a dynamic quorum (kraft.version 1) and the Alter permission on the
cluster.

Exit codes:
  0  the controller is not a voter
  1  timed out; run the command again
  2  invalid arguments or configuration
  3  the remaining voters would not form a majority`,
		Example: `  kraftctl quorum leave -c /etc/kafka/server.properties
  kraftctl quorum leave kafka://controller1:9093 --node 3`,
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
	cli.RegisterNodeID(cmd.Flags(), &id, "node", "node `ID` of the controller to remove (default: node.id from -c)")
	return cmd
}

func newMakeDynamic(app *cli.App) *cobra.Command {
	f := &changeFlags{}
	yes := false
	cmd := &cobra.Command{
		Use:     "make-dynamic -c FILE | kafka://HOST:PORT",
		Aliases: []string{"upgrade"}, // its old name, which people took for the upgrade of Kafka
		Short:   "Convert a static quorum to a dynamic quorum",
		Long: `Convert a static quorum to a dynamic quorum (kraft.version 1), so that you can add and remove voters
with "quorum join" and "quorum leave". The conversion cannot be undone, so the command asks for
confirmation. Pass --yes in scripts.

All controllers must run Kafka 4.1 or later and still have controller.quorum.voters set. Kafka 3.9
and 4.0 are rejected because they report success without converting the quorum.

After the conversion, the command lists the nodes to reconfigure and restart, in order. Run it again
to see the remaining steps. Specify a broker's address to check the brokers too.

Requires the Alter permission on the cluster, and DescribeConfigs to check configurations.

Exit codes:
  0  the quorum is dynamic
  1  timed out; run the command again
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
		return cli.UsageError(errors.New(what), "pass --yes to confirm, or --dry-run to preview the change")
	}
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
}

func (t *target) register(app *cli.App, cmd *cobra.Command, outputs ...string) {
	t.Register(cmd)
	app.RegisterRemote(cmd.Flags())
	app.RegisterOutput(cmd, outputs...)
}

// read returns the node, or else the way to the address.
func (t *target) read(app *cli.App) (node *config.Node, at remote.Options, err error) {
	if cli.IsCluster(t.File) {
		at.Servers, err = remote.ParseAddress(t.File)
		return nil, at, err
	}
	r, err := app.ReleaseOr(t.KafkaVersion, release.Newest(), t.File)
	if err == nil {
		node, err = t.Node(app, r)
	}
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
