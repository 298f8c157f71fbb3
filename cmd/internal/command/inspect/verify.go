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
		Short:   "Check metadata logs and snapshots for damage",
		Long: `Check the files of metadata logs for damage: every batch and record, indexes, snapshots and the small files. For each problem, show what is lost and what Kafka
does about it when it starts.

Exit codes: 0 no file is damaged; 1 a file is damaged.`,
		Example: `  kraftctl inspect verify /var/lib/kafka
  kraftctl inspect verify backup.tar.gz --output json`,
		Args: cobra.MinimumNArgs(1),
		RunE: func(_ *cobra.Command, args []string) error {
			return runVerify(app, args, quiet, replay)
		},
	}
	app.RegisterOutput(cmd)
	cmd.Flags().BoolVar(&replay, "replay", false, "also replay the logs, to find records that contradict the state and snapshots that differ from the log")
	cmd.Flags().BoolVarP(&quiet, "quiet", "q", false, "name only files with problems, and show no progress")
	return cmd
}

func runVerify(app *cli.App, paths []string, quiet, replay bool) error {
	t, err := cli.OpenPartitions(app, paths)
	if err != nil {
		return err
	}
	if quiet {
		app.Progress.Stop()
	}
	report := verify.NewReport()
	for _, one := range t.List {
		if one.File != "" {
			r, err := verify.One(one.Src.FS, one.File, one.Src.Path(one.File))
			if err != nil {
				return err
			}
			report.Add(r)
		}
		for _, log := range one.Logs {
			report.Add(verify.Log(log))
			if !replay {
				continue
			}
			if err := report.Replay(log); err != nil {
				return err
			}
		}
	}
	fits := !slices.ContainsFunc(report.Replays, func(r *verify.Replay) bool { return len(r.Problems) > 0 })
	return cli.Verdict(app.Print(report, cli.Text(report.Text(quiet))), report.Valid && fits)
}

// known returns a number that is left out when it is negative.
func known(n int64) *int64 {
	if n < 0 {
		return nil
	}
	return &n
}
