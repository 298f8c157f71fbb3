package inspection

import (
	"cmp"
	"fmt"
	"io/fs"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/access/source"
	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/inspect/distribution"
	"github.com/kraftctl/kraftctl/inspect/load"
	"github.com/kraftctl/kraftctl/inspect/verify"
	"github.com/kraftctl/kraftctl/kraft/datadir"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// newInspectVerify returns the "inspect verify" command.
func newInspectVerify(app *cli.App) *cobra.Command {
	var quiet bool
	cmd := &cobra.Command{
		Use:     "verify PATH...",
		Aliases: []string{"fsck"},
		Short:   "Check metadata logs and snapshots for corruption",
		Long: `Check a node's metadata log for corruption. PATH is a log directory, a segment or snapshot file, or
an archive.

The command checks every batch, record, index and snapshot, as well as related files such as
meta.properties and quorum-state. It also replays a whole log, to find inconsistent records and
snapshots. For each problem, the report shows which data is lost and what Kafka will do at startup.
Unless Kafka skips or repairs the damage, the report ends with the 'kraftctl doctor' command that
prints the fix.

The exit code is 0 if all files are valid, and 1 if a file is corrupt or a log is inconsistent.
Otherwise, it is 2 if a node has replicas, but no argument has a metadata log. A batch beyond
kraftctl's size limits causes exit code 4.`,
		Example: `  kraftctl inspect verify /var/lib/kafka
  kraftctl inspect verify backup.tar.gz --output json`,
		Args: cobra.MinimumNArgs(1),
		RunE: func(_ *cobra.Command, args []string) error {
			return runVerify(app, args, quiet)
		},
	}
	app.RegisterOutput(cmd)
	cmd.Flags().BoolVarP(&quiet, "quiet", "q", false, "list only files with problems, and hide progress")
	app.Declare(cmd, source.NeedsAllCopies)
	return cmd
}

// runVerify checks the files at paths and prints the report. The exit code is 1 if a file is
// corrupt, or if a log is inconsistent. quiet omits the valid files, and hides the progress.
func runVerify(app *cli.App, paths []string, quiet bool) error {
	targets, err := app.Opener.OpenTargets(paths, source.MetadataAndTopics)
	if err != nil {
		return err
	}
	if quiet {
		app.Progress.Stop()
	}

	report := verify.NewReport()
	allLogs := targets.EnclosingLogs()
	for _, target := range targets.List {
		if target.File != "" {
			result, err := verify.SingleFile(target.Src.FS, target.File, target.Src.Path(target.File))
			if err != nil {
				return err
			}
			load.Describe(result)
			report.Add(result)
		}
		for _, log := range target.Logs {
			result := load.Verify(log)
			if err := result.LimitError(); err != nil {
				return err
			}
			report.Add(result)
			report.Replay(log)
		}
	}

	isHealthy := report.Valid
	// The search for another distribution reads the logs again, so it needs a reason.
	var unsupported error
	if !isHealthy || report.Extensions().Has(metalog.DistributionFeature) {
		unsupported = distribution.CheckLogs(allLogs...)
	}
	if unsupported != nil {
		report.KeepOnlyBatchProblems()
	}

	output := report.Text(quiet)
	if !isHealthy && unsupported == nil && slices.ContainsFunc(allLogs, needsRepair) {
		output += suggestDoctor(app, paths, targets.List)
	}
	err = app.Print(report, cli.Text(output))
	return cmp.Or(cli.Verdict(cmp.Or(err, unsupported), isHealthy), requireMetadataLog(targets.List))
}

// requireMetadataLog returns an error if a target has the replicas of a node, but none has metadata
// records. The remaining files say nothing about the log that the command is meant to verify.
func requireMetadataLog(targets []source.Target) error {
	var withReplicas string
	for _, target := range targets {
		for _, log := range target.Logs {
			if log.IsTopic {
				continue
			}
			if mayHaveRecords(log) {
				return nil
			}
			if withReplicas == "" && hasReplicas(log) {
				withReplicas = log.LogDir().Path
			}
		}
	}
	if withReplicas == "" {
		return nil
	}
	return cli.UsageError(fmt.Errorf("%s has replicas, but no metadata log with records was found", withReplicas),
		"check that the node's metadata.log.dir (by default the first entry of log.dirs) is mounted and was "+
			"passed; if "+metalog.PartitionDir+" is missing there, run 'kraftctl doctor' on the node's "+
			"configuration file before you start the node")
}

// mayHaveRecords reports whether log has records or cannot be read. The report already has the read error.
func mayHaveRecords(log *metalog.Log) bool {
	end, err := log.End()
	return err != nil || end.Offset > 0
}

// hasReplicas reports whether the log directory of log has the directory of a topic's partition.
func hasReplicas(log *metalog.Log) bool {
	entries, _ := log.LogDir().Entries() // only evidence counts
	return slices.ContainsFunc(entries, func(entry fs.DirEntry) bool {
		_, isPartition := datadir.ParsePartitionDirectory(entry.Name())
		return isPartition && entry.IsDir() && !strings.HasPrefix(entry.Name(), metalog.PartitionDir)
	})
}
