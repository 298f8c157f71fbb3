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
		Use:   "backup (DIR | kafka://HOST:PORT | k8s://NAMESPACE/NAME) --out FILE",
		Short: "Back up a node's KRaft metadata, even while the node is running",
		Long: `Back up a node's KRaft metadata to one archive, which you can restore with 'kraftctl restore'. The
node can keep running, because its files are not locked or modified.

Pass one of these sources:
  DIR                a node's metadata log directory (metadata.log.dir, or else the first entry of
                     log.dirs), or any directory or archive that contains exactly one metadata log
  kafka://HOST:PORT  a controller of a running cluster; the metadata is fetched over the network
                     from the quorum leader. This requires the ClusterAction permission, and also
                     Alter and Describe to include the cluster ID and the voters.
  k8s://NAMESPACE/NAME
                     a running cluster on Kubernetes (see 'kraftctl help kubernetes')

A backup of DIR contains the latest valid snapshot, all later log segments, quorum-state,
meta.properties and bootstrap.checkpoint. Backups never contain topic records or configuration
files. To be sure that the backup has every committed metadata record, back up the quorum leader.
The newest records in a backup may be uncommitted.

Protect the archive like a password file, because it contains SCRAM credentials and sensitive
configuration values. It is created with mode 0600.

With --out node1.tar.zst, the command creates these files:
  node1.tar.zst      the archive, which 'kraftctl inspect' can read and tar can unpack
  node1.report.txt   a summary of the backup, including its SHA-256 digest
  node1.report.json  the same summary as JSON

The archive is verified before it gets its final name. Verification temporarily needs free space
equal to the size of the metadata log, in the same directory as the archive.

For scheduled backups, put {time} in the file name to insert the current UTC time. Add --keep 14 to
keep the 14 most recent backups of the cluster and delete older ones.

Exit codes (no archive is written unless the code is 0):
  0  the backup was written, or the dry run succeeded
  1  the metadata log is corrupt; pass --until-damage to back up the part before the corruption
  2  the arguments or the source are invalid
  3  an output file already exists, or you passed --stopped and the node is running
  4  an I/O error or interrupt occurred, or the node's files changed during all 10 attempts`,
		Example: `  kraftctl backup /var/lib/kafka --out node1.tar.zst
  kraftctl backup kafka://controller1:9093 --out 'kafka-{time}.tar.zst' --keep 14
  kraftctl backup /var/lib/kafka --dry-run
  kraftctl backup /var/lib/kafka --out full.tar.zst --all
  kraftctl backup verify node1.tar.zst
  kraftctl backup ls node1.tar.zst`,
		Args: cobra.RangeArgs(1, 2),
		RunE: func(_ *cobra.Command, args []string) error {
			if len(args) == 2 && flags.out == "" {
				flags.out = args[1]
			}
			return runBackup(app, args[0], &flags)
		},
	}
	f := cmd.Flags()
	f.StringVar(&flags.out, "out", "", "archive `file` to create, such as node1.tar.zst or 'kafka-{time}.tar.zst'")
	f.IntVar(&flags.keep, "keep", 0,
		"keep the newest `N` backups and delete older ones; requires {time} in --out (default: keep all)")
	f.BoolVar(&flags.Whole, "all", false,
		"also include older log segments and snapshots that the current state does not need")
	f.BoolVar(&flags.UntilDamage, "until-damage", false,
		"if the metadata log is corrupt, back up the records before the corruption instead of failing")
	f.BoolVar(&flags.dryRun, "dry-run", false, "show what would be backed up without writing anything")
	f.BoolVar(&flags.stopped, "stopped", false,
		"fail if Kafka is still running on DIR, which ensures that you back up the node's final state")
	f.StringVar(&flags.report, "report", "",
		"write the summary to `PREFIX`.report.txt and PREFIX.report.json (default: the --out path without "+
			".tar.zst)")
	app.RegisterOutput(cmd)
	cmd.AddCommand(newBackupVerify(app), newBackupLs(app))
	app.RegisterRemote(cmd.Flags())
	app.RegisterHosts(cmd.Flags())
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
			return &cli.ExitError{Code: cli.ExitConflict, Err: err, Hint: "wait until the node has stopped, then run " +
				"the command again"}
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
		return t, nil, cli.UsageError(fmt.Errorf("path %q contains %d metadata logs, but %s can include only one: %s",
			path, len(logs), what, text.Some(names)), "pass one of these log directories")
	}
	return t, logs[0], nil
}

func (f *backupFlags) check(dir string) error {
	switch {
	case dir == "":
		return cli.UsageError(errors.New("the DIR argument must not be empty"), "pass the log directory of a node")
	case f.stopped && cli.IsCluster(dir):
		return cli.UsageError(fmt.Errorf("cannot use --stopped with the running cluster %s",
			dir), "remove --stopped, or pass the log directory of a stopped node")
	case f.out == "" && f.dryRun:
		return nil
	case f.out == "":
		return cli.UsageError(errors.New("missing required flag --out"),
			"pass the file to write (for example, --out controller1.tar.zst), or use --dry-run")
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
	fmt.Fprintf(&out, "metadata backup of \"%s\"\n", b.Source)
	for _, line := range b.Details.Lines() {
		fmt.Fprintf(&out, "  %s\n", line)
	}
	out.WriteString("  files:\n")
	for _, f := range b.Files {
		fmt.Fprintf(&out, "  %12d bytes  %s\n", f.Size, f.Name)
	}
	if b.DryRun {
		return out.String() + "dry run: no backup archive was written\n"
	}
	fmt.Fprintf(&out, "backup written and verified: %s\ndigest %s\n", b.Archive, b.Digest)
	for _, old := range b.Removed {
		fmt.Fprintf(&out, "removed old backup: %s\n", old)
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
				return cli.UsageError(fmt.Errorf("cannot write %s inside the source directory %s",
					file, places[i]), "choose a path outside the source directory, preferably on another disk")
			}
		}
	}
	return nil
}

// checkArchive refuses an archive that cannot be written, before anything is read. what is its kind.
func (r *result) checkArchive(what string, dirs ...string) error {
	if r.out == source.Stdin {
		return cli.UsageError(fmt.Errorf("cannot write a %s to standard output because it must be read back for "+
			"verification", what), "pass a file name, for example --out controller1.tar.zst")
	}
	if err := r.outside(dirs...); err != nil {
		return err
	}
	err := stage.CheckFile(fsx.OS{}, r.out, stage.ReportPaths(r.prefix())...)
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR) || errors.Is(err, syscall.ENAMETOOLONG) {
		return cli.UsageError(err, "pass a file name in an existing directory to --out")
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
				err = fmt.Errorf("verification of %s failed: wrote digest %s but read back digest %s",
					r.out, written.Digest, a.Manifest.Digest)
			}
			return errors.Join(err, a.Close())
		},
		Reports: func() []stage.File { return stage.Reports(r.prefix(), report.text(), report) },
	})
}
