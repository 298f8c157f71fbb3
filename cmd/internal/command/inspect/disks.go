package inspect

import (
	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/source"
)

// disksOptions holds the flags and arguments of inspect disks.
type disksOptions struct {
	dirs         []string      // log directories, archives, or paths on other machines
	configs      []string      // the brokers' configuration files
	overrides    cli.Overrides // --set
	kafkaVersion string        // empty to detect the version
	metadata     string        // the path or address of the cluster metadata; may be empty
}

// newInspectDisks returns the "inspect disks" command.
func newInspectDisks(app *cli.App) *cobra.Command {
	var opts disksOptions
	cmd := &cobra.Command{
		Use:   "disks DIR... | -c FILE...",
		Short: "Compare the replicas in broker log directories with the cluster metadata",
		Long: `Compare the replicas in broker log directories with the cluster metadata. Use this command before
you start a broker on those directories. It runs the same disk checks as 'kraftctl preflight' and
'kraftctl ensure', and also lists:
  - replicas that the broker would mark as stray or replace with empty replicas
  - replicas that the metadata assigns to the broker but that are missing on disk
  - leftover replica directories (*-stray, *-delete and *-future) and their size
  - the most up-to-date replica of each offline partition

Pass a broker's configuration file with -c to inspect all of its log directories. If you do not
have the file, pass each log directory as DIR. You can inspect several brokers at once, but you
cannot combine -c and DIR. The command is read-only, so the brokers can be running.

For brokers on other machines, DIR can be an archive from 'kraftctl collect', or ssh://HOST/PATH
(see 'kraftctl help ssh').

The cluster metadata comes from the first of these sources that is available:
  1. --metadata (a controller's log directory or kafka://HOST:PORT), or --bootstrap-controller
  2. with -c, the controllers that the configuration file names
  3. the most up-to-date metadata log of the nodes that you passed. A broker's own metadata log is
     stale if the broker has been down for a long time. If you pass archives or ssh:// addresses,
     you can include those of the controllers.

The exit code is 1 if a problem was found, or if the disks differ from the metadata.`,
		Example: `  kraftctl inspect disks -c /etc/kafka/server.properties
  kraftctl inspect disks /var/lib/kafka/data
  kraftctl inspect disks /mnt/disk1 /mnt/disk2 --metadata kafka://controller1:9093`,
		RunE: func(_ *cobra.Command, args []string) error {
			opts.addArguments(args)
			return runInspectDisks(app, &opts)
		},
	}
	cmd.Flags().StringArrayVarP(&opts.configs, "config", "c", nil,
		"inspect the log directories in this server.properties `file` (repeatable)")
	cmd.Flags().StringVar(&opts.metadata, "metadata", "",
		"read the cluster metadata from this `source`: a controller's log directory or kafka://HOST:PORT")
	opts.overrides.Register(cmd)
	cli.RegisterKafkaVersion(cmd, &opts.kafkaVersion)
	app.RegisterOutput(cmd)
	return cmd
}

// addArguments sorts the arguments into the metadata source, configuration files and dirs.
func (o *disksOptions) addArguments(args []string) {
	for _, arg := range args {
		switch {
		case source.IsCluster(arg) && o.metadata == "":
			// The value of --bootstrap-controller also arrives as an argument.
			o.metadata = arg
		case source.IsTextFile(arg):
			o.configs = append(o.configs, arg)
		default:
			o.dirs = append(o.dirs, arg)
		}
	}
}

// runInspectDisks reads the disks, compares them with the best available source of cluster
// metadata, and prints the report.
func runInspectDisks(app *cli.App, opts *disksOptions) error {
	cluster, err := opts.readDisks(app)
	if err != nil {
		return err
	}

	if opts.metadata != "" {
		return withState(app, opts.metadata, &stateFlags{}, func(_ *StateLoader, state *image.Image) error {
			cluster.LiveMetadata = collect.Observe(&collect.Metadata{Image: state})
			return reportDisks(app, cluster)
		})
	}

	// Only a configuration file can tell where the controllers are.
	if len(opts.configs) > 0 {
		cluster.QueryOtherControllers(app)
		if !cluster.HasAllControllers() {
			cluster.Partial = true
		}
	}
	return reportDisks(app, cluster)
}
