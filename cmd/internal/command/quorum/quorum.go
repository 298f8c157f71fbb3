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
		Short: "Show the controllers of a running cluster, and change which of them vote",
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
	cmd.Flags().DurationVar(&f.wait, "wait", time.Minute, "how long to wait until it is done")
	cmd.Flags().BoolVar(&f.dryRun, "dry-run", false, "show what would be done, and do nothing")
}

func newJoin(app *cli.App) *cobra.Command {
	f := &changeFlags{}
	cmd := &cobra.Command{
		Use:   "join -c FILE",
		Short: "Make a running controller a voter, also one whose disk was replaced",
		Long: `Make the controller of this configuration a voter, and do nothing if it is one. Run it on the controller's machine, while it runs.

join waits until the controller has caught up. If its disk was replaced, the quorum still counts the lost one: join removes that entry
right before it adds the new one, and only while the other voters have a majority.

It needs Kafka 3.9 or later with voters in the metadata log (kraft.version 1), and the permission Alter on the cluster.

Exit codes: 0 it is a voter; 1 not done in time, run it again; 2 the arguments or the configuration cannot be used; 3 the cluster is in
the way: it is another one, or the other voters have no majority.`,
		Example: `  kraftctl quorum join -c /etc/kafka/server.properties
  kraftctl quorum join -c server.properties --output json | jq .changed`,
		RunE: func(*cobra.Command, []string) error {
			return f.run(app, func(ctx context.Context, c *remote.Cluster, node *config.Node) (*quorum.Change, error) {
				if node == nil {
					return nil, cli.UsageError(errors.New("join needs the configuration of the controller, not an address"), "run it there: kraftctl quorum join -c FILE")
				}
				if !node.IsController() {
					return nil, cli.UsageError(fmt.Errorf("%s: process.roles has no controller, and only controllers vote", f.File), "")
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
		Short: "Remove a controller from the voters, before it stops for good or after it was lost",
		Long: `Remove a controller from the voters, and do nothing if it does not vote. It may run or be lost forever.

leave refuses when the other voters would have no majority. Run it before the controller stops: a quorum that has lost its majority cannot
change its voters any more. The controller continues as an observer; with controller.quorum.auto.join.enable=true it soon votes again, so
stop that one first.

It needs Kafka 3.9 or later with voters in the metadata log (kraft.version 1), and the permission Alter on the cluster.

Exit codes: 0 it does not vote; 1 not done in time, run it again; 2 the arguments or the configuration cannot be used; 3 the others would
have no majority.`,
		Example: `  kraftctl quorum leave -c /etc/kafka/server.properties
  kraftctl quorum leave kafka://controller1:9093 --node 3`,
		RunE: func(*cobra.Command, []string) error {
			return f.run(app, func(ctx context.Context, c *remote.Cluster, node *config.Node) (*quorum.Change, error) {
				if id < 0 {
					if node == nil {
						return nil, cli.UsageError(errors.New("which controller is to leave?"), "name it with --node ID; kraftctl quorum status lists them")
					}
					id = node.NodeID
				}
				return quorum.Leave(ctx, c, id, f.dryRun)
			})
		},
	}
	f.register(app, cmd)
	cli.RegisterNodeID(cmd.Flags(), &id, "node", "the `ID` of the controller (default: that of the configuration)")
	return cmd
}

func newMakeDynamic(app *cli.App) *cobra.Command {
	f := &changeFlags{}
	yes := false
	cmd := &cobra.Command{
		Use:     "make-dynamic -c FILE | kafka://HOST:PORT",
		Aliases: []string{"upgrade"}, // its old name, which people took for the upgrade of Kafka
		Short:   "Make a static quorum dynamic, so that voters can be added and removed",
		Long: `Move the voters from controller.quorum.voters to the metadata log (kraft.version 1), so that quorum join and leave work. There is no way back,
so it asks first; --yes answers for scripts.

All controllers must run Kafka 4.1 or later, still with controller.quorum.voters. make-dynamic refuses on Kafka 3.9 and 4.0, which report success
and change nothing; whoever changes the configurations then is left without voters.

Afterwards it lists which nodes to restart with another configuration, and in which order. Run it again to see what is left; with the address
of a broker it checks the brokers as well. It needs the permission Alter on the cluster, and DescribeConfigs to check configurations.

Exit codes: 0 the quorum is dynamic; 1 not done in time, run it again; 2 the arguments or the configuration cannot be used, or a controller
is too old.`,
		Example: `  kraftctl quorum make-dynamic -c /etc/kafka/server.properties --dry-run
  kraftctl quorum make-dynamic kafka://broker1:9092`,
		RunE: func(*cobra.Command, []string) error {
			return f.run(app, func(ctx context.Context, c *remote.Cluster, _ *config.Node) (*quorum.Change, error) {
				if would, err := quorum.MakeDynamic(ctx, c, true); f.dryRun || err == nil && !would.Changed {
					return would, err
				}
				if !yes {
					if err := confirm(app, "The voters move to the metadata log. This cannot be undone."); err != nil {
						return nil, err
					}
				}
				return quorum.MakeDynamic(ctx, c, false)
			})
		},
	}
	f.register(app, cmd)
	cmd.Flags().BoolVar(&yes, "yes", false, "do not ask")
	return cmd
}

// confirm asks a person on a terminal whether to go on; elsewhere it refuses.
func confirm(app *cli.App, what string) error {
	in, ok := app.In.(*os.File)
	if !ok || !isatty.IsTerminal(in.Fd()) {
		return cli.UsageError(errors.New(what), "--dry-run shows what would be done, and --yes does it")
	}
	fmt.Fprintf(app.Err, "%s Go on? (yes/no) ", what)
	answer, _ := bufio.NewReader(in).ReadString('\n') // without an answer it is no yes
	if strings.TrimSpace(answer) != "yes" {
		return cli.UsageError(errors.New("nothing was changed"), "answer yes to go on")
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
