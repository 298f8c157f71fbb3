package recovery

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check/advice"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// DefaultOut is the default directory of the seed, which is the recovered metadata log.
const DefaultOut = "seed"

const serversKey = "controller.quorum.bootstrap.servers"

// Pods describes nodes that run on Kubernetes, where whole workloads are stopped and started.
type Pods interface {
	// IsStrimzi reports whether the Strimzi operator manages the nodes.
	IsStrimzi() bool
	// Prepare returns what keeps plan from being applied to the pods, or nil. mustStop are the nodes
	// that are known to run, and must not.
	Prepare(plan *Plan, mustStop []int32) *Obstacle
	// StartSteps returns the steps that start the nodes that plan needs.
	StartSteps(plan *Plan) finding.Fix
}

// Obstacle is something that the operator must change before a plan can be applied.
type Obstacle struct {
	Problem string // a clause
	Fix     finding.Fix

	// KeepsPlan is true if the plan is still valid after the fix.
	KeepsPlan bool
}

// Err returns the refusal to apply the plan, or nil if o is nil.
func (o *Obstacle) Err() error {
	if o == nil {
		return nil
	}
	return withDetails(conflictError("", "cannot apply the recovery plan: %s; no node was changed", o.Problem),
		o.lines()...)
}

// lines returns the instructions and commands of the fix.
func (o *Obstacle) lines() []string {
	var lines []string
	for _, step := range o.Fix.Steps() {
		lines = append(lines, step.Instruction())
		if !step.Command.IsZero() {
			lines = append(lines, "  "+step.Command.String())
		}
	}
	return lines
}

// listSteps returns the instructions for a plan that is complete, including its hash. They end with
// the command that applies the plan, or with one that creates a better plan.
func listSteps(e *evidence, plan *Plan) finding.Fix {
	opts := &e.opts
	steps := finding.Forbidf(finding.Start(), "Do not start any node until 'recover apply' tells you to.")
	if obstacle := findObstacle(e, plan); obstacle != nil {
		steps = steps.Then(obstacle.Fix)
		if !obstacle.KeepsPlan {
			return steps.Thenf("Create the plan again.").Run(planCommand(opts))
		}
	}

	switch {
	case plan.Chosen.Undecided:
		names := sliceutil.Map(plan.Copies, func(log RankedCopy) string { return log.Name })
		return steps.Thenf("Compare the diverged logs.").Run(compareCommand(names, opts)).
			Thenf("Create the plan again. Replace NODE with the node whose log you want to keep.").
			Run(planCommand(opts).With("--copy", "NODE"))
	case plan.LacksDisks(opts.Consent):
		return steps.Then(missingDisksSteps(e, plan))
	}

	if copied := findCopiedSurvivors(plan, opts); len(copied) > 0 {
		return steps.Then(copiedSurvivorsSteps(copied, opts))
	}

	return steps.Then(missingVotersSteps(plan, opts)).Then(configurationSteps(plan, opts)).
		Thenf("Install the recovered metadata log on the stopped nodes. Their old logs are kept.").
		Run(applyCommand(plan, opts))
}

// findCopiedSurvivors returns the surviving nodes whose metadata log was not read from the configured
// paths, which do not exist. 'recover apply' acts on those paths, and so would refuse the nodes.
func findCopiedSurvivors(plan *Plan, opts *Options) []int32 {
	return plan.SelectNodes(func(node *Node) bool {
		return slices.Contains(opts.AbsentNodes, node.ID) && !node.hasLostDisks() && plan.Rollout().hasLogOf(node.ID)
	})
}

// copiedSurvivorsSteps returns the steps that lead from copies of the nodes' disks to the disks themselves.
func copiedSurvivorsSteps(ids []int32, opts *Options) finding.Fix {
	files := text.And(sliceutil.Map(ids, func(id int32) string { return opts.Configs[id].File }))
	return finding.Fixf("This plan cannot be applied here, because the log directories in %s do not exist on "+
		"this machine.", files).
		Casef("If you can reach %s over SSH", text.Nodes("node", ids)).
		Thenf("Create the plan again without the copied disks, and pass each configuration file as ssh://HOST/PATH.").
		Casef("Otherwise").
		Thenf("Create the plan again on the host of node %d, with its disks mounted. Pass that node as its "+
			"configuration file, and the nodes on other hosts only as archives from 'kraftctl backup'.", ids[0])
}

// LacksDisks reports whether the operator must pass more disks before the plan can be applied.
func (p *Plan) LacksDisks(given Consent) bool {
	if p.RequiredConsent().UnseenBrokers && !given.UnseenBrokers {
		return true
	}
	return p.Replicas.CountUndecided() > 0 // no consent can replace these disks
}

// findObstacle returns what must happen to the nodes before plan can be applied, or nil.
func findObstacle(e *evidence, plan *Plan) *Obstacle {
	running := plan.SelectNodes(func(node *Node) bool {
		if !node.Running {
			return false
		}
		if plan.wasVoter(node.ID) || node.ID == plan.Seed.NodeID {
			return true // a controller could write more records
		}
		return isObserverAhead(e, node) // such a broker would exit
	})
	switch {
	case e.opts.Pods != nil:
		return e.opts.Pods.Prepare(plan, running)
	case plan.runningLeader != nil:
		leader := plan.runningLeader
		return &Obstacle{
			Problem: "the quorum has a leader",
			Fix:     leader.confirmationSteps().Then(killSteps(e, plan, union(running, leader.NodesToStop()))),
		}
	case len(running) > 0:
		return &Obstacle{
			Problem: "Kafka is running on " + text.Nodes("node", running),
			Fix:     confirmOutageSteps(plan).Then(killSteps(e, plan, running)),
		}
	default:
		return nil
	}
}

// confirmOutageSteps keeps the operator from killing a healthy cluster after a mistake in --dead.
// The cluster may have a leader that kraftctl could not query.
func confirmOutageSteps(plan *Plan) finding.Fix {
	if len(plan.AbandonedEpochs) > 0 || len(plan.ControllerLogsInUse()) == 0 || plan.Mode == Endpoints {
		return finding.Fix{}
	}
	return finding.Fixf("Confirm the outage with 'kraftctl status' on a controller's host. If the quorum has a " +
		"leader and still has your topics, skip all further steps, because the cluster does not need a recovery.")
}

// killSteps returns the steps that stop nodes while the quorum has no leader. A graceful shutdown of a
// broker would take five minutes, and kafka-server-stop.sh would signal every node on the host.
func killSteps(e *evidence, plan *Plan, ids []int32) finding.Fix {
	steps := finding.Fixf("Stop any service that would restart %s, as with 'systemctl stop --no-block SERVICE'.",
		text.Nodes("node", ids))
	for _, id := range ids {
		dir := logDirOnHost(e, id)
		if dir == "" || !plan.HasNode(id) {
			dir = "LOG_DIR"
			steps = steps.Thenf("In the next command, replace LOG_DIR with the metadata log directory of node %d.", id)
		}
		steps = steps.Then(advice.KillFix(id, dir, "which loses no records"))
	}
	return steps
}

// logDirOnHost returns the path of a log directory on a node's machine, or "" if none is known.
func logDirOnHost(e *evidence, nodeID int32) string {
	// The name of a log that was read from another host is an address.
	if dir := e.opts.HostDirs[nodeID]; dir != "" {
		return dir
	}

	// A directory that is not in use may be a copy, or a disk that was mounted elsewhere.
	for _, log := range e.logs.Ranked {
		if log.NodeID == nodeID && log.InUse != "" && !log.Backup {
			return cmp.Or(strings.TrimSuffix(log.Name, metalog.PartitionDir), ".")
		}
	}
	return e.opts.Configs[nodeID].MetadataLogDir
}

// missingDisksSteps returns the steps that add the disks of the unseen brokers to the plan.
func missingDisksSteps(e *evidence, plan *Plan) finding.Fix {
	unseen := plan.TopicData.UnseenBrokers
	brokers := text.Nodes("broker", unseen)
	steps := finding.Advice(unseenDirectoryAdvice(e, plan)...)

	if e.opts.Pods != nil {
		steps = steps.Thenf("Create the plan again, and add the k8s:// address of the StatefulSet of %s.", brokers)
	} else {
		steps = steps.Casef("If you can reach %s over SSH", brokers).
			Thenf("Create the plan again, and add each configuration file as ssh://HOST/PATH.").
			Casef("Otherwise").Then(backupSteps(e, plan, unseen))
	}

	steps = steps.Casef("If a broker is permanently lost").Thenf("Add its ID to --dead.")
	if plan.Replicas.CountUndecided() > 0 {
		return steps
	}
	return steps.Casef("If you cannot read the disks, and accept that their topic records may be deleted").
		Thenf("Add --allow-unseen-brokers.")
}

// backupSteps returns the steps that bring the disks of brokers to the plan as backups. A backup shows
// the disks only of a broker that stays stopped.
func backupSteps(e *evidence, plan *Plan, brokers []int32) finding.Fix {
	steps := killSteps(e, plan, brokers)
	replan := planCommand(&e.opts)
	for _, id := range brokers {
		archive := newBackupName(id, &e.opts)
		node := cmp.Or(plan.findNode(id), &Node{ID: id, Roles: []string{RoleBroker}})
		file := configFileOf(node, e.opts.Configs)
		steps = steps.Thenf("Back up broker %d on its host.", id).
			Run(finding.NewCommand("kraftctl", "backup", "-c", file, "--stopped", "--out", archive))
		replan = replan.With(archive)
	}
	return steps.Thenf("Copy the archives to this directory, and create the plan again within an hour.").Run(replan)
}

// unseenDirectoryAdvice explains what to do first about the unseen brokers of which some log
// directories were examined. Another backup alone may show the same directories again.
func unseenDirectoryAdvice(e *evidence, plan *Plan) Sentences {
	var ids []string
	var withoutIDs []int32 // the metadata does not list the directories of these brokers
	var withOnlyLog []int32
	for _, id := range plan.TopicData.UnseenBrokers {
		node := plan.findNode(id)
		switch {
		case node != nil && len(node.Unseen) > 0:
			ids = append(ids, node.Unseen...)
		case slices.Contains(plan.TopicData.StoppedBrokers, id), slices.Contains(plan.TopicData.RunningBrokers, id):
			withoutIDs = append(withoutIDs, id)
		case node != nil && hasOnlyLog(e, id):
			withOnlyLog = append(withOnlyLog, id)
		}
	}

	var advice Sentences
	if len(ids) > 0 {
		// A replacement disk with the ID of a lost disk would stay in the ISRs without any records.
		advice.Addf("Some registered log directories were not found (IDs: %s). If such a directory still exists, "+
			"first mount its disk and list it in log.dirs.", text.And(ids))
		advice.Addf("If the directory is permanently lost or was removed on purpose, add its ID to --dead. " +
			"Never copy these IDs to another disk.")
	}
	if len(withoutIDs) > 0 {
		advice.Addf("Some log directories of %s are missing, unformatted or formatted for another node. "+
			"First mount the correct disks.", text.Nodes("broker", withoutIDs))
		advice.Addf("If such a disk is permanently lost, add the broker's node ID to --dead, and keep passing its " +
			"other disks.")
	}
	if len(withOnlyLog) > 0 {
		advice.Addf("The arguments show only the metadata log of %s. The plan needs the original directories in "+
			"log.dirs, with their partitions.", text.Nodes("broker", withOnlyLog))
	}
	return advice
}

// hasOnlyLog reports whether a node's metadata log was passed, but no directory with its partitions.
func hasOnlyLog(e *evidence, id int32) bool {
	hasStaleBackup := len(staleBackupsOf([]int32{id}, &e.opts)) > 0
	return findLogOfNode(e, id) != nil && !hasInventory(e.opts.Inventories, id) && !hasStaleBackup
}

// missingVotersSteps asks for replacements if the known nodes are not a majority of a static quorum.
func missingVotersSteps(plan *Plan, opts *Options) finding.Fix {
	unknown := plan.SelectNodes(func(node *Node) bool {
		_, isConfigured := opts.Configs[node.ID]
		isKnown := isConfigured || len(node.FoundAt) > 0
		return plan.wasVoter(node.ID) && slices.Contains(plan.Quorum.Dead, node.ID) && !isKnown
	})
	missing := plan.Quorum.Majority - (len(plan.Quorum.Voters) - len(unknown))
	if plan.Mode != Static || opts.Pods != nil || missing <= 0 {
		return finding.Fix{}
	}

	return finding.Fixf("Configure at least %d of the lost voters %s with empty disks, and add each configuration "+
		"file to the last command. An election needs %s.",
		missing, text.IDList(unknown), text.Count(plan.Quorum.Majority, "voter")).
		Thenf("If you lack machines, let voters share one, each with its own node.id, ports and log directories. "+
			"Set each new address in %s on every node, and restart running brokers after the election.",
			config.VotersKey)
}

// configurationSteps returns the changes that the nodes' configuration files need.
func configurationSteps(plan *Plan, opts *Options) finding.Fix {
	var steps finding.Fix
	unclean := plan.SelectNodes(func(node *Node) bool {
		settings := opts.Configs[node.ID]
		return settings.File != "" && settings.IsController() && settings.Bool(facts.Unclean)
	})
	if len(unclean) > 0 && opts.Pods == nil {
		steps = steps.Thenf("Set %s=false on %s, so that a replica on an empty disk cannot become leader.",
			facts.Unclean, text.Nodes("controller", unclean))
	}

	if plan.Mode != Static && len(opts.Endpoints) > 0 {
		steps = steps.Thenf("Make sure that %s includes %s on every node.",
			serversKey, strings.Join(plan.voterAddresses(), ",")).
			Thenf("Update listeners and advertised.listeners on each voter whose address has changed.")
	}
	return steps
}

// applyCommand returns the command that applies the plan.
func applyCommand(plan *Plan, opts *Options) finding.Command {
	// The plan describes the records that --accept-data-loss gives up. It cannot describe what
	// is on disks that it has not seen, so pasting the command must not accept that risk.
	consent := plan.RequiredConsent()
	consent.UnseenBrokers = consent.UnseenBrokers && opts.Consent.UnseenBrokers

	words := slices.Concat(consent.Flags(), []string{"--hash", plan.Hash})
	return withPlanArguments(applyCommandStart, opts).With(words...)
}

// The start of every command that creates or applies a plan.
var (
	planCommandStart  = finding.NewCommand("kraftctl", "recover", "plan")
	applyCommandStart = finding.NewCommand("kraftctl", "recover", "apply")
)

// planCommand returns the command that creates the plan.
func planCommand(opts *Options) finding.Command {
	return withPlanArguments(planCommandStart, opts)
}

// planCommandWithDead returns the command that creates the plan with more nodes in --dead.
func planCommandWithDead(opts *Options, ids []int32) finding.Command {
	dead := slices.Concat(text.Strings(union(opts.Dead, ids)), text.Strings(opts.DeadDirectories))

	changed := *opts
	changed.Arguments = slices.Clone(opts.Arguments)
	if i := slices.Index(changed.Arguments, "--dead"); i >= 0 {
		changed.Arguments = slices.Delete(changed.Arguments, i, i+2)
	}
	return planCommand(&changed).With("--dead", strings.Join(dead, ","))
}

// compareCommand returns the command that compares the metadata logs with the given names.
func compareCommand(names []string, opts *Options) finding.Command {
	command := finding.NewCommand("kraftctl", "inspect", "compare").With(names...)
	for i, argument := range opts.Arguments {
		if slices.Contains([]string{"--remote-command", "--context", "--kubeconfig", "--image"}, argument) {
			command = command.With(argument, opts.Arguments[i+1])
		}
	}
	return command
}

// chooseOut returns the directory for the seed of the plan with the given hash. recover apply does
// not overwrite the seed of another plan, so a later recovery gets seed-2, seed-3 and so on.
func chooseOut(opts *Options, hash string) string {
	out := opts.Out
	for attempt := 2; opts.IsOutTaken != nil && opts.IsOutTaken(out, hash); attempt++ {
		out = fmt.Sprintf("%s-%d", filepath.Clean(opts.Out), attempt)
	}
	return out
}

// withPlanArguments returns command with the arguments that define the plan.
func withPlanArguments(command finding.Command, opts *Options) finding.Command {
	if len(opts.Arguments) == 0 {
		command = command.With("...")
	}
	return command.With(opts.Arguments...).With("--out", cmp.Or(opts.Out, DefaultOut))
}

// ResumeCommand returns the command that continues to apply the plan that is saved in out.
func (p *Plan) ResumeCommand(out string) finding.Command {
	return applyCommandStart.With(p.Arguments...).With("--out", out, "--hash", p.Hash)
}

// configFileOf returns the likely path of a node's configuration file. If only one file was
// passed, the nodes with the same roles probably use the same path, unless it contains a node ID.
func configFileOf(node *Node, configs map[int32]config.Node) string {
	if len(configs) == 1 {
		for id, only := range configs {
			hasSameRoles := slices.Equal(only.Roles.Names(), node.Roles)
			isNodeSpecific := strings.Contains(only.File, fmt.Sprint(id))
			if hasSameRoles && !isNodeSpecific {
				return only.File
			}
		}
	}
	return cmp.Or(configs[node.ID].File, "server.properties")
}
