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
		Short: "Recover a quorum that lost its majority",
		Long: `Recover a quorum that lost its majority. recover compares the surviving copies of the metadata log, shows which committed records may be missing, and
creates a log directory from the best copy, the seed. The plan lists who does what until all nodes are back.

COPY is a log directory, a backup or another archive of one. Pass every copy you have, also from dead nodes and brokers: any of them can be the
best. Write ID=COPY if a copy has no meta.properties.

Name every node that is gone for good with --dead, brokers too. Otherwise Kafka can make the empty disk of a returning broker the leader, and
delete the data.

Without --apply, nothing is written. --apply HASH creates the seed by exactly the plan with that hash. The copies are never changed.

Then type 'kraftctl recover --continue SEED -c server.properties' on one machine after the other, and do what it asks for. It finds out which node this
is, takes the next step wholly or not at all, and says what comes next. The old metadata log is kept beside the new one.

With dynamic voters, --force-standalone makes the node the only voter, and --set-endpoint gives the voters new addresses. Static voters stay as they are.

While a majority of the voters survives, recover refuses: a second quorum would split the cluster.

Exit codes: 0 planned, or carried out; 1 planned, and records may be missing; 2 wrong arguments or copies; 3 refused, nothing written; 4 writing failed
or was interrupted (run it again to finish). With --continue: 0 done, go on; 1 not yet; 3 refused; 4 it could not finish, run it again.`,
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
	f.StringSliceVar(&o.dead, "dead", nil, "`IDs` of the controllers and brokers that are gone for good, such as 2,3, and directory IDs of lost log directories")
	f.BoolVar(&o.AcceptLoss, "accept-data-loss", false, "if only dead replicas were in sync, make a surviving replica the leader, although it may lack the last records")
	f.BoolVar(&o.Standalone, "force-standalone", false, "make the seed's node the only voter")
	cli.RegisterClusterID(cmd, &o.ClusterID)
	f.StringArrayVar(&o.endpoints, "set-endpoint", nil, "new address of a voter, `ID=LISTENER://host:port` (repeatable)")
	f.StringVar(&o.From, "copy", "", "use this `copy`, by its path or node ID, although it is not the best")
	cli.RegisterNodeID(f, &o.Node, "as-node", "`ID` of the node that gets the seed (default: the owner of the best copy)")
	f.StringArrayVarP(&o.configs, "config", "c", nil, "configuration `file` of a node, so that the steps have its paths and addresses; also taken as an argument (repeatable)")
	f.StringArrayVar(&o.brokers, "broker-dir", nil, "log `directory` of a broker, to list the partitions that it would set aside; a metadata log in it counts as a copy, and of a dead node it is left (repeatable)")
	f.StringVar(&o.out, "out", recovery.DefaultOut, "`directory` to create")
	f.StringVar(&o.apply, "apply", "", "carry out the plan with this `hash`")
	f.StringVar(&o.report, "report", "", "where the report goes: `PREFIX`.report.txt and PREFIX.report.json (default: that of --out)")
	f.StringVar(&o.next, "continue", "", "on each node: do what comes next; `SEED` is the directory that --apply created, or its .report.json")
	f.DurationVar(&o.wait, "wait", 0, "with --continue: how long to wait for what takes time")
	f.BoolVar(&o.dryRun, "dry-run", false, "with --continue: say what comes next, and do nothing")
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
		err := app.Print(plan, cli.Text(recovery.Text(plan)+"Nothing was written. Follow the steps.\n"))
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
		return cli.UsageError(fmt.Errorf("--as-node %d is not a node ID", o.Node), "")
	case o.apply != "" && !planHash().MatchString(o.apply):
		return cli.UsageError(fmt.Errorf("--apply %q is not the hash of a plan: 64 hexadecimal digits", o.apply), "run the same command without --apply; the last line has the hash")
	}
	for _, word := range o.dead {
		if id, err := strconv.ParseInt(word, 10, 32); err == nil && id >= 0 {
			o.Dead = append(o.Dead, int32(id))
		} else if dir, err := clusterid.Parse(word); err == nil {
			o.DeadDirectories = append(o.DeadDirectories, dir)
		} else {
			return cli.UsageError(fmt.Errorf("--dead %q is neither a node ID nor a directory ID", word), "such as --dead 2,3")
		}
	}
	for _, text := range o.endpoints {
		e, err := recovery.ParseEndpoint(text)
		if err != nil {
			return cli.UsageError(fmt.Errorf("--set-endpoint: %w", err), "such as 1=CONTROLLER://controller1.example.com:9093")
		}
		o.Endpoints = append(o.Endpoints, e)
	}
	o.Configs = map[int32]config.Node{}
	for _, name := range o.configs {
		verdict, err := readNodeConfig(app, name) // one that Kafka refuses has what the plan needs, too
		if err == nil && (verdict.Node.NodeID < 0 || len(verdict.Node.Roles.Names()) == 0) {
			err = fmt.Errorf("--config %s: it does not say which node it is for, and with which roles", name)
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
		return cli.UsageError(fmt.Errorf("%s: recover needs all that is left of a copy, not an earlier state", paths[i]),
			"leave the @ and what follows out; 'kraftctl backup DIR@POINT' keeps an earlier state")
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
	return &cli.ExitError{Code: cli.ExitUsage, Err: err, Hint: fmt.Sprintf("a recovery has begun, and its seed is %s; go on with it on the machine of node %d: %s",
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
			return &cli.ExitError{Code: cli.ExitConflict, Err: err, Hint: "name a directory that is missing or empty; or go on with this one, which the same plan has made: " + o.continued()}
		}
		return err
	}
	return app.Print(plan, cli.Text(fmt.Sprintf("Made the seed %s for node %d; reports: %s\nNothing is recovered yet. Go on with the next step of the plan, on the machine of node %d:\n  %s\n",
		o.out, plan.Seed.NodeID, strings.Join(stage.ReportPaths(o.prefix()), ", "), plan.Seed.NodeID, o.continued())))
}

// continued returns what to type on each machine when the seed is made.
func (o *recoverOptions) continued() string {
	return "kraftctl recover --continue " + text.ShellQuote(o.out) + " -c server.properties"
}
