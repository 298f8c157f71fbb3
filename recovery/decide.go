package recovery

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/majority"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
)

// This file decides what 'recover apply' does with each node. The "seed" is the recovered metadata log.

// Action is what happens to a node.
type Action string

// The actions that [Rollout.Decide] can choose.
const (
	Install      Action = "install"       // install the seed, and format the lost disks
	Join         Action = "join"          // move the old log aside and format the lost disks, to follow the leader
	Keep         Action = "keep"          // the node is stopped, and can start as it is
	LeaveRunning Action = "leave-running" // the node is running, and may continue
	Refuse       Action = "refuse"        // no node may be changed
)

// Reason identifies why a node is refused.
type Reason string

// The reasons to refuse a node.
const (
	NewerMetadataLog Reason = "newer-metadata-log" // the node's metadata log is ahead of the plan
	LongerReplica    Reason = "longer-replica"     // a replica is ahead of its planned leader
	ShorterReplica   Reason = "shorter-replica"    // a planned leader has lost records
	UnknownPartition Reason = "unknown-partition"  // a replica's partition is not in the plan

	Unusable         Reason = "unusable"           // a disk cannot be read, or belongs elsewhere
	DiskNotMounted   Reason = "disk-not-mounted"   // a disk that the plan relies on is missing
	NotInPlan        Reason = "not-in-plan"        // the plan does not list the node
	StillRunning     Reason = "running"            // the node must be stopped first
	WrongDirectoryID Reason = "wrong-directory-id" // the disk is not that of the planned voter
	UncleanElection  Reason = "unclean-election"   // an empty replica could become leader
	SeedAlreadyUsed  Reason = "seed-already-used"  // the node has lost the seed since it was installed
	SeedOutdated     Reason = "seed-outdated"      // the recovered quorum had a leader, but has none now
	SecondQuorum     Reason = "second-quorum"      // too few static voters are configured
	OldSnapshot      Reason = "old-snapshot"       // the node has returned with a snapshot of the old quorum
)

// Decision is the result of [Rollout.Decide]. Reason is set only for [Refuse].
type Decision struct {
	Action Action
	Reason Reason
}

func refuse(reason Reason) Decision { return Decision{Action: Refuse, Reason: reason} }

// Receipts are what earlier runs have recorded in the seed's directory. A node's disk cannot prove
// that the seed was used, because that disk may have been replaced or rolled back.
type Receipts struct {
	Installed []int32 // the nodes that have received the seed
	HadLeader bool
}

// Situation is everything that the decisions are based on.
type Situation struct {
	Nodes    []NodeState // the nodes that were examined
	Quorum   QuorumState
	Receipts Receipts
}

// find returns the state of a node, and whether the node was examined.
func (s *Situation) find(id int32) (NodeState, bool) {
	return sliceutil.Find(s.Nodes, func(node NodeState) bool { return node.ID == id })
}

// hasReceivedSeed reports whether a node has the seed or, if it was not examined, once had it.
func (s *Situation) hasReceivedSeed(id int32) bool {
	if node, isExamined := s.find(id); isExamined {
		return node.Disk == Recovered
	}
	return slices.Contains(s.Receipts.Installed, id)
}

// ProvesLeader reports whether the recovered quorum is certain to have elected a leader.
func (s *Situation) ProvesLeader() bool {
	return s.Quorum.HasLeader || s.Receipts.HadLeader ||
		slices.ContainsFunc(s.Nodes, func(node NodeState) bool { return node.HasSeenLeader })
}

// hadLeader reports whether the recovered quorum must be assumed to have elected a leader.
func (p Rollout) hadLeader(s *Situation) bool {
	if s.ProvesLeader() {
		return true
	}

	// A sole voter wins its first election. This is no proof, because a controller that runs with its
	// old log can learn the seed's epoch, and raise it as a candidate.
	return p.Mode == Standalone && s.Quorum.IsPastSeed
}

// Decide returns what to do with one of s.Nodes. It is a pure function.
func (p Rollout) Decide(s *Situation, node *NodeState) Decision {
	switch {
	case node.Problem != nil && node.Problem.Reason == Unusable:
		return refuse(Unusable) // such a disk does not show whether the node has lost the seed
	case !node.Running && p.hasLostSeed(s, node):
		return refuse(SeedAlreadyUsed)
	case node.Problem != nil:
		return refuse(node.Problem.Reason)
	case !p.HasNode(node.ID):
		return refuse(NotInPlan)
	case node.IsController && p.allowsSecondQuorum(node.StaticVoters):
		return refuse(SecondQuorum)
	case node.IsController && p.allowsSecondQuorum(s.Quorum.Voters):
		// The running leader has too few voters, even if this controller lists enough.
		return refuse(SecondQuorum)
	case node.HasReturned:
		return refuse(OldSnapshot)
	case node.Running && p.mayKeepRunning(s, node):
		return Decision{Action: LeaveRunning}
	case node.Running:
		return refuse(StillRunning)
	case node.IsUnfinished && node.HasSeenLeader:
		return refuse(SeedOutdated) // another recovery is replacing the log
	case node.Disk == Recovered && node.HasSeenLeader:
		return Decision{Action: Keep}
	case node.IsController && node.AllowsUnclean:
		return refuse(UncleanElection)
	default:
		return p.decideStopped(s, node)
	}
}

// allowsSecondQuorum reports whether a controller with the given static voters can be elected without a
// majority of the original voters, as when it lists only itself. The other voters could then elect a
// second leader. voters is empty if the list is unknown.
func (p Rollout) allowsSecondQuorum(voters []int32) bool {
	if p.Mode != Static {
		return false // a dynamic quorum takes its voters from the seed
	}
	if len(voters) == 0 {
		return false
	}
	return majority.Of(len(voters)) < majority.Of(len(p.Quorum.Voters))
}

// hasLostSeed reports whether a node no longer has the recovered log that it once had. With the seed,
// it could vote twice in an epoch, or elect itself in an epoch that the cluster has already used. The
// other nodes then stop with a fatal error (observed on 4.3.1).
func (p Rollout) hasLostSeed(s *Situation, node *NodeState) bool {
	if node.Disk == Recovered {
		return false
	}
	if slices.Contains(s.Receipts.Installed, node.ID) {
		return true
	}

	// No other node can have been the first leader.
	isOnlyVoter := p.Mode == Standalone && node.ID == p.Seed.NodeID
	if isOnlyVoter && p.hadLeader(s) {
		return true
	}

	// A disk that has never met the leader is not the one with which the node follows that leader.
	predatesLeader := node.Disk == PreRecovery && !node.HasSeenLeader
	if predatesLeader && slices.Contains(s.Quorum.Following, node.ID) {
		return true
	}

	// A broker that has returned with its old disk can register without ever having had the seed.
	if node.HasFormerDisk {
		return slices.Contains(s.Quorum.Replaced, node.ID)
	}
	return slices.Contains(s.Quorum.Registered, node.ID)
}

// mayKeepRunning reports whether a running node can follow the recovered quorum as it is.
func (p Rollout) mayKeepRunning(s *Situation, node *NodeState) bool {
	switch {
	case node.Disk == Recovered:
		return true
	case p.isAbandoned(node.LogEnd.Epoch):
		return false
	case node.IsController && !s.Quorum.HasLeader:
		return false // controllers with old or empty logs could elect each other
	case node.Disk == NoLog || node.HasSeenLeader:
		return true
	case node.IsController:
		return false // it has an old log, and has not met the leader
	default:
		return !p.mustTruncate(node) && !slices.Contains(p.TopicData.StoppedBrokers, node.ID)
	}
}

// mustTruncate reports whether a node's old log goes beyond the records that the seed keeps. A running
// broker exits instead of truncating records that it knows to be committed.
func (p Rollout) mustTruncate(node *NodeState) bool {
	return node.LogEnd.Offset > p.Loss.Kept || node.LogEnd.Epoch > p.SourceLog().LastEpoch
}

// decideStopped decides about a stopped node that agrees with the plan, and has not rejoined yet.
func (p Rollout) decideStopped(s *Situation, node *NodeState) Decision {
	switch {
	case p.hasWrongDirectoryID(node):
		return refuse(WrongDirectoryID)

	case node.IsUnfinished, node.Disk == Recovered && node.NeedsFormatting:
		// The installation began before the first election, and the node could not start since.
		return Decision{Action: Install}
	case node.Disk == Recovered, p.brokerMayKeepOldLog(node):
		return Decision{Action: Keep}

	case s.Quorum.HasLeader && p.controllerMustKeepLog(node):
		return Decision{Action: Keep}
	case s.Quorum.HasLeader:
		return Decision{Action: Join}
	case p.hadLeader(s):
		return refuse(SeedOutdated)
	default:
		return Decision{Action: Install}
	}
}

// hasWrongDirectoryID reports whether the seed would not recognize a node as its voter.
func (p Rollout) hasWrongDirectoryID(node *NodeState) bool {
	if node.ID != p.Seed.NodeID {
		return false
	}
	if p.Mode == Static {
		return false // only a dynamic quorum identifies its voters by directory ID (KIP-853)
	}
	if node.DirectoryID == "" {
		return false // a new disk gets the planned ID
	}
	return node.DirectoryID != p.Seed.DirectoryID
}

// brokerMayKeepOldLog reports whether a broker that the plan left running, and that has stopped
// since, can start without the seed.
func (p Rollout) brokerMayKeepOldLog(node *NodeState) bool {
	if node.IsController {
		return false // controllers with old logs could elect each other
	}
	if !slices.Contains(p.TopicData.RunningBrokers, node.ID) {
		return false
	}
	if node.Disk != PreRecovery {
		return false // it has no old log
	}
	if p.mustTruncate(node) {
		return false // its log has records that the seed drops
	}
	return !node.NeedsFormatting // otherwise it cannot start as it is
}

// controllerMustKeepLog reports whether a controller may be a voter of the running quorum. A voter
// must not forget what it has acknowledged to the leader.
func (p Rollout) controllerMustKeepLog(node *NodeState) bool {
	if !node.IsController {
		return false
	}
	if node.NeedsFormatting {
		return false // it cannot start as it is
	}
	if p.isAbandoned(node.LogEnd.Epoch) {
		return false // its log belongs to a recovery that was given up
	}

	// A plan that changes only the endpoints keeps all voters.
	return node.HasSeenLeader || p.Mode == Endpoints
}

// voterIDs returns the voters of the recovered quorum.
func (p Rollout) voterIDs() []int32 {
	return sliceutil.Map(p.Seed.Voters, func(voter Voter) int32 { return voter.ID })
}

// ExplainRefusal returns the error for a node that [Rollout.Decide] has refused.
func (p Rollout) ExplainRefusal(node *NodeState, reason Reason) error {
	const otherwise = "If they cannot elect a leader, create a new plan from the current disks of all nodes"

	switch reason {
	case NotInPlan:
		return conflictError("omit this node; to add a new node, finish the recovery and then run 'kraftctl ensure'",
			"the recovery plan covers nodes %s, but not node %d",
			text.IDs(sliceutil.Map(p.Nodes, func(other Node) int32 { return other.ID })), node.ID)
	case StillRunning:
		return conflictError("stop the node and any service that restarts it, then run this command again",
			"node %d is running without the recovered metadata log", node.ID)
	case OldSnapshot:
		doctor := finding.NewCommand("kraftctl", "doctor", cmp.Or(node.ConfigFile, node.MetadataLogDir))
		return conflictError("to get the fix, run this on the node: "+doctor.String(),
			"node %d was declared dead, but has returned with a metadata snapshot of the old quorum", node.ID)
	case WrongDirectoryID:
		return conflictError("if the log directory has no data, empty it and run this command again; otherwise, "+
			"create a new plan that includes the directory",
			"log directory %s has directory ID %s, but the recovery plan expects %s, so node %d would not be a voter",
			node.MetadataLogDir, node.DirectoryID, p.Seed.DirectoryID, node.ID)
	case UncleanElection:
		return conflictError(fmt.Sprintf("set %s=false in %s until the recovery is complete",
			facts.Unclean, node.ConfigFile),
			"controller %d enables unclean leader election, so a replica on an empty disk could become leader", node.ID)
	case SeedAlreadyUsed:
		if node.Disk == PreRecovery {
			// ensure would let this node start, because its disk is formatted and consistent.
			return withDetails(conflictError("mount the disks that the node has used since the recovery, or follow "+
				"'kraftctl help returned-nodes'",
				"node %d has already received the recovered metadata log, but %s has a log from before the recovery",
				node.ID, node.MetadataLogDir),
				"Do not start the node with this disk.",
				"The disk lacks all records since the recovery, and its old log can cause a split brain.")
		}
		return withDetails(conflictError("mount the node's disks. If a disk is permanently lost, start the other "+
			"controllers, and then run 'kraftctl ensure' on this node. "+otherwise,
			"the recovered metadata log was already installed once on node %d, but is no longer in %s",
			node.ID, node.MetadataLogDir), "Installing the log again could stop the whole cluster.")
	case SeedOutdated:
		return conflictError("start the recovered controllers, and then run this command again. "+otherwise,
			"cannot install the recovered metadata log on node %d, because the cluster has already run with it",
			node.ID)
	case SecondQuorum:
		who := "the quorum leader"
		file := "its configuration"
		if p.allowsSecondQuorum(node.StaticVoters) {
			who = fmt.Sprintf("controller %d", node.ID)
			file = cmp.Or(node.ConfigFile, file)
		}
		return withDetails(conflictError(fmt.Sprintf("stop %s, and list voters %s in %s in %s. If you lack machines, "+
			"see \"Run two voters on one machine\" in 'kraftctl help special-cases'",
			who, text.IDList(p.Quorum.Voters), config.VotersKey, file),
			"%s has too few voters in %s", who, config.VotersKey),
			"The other voters could elect a second leader (split brain).")
	default:
		return node.Problem.Err()
	}
}
