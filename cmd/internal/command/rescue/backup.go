package rescue

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/source"
	"github.com/kraftctl/kraftctl/internal/stage"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/rescue/archive"
	"github.com/kraftctl/kraftctl/rescue/backup"
)

type backupFlags struct {
	series
	backup.Options
	dryRun, stopped bool
}

// NewBackup builds the command backup.
func NewBackup(app *cli.App) *cobra.Command {
	var flags backupFlags
	cmd := &cobra.Command{
		Use:   "backup DIR --out FILE.tar.zst",
		Short: "Take a consistent backup of a node's metadata beside the running node",
		Long: `Take a backup of a node's metadata into one file: the newest valid snapshot and all log segments after it, up to the last complete batch,
quorum-state, meta.properties and bootstrap.checkpoint. The node may be running: nothing is locked, and nothing in DIR is changed. If the
node changes its files meanwhile, all is read again, up to ten times.

DIR is the log directory of a node that has the metadata log (metadata.log.dir, else the first of log.dirs), its
__cluster_metadata-0, a directory or archive with one such log below it, or a path into an archive.

FILE appears complete or not at all: it is written as FILE.kraftctl-part, read back and verified, and then renamed. For a moment that takes
as much room beside FILE as the log has. A report is written beside it: FILE.report.txt and FILE.report.json, without the .tar.zst. Every
inspect command opens FILE, restore makes a log directory of it, and tar with zstd unpacks it.

The backup holds all the metadata, secrets among them: SCRAM keys and sensitive configurations. Its mode is 0600; keep it
like a password file. It has no records of topics, and no configuration files.

With {time} in its name, FILE gets the time in UTC, so that the same command works every night; --keep 14 then removes older backups of the
cluster when there are 14 newer ones.

Records at the end of the log may not be committed yet; a backup of the leader has all that are.

Exit codes: 0 the backup is written, or planned; 1 the log is damaged before its end, see --until-damage, and nothing was written; 2 the
arguments or DIR cannot be used; 3 FILE or a report exists, or a
node runs and --stopped is given; 4 reading or writing failed, writing was interrupted, or the node
changed its files in every attempt. Nothing is written unless it is 0.`,
		Example: `  kraftctl backup /var/lib/kafka --out controller1.tar.zst
  kraftctl backup kafka://controller1:9093 --out 'kafka-{time}.tar.zst' --keep 14
  kraftctl backup /var/lib/kafka --dry-run
  kraftctl backup /var/lib/kafka --out whole.tar.zst --all
  kraftctl backup verify controller1.tar.zst
  kraftctl backup ls controller1.tar.zst`,
		Args: cobra.RangeArgs(1, 2),
		RunE: func(_ *cobra.Command, args []string) error {
			if len(args) == 2 && flags.out == "" {
				flags.out = args[1]
			}
			return runBackup(app, args[0], &flags)
		},
	}
	f := cmd.Flags()
	f.StringVar(&flags.out, "out", "", "the `file` to write, such as controller1.tar.zst or 'kafka-{time}.tar.zst'")
	f.IntVar(&flags.keep, "keep", 0, "how many `backups` with this --out, which has {time} in it, are kept; 0 is all")
	f.BoolVar(&flags.Whole, "all", false, "take the whole log and all valid snapshots the node keeps, not only what makes up the present state")
	f.BoolVar(&flags.UntilDamage, "until-damage", false, "when the log is damaged before its end, take what is valid of it")
	f.BoolVar(&flags.dryRun, "dry-run", false, "read everything, say what would be taken, and write nothing")
	f.BoolVar(&flags.stopped, "stopped", false, "refuse while a node runs on DIR: the backup is all that the node will ever have written")
	f.StringVar(&flags.report, "report", "", "where the report goes: `PREFIX`.report.txt and PREFIX.report.json (default: --out without .tar.zst)")
	app.RegisterOutput(cmd)
	cmd.AddCommand(newBackupVerify(app), newBackupLs(app))
	app.RegisterRemote(cmd.Flags())
	return cmd
}

func runBackup(app *cli.App, dir string, flags *backupFlags) (err error) {
	if err := flags.check(dir); err != nil {
		return err
	}
	every, now := flags.series, app.Now().UTC().Format(timeForm)
	flags.result = every.at(now)
	if flags.out != "" {
		if err := flags.checkArchive("backup", dir); err != nil {
			return err
		}
	}
	t, log, err := openLog(app, dir, "a backup")
	if err != nil {
		return err
	}
	if flags.stopped {
		lock, err := fsx.OS{}.LockNode(filepath.FromSlash(log.LogDir().Path))
		if err != nil {
			return &cli.ExitError{Code: cli.ExitConflict, Err: err, Hint: "wait until the node has stopped, and run this again"}
		}
		defer func() { err = errors.Join(err, lock.Close()) }()
	}
	out := &backupJSON{Version: 1, Source: dir, Archive: flags.out, DryRun: flags.dryRun}
	src := t.List[0].Src
	flags.Pause = func(attempt int) { time.Sleep(time.Duration(attempt) * 20 * time.Millisecond) }
	err = backup.Take(src.FS, log.Dir, src.Path("."), flags.Options, func(plan *backup.Plan) error {
		out.Details, out.Files = &plan.Details, plan.Files.Entries()
		if flags.dryRun {
			return nil
		}
		write := func(w io.Writer) (archive.Manifest, error) {
			return plan.Write(w, "kraftctl "+cli.VersionText(), app.Now())
		}
		return flags.writeArchive(stage.Secret, out, write, func(a *archive.Archive) error {
			out.Created, out.Digest, out.Files = a.Manifest.Created, a.Manifest.Digest, a.Manifest.Files
			return backup.Fits(a)
		})
	})
	if err != nil {
		return err
	}
	if !flags.dryRun {
		out.Removed, err = every.prune(app, now, out.Details)
	}
	return errors.Join(app.Print(out, cli.Text(out.text())), err)
}

// openLog opens the one log that a path means, for what is made of one.
func openLog(app *cli.App, path, what string) (*cli.Targets, *metalog.Log, error) {
	t, logs, err := cli.Logs(cli.OpenTargets(app, []string{path}))
	if err != nil {
		return t, nil, err
	}
	if len(logs) > 1 {
		names := text.Each(logs, func(log *metalog.Log) string { return log.LogDir().Path })
		return t, nil, cli.UsageError(fmt.Errorf("%s: there are %d metadata logs below it, and %s is of one: %s", path, len(logs), what, text.Some(names)), "give one of them")
	}
	return t, logs[0], nil
}

func (f *backupFlags) check(dir string) error {
	switch {
	case dir == "":
		return cli.UsageError(errors.New("DIR is empty"), "name the log directory of a node")
	case f.stopped && cli.IsCluster(dir):
		return cli.UsageError(fmt.Errorf("--stopped: %s is a running cluster", dir), "leave --stopped out, or give the log directory of a node that was stopped")
	case f.out == "" && f.dryRun:
		return nil
	case f.out == "":
		return cli.UsageError(errors.New("--out is missing"), "say where the backup goes, such as --out controller1.tar.zst, or --dry-run")
	}
	return f.series.check()
}

type backupJSON struct {
	Version int             `json:"version"`
	Source  string          `json:"source"`
	Archive string          `json:"archive,omitempty"`
	DryRun  bool            `json:"dryRun"`
	Created string          `json:"created,omitempty"`
	Digest  string          `json:"digest,omitempty"`
	Details *backup.Details `json:"details"`
	Files   []archive.Entry `json:"files"`
	Removed []string        `json:"removed,omitempty"`
}

func (b *backupJSON) text() string {
	b = text.Escaped(b)
	var out strings.Builder
	fmt.Fprintf(&out, "backup of %s\n", b.Source)
	for _, line := range b.Details.Lines() {
		fmt.Fprintf(&out, "  %s\n", line)
	}
	for _, f := range b.Files {
		fmt.Fprintf(&out, "  %12d  %s\n", f.Size, f.Name)
	}
	if b.DryRun {
		return out.String() + "nothing was written\n"
	}
	fmt.Fprintf(&out, "written and verified: %s\ndigest %s\n", b.Archive, b.Digest)
	for _, old := range b.Removed {
		fmt.Fprintf(&out, "removed, as there are newer ones: %s\n", old)
	}
	return out.String()
}

// result is where the result of a command goes, and the reports beside it: --out and --report.
type result struct{ out, report string }

func (r *result) prefix() string {
	return cmp.Or(r.report, strings.TrimSuffix(strings.TrimRight(r.out, "/"), ".tar.zst"))
}

// outside refuses a result, or a report, within what a command reads: the log directory of a node, or where its log lies.
func (r *result) outside(dirs ...string) error {
	var places []string
	for _, dir := range dirs {
		dir, _ = cli.SplitPoint(dir)
		places = append(places, dir, filepath.Join(dir, metalog.PartitionDir))
		if abs, err := filepath.Abs(dir); err == nil && filepath.Base(abs) == metalog.PartitionDir {
			places = append(places, filepath.Join(dir, ".."))
		}
	}
	for _, file := range append([]string{r.out}, stage.ReportPaths(r.prefix())...) {
		at, err := filepath.Abs(file)
		if err != nil {
			return cli.UsageError(err, "")
		}
		for at != filepath.Dir(at) {
			at = filepath.Dir(at)
			if i := slices.IndexFunc(places, func(place string) bool { return fsx.Same(fsx.OS{}, place, at) }); i >= 0 {
				return cli.UsageError(fmt.Errorf("%s is inside %s, where kraftctl never writes", file, places[i]), "choose a place outside of it, at best on another disk")
			}
		}
	}
	return nil
}

// checkArchive refuses an archive that cannot be written, before anything is read. what is its kind.
func (r *result) checkArchive(what string, dirs ...string) error {
	if r.out == source.Stdin {
		return cli.UsageError(fmt.Errorf("a %s cannot go to standard output: it is read back to verify it", what), "name a file, such as --out controller1.tar.zst")
	}
	if err := r.outside(dirs...); err != nil {
		return err
	}
	err := stage.CheckFile(fsx.OS{}, r.out, stage.ReportPaths(r.prefix())...)
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR) || errors.Is(err, syscall.ENAMETOOLONG) {
		return cli.UsageError(err, "name a file in a directory that is there")
	}
	return err
}

// An archiveReport describes an archive as text; the value itself is its JSON form.
type archiveReport interface{ text() string }

// writeArchive makes an archive, with a report beside it. Before it gets its name, it is read back, verified, and handed to check.
func (r *result) writeArchive(mode fs.FileMode, report archiveReport,
	write func(io.Writer) (archive.Manifest, error), check func(*archive.Archive) error,
) error {
	ctx, stop := cli.Interruptible()
	defer stop()
	var written archive.Manifest
	return stage.NewFile(ctx, fsx.OS{}, stage.Result{
		Path: r.out, Mode: mode,
		Write: func(w io.Writer) (err error) { written, err = write(w); return err },
		Check: func(in io.Reader) error {
			a, err := archive.Read(in, r.out, source.Options{TempDir: filepath.Dir(r.out)})
			if err != nil {
				return err
			}
			if err = check(a); err == nil && a.Manifest.Digest != written.Digest {
				err = fmt.Errorf("%s: digest %s was written, and %s is read", r.out, written.Digest, a.Manifest.Digest)
			}
			return errors.Join(err, a.Close())
		},
		Reports: func() []stage.File { return stage.Reports(r.prefix(), report.text(), report) },
	})
}
