package apply

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/access/quorum"
	"github.com/kraftctl/kraftctl/access/source/kafkaversion"
	"github.com/kraftctl/kraftctl/ensure"
	"github.com/kraftctl/kraftctl/format"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/stage"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/metaprops"
	"github.com/kraftctl/kraftctl/recovery"
)

// agent carries out requests on the machine that has the disks. The same code runs in the operator's
// process, over SSH and in a pod.
type agent struct {
	env  Env
	plan *recovery.Plan
	seed recovery.SeedReader
}

func (a *agent) handle(ctx context.Context, req request) response {
	var result response
	nodes, err := a.locate(req)
	switch {
	case err != nil:
	case req.Phase == examinePhase:
		result = a.examine(ctx, req, nodes)
	default:
		result.Outcome, err = a.change(ctx, req, nodes)
	}
	result.Problem = recovery.NewProblem(recovery.Unusable, err)
	return result
}

// examine compares the nodes with the plan. It also queries the controllers, because only a node's own
// machine is sure to have the route and the credentials.
func (a *agent) examine(ctx context.Context, req request, nodes []localNode) response {
	var result response
	var queried []string
	for _, node := range nodes {
		examined := examinedNode{
			NodeState: recovery.NodeState{ID: node.settings.NodeID, ConfigFile: node.settings.File},
			Arguments: node.arguments,
		}
		if machine, err := a.readMachine(req, node); err != nil {
			examined.Problem = recovery.NewProblem(recovery.Unusable, err)
		} else {
			examined.NodeState = a.plan.Rollout().Examine(machine)
			examined.IsOwnedByRoot = a.hasNewFilesOfRoot(req, machine)
		}
		result.Nodes = append(result.Nodes, examined)

		if node.file == nil {
			continue
		}
		controllers := quorum.ControllerOptions(node.settings)
		if slices.ContainsFunc(controllers.Servers, func(s string) bool { return !slices.Contains(queried, s) }) {
			queried = append(queried, controllers.Servers...)
			result.Answers = append(result.Answers, a.askControllers(ctx, controllers))
		}
	}
	return result
}

func (a *agent) readMachine(req request, node localNode) (*recovery.Machine, error) {
	dir := node.settings.MetadataLogDir
	disk, _, err := diskForNewFiles(node.settings, dir)
	if err != nil {
		return nil, err
	}
	machine, err := a.plan.Rollout().ReadMachine(node.settings, disk)
	if err != nil {
		return nil, err
	}

	machine.Running = machine.Running || req.MayRestart
	machine.Arguments = node.arguments
	return machine, nil
}

// askControllers queries the controllers. It needs no credentials while all of them are down.
func (a *agent) askControllers(ctx context.Context, controllers kafka.Options) quorumAnswer {
	if a.env.Opener.Kafka.AllUnreachable(controllers.Servers) {
		return quorumAnswer{}
	}
	return newQuorumAnswer(a.queryQuorum(ctx, controllers))
}

func newQuorumAnswer(state recovery.QuorumState, err error) quorumAnswer {
	if err != nil && fault.KindOf(err) != fault.Conflict {
		err = fmt.Errorf("cannot check whether the quorum has a leader: %w", err)
	}
	return quorumAnswer{QuorumState: state, Problem: recovery.NewProblem(recovery.Unusable, err)}
}

// queryQuorum returns a conflict if the controllers have a leader whose log lacks the seed.
func (a *agent) queryQuorum(ctx context.Context, controllers kafka.Options) (recovery.QuorumState, error) {
	var state recovery.QuorumState
	client, err := a.env.Opener.Kafka.Connect(controllers)
	if err != nil {
		return state, err
	}
	defer client.Close()

	status, err := quorum.Describe(ctx, client, client.Servers()...)
	if kafka.IsClientError(err) || errors.Is(err, context.Canceled) {
		return state, err
	}
	if err != nil { // no leader was found
		state.IsPastSeed, err = anyHasReachedEpoch(ctx, client, a.plan.Seed.Epoch+1)
		return state, err
	}

	err = a.env.Opener.Kafka.ReadClusterLog(controllers, func(log *metalog.Log) error {
		cluster, err := a.plan.ReadCluster(status, log)
		if err == nil {
			state = a.plan.Rollout().DescribeQuorum(cluster)
		}
		return err
	})
	return state, err
}

// anyHasReachedEpoch reports whether a connected controller is in the given Raft epoch or
// a later one.
func anyHasReachedEpoch(ctx context.Context, controllers *kafka.Cluster, epoch int32) (bool, error) {
	for _, server := range controllers.Connected() {
		current, err := controllers.CurrentEpoch(ctx, server)
		if kafka.IsClientError(err) {
			return false, err
		}
		if err == nil && current >= epoch {
			return true, nil
		}
	}
	return false, nil
}

// change stages or commits the action of a request, unless the node has changed since the decision.
func (a *agent) change(ctx context.Context, req request, nodes []localNode) (recovery.NodeOutcome, error) {
	examined := req.Node
	errChanged := fault.New(fault.Failure, "stop the node and any service that restarts it, and run this command again",
		"node %d was started or changed after it was examined", examined.ID)

	node, isFound := sliceutil.Find(nodes, func(node localNode) bool { return node.settings.NodeID == examined.ID })
	if !isFound {
		return recovery.NodeOutcome{}, errChanged
	}
	machine, err := a.readMachine(req, node)
	if err != nil {
		return recovery.NodeOutcome{}, err
	}
	_, isReset := a.plan.FindReset(examined.ID)
	if hasChanged(req, machine, isReset) {
		return recovery.NodeOutcome{}, errChanged
	}

	if req.Phase == commitPhase {
		return a.commit(ctx, req, node, machine)
	}
	if isReset && req.Volumes != nil {
		// The seed is staged in the directory that takes the place of the later cluster's.
		if err := a.plan.MoveResetAside(examined.ID, fsx.Mounted{Mounts: req.Volumes.Mounts}); err != nil {
			return recovery.NodeOutcome{}, err
		}
		if machine, err = a.readMachine(req, node); err != nil {
			return recovery.NodeOutcome{}, err
		}
	}
	return recovery.NodeOutcome{}, a.plan.Rollout().Stage(ctx, machine, a.seed, a.env.Ensure.Rand)
}

// hasChanged reports whether the decision in req no longer applies to machine. isReset is true if the
// node has the disks of a later cluster, which the recovery moves aside.
func hasChanged(req request, machine *recovery.Machine, isReset bool) bool {
	if req.Action == recovery.Keep {
		return false // its log is not replaced
	}
	if req.Node.Describes(machine) {
		return false
	}
	if machine.Running {
		return true // the log of a running node must not be replaced
	}
	wasMovedAside := isReset && machine.Disk == recovery.NoLog
	return !wasMovedAside
}

// commit leaves a node ready to start, or reports the hazard that remains.
func (a *agent) commit(
	ctx context.Context, req request, node localNode, machine *recovery.Machine,
) (outcome recovery.NodeOutcome, err error) {
	if req.Action != recovery.Keep {
		if err := a.replaceLog(ctx, req.Action, machine); err != nil {
			return outcome, err
		}
		if machine.Disk == recovery.PreRecovery {
			outcome.OldLog = pathForKafka(req.Volumes, a.plan.Rollout().OldLogPath(machine))
		}
	}

	// The seed cannot repair a tiered replica, and does not show the cluster since the election.
	mayHaveHazard := req.Action == recovery.Join || hasTieredTopics(a.plan) && node.settings.IsBroker()
	if mayHaveHazard && node.file != nil {
		outcome.Hazard, err = a.runEnsure(ctx, node, req.Action)
	}

	outcome.IsOwnedByRoot = a.hasNewFilesOfRoot(req, machine)
	return outcome, err
}

// hasNewFilesOfRoot reports whether Kafka's user may be unable to use a node's replacement disks. It
// looks at the files, because an earlier run may have written them.
func (a *agent) hasNewFilesOfRoot(req request, machine *recovery.Machine) bool {
	hasNewDisk := req.Node.NeedsFormatting || a.plan.Rollout().HasLostDisk(machine)
	if !hasNewDisk {
		return false
	}
	if machine.Running {
		return false // Kafka is already using the disks
	}
	if req.Volumes != nil {
		return false // the pod's security context determines the owner
	}
	if os.Geteuid() != rootUID {
		return false
	}
	return slices.ContainsFunc(machine.Node.Directories(), func(dir string) bool {
		uid, isFound := ownerOfContents(dir)
		return isFound && uid == rootUID
	})
}

func hasTieredTopics(plan *recovery.Plan) bool { return len(plan.TopicData.TieredTopics) > 0 }

// replaceLog carries out [recovery.Install], or the part of [recovery.Join] that precedes formatting.
func (a *agent) replaceLog(ctx context.Context, action recovery.Action, machine *recovery.Machine) error {
	node := machine.Node
	if node.IsBroker() {
		if err := a.writeMarker(ctx, machine); err != nil {
			return err
		}
	}
	if action == recovery.Join {
		return a.plan.Rollout().PrepareToJoin(machine)
	}

	// Kafka does not start with an unformatted directory, so the lost disks come last.
	if err := a.plan.Rollout().Commit(ctx, machine); err != nil {
		return err
	}
	for _, dir := range machine.Directories.PathsInState(metaprops.Empty) {
		disk, _, err := diskForNewFiles(node, dir)
		if err != nil {
			return err
		}
		if err := a.plan.Rollout().FormatDataDirectory(ctx, disk, node.NodeID, dir, a.env.Ensure.Rand); err != nil {
			return err
		}
	}
	return nil
}

// writeMarker tells ensure which losses the operator has accepted.
func (a *agent) writeMarker(ctx context.Context, machine *recovery.Machine) error {
	data, err := json.Marshal(ensure.RecoveryMarker{
		Epoch:          a.plan.Seed.Epoch,
		EndOffset:      a.plan.Seed.EndOffset,
		AcceptedLosses: a.plan.AcceptedLosses(),
		AcceptedStrays: a.plan.AcceptedStrays(machine.Node.NodeID),
	})
	if err != nil {
		return err
	}

	dir := machine.Node.MetadataLogDir
	if err := stage.RemoveIfExists(machine.FS, fsx.Join(dir, ensure.RecoveryMarkerName)); err != nil {
		return err
	}
	const ownerWrites = 0o644
	marker := stage.Bytes(ensure.RecoveryMarkerName, ownerWrites, data)
	return stage.Make(ctx, machine.FS, stage.Work{Dir: dir, Files: []stage.File{marker}})
}

// runEnsure returns why the node must not start, or "". It formats the lost disks of a node that joins.
func (a *agent) runEnsure(ctx context.Context, node localNode, action recovery.Action) (hazard string, err error) {
	settings := node.settings
	env := a.env.Ensure
	env.Notes = noNotes{}
	loaded, err := ensure.LoadNode(ensure.Input{
		File:     node.file,
		Detected: kafkaversion.Result{Release: settings.Release, From: kafkaversion.Flag},
		Version:  facts.Observe(settings.Release),
	}, env.Notes)
	if err != nil {
		return "", err
	}
	_, owner, err := diskForNewFiles(settings, settings.MetadataLogDir)
	if err != nil {
		return "", err
	}

	result, err := ensure.Run(ctx, ensure.Request{
		Env:  env,
		Node: loaded,
		Format: format.Request{
			ClusterID:            a.plan.ClusterID,
			NoInitialControllers: a.plan.Mode != recovery.Static && settings.IsController(),
		},
		IsClusterIDKnown: true,
		Owner:            owner,
		DryRun:           action != recovery.Join,
		FirstVoter:       -1,
		Allow:            a.env.Allow,

		// A deadline in the past keeps ensure from assuming a new cluster if no controller answers.
		FirstDeploymentUntil: quorum.PastDeadline(),
	})
	if err != nil {
		return "", err
	}
	if blockers := result.Decision.Blockers; len(blockers) > 0 {
		return blockers[0].Message, nil
	}
	return "", result.Refusal
}

// noNotes discards the notes of ensure. The steps name the command that prints them.
type noNotes struct{}

func (noNotes) Note(string, ...string) {}

func (noNotes) Warn(string) {}

func (noNotes) Advise(string) {}

func (noNotes) WarningCount() int { return 0 }

func (noNotes) Diagnose(finding.Report) {}
