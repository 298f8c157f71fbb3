package rescue

import (
	"errors"
	"slices"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/rescue/recovery"
	"github.com/kraftctl/kraftctl/source"
)

// rebuildFlags holds the flags of recover that rebuild the metadata from the brokers' topic
// data, for a cluster of which no metadata log survived.
type rebuildFlags struct {
	withoutMetadata bool
	releaseVersion  string // sets the feature levels; empty to read bootstrap.checkpoint
}

// register defines the flags on cmd, which must already have its other flags.
func (r *rebuildFlags) register(cmd *cobra.Command) {
	cmd.Flags().BoolVar(&r.withoutMetadata, "without-metadata", false,
		"rebuild the metadata from the brokers' topic data; use only if no metadata log or backup survives")
	cmd.Flags().StringVar(&r.releaseVersion, "release-version", "",
		"Kafka `version` that sets the feature levels for --without-metadata (default: from bootstrap.checkpoint)")
	cmd.MarkFlagsMutuallyExclusive("without-metadata", "cluster-id")
	cmd.MarkFlagsMutuallyExclusive("without-metadata", "new-cluster-id")
	cmd.MarkFlagsMutuallyExclusive("without-metadata", "copy")
}

// openLogs opens the metadata logs in paths. With --without-metadata, it also opens log
// directories that have none, because they can have a bootstrap.checkpoint.
func (r *rebuildFlags) openLogs(app *cli.App, paths []string) (*source.Targets, []*metalog.Log, error) {
	if r.withoutMetadata {
		return app.Opener.OpenLogs(paths, source.AllLogDirs)
	}
	if r.releaseVersion != "" {
		return nil, nil, cli.UsageError(errors.New("--release-version requires --without-metadata"),
			"remove --release-version; the surviving metadata log contains the feature levels")
	}

	targets, logs, err := app.Opener.OpenLogs(paths, source.OneLogPerNode)
	if err == nil && len(logs) > 0 {
		return targets, logs, nil
	}

	// No metadata log could be opened. If all paths are valid log directories without any
	// metadata records, report that instead of the error about one path.
	_, dirs, dirsErr := app.Opener.OpenLogs(paths, source.AllLogDirs)
	hasRecords := func(log *metalog.Log) bool { return len(log.Segments)+len(log.Snapshots) > 0 }
	if dirsErr == nil && !slices.ContainsFunc(dirs, hasRecords) {
		return nil, nil, recovery.NoMetadataError()
	}
	return nil, nil, err
}

// newPlan creates the plan from the logs that openLogs returned.
func (r *rebuildFlags) newPlan(logs []*copies.Copy, opts recovery.Options) (*recovery.Plan, error) {
	if r.withoutMetadata {
		return recovery.NewPlanWithoutMetadata(logs, opts, r.releaseVersion)
	}
	return recovery.NewPlan(logs, opts)
}
