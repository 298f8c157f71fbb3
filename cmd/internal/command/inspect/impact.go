package inspect

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/check/impact"
	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/internal/encode"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/source"
)

// brokerConfigUsage is the help of --config in inspect impact and restart.
const brokerConfigUsage = "read static broker settings, such as min.insync.replicas, from this `source`: " +
	"a server.properties file, or a running broker as kafka://HOST:PORT or k8s://NAMESPACE/NAME"

// impactFlags holds the flags of inspect impact.
type impactFlags struct {
	stateFlags
	config   string   // the file or address with the brokers' static settings
	down     []string // the nodes to treat as stopped, each as ID or rack=NAME
	rolling  bool     // plan a rolling restart
	parallel bool     // restart the brokers of a rack together
}

// newInspectImpact returns the "inspect impact" command.
func newInspectImpact(app *cli.App) *cobra.Command {
	var flags impactFlags
	cmd := &cobra.Command{
		Use:   "impact DIR [CONFIG] (--down NODE... | --rolling)",
		Short: "Predict the impact of stopping nodes, or plan a rolling restart",
		Long: `Predict what would happen if you stopped some nodes. Use this command before maintenance. It does
not stop any node.

With --down, the command reports:
  - whether the controller quorum would keep its majority
  - which partitions would go offline, reject writes with acks=all, or have only one in-sync replica

With --rolling, the command prints the restart order that has the least impact, and what to wait for
between restarts. With --parallel, one step restarts all brokers of a rack at the same time. If that
step would affect availability and a single node is safer, the step restarts only that node.

DIR is a node's log directory, or a running cluster as kafka://HOST:PORT or k8s://NAMESPACE/NAME. If
you pass a directory, prefer the active controller's, which has the most recent metadata. The
prediction holds only for the current state, so run the command again before you stop each node.

CONFIG is a broker's server.properties, which you can also pass with --config. The command needs it
for static settings such as min.insync.replicas, which may not be in the metadata log. Without
CONFIG, the command assumes Kafka's defaults and lists them in the report.

The exit code is 1 if the quorum would lose its majority, or if a partition would go offline, reject
writes or risk losing records.`,
		Example: `  kraftctl inspect impact /var/lib/kafka --down 3
  kraftctl inspect impact /var/lib/kafka --down rack=b -c server.properties
  kraftctl inspect impact /var/lib/kafka --rolling`,
		Args: cobra.RangeArgs(1, 2),
		RunE: func(_ *cobra.Command, args []string) error {
			return runImpact(app, args, &flags)
		},
	}

	flags.registerAt(cmd)
	app.RegisterOutput(cmd)
	cmd.Flags().StringSliceVar(&flags.down, "down", nil,
		"`nodes` to treat as stopped: node IDs, or rack=NAME for all brokers in a rack")
	cmd.Flags().BoolVar(&flags.rolling, "rolling", false, "print the order for a rolling restart of all nodes")
	cmd.Flags().BoolVar(&flags.parallel, "parallel", false,
		"group the brokers of a rack into one step (requires --rolling)")
	cmd.Flags().StringVarP(&flags.config, "config", "c", "", brokerConfigUsage)
	return cmd
}

// runImpact predicts an outage or plans a rolling restart. args are DIR and an optional CONFIG.
func runImpact(app *cli.App, args []string, flags *impactFlags) error {
	hasDown := len(flags.down) > 0
	hasExactlyOneMode := hasDown != flags.rolling
	isParallelMisused := flags.parallel && !flags.rolling
	if !hasExactlyOneMode || isParallelMisused {
		return cli.UsageError(errors.New("specify either --down or --rolling (--parallel requires --rolling)"),
			"for example, pass --down 3 or --down rack=b")
	}

	paths, brokerConfig, err := source.ExtractConfig(args, flags.config)
	if err != nil {
		return err
	}
	if len(paths) > 1 {
		return cli.UsageError(fmt.Errorf("unexpected argument %q: only one metadata log can be analyzed", paths[1]),
			"pass only one log directory; the only other argument allowed is a broker's server.properties")
	}

	path := paths[0]
	return withState(app, path, &flags.stateFlags, func(loader *StateLoader, img *image.Image) error {
		cluster, err := loader.impactCluster(img, brokerConfig)
		if err != nil {
			return err
		}
		if source.IsCluster(path) {
			// The prediction is still useful without the live status.
			live, err := addLiveStatus(app, path, cluster)
			if err != nil {
				loader.Report("note: cannot check whether all nodes are running: %v", err)
			} else if brokerConfig == "" && cluster.LacksMinISR() {
				// If no broker answers, the report states the assumed default.
				values, _ := queryBrokerValues(app, path, img, live.quorum)
				cluster.UseBrokerValues(values)
			}
		}

		switch {
		case flags.parallel:
			return printRestartOrder(app, cluster.Parallel(), impact.ParallelText, path)
		case flags.rolling:
			detail := impact.AllReports
			if app.Output == cli.OutputText {
				detail = impact.LossReports
			}
			return printRestartOrder(app, cluster.Rolling(detail), impact.RollingText, path)
		default:
			return printOutage(app, cluster, flags.down)
		}
	})
}

// printOutage prints the effect of stopping the nodes that the values of --down select.
func printOutage(app *cli.App, cluster *impact.Cluster, selectors []string) error {
	var nodes []int32
	for _, selector := range selectors {
		selected := selectNodes(cluster.State, selector)
		if len(selected) == 0 {
			return cli.UsageError(fmt.Errorf("invalid value %q for --down: no such node or rack", selector),
				"pass node IDs or rack=NAME; run 'kraftctl inspect brokers' to list them")
		}
		nodes = append(nodes, selected...)
	}
	slices.Sort(nodes)

	report := cluster.PredictOutage(slices.Compact(nodes))
	err := app.Print(report, cli.Text(report.Text()))
	return cli.Verdict(err, !report.Loss())
}

// selectNodes returns the node IDs for a selector, which is a node ID or rack=NAME. It
// returns nil if the selector is invalid or the rack has no brokers.
func selectNodes(img *image.Image, selector string) []int32 {
	rack, isRack := strings.CutPrefix(selector, "rack=")
	if !isRack {
		id, err := strconv.ParseInt(selector, 10, 32)
		if err != nil {
			return nil
		}
		return []int32{int32(id)}
	}

	var nodes []int32
	for id, broker := range img.Brokers {
		if broker.Rack.Valid && broker.Rack.String == rack {
			nodes = append(nodes, id)
		}
	}
	return nodes
}

// A restartStep restarts one node or, with --parallel, several brokers of a rack.
type restartStep interface {
	// Loss reports whether the step would affect availability.
	Loss() bool
}

// printRestartOrder prints the steps of a rolling restart of the cluster at dir. describe
// returns their text form. The exit code is 1 if any step would affect availability.
func printRestartOrder[S restartStep](
	app *cli.App, steps []S, describe func([]S, impact.Source) string, dir string,
) error {
	origin := impact.Source{Arguments: app.Opener.Arguments(dir), IsCluster: source.IsCluster(dir)}
	items := encode.Items(func(add func(any)) {
		for _, step := range steps {
			add(step)
		}
	})

	report := encode.Sorted(map[string]any{"version": 1, "steps": items})
	err := app.Print(report, cli.Text(describe(steps, origin)))
	return cli.Verdict(err, !slices.ContainsFunc(steps, S.Loss))
}
