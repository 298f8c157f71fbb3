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
		Short: "List the contents of backup archives",
		Long: `List the contents of archives that 'kraftctl backup' created. Pass - as FILE to read an archive from
standard input.

For each archive, the command shows the node that was backed up, the creation time, the last offset
of the metadata log, a summary of the cluster, and the files in the archive.

To also check the archived metadata log for corruption, use 'kraftctl backup verify'.

Exit codes:
  0  the archives were listed
  2  an archive is truncated, corrupt or modified, or FILE is not a backup archive
  4  an archive could not be read`,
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
		fmt.Fprintf(out, "%s: %s created %s by %s, digest %s\n", one.File, one.Kind, one.Created, one.Tool, one.Digest)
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
		return cli.UsageError(fmt.Errorf("invalid value %d for --keep: must be 0 or greater", s.keep),
			"pass the number of backups to keep, for example --keep 14")
	case strings.Contains(filepath.Dir(s.out), timeMark) || strings.Count(s.out, timeMark) > 1:
		return cli.UsageError(fmt.Errorf("invalid value %q for --out: {time} can appear only once, and only in the "+
			"file name", s.out), "for example, --out 'backups/kafka-{time}.tar.zst'")
	case s.keep > 0 && !strings.Contains(s.out, timeMark):
		return cli.UsageError(errors.New("--keep requires the {time} placeholder in --out to identify older backups"),
			"for example, --out 'kafka-{time}.tar.zst'")
	case s.report != "" && strings.Contains(s.out, timeMark) != strings.Contains(s.report, timeMark):
		return cli.UsageError(errors.New("the {time} placeholder must appear in both --out and --report, or in neither"),
			"add {time} to both file names, or remove --report to write the reports next to the backup archive")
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
			fmt.Fprintf(app.Err, "kraftctl: note: %v; --keep will not delete this file\n", err)
			continue
		case was.ClusterID != d.ClusterID:
			fmt.Fprintf(app.Err, "kraftctl: note: %s is from another cluster (%s); --keep will not delete this file\n",
				old.out, was.ClusterID)
			continue
		case was.EndOffset > d.EndOffset:
			fmt.Fprintf(app.Err, "kraftctl: warning: the cluster may have lost metadata: the new backup ends at "+
				"offset %d, but an older backup reached offset %d (%s); --keep will not delete the older backup\n",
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
		Short: "Verify that backup archives are complete and unmodified",
		Long: `Verify archives that 'kraftctl backup' or 'kraftctl inspect bundle' created, before you rely on
them. Pass - as FILE to read an archive from standard input.

The command runs two checks:
  - It compares every file in the archive with its checksum.
  - It checks the archived metadata log for corruption, as 'kraftctl inspect verify' does.

To confirm that an archive has not been replaced, save the SHA-256 digest that 'kraftctl backup'
prints, and later pass that value with --digest.

Exit codes:
  0  all archives are valid
  1  an archive is intact, but the metadata log inside it is corrupt
  2  an archive is truncated, corrupt or modified, or FILE is not a backup archive
  4  an archive could not be read, or TMPDIR has too little space to unpack it`,
		Example: `  kraftctl backup verify controller1.tar.zst
  kraftctl backup verify controller1.tar.zst --digest 3b4f...
  kraftctl backup verify backups/*.tar.zst --output json`,
		Args: cobra.MinimumNArgs(1),
		RunE: func(_ *cobra.Command, args []string) error {
			if digest != "" && len(args) > 1 {
				return cli.UsageError(errors.New("--digest can be used with only one file"),
					"verify each file with a separate command")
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
			lines = append(lines, fmt.Sprintf("%s: valid %s (%s, %s), digest %s",
				f.File, f.Kind, text.Count(f.Files, "file"), text.Count(f.Logs, "log"), f.Digest))
		default:
			lines = append(lines, fmt.Sprintf("%s: %s contains a corrupt metadata log, digest %s",
				f.File, f.Kind, f.Digest))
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
