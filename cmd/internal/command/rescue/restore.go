package rescue

import (
	"errors"
	"fmt"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/forecast/disks"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/source"
	"github.com/kraftctl/kraftctl/internal/stage"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/metaprops"
	"github.com/kraftctl/kraftctl/rescue/archive"
	"github.com/kraftctl/kraftctl/rescue/backup"
	"github.com/kraftctl/kraftctl/rescue/recovery"
	"github.com/kraftctl/kraftctl/rescue/restore"
)

type restoreFlags struct {
	restore.Options
	kafkaVersion, digest string
	endpoints, brokers   []string
	dryRun               bool
}

const restoreLong = `Create the log directory DIR from a backup. DIR must be missing or empty. - is standard input.

First look at what else is left: every broker has a copy of the metadata log, usually newer than the backup. Pass the brokers' log directories
with --broker-dir. If one is newer, restore writes nothing and prints the command that uses it.

Restore a voter only if the whole quorum is lost, and restore every voter from the same backup. A restored voter starts a new Raft epoch, so its log
replaces the logs of surviving voters. While a majority of the voters survives, format the node and let it catch up from them instead.

The restored log of a voter advances producer IDs, leader epochs and partition epochs, so that values on the brokers' disks are not used again.

The directory is for the node of the backup, or for --as-node ID. By default the same node keeps its directory ID, and another node gets a new one.
A dynamic quorum knows its voters by both IDs: with a new directory ID, the node has to be added again.

For a staging copy, use --cluster-id and --set-endpoint. Otherwise the copy joins the original cluster as a twin of its node.

After an interrupt or a crash, run the same command again to finish.

Exit codes: 0 restored, or planned; 1 planned, but a broker has newer metadata; 2 wrong arguments, or a backup that cannot be used; 3 DIR is not empty
or in use, or a broker has newer metadata; 4 reading or writing failed or was interrupted.`

// NewRestore builds the command restore.
func NewRestore(app *cli.App) *cobra.Command {
	var flags restoreFlags
	cmd := &cobra.Command{
		Use:   "restore FILE DIR",
		Short: "Create a log directory from a backup",
		Long:  restoreLong,
		Example: `  kraftctl restore node1.tar.zst /var/lib/kafka/metadata --dry-run
  kraftctl restore node1.tar.zst /var/lib/kafka/metadata --digest 5f0c…
  kraftctl restore node1.tar.zst /var/lib/kafka/metadata --broker-dir /mnt/broker4/data
  kraftctl restore node1.tar.zst /var/lib/kafka/metadata --as-node 2
  kraftctl restore node1.tar.zst staging --cluster-id "$(kraftctl random-uuid)" --set-endpoint 1=CONTROLLER://staging:9093`,
		Args: cobra.ExactArgs(2),
		RunE: func(cmd *cobra.Command, args []string) error {
			if cmd.Flags().Changed("as-node") && flags.Node < 0 {
				return cli.UsageError(fmt.Errorf("--as-node %d: node IDs begin at 0", flags.Node), "")
			}
			return runRestore(app, args[0], args[1], &flags)
		},
	}
	f := cmd.Flags()
	cli.RegisterNodeID(f, &flags.Node, "as-node", "the `ID` of the node the directory is for (default: the node of the backup)")
	f.StringVar(&flags.DirectoryID, "directory-id", "", "new, keep, or an `ID` (default: keep for the node of the backup, new with --as-node)")
	f.StringArrayVar(&flags.brokers, "broker-dir", nil, "log `directory` of a broker, to refuse a backup that is older than its metadata, and to show which partitions it would put aside")
	cli.RegisterClusterID(cmd, &flags.ClusterID)
	f.StringArrayVar(&flags.endpoints, "set-endpoint", nil, "with --cluster-id, where the node listens for controllers: `ID=LISTENER://host:port`")
	cli.RegisterDigest(cmd, &flags.digest)
	f.BoolVar(&flags.dryRun, "dry-run", false, "verify the backup, print the plan and write nothing")
	f.StringVar(&flags.Report, "report", "", "where the report goes: `PREFIX`.report.txt and PREFIX.report.json (default: DIR)")
	app.RegisterOutput(cmd)
	app.RegisterRemote(f)
	f.StringVar(&flags.kafkaVersion, "kafka-version", "", "write meta.properties as this Kafka `release` does (default: that of the Kafka found here, else the newest)")
	return cmd
}

func runRestore(app *cli.App, file, dir string, flags *restoreFlags) (err error) {
	if flags.Release, err = app.ReleaseOr(flags.kafkaVersion, release.Newest()); err != nil {
		return err
	}
	if dir == "" {
		return cli.UsageError(errors.New("DIR is empty"), "name the log directory to make")
	}
	if err := outsideLogDirs(dir); err != nil {
		return err
	}
	a, err := cli.OpenArchive(app, file)
	if err != nil {
		return fmt.Errorf("nothing was written: %w", err)
	}
	defer func() { err = errors.Join(err, a.Close()) }()
	if err := a.Expect(flags.digest); err != nil {
		return fmt.Errorf("nothing was written: %w", err)
	}
	switch of, err := backup.ParseDetails(&a.Manifest); {
	case err == nil && flags.ClusterID != "" && of.ClusterID != "":
		return restoreCopy(app, file, dir, flags)
	case len(flags.endpoints) > 0:
		return cli.UsageError(errors.New("--set-endpoint goes with --cluster-id"), "kraftctl recover --set-endpoint changes the addresses of a cluster")
	}
	flags.File, flags.Dir, flags.Report, flags.Brokers = file, dir, strings.TrimRight(flags.Report, "/"), disks.Open(fsx.OS{}, flags.brokers...)
	flags.Tool, flags.Now, flags.Rand = "kraftctl "+cli.VersionText(), app.Now(), app.Rand
	plan, err := restore.NewPlan(a, flags.Options)
	if err == nil {
		err = validLog(a)
	}
	if err != nil {
		return fmt.Errorf("nothing was written: %w", err)
	}
	return carryOut(app, plan, flags)
}

// restoreCopy makes a copy with an identity of its own, which is the work of recover.
func restoreCopy(app *cli.App, file, dir string, flags *restoreFlags) error {
	switch {
	case flags.DirectoryID != "" && flags.DirectoryID != restore.New:
		return cli.UsageError(errors.New("a copy with a cluster ID of its own gets a directory ID of its own too"), "leave --directory-id out")
	case len(flags.brokers) > 0:
		return cli.UsageError(errors.New("no broker of the old cluster can join a copy with a cluster ID of its own"), "leave --broker-dir out")
	case file == source.Stdin:
		return cli.UsageError(errors.New("with --cluster-id the backup is read twice, and standard input cannot be"), "write it to a file, and name that")
	}
	o := &recoverOptions{
		result:  result{dir, flags.Report},
		Options: recovery.Options{ClusterID: flags.ClusterID, Node: flags.Node}, endpoints: flags.endpoints,
	}
	return o.withPlan(app, []string{file}, func(plan *recovery.Plan) error {
		if flags.dryRun {
			return app.Print(plan, cli.Text(recovery.Text(plan)))
		}
		o.apply = plan.Hash
		return o.carryOut(app, plan)
	})
}

func carryOut(app *cli.App, plan *restore.Plan, flags *restoreFlags) error {
	work, done, err := plan.Work()
	if err != nil {
		return err
	}
	if err := stage.Check(fsx.OS{}, work); err != nil {
		return err
	}
	if err := checkQuorumIsDown(app, plan); err != nil {
		return err
	}
	if flags.dryRun {
		return cli.Verdict(app.Print(plan, cli.Text(plan.Text())), plan.Newer() == nil)
	}
	if err := plan.Newer(); err != nil {
		return fmt.Errorf("nothing was written: %w", err)
	}
	ctx, stop := cli.Interruptible()
	defer stop()
	if err := stage.Make(ctx, fsx.OS{}, work); err != nil {
		return err
	}
	return app.Print(done, cli.Text(done.Text()))
}

// outsideLogDirs refuses to make a directory within a log directory: Kafka takes one that it does not know there for a failed disk.
func outsideLogDirs(dir string) error {
	at, err := filepath.Abs(dir)
	if err != nil {
		return cli.UsageError(err, "")
	}
	host, breaks, found := metaprops.Host(fsx.OS{}, at)
	if !found || !breaks {
		return nil
	}
	return &cli.ExitError{
		Code: cli.ExitConflict, Err: fmt.Errorf("%s is inside %s, which is a log directory: it has a meta.properties", dir, host),
		Hint: "name a directory outside of it; if no Kafka node uses " + host + ", the file is a stray one: move it away",
	}
}

// validLog refuses a backup whose log a node could not start with. None is written with such a log.
func validLog(a *archive.Archive) error {
	findings, err := backup.Check(a)
	if err == nil && len(findings.Problems) > 0 {
		return cli.UsageError(fmt.Errorf("the log in the backup is damaged: %s", findings.Problems[0]),
			"use another backup; kraftctl backup verify lists all problems")
	}
	return err
}
