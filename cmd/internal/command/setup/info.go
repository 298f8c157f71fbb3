package setup

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"slices"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/cmd/internal/command/inspect"
	"github.com/kraftctl/kraftctl/format"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/metaprops"
)

type infoJSON struct {
	Version      int                 `json:"version"`
	KafkaVersion string              `json:"kafkaVersion"`
	NodeID       int32               `json:"nodeId"`
	Directories  []infoDirectoryJSON `json:"directories"`
	Problems     []string            `json:"problems"` // what Kafka's tool reports
	Warnings     []string            `json:"warnings"` // what it does not report although the node would not start
}

type infoDirectoryJSON struct {
	Path        string  `json:"directory"`
	State       string  `json:"state"`
	Reason      string  `json:"reason,omitempty"` // says why a directory is unreadable
	Format      *int    `json:"metaPropertiesVersion,omitempty"`
	ClusterID   *string `json:"clusterId,omitempty"`
	NodeID      *int32  `json:"nodeId,omitempty"`
	DirectoryID string  `json:"directoryId,omitempty"`
}

// NewInfo builds the command info.
func NewInfo(app *cli.App) *cobra.Command {
	o := &cli.ConfigOptions{}
	cmd := &cobra.Command{
		Use:   "info FILE|DIR",
		Short: "Show which cluster and node a log directory belongs to",
		Long: `Show the cluster ID and node ID of a node's log directories, and report any problems. Use this
command to check whether a node is formatted.

Pass a node's configuration file (FILE) to check all of its log directories, or pass one log
directory (DIR).

With FILE, the standard output is the same as that of 'kafka-storage info'. kraftctl also detects
additional problems, such as a mismatched node ID, and prints them as warnings on standard error.

Exit codes:
  0  all directories are formatted
  1  a directory is missing, unformatted or inconsistent
  2  invalid configuration
  4  a file could not be read`,
		Example: `  kraftctl info /etc/kafka/server.properties
  kraftctl info /var/lib/kafka
  kraftctl info server.properties --output json | jq -r '.directories[].clusterId'`,
		RunE: func(_ *cobra.Command, args []string) error {
			if _, err := os.Stat(o.File); err == nil && !cli.IsConfig(o.File) {
				return inspect.LogDirs(app, []string{o.File})
			}
			r, err := app.OrNewest(which(app, o))
			if err != nil {
				return err
			}
			node, err := o.Node(app, r)
			if err != nil {
				return err
			}
			return runInfo(app, node)
		},
	}
	o.Register(cmd)
	app.RegisterOutput(cmd)
	return cmd
}

func runInfo(app *cli.App, node *config.Node) error {
	dirs := node.Directories()
	ensemble := metaprops.Load(node.Disk, dirs)
	for _, dir := range ensemble {
		// To Kafka's tool such a directory is not formatted.
		if errors.Is(dir.Err, fs.ErrPermission) {
			return &cli.ExitError{Code: cli.ExitFailure, Err: dir.Err}
		}
	}
	info, err := metaprops.Inspect(node.Disk, node.Release, node.Roles != config.Roles{}, dirs)
	if err != nil {
		return err
	}
	warnings := unreported(node, ensemble, info)
	report := infoJSON{
		Version: 1, KafkaVersion: node.Release.String(), NodeID: node.NodeID, Directories: []infoDirectoryJSON{},
		Problems: append([]string{}, info.Problems...), Warnings: append([]string{}, warnings...),
	}
	for _, dir := range ensemble {
		report.Directories = append(report.Directories, infoDirectory(dir))
	}
	err = app.Print(report, func(out io.Writer) error {
		warn(app, warnings)
		_, err := fmt.Fprint(out, text.Escaped(info).Text())
		return err
	})
	return cli.Verdict(err, len(info.Problems) == 0)
}

// unreported returns what would keep the node from starting and is no problem to Kafka's info.
func unreported(node *config.Node, ensemble metaprops.Ensemble, info *metaprops.Info) []string {
	first := slices.IndexFunc(ensemble, func(dir metaprops.Directory) bool { return dir.State == metaprops.Formatted })
	if len(info.Problems) > 0 || first < 0 {
		return nil
	}
	if err := ensemble.Verify(ensemble[first].Properties.ClusterID, node.NodeID); err != nil {
		return []string{err.Error() + "; the node will fail to start"}
	}
	return nil
}

func infoDirectory(dir metaprops.Directory) infoDirectoryJSON {
	report := infoDirectoryJSON{Path: dir.Path, State: dir.State.String()}
	p := dir.Properties
	switch dir.State {
	case metaprops.Unreadable:
		report.Reason = dir.Err.Error()
	case metaprops.Formatted:
		report.Format = &p.Version
		if !p.NoClusterID {
			report.ClusterID = &p.ClusterID
		}
		if !p.NoNodeID {
			report.NodeID = &p.NodeID
		}
		report.DirectoryID = p.Directory()
	}
	return report
}

// Lookup is a command that prints what a Kafka release has, with the flags that kafka-storage has for it.
type Lookup struct {
	*cobra.Command
	// Look answers as a report and as Kafka's lines. With an error, the lines are those of the arguments before the bad one.
	Look func(release.Release) (report any, lines []string, err error)
}

// native completes it as a command of kraftctl.
func (l Lookup) native(app *cli.App, long, example string) *cobra.Command {
	cmd := l.Command
	var kafkaVersion string
	cmd.Annotations = map[string]string{"rare": "true"} // the first help screen leaves it out
	cmd.Long, cmd.Example, cmd.Args = long, example, cobra.NoArgs
	cmd.RunE = func(*cobra.Command, []string) error {
		r, err := app.KafkaRelease(kafkaVersion)
		if err != nil {
			return err
		}
		report, lines, err := l.Look(r)
		if err != nil {
			return err
		}
		return app.Print(report, cli.Lines(lines))
	}
	cli.RegisterKafkaVersion(cmd, &kafkaVersion)
	app.RegisterOutput(cmd)
	return cmd
}

// NewVersionMapping builds the command version-mapping.
func NewVersionMapping(app *cli.App) *cobra.Command {
	return VersionMapping().native(app, `Print the metadata.version and feature levels that a new cluster gets when you format it with a
given --release-version.

--release-version is the value to look up. --kafka-version is the Kafka version that you run, which
determines the metadata versions and features that are available.`,
		`  kraftctl version-mapping
  kraftctl version-mapping --release-version 4.0 --kafka-version 4.1
  kraftctl version-mapping -r 3.9 --output json`)
}

// VersionMapping looks up the levels of a release.
func VersionMapping() Lookup {
	var version *string
	cmd := &cobra.Command{Use: "version-mapping", Short: "Print the default metadata.version and feature levels of a Kafka version"}
	cmd.Flags().VarP(cli.Optional(&version), "release-version", "r",
		"Kafka `version` or metadata.version to look up (default: the latest stable version)")
	return Lookup{cmd, func(r release.Release) (any, []string, error) {
		mapping, err := format.VersionMapping(r, version)
		if err != nil {
			return nil, nil, err
		}
		return struct {
			Version      int    `json:"version"`
			KafkaVersion string `json:"kafkaVersion"`
			*format.Mapping
		}{1, r.String(), mapping}, mapping.Lines(), nil
	}}
}

// NewFeatureDependencies builds the command feature-dependencies.
func NewFeatureDependencies(app *cli.App) *cobra.Command {
	return FeatureDependencies().native(app, `Print the minimum metadata.version that a feature level requires. Use this command before you
enable a feature, to see whether you must upgrade metadata.version first.`,
		`  kraftctl feature-dependencies -f eligible.leader.replicas.version=1
  kraftctl feature-dependencies -f group.version=1 -f metadata.version=25 --kafka-version 4.0`)
}

// FeatureDependencies looks up what levels depend on.
func FeatureDependencies() Lookup {
	var features []string
	cmd := &cobra.Command{Use: "feature-dependencies -f NAME=LEVEL", Short: "Print the metadata.version that a feature level requires"}
	cmd.Flags().StringArrayVarP(&features, "feature", "f", nil, "feature level to look up, as `NAME=LEVEL` (repeatable)")
	_ = cmd.MarkFlagRequired("feature") // the flag is there
	return Lookup{cmd, func(r release.Release) (any, []string, error) {
		report := struct {
			Version      int                  `json:"version"`
			KafkaVersion string               `json:"kafkaVersion"`
			Features     []*format.Dependency `json:"features"`
		}{Version: 1, KafkaVersion: r.String()}
		var lines []string
		for _, feature := range features {
			dependency, err := format.Dependencies(r, feature)
			if err != nil {
				return nil, lines, err
			}
			report.Features, lines = append(report.Features, dependency), append(lines, dependency.Lines()...)
		}
		return report, lines, nil
	}}
}

// NewRandomUUID builds the command random-uuid.
func NewRandomUUID(app *cli.App) *cobra.Command {
	var count int
	cmd := &cobra.Command{
		Use:     "random-uuid",
		Aliases: []string{"uuid"},
		Short:   "Generate a random cluster ID or directory ID",
		Long: `Generate random IDs in Kafka's UUID format (22 base64url characters).

To create a cluster, generate one ID and pass it to 'kraftctl format --cluster-id' on every node.
You can also use generated IDs as the directory IDs in --initial-controllers.`,
		Example: `  kraftctl random-uuid
  kraftctl random-uuid -n 3`,
		Args: cobra.NoArgs,
		RunE: func(*cobra.Command, []string) error {
			if count < 1 {
				return cli.UsageError(fmt.Errorf("invalid value %d for --count: must be at least 1", count), "")
			}
			return printIDs(app, count)
		},
	}
	cmd.Flags().IntVarP(&count, "count", "n", 1, "number of IDs to print, one per line")
	return cmd
}

// printIDs prints random IDs, one a line.
func printIDs(app *cli.App, count int) error {
	for range count {
		id, err := clusterid.New(app.Rand)
		if err != nil {
			return err
		}
		if _, err := fmt.Fprintln(app.Out, id); err != nil {
			return err
		}
	}
	return nil
}
