package inspect

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/inspect/verify"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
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

func runVerify(app *cli.App, paths []string, quiet, replay bool) (err error) {
	t, err := cli.OpenPartitions(app, paths)
	defer func() { err = errors.Join(err, t.Close()) }()
	if err != nil {
		return err
	}
	if quiet {
		app.Progress.Stop()
	}
	report, err := VerifyTargets(t)
	if err != nil {
		return err
	}
	shown := VerifyJSON(report)
	if replay {
		if shown.Replays, err = replayLogs(t); err != nil {
			return err
		}
	}
	err = app.Print(shown, func(out io.Writer) error {
		err := WriteVerdicts(out, report, quiet)
		for _, r := range shown.Replays {
			err = errors.Join(err, writeReplay(out, r))
		}
		return err
	})
	fits := !slices.ContainsFunc(shown.Replays, func(r *replayReport) bool { return len(r.Problems) > 0 })
	return cli.Verdict(err, report.Valid() && fits)
}

// VerifyTargets checks all files of the targets.
func VerifyTargets(t *cli.Targets) (*verify.Report, error) {
	all := &verify.Report{}
	for _, one := range t.List {
		if one.File != "" {
			r, err := verify.One(one.Src.FS, one.File, one.Src.Path(one.File))
			if err != nil {
				return nil, err
			}
			all.Files = append(all.Files, r.Files...)
		}
		for _, log := range one.Logs {
			r := verify.Log(log)
			all.Files, all.StartUps = append(all.Files, r.Files...), append(all.StartUps, r.StartUps...)
		}
	}
	return all, nil
}

// WriteVerdicts writes a line for each file, its problems and notes below it, and a last line that sums up.
func WriteVerdicts(w io.Writer, r *verify.Report, quiet bool) error {
	r = text.Escaped(r)
	var b strings.Builder
	count := map[verify.Verdict]int{}
	for _, f := range r.Files {
		count[f.Verdict]++
		if quiet && f.Verdict != verify.Damaged {
			continue
		}
		fmt.Fprintf(&b, "%-10s %s", f.Verdict, f.Path)
		if f.Contents != nil {
			fmt.Fprintf(&b, " (offsets %d to %d, %d batches, %d records)", f.FirstOffset, f.LastOffset, f.Batches, f.Records)
		}
		b.WriteString("\n")
		for _, p := range f.Problems {
			fmt.Fprintf(&b, "           %s: %s%s\n", p.Kind, problemPlace(p), p.Message)
			if p.Lost != "" {
				fmt.Fprintf(&b, "             lost: %s\n", p.Lost)
			}
			if p.Kafka != "" {
				fmt.Fprintf(&b, "             Kafka at start-up: %s\n", p.Kafka)
			}
		}
		if more := f.Count - int64(len(f.Problems)); more > 0 {
			fmt.Fprintf(&b, "           … and %d more problems\n", more)
		}
		for _, note := range f.Notes {
			fmt.Fprintf(&b, "           note: %s\n", note)
		}
	}
	for _, s := range r.StartUps {
		fmt.Fprintf(&b, "%s: Kafka %v\n", s.Log, s)
	}
	fmt.Fprintf(&b, "%d files: %d valid, %d damaged", len(r.Files), count[verify.Valid]+count[verify.Unfinished], count[verify.Damaged])
	if n := count[verify.Ignored]; n > 0 {
		fmt.Fprintf(&b, ", %d ignored", n)
	}
	b.WriteString("\n")
	_, err := io.WriteString(w, b.String())
	return err
}

func problemPlace(p *verify.Problem) string {
	var parts []string
	if p.Position >= 0 {
		parts = append(parts, fmt.Sprintf("byte %d", p.Position))
	}
	switch {
	case p.FirstOffset >= 0 && p.LastOffset > p.FirstOffset:
		parts = append(parts, fmt.Sprintf("offsets %d to %d", p.FirstOffset, p.LastOffset))
	case p.FirstOffset >= 0:
		parts = append(parts, fmt.Sprintf("offset %d", p.FirstOffset))
	}
	if len(parts) == 0 {
		return ""
	}
	return strings.Join(parts, ", ") + ": "
}

// VerdictJSON is the stable JSON form of a report, version 1; docs/inspect-verify.md describes it.
type VerdictJSON struct {
	Version  int             `json:"version"`
	Valid    bool            `json:"valid"`
	Files    []*verify.File  `json:"files"`
	StartUps []startUpJSON   `json:"startUps"`
	Replays  []*replayReport `json:"replays,omitempty"`
}

// startUpJSON is what a controller does that starts on a damaged log directory.
type startUpJSON struct {
	Directory string `json:"directory"`
	Starts    bool   `json:"starts"`
	Why       string `json:"why,omitempty"`
	// EndOffset is where the log goes on; LostRecords is how many offsets it had after that.
	EndOffset   *int64 `json:"endOffset,omitempty"`
	LostRecords int64  `json:"lostRecordCount"`
}

// VerifyJSON returns a report in its JSON form.
func VerifyJSON(r *verify.Report) VerdictJSON {
	out := VerdictJSON{Version: 1, Valid: r.Valid(), Files: append([]*verify.File{}, r.Files...), StartUps: []startUpJSON{}}
	for _, s := range r.StartUps {
		one := startUpJSON{Directory: s.Log, Starts: s.Stops == "", Why: s.Stops}
		if one.Starts {
			one.EndOffset, one.LostRecords = &s.End, max(0, s.Last+1-s.End)
		}
		out.StartUps = append(out.StartUps, one)
	}
	return out
}

// known returns a number that is left out when it is negative.
func known(n int64) *int64 {
	if n < 0 {
		return nil
	}
	return &n
}

// replayReport is what replaying a log found: which records do not fit, and which snapshots differ from their log.
type replayReport struct {
	Log       string                  `json:"directory"`
	Partition int                     `json:"partitionCount"`
	Snapshots []image.CheckedSnapshot `json:"comparisons"`
	Problems  []image.Problem         `json:"contradictions"`
}

func replayLogs(t *cli.Targets) ([]*replayReport, error) {
	var reports []*replayReport
	for _, one := range t.List {
		for _, log := range one.Logs {
			report, err := replayLog(log)
			if err != nil {
				return nil, err
			}
			reports = append(reports, report)
		}
	}
	return reports, nil
}

func replayLog(log *metalog.Log) (*replayReport, error) {
	report := &replayReport{Log: log.Path(""), Snapshots: []image.CheckedSnapshot{}, Problems: []image.Problem{}}
	opts := image.Options{Release: release.Newest(), OnProblem: func(p image.Problem) { report.Problems = append(report.Problems, p) }}
	img, checked, err := image.CheckSnapshots(log, opts)
	if err != nil {
		return nil, err
	}
	report.Partition = img.Topics.Partitions()
	for _, c := range checked {
		c.Changes = image.Masked(c.Changes, false)
		report.Snapshots = append(report.Snapshots, c)
	}
	return report, nil
}

func writeReplay(w io.Writer, r *replayReport) error {
	out := bufio.NewWriter(w)
	r = text.Escaped(r)
	compared, differ, wrong := 0, 0, 0
	for _, s := range r.Snapshots {
		if s.Compared {
			compared++
		}
		if len(s.Changes) > 0 {
			differ++
		}
	}
	for _, p := range r.Problems {
		if p.Kind != image.SnapshotDiffers {
			wrong++
		}
	}
	fmt.Fprintf(out, "%s: replayed to %d partitions; %d records do not fit; %d of %d snapshots compared with the log, %d differ\n",
		r.Log, r.Partition, wrong, compared, len(r.Snapshots), differ)
	for i := range r.Problems {
		p := &r.Problems[i]
		fmt.Fprintf(out, "  offset %d, %s: %s: %s\n    nodes: %s\n", p.Offset, p.Kind, p.Path, p.Message, p.Consequence)
	}
	return out.Flush()
}
