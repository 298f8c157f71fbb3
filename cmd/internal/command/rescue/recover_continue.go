// This file implements the last phase of a recovery, which runs on each node: either as
// 'recover --continue', or as part of 'ensure' in an init container. The seed is the
// directory with the recovered metadata log, and a turn is a node's next step.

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

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	voters "github.com/kraftctl/kraftctl/cmd/internal/command/quorum"
	"github.com/kraftctl/kraftctl/cmd/internal/command/setup"
	"github.com/kraftctl/kraftctl/collect"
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
		hasLeader := turn.Leader >= 0
		if err := r.ensure(hasLeader); err != nil {
			return err
		}
		writesAsRoot := r.owner == "" && os.Geteuid() == 0
		if writesAsRoot && len(r.done) > 0 {
			turn.Next = append(turn.Next, "The new files are owned by root. If Kafka runs as another user, change "+
				"their owner with chown -R before you start Kafka.")
		}
	}

	turn.Done = append(turn.Done, r.done...)
	turn.Commands = append(turn.Commands, operatorCommands(turn.Task, r.file)...)
	err = app.Print(turn, cli.Text(turn.Text()))
	return cli.Verdict(err, turn.Continue)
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
	if err != nil {
		return nil, cli.UsageError(err, "")
	}
	if refusal := verdict.Refusal; refusal != nil {
		err := fmt.Errorf("%s: Kafka will fail to start with this configuration: %s",
			cli.FormatPosition(file, refusal.Pos.Line), refusal.Message)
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
			// Each attempt reads the leader's entire log, so the pause is at least as long
			// as the attempt took.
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
	if err != nil { // no leader was found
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
		r.done = append(r.done, "moved the old metadata log to "+r.plan.OldLogPath(machine))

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

	const minTimeout = time.Minute // the node has to catch up even without --wait
	ctx, cancel := context.WithTimeout(ctx, max(r.wait, minTimeout))
	defer cancel()
	const dryRun = false
	change, err := quorum.Join(ctx, client, member, dryRun)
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

	// The command runs in this process. Its output is captured and not shown to the user.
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
		// A deadline in the past keeps ensure from assuming a new cluster if the
		// controllers stop answering now.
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
	accessesAsRoot := os.Geteuid() == 0 && r.disk == (fsx.OS{})
	if !accessesAsRoot {
		return nil
	}

	// The directory of a new disk may not exist yet, so its nearest existing ancestor counts.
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

	contents := []string{metalog.PartitionDir, metaprops.Name, metaprops.Name + metaprops.RecoveringSuffix}
	for _, name := range contents {
		if info, err := os.Lstat(fsx.Join(r.node.MetadataLogDir, name)); err == nil {
			uid, _ := fsx.OwnerOf(info)
			r.owner = strconv.Itoa(uid)
			r.disk = fsx.Owned{UID: uid, GID: -1} // -1 leaves the group unchanged
			return nil
		}
	}
	return nil
}
