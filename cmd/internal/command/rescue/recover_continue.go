// This file implements the last phase of a recovery, which runs on each node: either as
// 'recover --continue', or as part of 'ensure' in an init container.
//
// The seed is the directory with the recovered metadata log. A [recovery.Turn] is the next
// step for a node, which the plan derives from the state of its disks and of the cluster.

package rescue

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"time"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	voters "github.com/kraftctl/kraftctl/cmd/internal/command/quorum"
	"github.com/kraftctl/kraftctl/cmd/internal/command/setup"
	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/stage"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/quorum"
	"github.com/kraftctl/kraftctl/rescue/recovery"
)

// nodeRecovery performs the steps of a recovery on the machine of one node.
type nodeRecovery struct {
	app        *cli.App
	plan       *recovery.Plan
	seedDir    string // the directory of the recovered log, which exists only on the first node
	configFile string
	node       *config.Node // the content of configFile

	wait   time.Duration // how long to wait for elections and replication
	dryRun bool
	allow  []string // the override tokens for ensure

	// disk is the file system on which the steps are performed. If the command runs as root,
	// the new files belong to the user ID in owner. Otherwise, or if that user is unknown,
	// owner is empty.
	disk  fsx.FS
	owner string

	// done describes the steps that this run has performed.
	done []string
	// acceptedLosses is the result of [recovery.Plan.AcceptedLosses] for the last step.
	acceptedLosses []string

	// The last answer of the controllers. It is reused while answerIsCurrent is true, because
	// querying lost controllers takes a long time.
	answerIsCurrent bool
	cluster         *recovery.Cluster // nil if the quorum has no leader
	seedIsRunning   bool              // a controller has reached the Raft epoch of the seed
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
		// The operator is about to start Kafka, so any empty directory must be formatted now.
		hasLeader := turn.Leader >= 0
		if err := r.runEnsure(hasLeader); err != nil {
			return err
		}
		writesAsRoot := r.owner == "" && os.Geteuid() == rootUID
		if writesAsRoot && len(r.done) > 0 {
			turn.Next = append(turn.Next, "The new files are owned by root. If Kafka runs as another user, change "+
				"their owner with chown -R before you start Kafka.")
		}
	}

	turn.Done = append(turn.Done, r.done...)
	turn.Commands = append(turn.Commands, operatorCommands(turn.Task, r.configFile)...)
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

	verdict, err := readNodeConfig(app, file)
	if err != nil {
		return nil, cli.UsageError(err, "")
	}
	if refusal := verdict.Refusal; refusal != nil {
		err := fmt.Errorf("%s: Kafka will fail to start with this configuration: %s",
			cli.FormatPosition(file, refusal.Pos.Line), refusal.Message)
		return nil, cli.UsageError(err, "")
	}

	planFile, _ := locatePlan(o.continueFrom)
	switch err := checkPlanOwner(planFile, verdict.Node.MetadataLogDir); {
	case errors.Is(err, fs.ErrNotExist):
		return nil, cli.UsageError(err, "pass the --out directory of 'kraftctl recover --apply', or the "+
			stage.JSONReportSuffix+" file next to that directory, to --continue")
	case fault.KindOf(err) == fault.Conflict:
		return nil, err
	case err != nil:
		return nil, cli.UsageError(err, planHint(err))
	}
	plan, seedDir, err := readPlanFile(o.continueFrom)
	if err != nil {
		return nil, cli.UsageError(err, planHint(err))
	}

	disk, owner, err := diskForNewFiles(verdict.Node)
	if err != nil {
		return nil, err
	}
	return &nodeRecovery{
		app:        app,
		plan:       plan,
		seedDir:    seedDir,
		configFile: file,
		node:       verdict.Node,
		wait:       o.wait,
		dryRun:     o.dryRun,
		allow:      o.allow,
		disk:       disk,
		owner:      owner,
	}, nil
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

// runSteps performs steps until the operator has to act, or until --wait has elapsed. It
// returns the first step that it did not perform.
func (r *nodeRecovery) runSteps() (*recovery.Turn, error) {
	const minPause = 200 * time.Millisecond
	deadline := r.app.Now().Add(r.wait)
	taken := recovery.TakenSteps{}

	for {
		started := r.app.Now()
		machine, proposed, err := r.nextTurn()
		if err != nil {
			return nil, err
		}
		if err := r.recordSeedUse(machine); err != nil {
			return nil, err
		}

		// A step that leaves the node unchanged would otherwise be repeated forever.
		turn, err := taken.PreventRepeat(proposed, machine)
		if err != nil {
			return nil, err
		}

		mayResolveItself := turn.Task == recovery.Wait || turn.Task == recovery.Unverified
		switch {
		case turn.Task == recovery.CheckOffsets:
			// The next iteration compares the offsets with the plan.
			r.cluster.Offsets, err = r.queryOffsets()
			if err != nil {
				return nil, err
			}

		case turn.ChangesNode() && !r.dryRun:
			if err := r.perform(turn.Task, machine); err != nil {
				return nil, err
			}
			taken.Add(turn.Task, machine)

			// Joining the voters changes the cluster. The other steps change only the disk.
			if turn.Task == recovery.Join {
				r.answerIsCurrent = false
			}

		case mayResolveItself && r.app.Now().Before(deadline):
			// Each attempt reads the leader's entire log, so the pause is at least as long
			// as the attempt took.
			r.answerIsCurrent = false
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
	if !r.answerIsCurrent {
		r.cluster, r.seedIsRunning, err = r.queryControllers()
		if err != nil {
			return nil, nil, err
		}
		r.answerIsCurrent = true
	}

	// Kafka locks its directories only some seconds after its process has started.
	if !machine.Running {
		machine.Running = collect.HasProcess(r.configFile, r.node.MetadataLogDir)
	}

	// If this run has installed the log, no other plan can have replaced it.
	if len(r.done) > 0 {
		machine.IsSuperseded = false
	}
	machine.IsSeedUsed = recovery.IsSeedUsed(fsx.OS{}, r.seedDir)
	r.acceptedLosses = r.plan.AcceptedLosses(machine, r.cluster)

	turn, err := r.plan.Turn(machine, r.cluster, r.seedIsRunning)
	return machine, turn, err
}

// recordSeedUse marks the seed as used if the node has it. This is separate from the
// installation, so that the next run completes it after a crash between the two.
func (r *nodeRecovery) recordSeedUse(machine *recovery.Machine) error {
	hasSeed := r.node.NodeID == r.plan.Seed.NodeID && machine.Disk == recovery.Recovered
	if !hasSeed || r.dryRun {
		return nil
	}

	ctx, stop := cli.Interruptible()
	defer stop()
	err := r.plan.MarkSeedUsed(ctx, fsx.OS{}, r.seedDir)
	if err == nil {
		return nil
	}

	err = fmt.Errorf("cannot mark the recovered metadata log in %s as installed: %w", r.seedDir, err)
	hint := "make the directory writable or delete it, so that the log cannot be installed a second time"

	// Once the node has taken part in an election, this is an ordinary restart.
	if machine.LogEnd.Epoch > r.plan.Seed.Epoch {
		r.app.Warn(err, "To fix this, "+hint+".")
		return nil
	}
	return &cli.ExitError{Code: cli.ExitFailure, Err: err, Hint: hint}
}

// perform carries out a task that changes the node, and records it in r.done.
func (r *nodeRecovery) perform(task recovery.Task, machine *recovery.Machine) error {
	ctx, stop := cli.Interruptible()
	defer stop()

	switch task {
	case recovery.PlaceSeed:
		if info, err := os.Stat(r.seedDir); err != nil || !info.IsDir() {
			return cli.UsageError(
				fmt.Errorf("cannot find the directory %q with the recovered metadata log", r.seedDir),
				"if this node has never started with the recovered log, copy the directory created by 'kraftctl "+
					"recover --apply' to that path. Otherwise, delete "+
					text.ShellQuote(r.seedDir+stage.JSONReportSuffix)+" and start the other controllers, "+
					"because installing the log a second time can stop the whole cluster")
		}
		if err := r.plan.InstallSeed(ctx, machine, r.seedDir); err != nil {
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

// runEnsure runs the ensure command, which formats the node's empty directories and checks
// that the node can start. hasLeader is true if the recovered quorum has a leader.
func (r *nodeRecovery) runEnsure(hasLeader bool) error {
	args, err := r.ensureArguments(hasLeader)
	if err != nil {
		return err
	}

	// The command runs in this process. Its output is captured and not shown to the user.
	var out, notes bytes.Buffer
	quiet := *r.app
	quiet.Out = &out
	quiet.Err = &notes

	// The steps of the recovery are done, so ensure is only told their outcome.
	reportOutcome := func(*setup.Start) (setup.Recovery, error) {
		return setup.Recovery{HasPlan: true, StartsFirst: !hasLeader, AcceptedLosses: r.acceptedLosses}, nil
	}
	cmd := setup.NewEnsure(&quiet, reportOutcome)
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
	version, err := r.app.ReleaseOr("", r.plan.FormatRelease(), r.configFile)
	if err != nil {
		return nil, err
	}

	args := []string{
		"--config", r.configFile,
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
	for _, token := range r.allow {
		args = append(args, "--allow", token)
	}
	return args, nil
}
