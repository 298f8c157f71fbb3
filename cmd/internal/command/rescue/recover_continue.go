// This file implements the last phase of a recovery, which runs on each node: either as
// 'recover --continue', or as part of 'ensure' in an init container.

package rescue

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	voters "github.com/kraftctl/kraftctl/cmd/internal/command/quorum"
	"github.com/kraftctl/kraftctl/cmd/internal/command/setup"
	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/stage"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/quorum"
	"github.com/kraftctl/kraftctl/kraft/remote"
	"github.com/kraftctl/kraftctl/metaprops"
	"github.com/kraftctl/kraftctl/rescue/recovery"
)

// nodeRecovery performs the steps of a recovery on the machine of one node.
type nodeRecovery struct {
	*recoverOptions
	app  *cli.App
	plan *recovery.Plan
	seed string // the directory of the recovered log, which exists only on the first node
	file string // the node's configuration file
	node *config.Node
	disk fsx.FS

	// owner is the user ID for the files that root creates. It is empty if the user is unknown,
	// or if the command does not run as root.
	owner string

	// done describes the steps that this run has performed.
	done []string

	// The answer of the controllers is reused after a step that changes only the local disk,
	// because querying lost controllers takes a long time.
	hasQueried    bool
	cluster       *recovery.Cluster // nil if the quorum has no leader
	seedIsRunning bool              // a controller has reached the seed's epoch
}

// runContinue performs a node's next steps, and prints what the operator has to do then.
func (o *recoverOptions) runContinue(app *cli.App) error {
	r, err := o.newNodeRecovery(app)
	if err != nil {
		return err
	}
	turn, err := r.runSteps()
	if err != nil {
		return err
	}

	if turn.Task == recovery.Start && !r.dryRun {
		if err := r.ensure(turn.Leader >= 0); err != nil {
			return err
		}
		if len(r.done) > 0 && r.owner == "" && os.Geteuid() == 0 {
			turn.Next = append(turn.Next, "The new files are owned by root. If Kafka runs as another user, change "+
				"their owner with chown -R before you start Kafka.")
		}
	}

	turn.Done = append(turn.Done, r.done...)
	turn.Commands = append(turn.Commands, operatorCommands(turn.Task, r.file)...)
	return cli.Verdict(app.Print(turn, cli.Text(turn.Text())), turn.Continue)
}

// newNodeRecovery reads the plan and the configuration file that were passed to --continue.
func (o *recoverOptions) newNodeRecovery(app *cli.App) (*nodeRecovery, error) {
	if len(o.configs) != 1 {
		return nil, cli.UsageError(errors.New("--continue requires exactly one configuration file"),
			"pass this node's configuration file, for example -c server.properties")
	}
	file := o.configs[0]

	plan, seed, err := readPlanFile(o.continueFrom)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, cli.UsageError(err, "pass the --out directory of 'kraftctl recover --apply', or the "+
			stage.JSONReportSuffix+" file next to that directory, to --continue")
	}
	if err != nil {
		return nil, cli.UsageError(err, planHint(err))
	}

	verdict, err := readNodeConfig(app, file)
	if err == nil && verdict.Refusal != nil {
		err = fmt.Errorf("%s: Kafka will fail to start with this configuration: %s",
			cli.FormatPosition(file, verdict.Refusal.Pos.Line), verdict.Refusal.Message)
	}
	if err != nil {
		return nil, cli.UsageError(err, "")
	}

	r := &nodeRecovery{recoverOptions: o, app: app, plan: plan, seed: seed, file: file, node: verdict.Node}
	return r, r.findOwner()
}

// operatorCommands returns the shell commands for a task that kraftctl does not perform.
func operatorCommands(task recovery.Task, configFile string) []string {
	const stop = "kafka-server-stop.sh"
	start := "kafka-server-start.sh -daemon " + text.ShellQuote(configFile)

	switch task {
	case recovery.Stop:
		return []string{"SIGNAL=KILL " + stop}
	case recovery.Start:
		return []string{start}
	case recovery.Restart:
		return []string{stop, start}
	default:
		return nil
	}
}

// runSteps performs steps until the operator has to act, or until --wait has elapsed.
func (r *nodeRecovery) runSteps() (*recovery.Turn, error) {
	const minPause = 200 * time.Millisecond
	deadline := r.app.Now().Add(r.wait)
	taken := recovery.TakenSteps{}

	for {
		started := r.app.Now()
		machine, turn, err := r.nextTurn()
		if err != nil {
			return nil, err
		}
		turn, err = taken.PreventRepeat(turn, machine)
		if err != nil {
			return nil, err
		}

		mayResolveItself := turn.Task == recovery.Wait || turn.Task == recovery.Unverified
		switch {
		case turn.Task == recovery.CheckOffsets:
			r.cluster.EndOffsets, err = r.queryEndOffsets()
			if err != nil {
				return nil, err
			}
		case turn.ChangesNode() && !r.dryRun:
			if err := r.perform(turn.Task, machine); err != nil {
				return nil, err
			}
			taken.Add(turn.Task, machine)

			// Of these steps, only joining the voters changes the state of the cluster.
			r.hasQueried = turn.Task != recovery.Join
		case mayResolveItself && r.app.Now().Before(deadline):
			// Each attempt reads the leader's entire log, so a slow one earns a longer pause.
			r.hasQueried = false
			time.Sleep(max(r.app.Now().Sub(started), minPause))
		default:
			return turn, nil
		}
	}
}

// nextTurn examines the machine and the cluster, and returns the node's next step.
func (r *nodeRecovery) nextTurn() (*recovery.Machine, *recovery.Turn, error) {
	machine, err := r.plan.ReadMachine(r.node, r.disk)
	if err != nil {
		return nil, nil, err
	}
	if !r.hasQueried {
		r.cluster, r.seedIsRunning, err = r.queryControllers()
		if err != nil {
			return nil, nil, err
		}
		r.hasQueried = true
	}

	// Kafka locks its directories only some seconds after its process has started.
	machine.Running = machine.Running || collect.HasProcess(r.file, r.node.MetadataLogDir)

	// If this run has installed the log, no other plan can have replaced it.
	machine.IsSuperseded = machine.IsSuperseded && len(r.done) == 0

	turn, err := r.plan.Turn(machine, r.cluster, r.seedIsRunning)
	return machine, turn, err
}

// queryControllers asks the controllers in the node's configuration. If there is no leader,
// cluster is nil, and seedIsRunning reports whether a controller has reached the seed's epoch.
func (r *nodeRecovery) queryControllers() (cluster *recovery.Cluster, seedIsRunning bool, err error) {
	controllers := quorum.ControllerOptions(r.node)
	client, err := r.app.Connect(controllers)
	if err != nil {
		return nil, false, err
	}
	defer client.Close()
	ctx, stop := cli.Interruptible()
	defer stop()

	status, err := quorum.Describe(ctx, client, client.Servers()...)
	if remote.IsClientError(err) || errors.Is(err, context.Canceled) {
		return nil, false, err
	}
	if err != nil {
		seedIsRunning, err = anyHasReachedEpoch(ctx, client, r.plan.Seed.Epoch)
		return nil, seedIsRunning, err
	}

	app, end := r.app.Scope()
	defer end()
	log, err := cli.OpenCluster(app, controllers)
	if err != nil {
		return nil, false, err
	}
	cluster, err = r.plan.ReadCluster(status, log)
	return cluster, false, err
}

// anyHasReachedEpoch reports whether a connected controller is in the given Raft epoch or
// a later one.
func anyHasReachedEpoch(ctx context.Context, controllers *remote.Cluster, epoch int32) (bool, error) {
	for _, server := range controllers.Connected() {
		current, err := controllers.CurrentEpoch(ctx, server)
		if remote.IsClientError(err) {
			return false, err
		}
		if err == nil && current >= epoch {
			return true, nil
		}
	}
	return false, nil
}

// queryEndOffsets asks the partition leaders for the end offsets that the plan has to check.
// A failed query is part of the result. The error is set only if the command is interrupted.
func (r *nodeRecovery) queryEndOffsets() (*recovery.EndOffsets, error) {
	byLeader := map[int32][]remote.TopicPartition{}
	for _, query := range r.plan.OffsetQueries(r.cluster) {
		partition := remote.TopicPartition{Topic: query.Topic, Partition: query.Partition}
		byLeader[query.Leader] = append(byLeader[query.Leader], partition)
	}

	ctx, stop := cli.Interruptible()
	defer stop()

	result := &recovery.EndOffsets{ByPartition: map[string]int64{}}
	for _, leader := range sliceutil.SortedKeys(byLeader) {
		offsets, err := r.queryLeader(ctx, r.cluster.State.Brokers[leader], byLeader[leader])
		if ctx.Err() != nil {
			return nil, ctx.Err()
		}
		if err != nil && result.Failure == "" {
			result.Failure = err.Error()
		}
		for partition, offset := range offsets {
			result.ByPartition[fmt.Sprintf("%s-%d", partition.Topic, partition.Partition)] = offset
		}
	}
	return result, nil
}

// queryLeader connects to a broker as this node would, on the inter-broker listener.
func (r *nodeRecovery) queryLeader(
	ctx context.Context, broker *image.Broker, partitions []remote.TopicPartition,
) (map[remote.TopicPartition]int64, error) {
	listener := r.node.InterBrokerListenerName
	isInterBroker := func(endpoint image.Endpoint) bool { return strings.EqualFold(endpoint.Name, listener) }
	index := slices.IndexFunc(broker.Endpoints, isInterBroker)
	if index < 0 {
		return nil, fmt.Errorf("broker %d has no listener named %s", broker.ID, listener)
	}
	server := remote.Server(broker.Endpoints[index].Host, broker.Endpoints[index].Port)

	options := remote.Options{Servers: []string{server}}
	options.UseListener(r.node, listener)
	client, err := r.app.Connect(options)
	if err != nil {
		return nil, err
	}
	defer client.Close()

	return client.LogEndOffsets(ctx, server, r.node.NodeID, partitions)
}

// perform carries out a task that changes the node.
func (r *nodeRecovery) perform(task recovery.Task, machine *recovery.Machine) error {
	ctx, stop := cli.Interruptible()
	defer stop()

	switch task {
	case recovery.PlaceSeed:
		if info, err := os.Stat(r.seed); err != nil || !info.IsDir() {
			return cli.UsageError(fmt.Errorf("cannot find the directory %q with the recovered metadata log", r.seed),
				"copy the directory created by 'kraftctl recover --apply' and its "+
					stage.JSONReportSuffix+" file to this machine")
		}
		if err := r.plan.InstallSeed(ctx, machine, r.seed); err != nil {
			return err
		}
		r.done = append(r.done, "installed the recovered metadata log in log directory "+r.node.MetadataLogDir)

	case recovery.SetAside:
		if err := r.plan.SetAsideLog(machine); err != nil {
			return err
		}
		r.done = append(r.done, "moved the old metadata log to "+r.plan.Kept(machine))

	case recovery.Join:
		return r.join(ctx)
	}
	return nil
}

// join adds the node to the voters of a dynamic quorum.
func (r *nodeRecovery) join(ctx context.Context) error {
	client, err := r.app.Connect(quorum.ControllerOptions(r.node))
	if err != nil {
		return err
	}
	defer client.Close()

	member, err := voters.Member(r.node)
	if err != nil {
		return err
	}

	ctx, cancel := context.WithTimeout(ctx, max(r.wait, time.Minute))
	defer cancel()
	change, err := quorum.Join(ctx, client, member, false)
	if change != nil {
		r.done = append(r.done, change.Steps...)
	}
	return err
}

// ensure runs the ensure command, which formats the node's empty directories and checks that
// the node can start.
func (r *nodeRecovery) ensure(hasLeader bool) error {
	args, err := r.ensureArguments(hasLeader)
	if err != nil {
		return err
	}

	var out, notes bytes.Buffer
	quiet := *r.app
	quiet.Out = &out
	quiet.Err = &notes

	cmd := setup.NewEnsure(&quiet, func(*setup.Start) (setup.Recovery, error) {
		return setup.Recovery{HasPlan: true, StartsFirst: !hasLeader}, nil
	})
	cmd.SilenceErrors = true
	cmd.SilenceUsage = true
	cmd.SetArgs(args)
	if err := cmd.Execute(); err != nil {
		_, _ = r.app.Err.Write(notes.Bytes()) // the notes only add context to the error
		return err
	}

	var report struct{ Changed bool }
	if err := json.Unmarshal(out.Bytes(), &report); err != nil {
		return err
	}
	if report.Changed {
		r.done = append(r.done, "formatted the empty log directories")
	}
	return nil
}

// ensureArguments returns the command line with which ensure prepares the node.
func (r *nodeRecovery) ensureArguments(hasLeader bool) ([]string, error) {
	version, err := r.app.ReleaseOr("", r.plan.FormatRelease(), r.file)
	if err != nil {
		return nil, err
	}

	args := []string{
		"--config", r.file,
		"--cluster-id", r.plan.ClusterID,
		"--kafka-version", version.String(),
		"--output", "json",
		"--command-config", r.app.CommandConfig(),
	}
	if r.plan.Mode != recovery.Static && r.node.IsController() {
		args = append(args, "--no-initial-controllers")
	}
	if hasLeader {
		// If the controllers stop answering now, that must not count as a new cluster.
		args = append(args, "--first-deployment-until", "2000-01-01T00:00:00Z")
	}
	if r.owner != "" {
		args = append(args, "--owner", r.owner)
	}
	return args, nil
}

// findOwner sets r.disk and r.owner, so that the files that root creates belong to the owner
// of the node's log directory. If root owns that directory, as on a Kubernetes volume, the
// owner of its contents is used.
func (r *nodeRecovery) findOwner() error {
	r.disk = r.node.Disk
	if os.Geteuid() != 0 || r.disk != (fsx.OS{}) {
		return nil
	}

	// The directory of a new disk may not exist yet.
	dir := r.node.MetadataLogDir
	info, err := os.Stat(dir)
	for err != nil && dir != fsx.Parent(dir) {
		dir = fsx.Parent(dir)
		info, err = os.Stat(dir)
	}
	if err != nil {
		return err
	}
	if uid, _ := fsx.OwnerOf(info); uid != 0 {
		r.owner = strconv.Itoa(uid)
		r.disk, err = fsx.As(fsx.UserWithID(uid).WithReason("owns directory " + dir))
		return err
	}

	for _, name := range []string{metalog.PartitionDir, metaprops.Name, metaprops.Name + metaprops.RecoveringSuffix} {
		if info, err := os.Lstat(fsx.Join(r.node.MetadataLogDir, name)); err == nil {
			uid, _ := fsx.OwnerOf(info)
			r.owner = strconv.Itoa(uid)
			r.disk = fsx.Owned{UID: uid, GID: -1}
			return nil
		}
	}
	return nil
}

// NewEnsure returns the ensure command. If a recovery plan is next to the log directory,
// ensure performs the steps of recover --continue, which an operator cannot run in an init
// container.
func NewEnsure(app *cli.App) *cobra.Command {
	return setup.NewEnsure(app, func(start *setup.Start) (setup.Recovery, error) {
		plan, seed, err := findPlan(app, start.Node, start.ClusterID)
		if err != nil || plan == nil {
			return setup.Recovery{}, err
		}

		r := &nodeRecovery{
			recoverOptions: &recoverOptions{wait: start.Wait, dryRun: start.DryRun},
			app:            app,
			plan:           plan,
			seed:           seed,
			file:           start.Node.File,
			node:           start.Node,
		}
		startsFirst, err := r.prepareStart()
		if fault.KindOf(err) == fault.Conflict && r.cluster != nil && plan.IsCompleteFor(r.node.NodeID, r.cluster) {
			// The plan is left over from a finished recovery, so the usual checks apply.
			return setup.Recovery{}, nil
		}
		return setup.Recovery{HasPlan: plan.HasNode(r.node.NodeID), StartsFirst: startsFirst}, err
	})
}

// prepareStart performs the steps that precede the start of the node, and returns an error
// unless the node may start now. startsFirst is true if it starts before a leader is elected.
func (r *nodeRecovery) prepareStart() (startsFirst bool, err error) {
	if err := r.findOwner(); err != nil {
		return false, err
	}

	machine, err := r.plan.ReadMachine(r.node, r.disk)
	switch {
	case fault.KindOf(err) == fault.Conflict:
		// The plan does not apply to these directories. For example, they belong to
		// another cluster. The checks of ensure decide whether the node can start.
		return false, nil
	case err != nil:
		return false, fmt.Errorf("cannot check node %d against the recovery plan %s: %w",
			r.node.NodeID, r.seed+stage.JSONReportSuffix, err)
	case machine.Running:
		return false, nil
	case machine.Disk == recovery.Recovered, !r.plan.HasNode(r.node.NodeID):
		// The node has no steps to take, but it may have exited because of its newer log.
		return false, r.plan.CheckDisks(machine)
	}

	turn, err := r.runSteps()
	for _, done := range r.done {
		fmt.Fprintf(r.app.Err, "kraftctl: note: %s\n", text.Escape(done))
	}
	if err != nil {
		return false, err
	}
	if turn.Task == recovery.Start {
		return turn.Leader < 0, nil
	}

	return false, &cli.ExitError{
		Code: cli.ExitFindings,
		Err: fmt.Errorf("node %d cannot start yet because a recovery is in progress. %s",
			turn.NodeID, strings.Join(turn.Next, " ")),
		Hint: "retry after that step is complete; if the recovery has already finished, remove " +
			text.ShellQuote(r.seed+stage.JSONReportSuffix),
	}
}
