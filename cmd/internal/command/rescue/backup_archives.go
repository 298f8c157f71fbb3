package rescue

import (
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/cmd/internal/command/inspect"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/stage"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/rescue/archive"
	"github.com/kraftctl/kraftctl/rescue/backup"
)

func newBackupLs(app *cli.App) *cobra.Command {
	cmd := &cobra.Command{
		Use:   "ls FILE...",
		Short: "Show what backups hold",
		Long: `Show for each backup its node, its time, its last offset, a summary of the cluster, and its files. - is standard input.

"backup verify" also checks the log.

Exit codes: 0 listed; 2 the file is truncated, damaged, changed, or not a backup; 4 the file could not be read.`,
		Example: `  kraftctl backup ls controller1.tar.zst
  kraftctl backup ls *.tar.zst --output json | jq -r '.backups[] | [.file, .details.endOffset] | @tsv'`,
		Args: cobra.MinimumNArgs(1),
		RunE: func(_ *cobra.Command, args []string) error {
			return runBackupLs(app, args)
		},
	}
	app.RegisterOutput(cmd)
	return cmd
}

// listedBackup is an archive by its manifest. Its JSON form is stable, version 1 of the list.
type listedBackup struct {
	File string `json:"file"`
	*archive.Manifest
}

type listedBackups struct {
	Version int            `json:"version"`
	Backups []listedBackup `json:"backups"`
}

func runBackupLs(app *cli.App, paths []string) error {
	out := listedBackups{Version: 1, Backups: []listedBackup{}}
	var unusable []error
	for _, path := range paths {
		a, err := cli.OpenArchive(app, path)
		if err == nil {
			out.Backups = append(out.Backups, listedBackup{path, &a.Manifest})
			err = a.Close()
		}
		if err != nil {
			unusable = append(unusable, err)
		}
	}
	if err := app.Print(out, func(w io.Writer) error { return writeBackups(w, out.Backups) }); err != nil {
		return err
	}
	return cli.Joined(unusable)
}

func writeBackups(w io.Writer, backups []listedBackup) error {
	out := tabwriter.NewWriter(w, 0, 8, 2, ' ', 0)
	for i, one := range backups {
		if i > 0 {
			fmt.Fprintln(out)
		}
		fmt.Fprintf(out, "%s: %s of %s by %s, digest %s\n", one.File, one.Kind, one.Created, one.Tool, one.Digest)
		if d, err := backup.ParseDetails(one.Manifest); err == nil {
			for _, line := range d.Lines() {
				fmt.Fprintf(out, "  %s\n", line)
			}
		}
		fmt.Fprintf(out, "FILE\tMODE\tMODIFIED\tSIZE\tSHA-256\n")
		for _, f := range one.Files {
			fmt.Fprintf(out, "%s\t%s\t%s\t%s\t%s\n", f.Name, f.Mode, f.Modified, inspect.ByteSize(f.Size), f.SHA256)
		}
	}
	return out.Flush()
}

const (
	// timeMark stands for the time of a backup in --out and --report, so that the same command can be given every night.
	timeMark = "{time}"
	timeForm = "20060102T150405Z" // how that time is written: in UTC, and so that names are in the order of time
)

// series are the backups that one command makes, run again and again.
type series struct {
	result
	keep int
}

// check refuses names that would be the same the next time.
func (s *series) check() error {
	switch {
	case s.keep < 0:
		return cli.UsageError(errors.New("--keep is a number of backups"), "such as --keep 14")
	case strings.Contains(filepath.Dir(s.out), timeMark) || strings.Count(s.out, timeMark) > 1:
		return cli.UsageError(fmt.Errorf("--out %s: {time} can be in the file's name, and once", s.out), "such as --out 'backups/kafka-{time}.tar.zst'")
	case s.keep > 0 && !strings.Contains(s.out, timeMark):
		return cli.UsageError(errors.New("--keep needs {time} in --out, which says which files are such backups"), "such as --out 'kafka-{time}.tar.zst'")
	case s.report != "" && strings.Contains(s.out, timeMark) != strings.Contains(s.report, timeMark):
		return cli.UsageError(errors.New("{time} has to be in --report as in --out"), "leave --report out, and the reports lie beside the backup")
	}
	return nil
}

func (s *series) at(stamp string) result {
	return result{out: strings.ReplaceAll(s.out, timeMark, stamp), report: strings.ReplaceAll(s.report, timeMark, stamp)}
}

// prune removes the oldest backups of the cluster, with their reports, until there are as many as shall be kept, and names them. One with
// records that the present one lacks is left alone, as it is needed after a loss, and so are other files.
func (s *series) prune(app *cli.App, now string, d *backup.Details) (removed []string, err error) {
	if s.keep == 0 {
		return nil, nil
	}
	entries, err := fsx.OS{}.ReadDir(filepath.Dir(s.out))
	if err != nil {
		return nil, err
	}
	before, after, _ := strings.Cut(filepath.Base(s.out), timeMark)
	count := 1
	for _, e := range slices.Backward(entries) { // the newest first
		stamp, ok := strings.CutPrefix(e.Name(), before)
		stamp, ok2 := strings.CutSuffix(stamp, after)
		if _, err := time.Parse(timeForm, stamp); !ok || !ok2 || err != nil || stamp == now || !e.Type().IsRegular() {
			continue
		}
		old := s.at(stamp)
		was, err := detailsOf(app, old.out)
		switch {
		case err != nil:
			fmt.Fprintf(app.Err, "kraftctl: note: %v; --keep leaves it alone\n", err)
			continue
		case was.ClusterID != d.ClusterID:
			fmt.Fprintf(app.Err, "kraftctl: note: %s is of another cluster, %s; --keep leaves it alone\n", old.out, was.ClusterID)
			continue
		case was.EndOffset > d.EndOffset:
			fmt.Fprintf(app.Err, "kraftctl: warning: the log ends at offset %d, and ended at %d in %s: the cluster may have lost metadata, and --keep leaves that backup alone\n",
				d.EndOffset-1, was.EndOffset-1, old.out)
			continue
		}
		if count++; count <= s.keep {
			continue
		}
		for _, name := range append(stage.ReportPaths(old.prefix()), old.out) {
			if err := stage.RemoveIfThere(fsx.OS{}, name); err != nil {
				return removed, err
			}
		}
		removed = append(removed, old.out)
	}
	return removed, nil
}

func detailsOf(app *cli.App, name string) (*backup.Details, error) {
	a, err := cli.OpenArchive(app, name)
	if err != nil {
		return nil, err
	}
	d, err := backup.ParseDetails(&a.Manifest)
	if err != nil {
		err = fmt.Errorf("%s: %w", name, err)
	}
	return d, errors.Join(err, a.Close())
}

func newBackupVerify(app *cli.App) *cobra.Command {
	var digest string
	cmd := &cobra.Command{
		Use:   "verify FILE...",
		Short: "Check that backups are complete and unchanged",
		Long: `Check backups and incident bundles: every file against its checksum, and the metadata log as "inspect verify" does. - is standard input.

The digest identifies the contents of a backup. To prove that a file is the original one, note the digest elsewhere and pass it with --digest.

Exit codes: 0 valid; 1 the log in it is damaged; 2 the file is truncated, damaged, changed, or not a backup; 4 the file could not be read, or
there is no room to unpack it in TMPDIR.`,
		Example: `  kraftctl backup verify controller1.tar.zst
  kraftctl backup verify controller1.tar.zst --digest 3b4f…
  kraftctl backup verify backups/*.tar.zst --output json`,
		Args: cobra.MinimumNArgs(1),
		RunE: func(_ *cobra.Command, args []string) error {
			if digest != "" && len(args) > 1 {
				return cli.UsageError(errors.New("--digest is of one file"), "verify the files one by one")
			}
			return runBackupVerify(app, args, digest)
		},
	}
	cli.RegisterDigest(cmd, &digest)
	app.RegisterOutput(cmd)
	return cmd
}

type verifiedJSON struct {
	Version int            `json:"version"`
	Valid   bool           `json:"valid"`
	Backups []verifiedFile `json:"backups"`
}

type verifiedFile struct {
	File   string       `json:"file"`
	Usable bool         `json:"usable"`
	Valid  bool         `json:"valid"`
	Error  string       `json:"error,omitempty"`
	Kind   archive.Kind `json:"kind,omitempty"`
	Digest string       `json:"digest,omitempty"`
	Files  int          `json:"fileCount,omitempty"`
	backup.Findings
	err error
}

func runBackupVerify(app *cli.App, paths []string, digest string) error {
	out := verifiedJSON{Version: 1, Valid: true}
	var unusable []error
	for _, path := range paths {
		one := verifyBackup(app, path, digest)
		out.Backups = append(out.Backups, one)
		out.Valid = out.Valid && one.Valid
		if one.err != nil {
			unusable = append(unusable, one.err)
		}
	}
	err := app.Print(out, verifiedText(out.Backups))
	if err == nil && len(unusable) > 0 {
		return cli.Joined(unusable)
	}
	return cli.Verdict(err, out.Valid)
}

func verifyBackup(app *cli.App, path, digest string) verifiedFile {
	out := verifiedFile{File: path, Findings: backup.Findings{Problems: []string{}, Notes: []string{}}}
	fail := func(err error) verifiedFile {
		out.err, out.Error = err, err.Error()
		return out
	}
	a, err := cli.OpenArchive(app, path)
	if err != nil {
		return fail(err)
	}
	defer a.Close()
	m := &a.Manifest
	out.Kind, out.Digest, out.Files = m.Kind, m.Digest, len(m.Files)
	if err := a.Expect(digest); err != nil {
		return fail(err)
	}
	out.Usable = true
	findings, err := backup.Check(a)
	if err != nil {
		return fail(err)
	}
	out.Findings, out.Valid = *findings, len(findings.Problems) == 0
	return out
}

func verifiedText(files []verifiedFile) func(io.Writer) error {
	var lines []string
	for _, f := range files {
		switch {
		case f.err != nil:
			continue
		case f.Valid:
			lines = append(lines, fmt.Sprintf("%s: valid: a %s, %s, %s, digest %s", f.File, f.Kind, text.Count(f.Files, "file"), text.Count(f.Logs, "log"), f.Digest))
		default:
			lines = append(lines, fmt.Sprintf("%s: damaged: a %s whose log is damaged, digest %s", f.File, f.Kind, f.Digest))
		}
		for _, p := range f.Problems {
			lines = append(lines, "  "+p)
		}
		for _, n := range f.Notes {
			lines = append(lines, "  note: "+n)
		}
	}
	return cli.Lines(lines)
}
