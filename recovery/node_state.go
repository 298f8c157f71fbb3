package recovery

import (
	"cmp"
	"errors"
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/quorum"
	"github.com/kraftctl/kraftctl/diagnose/check/replicadiff"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/metaprops"
)

// NodeState is all that [Rollout.Decide] knows about a node. It is computed on the node's machine, and
// travels as JSON.
type NodeState struct {
	ID           int32
	IsController bool

	// ConfigFile is the path on the node's machine. It is empty if only directories were passed, in
	// which case the settings below it are unknown.
	ConfigFile    string
	StaticVoters  []int32 // from controller.quorum.voters
	AllowsUnclean bool    // the file enables unclean leader election

	MetadataLogDir  string
	Disk            Disk
	LogEnd          metalog.OffsetAndEpoch
	DirectoryID     string
	NeedsFormatting bool // a directory has no meta.properties

	// These fields are those of [Machine].
	Running       bool
	IsUnfinished  bool
	HasSeenLeader bool

	// HasFormerDisk is true if the node is dead according to the plan, but has a disk from before the disaster.
	HasFormerDisk bool
	// HasReturned is true if the node is dead according to the plan, but has met the recovered quorum
	// with a snapshot of the old quorum.
	HasReturned bool

	// Problem is set if the disks cannot be read or contradict the plan.
	Problem *Problem
}

// Describes reports whether a decision about n still applies to machine, which was read later.
func (n *NodeState) Describes(machine *Machine) bool {
	return machine.Running == n.Running && machine.LogEnd == n.LogEnd && machine.HasSeenLeader == n.HasSeenLeader
}

// Problem is an error in a form that can be sent to another machine.
type Problem struct {
	Reason  Reason
	Kind    fault.Kind
	Message string
	Details []string
	Hint    string
}

// NewProblem converts err. It returns nil if err is nil.
func NewProblem(reason Reason, err error) *Problem {
	if err == nil {
		return nil
	}
	problem := &Problem{Reason: reason, Kind: fault.Failure, Message: err.Error()}
	if explained, ok := errors.AsType[*fault.Error](err); ok {
		problem.Kind = explained.Code
		problem.Details = explained.Details
		problem.Hint = explained.Hint
	}
	return problem
}

// Err returns the error, or nil if p is nil. Its kind never stands for success.
func (p *Problem) Err() error {
	if p == nil {
		return nil
	}
	kind := p.Kind
	if kind != fault.Usage && kind != fault.Conflict {
		kind = fault.Failure
	}
	return &fault.Error{Code: kind, Err: errors.New(p.Message), Details: p.Details, Hint: p.Hint}
}

// otherMachineHint ends the hints for a configuration file whose disks were not found.
const otherMachineHint = "If the node is on another machine, pass it as ssh://HOST/PATH"

// Examine compares a node's disks with the plan.
func (p Rollout) Examine(machine *Machine) NodeState {
	var err error
	hasRejoined := machine.LogEnd.Epoch > p.Seed.Epoch
	if machine.Node.IsBroker() && !hasRejoined && !machine.Running {
		machine.LogDirs, err = p.readLogDirs(machine)
	}

	state := p.describeMachine(machine)
	if err != nil {
		state.Problem = NewProblem(Unusable, err)
	}
	return state
}

// describeMachine is the part of [Rollout.Examine] that follows the reading.
func (p Rollout) describeMachine(machine *Machine) NodeState {
	node := machine.Node
	state := NodeState{
		ID:              node.NodeID,
		IsController:    node.IsController(),
		ConfigFile:      node.File,
		StaticVoters:    node.VoterIDs(),
		AllowsUnclean:   node.File != "" && node.Bool(facts.Unclean),
		MetadataLogDir:  node.MetadataLogDir,
		Disk:            machine.Disk,
		LogEnd:          machine.LogEnd,
		DirectoryID:     machine.DirectoryID,
		NeedsFormatting: len(machine.Directories.PathsInState(metaprops.Empty)) > 0,
		Running:         machine.Running,
		IsUnfinished:    machine.IsUnfinished,
		HasSeenLeader:   machine.HasSeenLeader,
		HasFormerDisk:   p.hasFormerDisk(machine),
		HasReturned:     p.hasReturned(machine),
	}

	// The plan does not describe the disks of a node that has been part of the recovered cluster.
	if !machine.Running && machine.LogEnd.Epoch <= p.Seed.Epoch {
		state.Problem = cmp.Or(NewProblem(Unusable, p.checkIdentified(machine)),
			NewProblem(DiskNotMounted, p.checkMounted(machine)))
	}
	if found := p.findContradiction(machine); found != nil && state.Problem == nil {
		state.Problem = NewProblem(found.reason, p.refuseDisks(machine, found))
	}
	return state
}

// checkIdentified refuses a directory that needs its meta.properties repaired. The metadata refers to
// the ID of a directory with replicas, so such a directory must not get a new ID.
func (p Rollout) checkIdentified(machine *Machine) error {
	const hint = "run 'kraftctl doctor' with the node's configuration file, follow its fix, and create a new plan"
	if dir := machine.metadataDirectory(); dir.State == metaprops.Unreadable {
		return conflictError(hint, "cannot read %s: %v", metaprops.FileIn(dir.Path), dir.Err)
	}
	for _, dir := range machine.LogDirs {
		if !dir.NeedsFormatting() {
			continue
		}
		if !dir.UsedByBroker {
			continue // no broker has used it, so it can get a new ID
		}
		if dir.Path == machine.Node.MetadataLogDir && p.needsPlannedID(machine.Node.NodeID) {
			continue // the seed supplies its meta.properties
		}
		if p.wasExaminedWithoutID(machine, dir) {
			continue
		}
		return conflictError(hint, "log directory %s has replicas but no meta.properties", dir.Path)
	}
	return nil
}

// wasExaminedWithoutID reports whether the plan has taken replicas from a directory that has no ID.
// The recovered metadata does not assign them to the lost ID.
func (p Rollout) wasExaminedWithoutID(machine *Machine, dir *facts.Directory) bool {
	return slices.ContainsFunc(p.Brokers, func(examined replicadiff.Comparison) bool {
		return examined.NodeID == machine.Node.NodeID && examined.Directory == dir.Path && examined.DirectoryID == ""
	})
}

// checkMounted returns an error unless every unformatted directory replaces a disk that the plan
// calls lost. A disk that is not mounted also looks empty.
func (p Rollout) checkMounted(machine *Machine) error {
	id := machine.Node.NodeID
	node := p.findNode(id)
	if node == nil {
		return nil
	}
	const hint = "mount the node's disks; if a disk is permanently lost, create a new plan as described in " +
		"'kraftctl help lost-nodes'. " + otherMachineHint

	empty := sliceutil.Reject(machine.Directories.PathsInState(metaprops.Empty), func(dir string) bool {
		if dir != machine.Node.MetadataLogDir {
			return false
		}
		if machine.Disk != NoLog {
			return true // the directory has a metadata log, so its disk is mounted
		}
		return p.hasLostMetadataDisk(machine)
	})
	hasUncountedLosses := node.Dead || node.PartlyLost
	if !hasUncountedLosses && len(empty) > len(node.DeadDirectories) {
		return conflictError(hint, "found no data in %s, but the recovery plan expects data from node %d there",
			text.And(empty), id)
	}

	for _, examined := range p.Brokers {
		if examined.NodeID != id {
			continue
		}
		if examined.Partitions == 0 {
			continue // the plan relies on nothing in it
		}
		if examined.DirectoryID == "" {
			continue // it cannot be recognized
		}
		if slices.Contains(node.DeadDirectories, examined.DirectoryID) {
			continue // the plan calls it lost
		}
		hasID := func(dir metaprops.Directory) bool { return dir.Properties.Directory() == examined.DirectoryID }
		if !slices.ContainsFunc(machine.Directories, hasID) {
			return conflictError(hint, "node %d is missing log directory %s (ID %s), in which the plan found replicas",
				id, examined.Directory, examined.DirectoryID)
		}
	}
	return nil
}

// HasLostDisk reports whether the plan expects a node to have replaced any of its disks.
func (p Rollout) HasLostDisk(machine *Machine) bool {
	node := p.findNode(machine.Node.NodeID)
	isListed := node != nil && node.hasLostDisks()
	return isListed || p.hasLostMetadataDisk(machine)
}

// hasLostMetadataDisk reports whether the plan expects an empty metadata.log.dir on a node that is not
// in --dead: a controller with a new ID, or a broker of which the plan found only the topic data.
func (p Rollout) hasLostMetadataDisk(machine *Machine) bool {
	node := machine.Node
	switch {
	case p.hasLogOf(node.NodeID):
		return false
	case node.IsBroker():
		isSeparate := !slices.Contains(node.LogDirs, node.MetadataLogDir)
		return isSeparate && slices.Contains(p.TopicData.StoppedBrokers, node.NodeID)
	default:
		return node.NodeID == p.Seed.NodeID
	}
}

// hasLogOf reports whether the plan has compared a usable metadata log of a node.
func (p Rollout) hasLogOf(nodeID int32) bool {
	return slices.ContainsFunc(p.Copies, func(log RankedCopy) bool {
		return log.belongsTo(nodeID) && log.EndOffset > 0
	})
}

// SettingsOfDirectories returns the settings of a node of which only log directories were passed. It
// returns nil if the node can be recovered only with its configuration file: the directories of a lost
// node may be salvaged copies, and a broker with tiered topics must pass the checks of ensure.
func (p Rollout) SettingsOfDirectories(nodeID int32, metadataLogDir string, dirs []string) *config.Node {
	node := p.findNode(nodeID)
	if node == nil || node.hasLostDisks() {
		return nil
	}

	roles := config.Roles{Broker: p.isBroker(node), Controller: slices.Contains(node.Roles, RoleController)}
	examined := sliceutil.Filter(p.Brokers, func(dir replicadiff.Comparison) bool { return dir.NodeID == nodeID })
	mayHaveOtherDisks := len(examined) > len(dirs) || slices.Contains(p.TopicData.UnseenBrokers, nodeID)
	if roles.Broker && (mayHaveOtherDisks || len(p.TopicData.TieredTopics) > 0) {
		return nil
	}
	return &config.Node{NodeID: nodeID, Roles: roles, MetadataLogDir: metadataLogDir, LogDirs: dirs, Disk: fsx.OS{}}
}

// QuorumState is what the running controllers report. The zero value means that none has answered.
type QuorumState struct {
	// HasLeader is true if there is a leader whose log continues the seed.
	HasLeader bool
	// IsPastSeed is true if a controller without a leader is in a later epoch than the seed's.
	IsPastSeed bool

	Voters     []int32 // according to the leader
	Following  []int32 // the nodes that have caught up with the leader
	Registered []int32 // the brokers that have registered since the recovery
	Replaced   []int32 // the dead nodes that the cluster knows only with new disks
}

// DescribeQuorum summarizes the result of [Plan.ReadCluster].
func (p Rollout) DescribeQuorum(cluster *Cluster) QuorumState {
	return QuorumState{
		HasLeader: true,
		Voters:    sliceutil.Map(cluster.Voters, func(voter quorum.Replica) int32 { return voter.ID }),
		Following: p.SelectNodes(func(node *Node) bool { return cluster.Follower(node.ID) != nil }),
		Replaced:  p.SelectNodes(func(node *Node) bool { return p.isReplaced(cluster, node) }),
		Registered: p.SelectNodes(func(node *Node) bool {
			return cluster.HasRegisteredSince(node.ID, p.Seed.EndOffset)
		}),
	}
}
