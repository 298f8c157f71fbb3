package operate

import (
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/kraftctl/kraftctl/access/source"
	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/cmd/internal/command/inspection"
	"github.com/kraftctl/kraftctl/diagnose/impact"
	"github.com/kraftctl/kraftctl/internal/encode"
)

// restartFlags holds the flags of the restart-order command.
type restartFlags struct {
	inspection.StateFlags
	config   string // the file or address with the brokers' static settings
	parallel bool   // restart several brokers of one rack at a time
	next     bool   // print only the next node

	// The remaining flags require --next.
	since       string        // --from: when the rolling restart began; empty means the current time
	allowImpact bool          // select a node even if its restart would affect availability
	skip        []int32       // the nodes that need no restart
	wait        time.Duration // how long to keep polling
}

const restartOrderHelp = `Print the order for a rolling restart that has the least impact, and what to wait for between
restarts. The command does not restart anything.

DIR is a node's log directory, or a running cluster as kafka://HOST:PORT or k8s://NAMESPACE/NAME. If
you pass a directory, prefer the active controller's, which has the most recent metadata.

CONFIG is a broker's server.properties, which you can also pass with --config. The command needs it
for static settings such as min.insync.replicas, which may not be in the metadata log.

With --parallel, one step restarts all brokers of a rack at the same time. If that step would affect
availability and a single node is safer, the step restarts only that node.

The order can change after each restart. To automate a rolling restart, run the command with --next
in a loop, and restart each node that it prints (see the example). The node ID goes to standard
output, and the reason for the choice goes to standard error.

With --next, each run checks the running cluster, and prints no node while any of these is true:
  - A node is down.
  - A replica is out of sync, or a reassignment is still copying a replica.
  - The active controller is still loading metadata, or does not commit records.

Otherwise, the command prints the safest node to restart, and leaves the active controller for last.

Even the safest restart can have an impact, for example on a topic with only one replica:
  - A partition would go offline, reject writes with acks=all, or risk losing records.
  - The controller quorum would lose its majority.
The command then prints no node and exits with code 1. To accept the impact, pass --allow-impact.

The command asks the brokers for min.insync.replicas, which requires the DescribeConfigs permission
on the cluster. If no broker answers, it stops in the same way. Pass a broker's server.properties
with -c in that case.

If a Kubernetes scale-down has removed a controller's pod, that controller counts as down. To
continue, remove the controller from the voters with 'kraftctl quorum remove-controller'.

Note the time when the rolling restart begins, and pass that same time as --from on every run. A
node counts as restarted if it has registered with the active controller since that time.

Before metadata.version 3.7, the restart of a dedicated controller cannot be detected, so the command
exits with code 1. Restart those controllers yourself, and then list them in --skip.

` + inspection.BrokerViewHelp + `
Only the metadata log shows which nodes have restarted, so --next always requires access to the
controller listener and the ClusterAction permission on the cluster. If Kafka has deleted the records
from the time in --from, pass the current time instead, and list the restarted nodes in --skip.

Exit codes without --next:
  0  no step would affect availability
  1  a step would affect availability
  2  invalid arguments or security settings, or an impact cannot be ruled out

Exit codes with --next:
  0  a node ID was printed, or all nodes have been restarted (standard output is then empty)
  1  no node can be restarted yet, or the rolling restart cannot continue safely
  2  invalid arguments or security settings`

// NewRestartOrder returns the restart-order command.
func NewRestartOrder(app *cli.App) *cobra.Command {
	var opts restartFlags
	cmd := &cobra.Command{
		Use:   "restart-order DIR [CONFIG] [--next --from TIME]",
		Short: "Print the order or the next node for a rolling restart",
		Long:  restartOrderHelp,
		Example: `  kraftctl restart-order kafka://controller1:9093
  kraftctl restart-order /var/lib/kafka -c server.properties --parallel

  started=$(date -u +%FT%TZ)
  while :; do
    node=$(kraftctl restart-order --next kafka://controller1:9093 --from $started --wait 10m) || exit
    [ -n "$node" ] || break
    ssh kafka-$node systemctl restart kafka || exit
  done`,
		Args: cobra.RangeArgs(1, 2),
		RunE: func(cmd *cobra.Command, args []string) error {
			return runRestartOrder(app, cmd.Flags(), args, opts)
		},
	}

	opts.RegisterAt(cmd)
	app.RegisterOutput(cmd)
	flags := cmd.Flags()
	flags.BoolVar(&opts.next, "next", false, "print only the ID of the next node to restart in a running cluster")
	flags.StringVar(&opts.since, "from", "",
		"`time` when the rolling restart began, such as 2026-01-31T12:00:00Z; pass the same time on every run")
	flags.DurationVar(&opts.wait, "wait", 0, "how long to wait until a node can be restarted (default: check once)")
	flags.BoolVar(&opts.allowImpact, "allow-impact", false,
		"print the next node even if its restart would block writes or cost the quorum its majority")
	flags.Int32SliceVar(&opts.skip, "skip", nil, "node `IDs` that need no restart, such as 1,2,3")
	flags.Lookup("skip").DefValue = "" // otherwise the help shows "(default [])"
	flags.BoolVar(&opts.parallel, "parallel", false, "group the brokers of a rack into one step")
	flags.StringVarP(&opts.config, "config", "c", "", brokerConfigUsage)
	app.RegisterRemote(flags)
	app.RegisterHosts(flags)
	app.DeclareFunc(cmd, opts.needs)
	return cmd
}

// needs returns what the command needs from its arguments. With --next, it connects to a pod instead
// of reading its volumes, and has no default target, because a script restarts the node that it prints.
func (f *restartFlags) needs() source.Needs {
	needs := source.Needs{OnlyReads: true, Config: source.ConfigIsBroker}
	if !f.next {
		needs.Default = source.FromLocalNode
		needs.Volumes = source.SinglePodVolumes
	}
	return needs
}

// runRestartOrder prints all steps of a rolling restart, or only the next one. args are DIR and
// an optional CONFIG.
func runRestartOrder(app *cli.App, flags *pflag.FlagSet, args []string, opts restartFlags) error {
	path, brokerConfig, err := splitImpactArguments(args, opts.config)
	if err != nil {
		return err
	}
	if opts.next {
		opts.config = brokerConfig
		return printNextRestart(app, path, opts)
	}

	for _, name := range []string{"from", "wait", "allow-impact", "skip"} {
		if flags.Changed(name) {
			return cli.UsageError(fmt.Errorf("--%s requires --next", name),
				"add --next to print only the next node, or remove --"+name)
		}
	}

	printOrder := func(cluster *impact.Cluster, isLive bool) error {
		origin := impact.Source{
			Arguments: app.Opener.Arguments(path),
			IsCluster: isLive,
			LacksLog:  cluster.LacksLog,
		}
		if opts.parallel {
			return printRestartOrder(app, cluster.Parallel(), impact.ParallelText, origin)
		}

		detail := impact.AllReports
		if app.Output == cli.OutputText {
			detail = impact.LossReports
		}
		return printRestartOrder(app, cluster.Rolling(detail), impact.RollingText, origin)
	}
	return withImpactCluster(app, path, brokerConfig, &opts.StateFlags, printOrder)
}

// printNextRestart prints the next node to restart in the cluster at address.
func printNextRestart(app *cli.App, address string, flags restartFlags) error {
	if flags.At != "" {
		return cli.UsageError(errors.New("--at cannot be used with --next"),
			"remove --at; the next node depends on the current state of the cluster")
	}
	if err := source.RequireCluster(address); err != nil {
		return err
	}

	restart := &rollingRestart{restartFlags: flags, app: app, address: address}
	restart.progress = impact.RestartProgress{Skip: flags.skip, Parallel: flags.parallel}
	if err := restart.resolveStartTime(); err != nil {
		return err
	}
	return restart.run()
}

// printRestartOrder prints the steps of a rolling restart of the cluster at origin. describe
// returns their text form. The exit code is 1 if any step would affect availability.
func printRestartOrder[S prediction](
	app *cli.App, steps []S, describe func([]S, impact.Source) string, origin impact.Source,
) error {
	items := encode.Items(func(add func(any)) {
		for _, step := range steps {
			add(step)
		}
	})

	report := encode.Sorted(map[string]any{"version": 1, "steps": items})
	err := app.Print(report, cli.Text(describe(steps, origin)))
	return impactError(err, steps...)
}
