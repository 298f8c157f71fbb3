package inspect

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/cmd/internal/whichkafka"
	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/forecast"
	"github.com/kraftctl/kraftctl/forecast/disks"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// disksOptions holds the flags of inspect disks.
type disksOptions struct {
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
have the file, pass each log directory as DIR. In both cases, you can inspect several brokers at
once. The command is read-only, so the brokers can be running.

For brokers on other machines, pass archives from 'kraftctl collect', or ssh://HOST/PATH (see
'kraftctl help ssh'). Add the controllers in the same way to compare with their metadata.

The cluster metadata comes from the first of these sources that is available:
  1. the controller's log directory or the address that you pass with --metadata
  2. with -c, the controllers that the configuration file names
  3. the most up-to-date metadata log in the inspected directories, which is stale if the broker
     has been down for a long time

The exit code is 1 if a problem was found, or if the disks differ from the metadata.`,
		Example: `  kraftctl inspect disks -c /etc/kafka/server.properties
  kraftctl inspect disks /var/lib/kafka/data
  kraftctl inspect disks /mnt/disk1 /mnt/disk2 --metadata kafka://controller1:9093`,
		RunE: func(_ *cobra.Command, args []string) error {
			var dirs []string
			for _, arg := range args {
				switch {
				case cli.IsCluster(arg) && opts.metadata == "":
					// The value of --bootstrap-controller also arrives as an argument.
					opts.metadata = arg
				case cli.IsConfig(arg):
					opts.configs = append(opts.configs, arg)
				default:
					dirs = append(dirs, arg)
				}
			}
			return runInspectDisks(app, &opts, dirs)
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

// runInspectDisks reads the disks, compares them with the best available source of cluster
// metadata, and prints the report.
func runInspectDisks(app *cli.App, opts *disksOptions, dirs []string) error {
	cluster, err := opts.collect(app, dirs)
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

// collect reads the brokers' disks, which are named either by the configuration files or by dirs.
func (o *disksOptions) collect(app *cli.App, dirs []string) (*collect.Cluster, error) {
	switch {
	case len(dirs) == 0 && len(o.configs) == 0:
		return nil, cli.UsageError(errors.New("missing configuration file or log directory"),
			"pass a broker's configuration file with -c, or its log directories as arguments")
	case len(dirs) > 0 && len(o.configs) > 0:
		return nil, cli.UsageError(errors.New("cannot inspect both configuration files and log directories"),
			"pass only one of the two; to change a file's log directories, pass --set log.dirs=DIR")
	}

	detected, err := app.DetectKafkaVersion(whichkafka.Sources{Flag: o.kafkaVersion, Paths: o.configs})
	if err != nil {
		return nil, err
	}
	overrides, err := o.overrides.Properties()
	if err != nil {
		return nil, err
	}
	if len(dirs) > 0 {
		return collectDirectories(app, dirs, detected, overrides)
	}
	return collectConfigured(app, o.configs, detected, overrides)
}

// collectConfigured reads the log directories that are named in the configuration files.
func collectConfigured(
	app *cli.App, configs []string, detected whichkafka.Result, overrides []config.Property,
) (*collect.Cluster, error) {
	files, err := app.ReadNodeConfigs(configs)
	if err != nil {
		return nil, err
	}
	request := collect.Request{
		Kinds:   forecast.Needs(forecast.Disks),
		Version: cli.VersionFact(detected, files, overrides),
	}
	hasBroker := false
	for _, file := range files {
		parsed := file.Parse(request.Version.Value, overrides)
		for _, reference := range parsed.Unresolved {
			if slices.Contains(cli.LocationKeys, reference.Key) {
				options := cli.ConfigOptions{File: parsed.Node.File}
				return nil, options.UnresolvedError(reference)
			}
		}
		hasBroker = hasBroker || parsed.Node.IsBroker()
		request.Nodes = append(request.Nodes, collect.NodeRequest{Config: collect.Observe(parsed)})
	}
	if !hasBroker {
		return nil, cli.UsageError(fmt.Errorf("%s: process.roles does not include broker", configs[0]),
			"only brokers have replicas; pass a broker's configuration file")
	}
	return collect.Collect(request), nil
}

// collectDirectories reads brokers whose configuration files are not available. The paths are
// either all log directories, or all archives of "kraftctl collect" and other machines.
func collectDirectories(
	app *cli.App, paths []string, detected whichkafka.Result, overrides []config.Property,
) (*collect.Cluster, error) {
	for _, override := range overrides {
		if override.Key == "process.roles" || slices.Contains(cli.LocationKeys, override.Key) {
			return nil, cli.UsageError(fmt.Errorf("--set %s requires a configuration file", override.Key),
				"pass the broker's configuration file with -c instead of its log directories")
		}
	}

	collections, err := openCollections(app, paths)
	if err != nil {
		return nil, err
	}
	if len(collections) > 0 {
		return cli.CombineCollections(collections, detected, overrides), nil
	}

	var dirs []*collect.Directory
	for _, path := range paths {
		// Skip a directory that is passed twice, or its replicas would look like duplicates.
		isSame := func(dir *collect.Directory) bool { return fsx.Same(fsx.OS{}, dir.Path, path) }
		if slices.ContainsFunc(dirs, isSame) {
			continue
		}

		const withReplicas = true
		dir := collect.ReadDirectory(fsx.OS{}, filepath.ToSlash(path), withReplicas)
		if err := disks.CheckComparable(dir); err != nil {
			return nil, err
		}
		dirs = append(dirs, dir)
	}
	return collect.FromDirectories(dirs, cli.VersionFact(detected, nil, nil), overrides), nil
}

// openCollections opens paths that are archives of "kraftctl collect" or are on other machines.
// It returns nil if all paths are directories on this machine.
func openCollections(app *cli.App, paths []string) ([]*cli.Target, error) {
	if err := app.FetchHosts(paths); err != nil {
		return nil, err
	}

	var collections []*cli.Target
	var failures []error
	hasBroker := false
	for _, path := range paths {
		target, err := cli.OpenCollection(app, path)
		if err != nil {
			failures = append(failures, err)
		}
		if target != nil {
			collections = append(collections, target)
			hasBroker = hasBroker || len(target.Collection.Node.BrokerDirectories()) > 0
		}
	}

	switch {
	case len(failures) > 0:
		return nil, cli.JoinErrors(failures)
	case len(collections) == 0:
		return nil, nil
	case len(collections) < len(paths):
		return nil, cli.UsageError(errors.New("cannot inspect both local log directories and collected nodes"),
			"run 'kraftctl collect' on the local directories too, or pass a controller's directory with --metadata")
	case !hasBroker:
		return nil, cli.UsageError(errors.New("none of the collected nodes is a broker"),
			"only brokers have replicas; pass the archive or the ssh:// address of a broker")
	}
	return collections, nil
}
