package inspect

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/cmd/internal/output"
	"github.com/kraftctl/kraftctl/cmd/internal/whichkafka"
	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/forecast"
	"github.com/kraftctl/kraftctl/forecast/disks"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// disksOptions holds the flags of inspect disks.
type disksOptions struct {
	configs      []string
	overrides    cli.Overrides
	kafkaVersion string
	metadata     string
}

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

	if len(opts.configs) > 0 {
		cluster.QueryOtherControllers(app)
		cluster.Partial = cluster.Partial || !cluster.HasAllControllers()
	}
	return reportDisks(app, cluster)
}

// collect gathers the facts about the brokers from either their configuration files or dirs.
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

	files, err := app.ReadNodeConfigs(o.configs)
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
				return nil, (&cli.ConfigOptions{File: parsed.Node.File}).UnresolvedError(reference)
			}
		}
		hasBroker = hasBroker || parsed.Node.IsBroker()
		request.Nodes = append(request.Nodes, collect.NodeRequest{Config: collect.Observe(parsed)})
	}
	if !hasBroker {
		return nil, cli.UsageError(fmt.Errorf("%s: process.roles does not include broker", o.configs[0]),
			"only brokers have replicas; pass a broker's configuration file")
	}
	return collect.Collect(request), nil
}

// collectDirectories gathers the facts about brokers whose configuration is not available.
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
		// A directory that is passed twice does not have duplicate replicas.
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

// openCollections returns the collections that the paths refer to, or nil if they are all
// directories on this machine.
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
	case len(failures) > 0 || len(collections) == 0:
		return nil, cli.JoinErrors(failures)
	case len(collections) < len(paths):
		return nil, cli.UsageError(errors.New("cannot inspect both local log directories and collected nodes"),
			"run 'kraftctl collect' on the local directories too, or pass a controller's directory with --metadata")
	case !hasBroker:
		return nil, cli.UsageError(errors.New("none of the collected nodes is a broker"),
			"only brokers have replicas; pass the archive or the ssh:// address of a broker")
	}
	return collections, nil
}

// reportDisks compares the disks with the metadata, and prints the report.
func reportDisks(app *cli.App, cluster *collect.Cluster) error {
	report := forecast.InspectDisks(cluster)
	if report == nil {
		return missingMetadataError(cluster)
	}
	return cli.Verdict(app.Print(report, cli.Text(disksText(app, report))), report.OK())
}

// missingMetadataError explains why no source of cluster metadata could be used.
func missingMetadataError(cluster *collect.Cluster) error {
	err := &cli.ExitError{
		Code: cli.ExitUsage,
		Err:  errors.New("no readable metadata log found in the log directories"),
		Hint: "pass a controller's log directory or kafka://HOST:PORT to --metadata",
	}
	if message := cluster.LiveMetadata.Reason.Message; message != "" {
		err.Details = append(err.Details, "cannot query the controllers: "+message)
	}
	for _, node := range cluster.Nodes {
		if message := node.MetadataLog.Reason.Message; message != "" {
			err.Details = append(err.Details, message)
		}
	}
	return err
}

// maxOfflinePartitions limits the number of offline partitions in the text report.
const maxOfflinePartitions = 20

// orphanDescriptions explains each kind of leftover replica directory, by its name suffix.
var orphanDescriptions = map[string]string{
	"stray": "marked as stray and kept by the broker. The directory may hold the only copy of its records, " +
		"so read docs/runbooks/stray-replicas.md before you delete it or rename it back",
	"delete": "already scheduled for deletion by Kafka; no action is needed",
	"future": "being moved between log directories",
}

// disksText returns the text form of a report.
func disksText(app *cli.App, report *forecast.DiskReport) string {
	var b strings.Builder
	b.WriteString(output.Findings(report.Findings, output.Colored(app.Out, app.LookupEnv)))
	report = text.Escaped(report)

	for _, dir := range report.Directories {
		fmt.Fprintf(&b, "%s: broker %d, %s\n", dir.Directory, dir.NodeID, text.Count(dir.Partitions, "partition"))
		for _, warning := range report.Warnings(dir) {
			fmt.Fprintf(&b, "  %s\n", warning)
		}
		if len(dir.Missing) > 0 {
			fmt.Fprintf(&b, "  Assigned replicas that are missing from disk: %s. At startup, the broker will fetch "+
				"each replica from the partition's leader, if there is one.\n", text.JoinFirstTen(dir.Missing))
		}
		for _, orphan := range dir.Orphans {
			mebibytes := float64(orphan.Bytes) / (1 << 20)
			fmt.Fprintf(&b, "  directory %s (%.1f MiB): %s\n", orphan.Name, mebibytes, orphanDescriptions[orphan.Kind])
		}
	}

	for i, partition := range report.Offline {
		if i == maxOfflinePartitions {
			fmt.Fprintf(&b, "... and %d more offline partitions; use --output json to list all\n",
				len(report.Offline)-i)
			break
		}
		replicas := strings.Join(text.Strings(partition.Replicas), ", ")
		fmt.Fprintf(&b, "Partition %s is offline and is waiting for %s to return. Replicas in the inspected "+
			"directories, most up to date first: %s.\n",
			partition.Partition, text.Nodes("broker", partition.InSync), replicas)
	}

	if report.OK() {
		b.WriteString("All log directories match the cluster metadata.\n")
	}
	for _, skipped := range report.NotChecked {
		fmt.Fprintf(&b, "not checked: %s\n  reason: %s\n", skipped.What, skipped.Because)
	}
	return b.String()
}
