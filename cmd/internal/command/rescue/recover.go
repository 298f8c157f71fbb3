// Package rescue has the commands for bad days and for the days before them.
package rescue

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/cmd/internal/command/inspect"
	"github.com/kraftctl/kraftctl/cmd/internal/whichkafka"
	"github.com/kraftctl/kraftctl/forecast/disks"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/stage"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/rescue/recovery"
)

type recoverOptions struct {
	result
	recovery.Options
	// What is to be parsed.
	dead, endpoints, configs, brokers []string

	apply  string
	next   string // the seed with which a recovery goes on
	wait   time.Duration
	dryRun bool
}

// NewRecover builds the command recover.
func NewRecover(app *cli.App) *cobra.Command {
	o := &recoverOptions{}
	cmd := &cobra.Command{
		Use:   "recover COPY... [CONFIG...] --dead IDS [--out NEWDIR] | --continue SEED -c CONFIG",
		Short: "Recover a controller quorum that has permanently lost its majority",
		Long: `Recover a controller quorum after a majority of its voters is permanently lost. The command
compares the surviving copies of the metadata log, reports which committed records may be missing,
and prints a recovery plan. It refuses to run while a majority of the voters survives, because a
second quorum would cause a split brain.

A recovery has three stages:

  1. Review the plan. Pass every COPY that you have, including those from brokers and dead nodes.
     Nothing is written.
  2. Run the same command with --apply HASH. This creates the "seed", a new log directory that
     contains the recovered metadata log. The copies are never modified.
  3. Run 'kraftctl recover --continue SEED -c server.properties' on each node in turn, and follow
     its instructions. Each step is atomic, and the old metadata log is kept next to the new one.

COPY is a log directory, a backup archive, or another archive of a log directory. Use ID=COPY to
specify the node ID of a copy that has no meta.properties file. CONFIG is a node's configuration
file, which supplies the paths and addresses in the plan.

List every permanently lost node in --dead, including brokers. Otherwise, a broker that rejoins
with an empty disk can become a partition's leader, which deletes the partition's data.

Pass surviving broker log directories with --broker-dir to list the replicas that would be marked
as stray. If such a directory contains a metadata log, that log is also used as a COPY. A directory
in --broker-dir counts as surviving even if its broker is listed in --dead.

In a dynamic quorum, --force-standalone makes the recovered node the only voter, and --set-endpoint
changes voter addresses. A static quorum keeps its voters.

Exit codes:
  0  the plan loses no committed records, or the plan was applied
  1  the plan may lose committed records
  2  invalid arguments or copies
  3  the recovery was refused, and nothing was written
  4  writing failed or was interrupted; run the command again to finish

Exit codes with --continue:
  0  the step is complete; follow the printed instructions
  1  the node cannot proceed yet
  3  the step was refused
  4  the step failed; run the command again`,
		Example: `  kraftctl recover controller1 --dead 2,3 --force-standalone
  kraftctl recover controller1 broker4 --dead 2,3 --broker-dir broker4 --force-standalone --out seed
  kraftctl recover controller1 --dead 2,3 --force-standalone --out seed --apply HASH
  kraftctl recover --continue seed -c /etc/kafka/server.properties
  kraftctl recover --continue seed.report.json -c /etc/kafka/server.properties --wait 5m
  kraftctl recover controller1 controller2 controller3 --set-endpoint 2=CONTROLLER://10.0.0.2:9093
  kraftctl recover /var/lib/kafka --dead 2,3 --config /etc/kafka/server.properties
  kraftctl recover controller1 --cluster-id "$(kraftctl random-uuid)" --set-endpoint 1=CONTROLLER://staging:9093 --out staging
  kraftctl recover broker4 --dead 1,2,3 --as-node 1 --set-endpoint 1=CONTROLLER://new:9093 --force-standalone`,
		Args: func(cmd *cobra.Command, args []string) error {
			if o.next != "" {
				return cobra.MaximumNArgs(1)(cmd, args)
			}
			return cobra.MinimumNArgs(1)(cmd, args)
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			if o.next != "" {
				o.configs = append(o.configs, args...)
				return o.runContinue(app)
			}
			o.Command = cli.Retyped(cmd, args, "apply", "out", "output", "report")
			return runRecover(app, args, o)
		},
	}
	o.register(app, cmd)
	return cmd
}

func (o *recoverOptions) register(app *cli.App, cmd *cobra.Command) {
	f := cmd.Flags()
	f.StringSliceVar(&o.dead, "dead", nil, "`IDs` of permanently lost controllers, brokers and log directories, such "+
		"as 2,3")
	f.BoolVar(&o.AcceptLoss, "accept-data-loss", false,
		"elect an out-of-sync replica if all in-sync replicas are dead (may lose records)")
	f.BoolVar(&o.Standalone, "force-standalone", false, "make the recovered node the only voter (dynamic quorum)")
	cli.RegisterClusterID(cmd, &o.ClusterID)
	f.StringArrayVar(&o.endpoints, "set-endpoint", nil,
		"set a voter's new address, as `ID=LISTENER://host:port` (repeatable)")
	f.StringVar(&o.From, "copy", "", "recover from this `copy` (path or node ID) instead of the most recent one")
	cli.RegisterNodeID(f, &o.Node, "as-node",
		"`ID` of the node to recover first (default: the surviving voter with the best copy)")
	f.StringArrayVarP(&o.configs, "config", "c", nil,
		"configuration `file` of a node; can also be passed as an argument (repeatable)")
	f.StringArrayVar(&o.brokers, "broker-dir", nil,
		"surviving log `directory` of a broker to check against the plan (repeatable)")
	f.StringVar(&o.out, "out", recovery.DefaultOut, "`directory` to create for the recovered metadata log")
	f.StringVar(&o.apply, "apply", "", "apply the recovery plan that has this `hash`")
	f.StringVar(&o.report, "report", "", "write reports to `PREFIX`.report.txt and PREFIX.report.json (default: the "+
		"--out path)")
	f.StringVar(&o.next, "continue", "", "run this node's next recovery step; `SEED` is the --out directory or its "+
		".report.json file")
	f.DurationVar(&o.wait, "wait", 0, "maximum time that --continue waits for elections and replication")
	f.BoolVar(&o.dryRun, "dry-run", false, "show the next step of --continue without changing anything")
	app.RegisterRemote(f)
	app.RegisterOutput(cmd)
	cmd.MarkFlagsMutuallyExclusive("continue", "apply")
	cmd.MarkFlagsMutuallyExclusive("continue", "dead")
	cmd.MarkFlagsMutuallyExclusive("apply", "dry-run")
}

func runRecover(app *cli.App, args []string, o *recoverOptions) error {
	args, configs, err := cli.SplitConfigs(args)
	if err != nil {
		return err
	}
	o.configs = append(o.configs, configs...)
	return o.withPlan(app, args, func(plan *recovery.Plan) error {
		if o.apply != "" {
			return o.carryOut(app, plan)
		}
		err := app.Print(plan, cli.Text(recovery.Text(plan)+"Nothing was written. To recover the cluster, follow the "+
			"steps above.\n"))
		return cli.Verdict(err, !plan.LosesData())
	})
}

// readNodeConfig reads the configuration of a node, or of standard input for "-".
func readNodeConfig(app *cli.App, name string) (*config.Verdict, error) {
	file, err := app.ReadConfig(name)
	if err != nil {
		return nil, fmt.Errorf("--config: %w", err)
	}
	answer, err := app.Which(whichkafka.Question{Paths: []string{name}})
	if err != nil {
		return nil, err
	}
	if answer.Guess == "" {
		return file.Check(answer.Release), nil
	}

	// Releases before 4.0 take some configurations that later ones refuse, and the other way round.
	verdict := file.Check(release.Newest())
	if verdict.Refusal != nil {
		if before := file.Check(release.V3_9); before.Refusal == nil {
			return before, nil
		}
	}
	return verdict, nil
}

var planHash = text.LazyRegexp(`^[0-9a-f]{64}$`)

func (o *recoverOptions) parse(app *cli.App) error {
	switch {
	case o.Node < -1:
		return cli.UsageError(fmt.Errorf("invalid value %d for --as-node: must be a node ID (0 or greater)", o.Node), "")
	case o.apply != "" && !planHash().MatchString(o.apply):
		return cli.UsageError(fmt.Errorf("invalid value %q for --apply: must be a plan hash of 64 hexadecimal digits",
			o.apply), "run the same command without --apply, and copy the hash from the line that starts with 'Plan'")
	}
	for _, word := range o.dead {
		if id, err := strconv.ParseInt(word, 10, 32); err == nil && id >= 0 {
			o.Dead = append(o.Dead, int32(id))
		} else if dir, err := clusterid.Parse(word); err == nil {
			o.DeadDirectories = append(o.DeadDirectories, dir)
		} else {
			return cli.UsageError(fmt.Errorf("invalid value %q for --dead: must be a node ID or a directory ID",
				word), "separate IDs with commas, for example --dead 2,3")
		}
	}
	for _, text := range o.endpoints {
		e, err := recovery.ParseEndpoint(text)
		if err != nil {
			return cli.UsageError(fmt.Errorf("--set-endpoint: %w", err),
				"for example, --set-endpoint 1=CONTROLLER://controller1.example.com:9093")
		}
		o.Endpoints = append(o.Endpoints, e)
	}
	o.Configs = map[int32]config.Node{}
	for _, name := range o.configs {
		verdict, err := readNodeConfig(app, name) // one that Kafka refuses has what the plan needs, too
		if err == nil && (verdict.Node.NodeID < 0 || len(verdict.Node.Roles.Names()) == 0) {
			err = fmt.Errorf("configuration file %s must set node.id and process.roles", name)
		}
		if err != nil {
			return cli.UsageError(err, "")
		}
		o.Configs[verdict.Node.NodeID] = *verdict.Node
	}
	o.Brokers, o.Out = disks.Open(fsx.OS{}, o.brokers...), o.out
	return nil
}

// withPlan makes the plan and hands it to use while the copies are open. With --apply, no node can start on them meanwhile.
func (o *recoverOptions) withPlan(app *cli.App, args []string, use func(*recovery.Plan) error) error {
	if err := o.parse(app); err != nil {
		return err
	}
	paths, nodes := inspect.Owners(slices.Concat(args, brokerCopies(args, o.brokers)))
	t, logs, err := cli.Logs(cli.OpenTargets(app, paths))
	if err != nil {
		return o.begun(err)
	}
	if i := slices.IndexFunc(t.List, func(t cli.Target) bool { return t.Earlier }); i >= 0 {
		return cli.UsageError(fmt.Errorf("cannot recover from %s: recover needs the complete copy, not an earlier "+
			"point in its log", paths[i]),
			"remove the @POINT suffix; to save an earlier state, run 'kraftctl backup DIR@POINT'")
	}
	inUse := make([]string, len(logs))
	for i, log := range logs {
		dir := filepath.FromSlash(log.LogDir().Path)
		if err := o.outside(dir); err != nil {
			return err
		}
		lock, user, err := lockNode(dir)
		if err != nil {
			return err
		}
		inUse[i] = user
		if o.apply != "" {
			defer lock.Close() // a lock that cannot be released goes with the process
		} else if err := lock.Close(); err != nil {
			return err
		}
	}
	copies, err := inspect.ReadCopies(t, logs, nodes)
	if err != nil {
		return err
	}
	for i, c := range copies {
		c.InUse = inUse[i]
	}
	plan, err := recovery.NewPlan(copies, o.Options)
	if err != nil {
		return err
	}
	return use(plan)
}

// begun adds to the error of a copy that cannot be read that a seed was made already, of a copy that may be in use elsewhere by now.
func (o *recoverOptions) begun(err error) error {
	plan, _, none := reportedPlan(o.out)
	if none != nil {
		return err
	}
	return &cli.ExitError{Code: cli.ExitUsage, Err: err, Hint: fmt.Sprintf("check the path. If you meant to continue "+
		"the recovery that already wrote its metadata log to directory %s, run this on node %d: %s",
		text.ShellQuote(o.out), plan.Seed.NodeID, o.continued())}
}

// lockNode makes sure that no node runs on a copy, or says which does.
func lockNode(dir string) (lock io.Closer, user string, err error) {
	lock, err = fsx.OS{}.LockNode(dir)
	var held *fsx.HeldError
	switch {
	case errors.As(err, &held) && held.PID > 0:
		user = fmt.Sprintf("by process %d", held.PID)
	case held != nil:
		user = "by a running node"
	case errors.Is(err, fs.ErrPermission), errors.Is(err, syscall.EROFS):
		// Who may not write cannot know; on a read-only file system no node runs.
	default:
		return lock, "", err
	}
	return io.NopCloser(nil), user, nil
}

// brokerCopies returns the broker directories with a metadata log that are no arguments already.
func brokerCopies(args, dirs []string) []string {
	return slices.DeleteFunc(slices.Clone(dirs), func(dir string) bool {
		_, err := os.Stat(filepath.Join(dir, metalog.PartitionDir))
		return err != nil || slices.ContainsFunc(args, func(a string) bool { return filepath.Clean(a) == filepath.Clean(dir) })
	})
}

func (o *recoverOptions) carryOut(app *cli.App, plan *recovery.Plan) error {
	if err := plan.Agree(o.apply); err != nil {
		return err
	}
	ctx, stop := cli.Interruptible()
	defer stop()
	if err := stage.Make(ctx, fsx.OS{}, plan.Work(o.out, o.prefix())); err != nil {
		if there, _, none := reportedPlan(o.out); none == nil && there.Hash == plan.Hash && cli.ExitCode(err) == int(cli.ExitConflict) {
			return &cli.ExitError{Code: cli.ExitConflict, Err: err, Hint: "pass a new or empty directory to --out, " +
				"or continue with the existing one, which was created from the same plan: " + o.continued()}
		}
		return err
	}
	return app.Print(plan, cli.Text(fmt.Sprintf("Created the recovered metadata log in %s for node %d (reports: "+
		"%s).\nThe cluster is not ready to start yet. Run the next step of the plan on node %d:\n  %s\n",
		o.out, plan.Seed.NodeID, strings.Join(stage.ReportPaths(o.prefix()), ", "), plan.Seed.NodeID, o.continued())))
}

// continued returns what to type on each machine when the seed is made.
func (o *recoverOptions) continued() string {
	return "kraftctl recover --continue " + text.ShellQuote(o.out) + " -c server.properties"
}
