package rescue

import (
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/inputfs"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/stage"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/rescue/backup"
	"github.com/kraftctl/kraftctl/source"
	"github.com/kraftctl/kraftctl/source/archive"
)

// backupRetryPause is the pause before the files of a running node are read again because
// they changed. It is multiplied by the number of attempts so far.
const backupRetryPause = 20 * time.Millisecond

// backupFlags holds the flags of the backup command.
type backupFlags struct {
	backup.Options
	series  backupSeries // --out, --report and --keep
	dryRun  bool
	stopped bool // require that Kafka is not running on the directory
}

// NewBackup returns the backup command, with its subcommands verify and ls.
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
  kafka://HOST:PORT  a controller of a running cluster. The metadata is fetched from the quorum
                     leader. A complete backup requires the ClusterAction, Describe and Alter
                     permissions on the cluster. (Alter is needed only to read the cluster ID.)
  k8s://NAMESPACE/NAME
                     a running cluster on Kubernetes (see 'kraftctl help kubernetes')

A backup of DIR contains the latest valid snapshot, all later log segments, quorum-state,
meta.properties and bootstrap.checkpoint. Backups never contain topic records or configuration
files. To be sure that the backup has every committed metadata record, back up the quorum leader.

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
			// The output file can also be passed as a second argument.
			if len(args) == 2 && flags.series.pattern.out == "" {
				flags.series.pattern.out = args[1]
			}
			return runBackup(app, args[0], &flags)
		},
	}

	flags.register(cmd)
	app.RegisterOutput(cmd)
	cmd.AddCommand(newBackupVerify(app), newBackupLs(app))
	app.RegisterRemote(cmd.Flags())
	app.RegisterHosts(cmd.Flags())
	return cmd
}

// register defines the flags on cmd.
func (f *backupFlags) register(cmd *cobra.Command) {
	flags := cmd.Flags()
	flags.StringVar(&f.series.pattern.out, "out", "",
		"archive `file` to create, such as node1.tar.zst or 'kafka-{time}.tar.zst'")
	flags.IntVar(&f.series.keep, "keep", 0,
		"keep the newest `N` backups and delete older ones; requires {time} in --out (default: keep all)")
	flags.BoolVar(&f.Whole, "all", false,
		"also include older log segments and snapshots that the current state does not need")
	flags.BoolVar(&f.UntilDamage, "until-damage", false,
		"if the metadata log is corrupt, back up the records before the corruption instead of failing")
	flags.BoolVar(&f.dryRun, "dry-run", false, "show what would be backed up without writing anything")
	flags.BoolVar(&f.stopped, "stopped", false,
		"fail if Kafka is still running on DIR, which ensures that you back up the node's final state")
	flags.StringVar(&f.series.pattern.report, "report", "",
		"write the summary to `PREFIX`.report.txt and PREFIX.report.json (default: the --out path without "+
			".tar.zst)")
}

// runBackup backs up the metadata log at dir, which may also be a cluster address, and
// then deletes the backups that exceed --keep.
func runBackup(app *cli.App, dir string, flags *backupFlags) (err error) {
	if err := flags.check(dir); err != nil {
		return err
	}

	timestamp := app.Now().UTC().Format(timestampLayout)
	paths := flags.series.pathsAt(timestamp)
	if paths.out != "" { // a dry run does not need --out
		if err := paths.checkArchive("backup", dir); err != nil {
			return err
		}
	}

	src, log, err := openBackupSource(app, dir)
	if err != nil {
		return err
	}
	if paths.out != "" {
		if err := paths.checkOutside(dirsOf([]*metalog.Log{log})...); err != nil {
			return err
		}
	}

	// Holding Kafka's lock also keeps the node from starting during the backup.
	if flags.stopped {
		lock, lockErr := lockStoppedNode(log)
		if lockErr != nil {
			return lockErr
		}
		defer func() { err = errors.Join(err, lock.Close()) }()
	}

	options := flags.Options
	options.Pause = func(attempt int) { time.Sleep(time.Duration(attempt) * backupRetryPause) }

	// Take calls the function again if the files of a running node change while they are read.
	report := &backupReport{Version: 1, Source: dir, Archive: paths.out, DryRun: flags.dryRun}
	err = backup.Take(src.FS, log.Dir, src.Path("."), options, func(plan *backup.Plan) error {
		report.Details = &plan.Details
		report.Files = plan.Files.Entries()
		if flags.dryRun {
			return nil
		}
		return writeBackup(app, plan, paths, report)
	})
	if err != nil {
		return err
	}

	// The new backup is reported even if old ones cannot be deleted.
	var pruneErr error
	if !flags.dryRun {
		report.Removed, pruneErr = flags.series.prune(app, timestamp, report.Details)
	}
	return errors.Join(app.Print(report, cli.Text(report.text())), pruneErr)
}

// lockStoppedNode takes Kafka's lock on the directory of log. It fails if the node is running.
func lockStoppedNode(log *metalog.Log) (io.Closer, error) {
	lock, err := fsx.OS{}.LockNode(filepath.FromSlash(log.LogDir().Path))
	if err != nil {
		return nil, &cli.ExitError{
			Code: cli.ExitConflict,
			Err:  err,
			Hint: "wait until the node has stopped, then run the command again",
		}
	}
	return lock, nil
}

// writeBackup writes and verifies the archive, and completes report from its manifest.
func writeBackup(app *cli.App, plan *backup.Plan, paths outputPaths, report *backupReport) error {
	write := func(w io.Writer) (archive.Manifest, error) {
		return plan.Write(w, "kraftctl "+cli.VersionText(), app.Now())
	}
	check := func(written *archive.Archive) error {
		report.Created = written.Manifest.Created
		report.Digest = written.Manifest.Digest
		report.Files = written.Manifest.Files
		return backup.Verify(written)
	}
	return paths.writeArchive(stage.Secret, report, write, check)
}

// openBackupSource opens path, and returns it with the metadata log that it contains. It
// returns a usage error if there is more than one log.
func openBackupSource(app *cli.App, path string) (*inputfs.Source, *metalog.Log, error) {
	targets, logs, err := app.Opener.OpenLogs([]string{path}, source.OneLogPerNode)
	if err != nil {
		return nil, nil, err
	}

	if len(logs) > 1 {
		dirs := sliceutil.Map(logs, func(log *metalog.Log) string { return log.LogDir().Path })
		err := fmt.Errorf("path %q contains %d metadata logs, but a backup can include only one: %s",
			path, len(logs), text.JoinFirstTen(dirs))
		return nil, nil, cli.UsageError(err, "pass one of these log directories")
	}
	return targets.List[0].Src, logs[0], nil
}

// check returns a usage error if the flags are invalid for a backup of dir.
func (f *backupFlags) check(dir string) error {
	hasOutput := f.series.pattern.out != ""
	switch {
	case dir == "":
		return cli.UsageError(errors.New("the DIR argument must not be empty"), "pass the log directory of a node")
	case f.stopped && source.IsCluster(dir):
		return cli.UsageError(fmt.Errorf("cannot use --stopped with the running cluster %s", dir),
			"remove --stopped, or pass the log directory of a stopped node")
	case !hasOutput && f.dryRun:
		return nil // there are no file names to check
	case !hasOutput:
		return cli.UsageError(errors.New("missing required flag --out"),
			"pass the file to write (for example, --out controller1.tar.zst), or use --dry-run")
	}
	return f.series.check()
}

// backupReport is the output of the backup command. It is also saved next to the archive.
type backupReport struct {
	Version int             `json:"version"` // of the JSON format
	Source  string          `json:"source"`
	Archive string          `json:"archive,omitempty"`
	DryRun  bool            `json:"dryRun"`
	Created string          `json:"created,omitempty"`
	Digest  string          `json:"digest,omitempty"`
	Details *backup.Details `json:"details"`
	Files   []archive.Entry `json:"files"`
	Removed []string        `json:"removed,omitempty"` // the archives that --keep deleted
}

// text formats the report for a terminal.
func (r *backupReport) text() string {
	r = text.Escaped(r) // paths and metadata can contain control characters

	var out strings.Builder
	fmt.Fprintf(&out, "metadata backup of \"%s\"\n", r.Source)
	for _, line := range r.Details.Lines() {
		fmt.Fprintf(&out, "  %s\n", line)
	}
	out.WriteString("  files:\n")
	for _, file := range r.Files {
		fmt.Fprintf(&out, "  %12d bytes  %s\n", file.Size, file.Name)
	}

	if r.DryRun {
		return out.String() + "dry run: no backup archive was written\n"
	}

	fmt.Fprintf(&out, "backup written and verified: %s\ndigest %s\n", r.Archive, r.Digest)
	for _, old := range r.Removed {
		fmt.Fprintf(&out, "removed old backup: %s\n", old)
	}
	return out.String()
}
