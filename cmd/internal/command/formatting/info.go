package formatting

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/access/source"
	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/format"
	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/metaprops"
)

// infoJSON is the JSON report of the info command.
type infoJSON struct {
	Version      int                 `json:"version"`
	KafkaVersion string              `json:"kafkaVersion"`
	NodeID       int32               `json:"nodeId"`
	Directories  []infoDirectoryJSON `json:"directories"`
	Problems     []string            `json:"problems"` // as reported by kafka-storage info
	Warnings     []string            `json:"warnings"` // further reasons why the node would not start
}

// infoDirectoryJSON describes one log directory and its meta.properties.
type infoDirectoryJSON struct {
	Path        string                `json:"directory"`
	State       format.DirectoryState `json:"state"`
	Reason      string                `json:"reason,omitempty"` // why the directory is not formatted
	Format      *int                  `json:"metaPropertiesVersion,omitempty"`
	ClusterID   *string               `json:"clusterId,omitempty"`
	NodeID      *int32                `json:"nodeId,omitempty"`
	DirectoryID string                `json:"directoryId,omitempty"`
}

// NewInfo returns the info command.
func NewInfo(app *cli.App) *cobra.Command {
	opts := &cli.ConfigOptions{}
	var paths []string // the arguments and the value of --config
	cmd := &cobra.Command{
		Use:   "info FILE|DIR...",
		Short: "Show which cluster and node a log directory belongs to",
		Long: `Show the cluster ID and node ID of a node's log directories, and report any problems. Use this
command to check whether a node is formatted.

Pass a node's configuration file (FILE) to check all of its log directories, or pass log
directories (DIR). DIR can also be an archive, or ssh://HOST/PATH (see 'kraftctl help ssh').
Each DIR is checked alone, because only FILE shows which directories belong together.

With FILE, the standard output is the same as that of 'kafka-storage info'. kraftctl also detects
additional problems, such as a mismatched node ID, and prints them as warnings on standard error.

The command does not check the metadata log for corruption. To do that, run 'kraftctl inspect verify'.

Exit codes:
  0  all directories are formatted
  1  a directory is missing, unformatted or inconsistent
  2  invalid configuration, or DIR has no log directory
  4  a file could not be read`,
		Example: `  kraftctl info /etc/kafka/server.properties
  kraftctl info /var/lib/kafka
  kraftctl info server.properties --output json | jq -r '.directories[].clusterId'`,
		RunE: func(_ *cobra.Command, args []string) error {
			if len(paths) > 1 {
				_, logs, err := app.Opener.OpenLogs(paths, source.AllLogDirs)
				if err != nil {
					return err
				}
				return printLogDirs(app, logs)
			}

			// A directory or an archive has no configuration to compare it with.
			logs, err := app.Opener.OpenLogDirs(opts.File)
			if err != nil {
				return err
			}
			if len(logs) > 0 {
				return printLogDirs(app, logs)
			}

			detected, err := opts.Version(app)
			if err != nil {
				return err
			}
			app.NoteAssumedVersion(detected)
			node, err := opts.Node(app, detected.Release)
			if err != nil {
				return err
			}
			return runInfo(app, node)
		},
	}
	opts.Register(cmd)
	cmd.Args = cobra.ArbitraryArgs
	cmd.PreRunE = func(cmd *cobra.Command, args []string) error {
		if opts.File != "" {
			args = append([]string{opts.File}, args...)
		}
		paths = args
		if !cmd.Flags().Changed("set") { // an override can move the log directories
			paths = app.Opener.WithoutRepeatedNodes(args)
		}

		// The report on a configuration has another format.
		_, configs := source.SplitNodeConfigs(paths)
		switch {
		case len(paths) == 0:
			return nil // cobra reports the missing flag
		case len(configs) > 1:
			return source.MultipleConfigsError(configs)
		case len(configs) == 1 && len(paths) > 1:
			return cli.UsageError(fmt.Errorf("cannot combine %s with other paths", configs[0]),
				"pass either one configuration file or log directories")
		}
		return cmd.Flags().Set("config", paths[0])
	}
	app.RegisterOutput(cmd)
	app.RegisterHosts(cmd.Flags())
	return cmd
}

// runInfo reports on the log directories of node. The exit code is 1 if one of them is not formatted
// for the node, or if kafka-storage info would report a problem.
func runInfo(app *cli.App, node *config.Node) error {
	dirs := format.StorageOf(node).Assess()

	// kafka-storage would misreport such a directory as not formatted.
	if err := permissionError(dirs); err != nil {
		return err
	}

	hasRoles := node.Roles != config.Roles{}
	info, err := metaprops.Inspect(node.Disk, node.Release, hasRoles, node.Directories())
	if err != nil {
		return err
	}
	warnings := append(unreportedProblems(dirs, info), encodingFaults(dirs)...)
	if err := format.CheckMigrated(node); err != nil {
		warnings = append(warnings, err.Error()+". See 'kraftctl help migrate'.")
	}

	report := infoJSON{
		Version:      1,
		KafkaVersion: node.Release.String(),
		NodeID:       node.NodeID,
		Directories:  []infoDirectoryJSON{},
		Problems:     append([]string{}, info.Problems...),
		Warnings:     append([]string{}, warnings...),
	}
	for _, dir := range dirs {
		report.Directories = append(report.Directories, newInfoDirectoryJSON(dir))
	}

	// The JSON report includes the warnings, so they are printed only with the text output.
	err = app.Print(report, func(out io.Writer) error {
		warn(app, warnings...)
		_, err := fmt.Fprint(out, text.Escaped(info).Text())
		return err
	})
	return cli.Verdict(err, areFormatted(dirs) && len(info.Problems) == 0)
}

// areFormatted reports whether all directories are formatted.
func areFormatted(dirs []format.Directory) bool {
	return !slices.ContainsFunc(dirs, func(dir format.Directory) bool { return dir.State != format.StateFormatted })
}

// permissionError returns an error if this user may not read one of the meta.properties files.
func permissionError(dirs []format.Directory) error {
	for _, dir := range dirs {
		if errors.Is(dir.Stored.Err, fs.ErrPermission) {
			return &cli.ExitError{Code: cli.ExitFailure, Err: dir.Stored.Err}
		}
	}
	return nil
}

// unreportedProblems describes the directories that are not formatted for the node, unless
// kafka-storage info already reports a problem.
func unreportedProblems(dirs []format.Directory, info *metaprops.Info) []string {
	if len(info.Problems) > 0 {
		return nil
	}

	var problems []string
	for _, dir := range dirs {
		if err := dir.Err(); err != nil {
			problems = append(problems, err.Error())
		}
	}
	return slices.Compact(problems) // both directories of an overlap have the same error
}

// newInfoDirectoryJSON describes dir. It omits the IDs that meta.properties does not have.
func newInfoDirectoryJSON(dir format.Directory) infoDirectoryJSON {
	report := infoDirectoryJSON{Path: dir.Path, State: dir.State}
	if dir.State != format.StateFormatted {
		report.Reason = dir.Reason
	}
	if dir.Stored.State == metaprops.Formatted {
		properties := dir.Stored.Properties
		report.Format = &properties.Version
		if !properties.NoClusterID {
			report.ClusterID = &properties.ClusterID
		}
		if !properties.NoNodeID {
			report.NodeID = &properties.NodeID
		}
		report.DirectoryID = properties.Directory()
	}
	return report
}

// encodingFaults describes each meta.properties that Kafka misreads, for which kafka-storage shows only
// the consequence.
func encodingFaults(dirs []format.Directory) []string {
	var faults []string
	for _, dir := range dirs {
		fault := dir.Stored.Properties.EncodingFault
		if cause, found := errors.AsType[java.EncodingFault](dir.Stored.Err); found {
			fault = cause.Error()
		}
		if fault != "" {
			faults = append(faults, metaprops.FileIn(dir.Path)+": "+fault)
		}
	}
	return faults
}
