package inspect

import (
	"slices"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/inspect/verify"
)

func newInspectVerify(app *cli.App) *cobra.Command {
	var quiet, replay bool
	cmd := &cobra.Command{
		Use:     "verify PATH...",
		Aliases: []string{"check", "fsck"},
		Short:   "Check metadata logs and snapshots for corruption",
		Long: `Check a node's metadata log for corruption. PATH is a log directory, a segment or snapshot file, or
an archive.

The command checks every batch, record, index and snapshot, as well as related files such as
meta.properties and quorum-state. For each problem, the report shows which data is lost and what
Kafka will do at startup.

The exit code is 0 if all files are valid, and 1 if a file is corrupt.`,
		Example: `  kraftctl inspect verify /var/lib/kafka
  kraftctl inspect verify backup.tar.gz --output json`,
		Args: cobra.MinimumNArgs(1),
		RunE: func(_ *cobra.Command, args []string) error {
			return runVerify(app, args, quiet, replay)
		},
	}
	app.RegisterOutput(cmd)
	cmd.Flags().BoolVar(&replay, "replay", false, "also replay the log to find inconsistent records and snapshots")
	cmd.Flags().BoolVarP(&quiet, "quiet", "q", false, "list only files with problems, and hide progress")
	return cmd
}

// runVerify checks the files at paths. With replay, it also checks that the records and
// snapshots of each log are consistent. quiet omits valid files from the text report.
func runVerify(app *cli.App, paths []string, quiet, replay bool) error {
	t, err := cli.OpenPartitions(app, paths)
	if err != nil {
		return err
	}
	if quiet {
		app.Progress.Stop()
	}

	report := verify.NewReport()
	for _, target := range t.List {
		if target.File != "" {
			r, err := verify.SingleFile(target.Src.FS, target.File, target.Src.Path(target.File))
			if err != nil {
				return err
			}
			report.Add(r)
		}
		for _, log := range target.Logs {
			report.Add(verify.Log(log))
			if !replay {
				continue
			}
			if err := report.Replay(log); err != nil {
				return err
			}
		}
	}

	hasProblems := func(r *verify.Replay) bool { return len(r.Problems) > 0 }
	isConsistent := !slices.ContainsFunc(report.Replays, hasProblems)
	return cli.Verdict(app.Print(report, cli.Text(report.Text(quiet))), report.Valid && isConsistent)
}
