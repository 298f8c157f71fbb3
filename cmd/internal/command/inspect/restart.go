package inspect

import (
	"errors"
	"time"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/source"
)

// restartFlags holds the flags of the restart command.
type restartFlags struct {
	next        bool          // print the next node; the only mode, and thus required
	since       string        // --from: when the rolling restart began; empty means the current time
	config      string        // the file or address with the brokers' static settings
	racks       bool          // select several brokers of one rack at a time
	allowImpact bool          // select a node even if its restart would affect availability
	skip        []int32       // the nodes that need no restart
	wait        time.Duration // how long to keep polling
}

// NewRestart returns the restart command.
func NewRestart(app *cli.App) *cobra.Command {
	var opts restartFlags
	cmd := &cobra.Command{
		Use:   "restart --next (kafka://HOST:PORT[,HOST:PORT] | k8s://NAMESPACE/NAME) --from TIME",
		Short: "Print the ID of the next node to restart in a rolling restart",
		Long: `Print the ID of the next node to restart during a rolling restart or upgrade. The command does not
restart anything. Call it in a loop, and restart each node that it prints (see the example).

The node ID goes to standard output, and the reason for the choice goes to standard error.

Each run checks the running cluster. The command does not print a node while any of these is true:
  - A node is down.
  - A replica is out of sync, or a reassignment is still copying a replica.
  - The active controller is still loading metadata.

Otherwise, the command prints the safest node to restart, and leaves the active controller for last.

Even the safest restart can have an impact, for example on a topic with only one replica:
  - A partition would go offline, reject writes with acks=all, or risk losing records.
  - The controller quorum would lose its majority.
The command then prints no node and exits with code 1. To accept the impact, pass --allow-impact.

The command asks the brokers for min.insync.replicas, which requires the DescribeConfigs permission
on the cluster. If no broker answers, it stops in the same way. Pass a broker's server.properties
with -c in that case.

If a Kubernetes scale-down has removed a controller's pod, that controller counts as down. To
continue, remove the controller from the voters with 'kraftctl quorum leave'.

Note the time when the rolling restart begins, and pass that same time as --from on every run. A
node counts as restarted if it has registered with the active controller since that time.

Before metadata.version 3.7, the restart of a dedicated controller cannot be detected, so the command
exits with code 1. Restart those controllers yourself, and then list them in --skip.

The command reads the metadata log from the controllers, which requires the ClusterAction permission
on the cluster.

Exit codes:
  0  a node ID was printed, or all nodes have been restarted (standard output is then empty)
  1  no node can be restarted yet, or the rolling restart cannot continue safely
  2  invalid arguments or security settings`,
		Example: `  started=$(date -u +%FT%TZ)
  while :; do
    node=$(kraftctl restart --next kafka://controller1:9093 --from $started --wait 10m) || exit
    [ -n "$node" ] || break
    ssh kafka-$node systemctl restart kafka || exit
  done`,
		Args: cobra.ExactArgs(1),
		RunE: func(_ *cobra.Command, args []string) error {
			return runRestart(app, args[0], opts)
		},
	}

	app.RegisterOutput(cmd)
	flags := cmd.Flags()
	flags.BoolVar(&opts.next, "next", false, "print the next node to restart (required)")
	flags.StringVar(&opts.since, "since", "",
		"`time` when the rolling restart began, such as 2026-01-31T12:00:00Z; pass the same time on every run")
	flags.DurationVar(&opts.wait, "wait", 0, "how long to wait until a node can be restarted (default: check once)")
	flags.BoolVar(&opts.allowImpact, "allow-impact", false,
		"print the next node even if its restart would block writes or cost the quorum its majority")
	flags.Int32SliceVar(&opts.skip, "skip", nil, "node `IDs` that need no restart, such as 1,2,3")
	flags.Lookup("skip").DefValue = "" // otherwise the help shows "(default [])"
	flags.BoolVar(&opts.racks, "rack", false, "print several brokers of one rack, to be restarted together")
	flags.StringVarP(&opts.config, "config", "c", "", brokerConfigUsage)
	app.RegisterRemote(flags)
	app.RegisterKubernetes(flags)
	return cmd
}

// runRestart validates the arguments, and prints the next node to restart in the cluster at
// address.
func runRestart(app *cli.App, address string, flags restartFlags) error {
	if !flags.next {
		return cli.UsageError(errors.New("--next is required: kraftctl does not restart nodes itself"),
			"run 'kraftctl restart --next kafka://HOST:PORT' to print the next node to restart")
	}
	if err := source.RejectVolumeAddress(address); err != nil {
		return err
	}
	if !source.IsCluster(address) {
		return source.MismatchError(address, "the address of a running cluster",
			"pass a controller address as kafka://HOST:PORT, or a StatefulSet as k8s://NAMESPACE/NAME")
	}

	restart := &rollingRestart{restartFlags: flags, app: app, address: address, down: map[int32]bool{}}
	return restart.run()
}
