// This file recognizes the old machine of a node that another machine has replaced.

package infer

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/internal/identity"
	"github.com/kraftctl/kraftctl/internal/recoveryepoch"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// NewestState returns the live metadata, or else that in the newest known log of the node's cluster. The
// epoch is that of the leader, or else of that log.
func NewestState(p *check.Pass, n *check.Node) (state *image.Image, epoch int32) {
	newest := cmp.Or(MostUpToDate(p.AllNodes, func(other *check.Node) bool {
		return other.HasMetadataRecords() && identity.SameCluster(other.Facts.ClusterID(), n.Facts.ClusterID())
	}), n)
	state, epoch = newest.Log.State.Image, newest.Log.EndEpoch
	if live := p.Cluster.LiveMetadata; live.Known() {
		state = live.Value.Image
	}
	if status := LeaderStatus(p, n); status != nil {
		epoch = status.LeaderEpoch
	}
	return state, epoch
}

// wasVoter reports whether the node's own log has ever listed its metadata log directory as a voter.
func wasVoter(n *check.Node) bool {
	id := n.MetadataDirectory().Meta.Value.DirectoryID
	voter := n.Log.State.Voters[n.NodeID]
	return id != nil && (voter != nil && voter.Directory == *id || slices.Contains(n.Log.VoterDirectories, *id))
}

// predatesRecovery reports whether the directory with the node's metadata log was a data directory before the
// recovery. Other directories do not count, because one of them may be back after a start without it.
func predatesRecovery(n *check.Node) bool {
	id := n.MetadataDirectory().Meta.Value.DirectoryID
	holdsData := slices.Contains(n.LogDirs, n.MetadataLogDir)
	return holdsData && id != nil && slices.Contains(n.Log.Succession.Original.Directories, *id)
}

// ownMachine describes the node as its next registration will. Without a configured host, the
// address is unknown.
func ownMachine(n *check.Node) facts.Machine {
	var machine facts.Machine
	for _, dir := range n.DataDirectories() {
		if id := dir.Meta.Value.DirectoryID; id != nil {
			machine.Directories = append(machine.Directories, *id)
		}
	}
	if n.Facts.HasConfigFile() {
		for _, listener := range slices.Concat(n.AdvertisedControllerListeners, n.AdvertisedListeners) {
			machine.Addresses = append(machine.Addresses, listener.HostPort.String())
		}
	}
	return machine
}

// hasSuccessor reports whether the node had its ID at the latest recovery, and another machine has
// registered with that ID since.
func hasSuccessor(n *check.Node) bool {
	own := ownMachine(n)
	isOtherMachine := func(machine facts.Machine) bool { return !own.Is(machine) }
	return own.Is(n.Log.Succession.Original) && slices.ContainsFunc(n.Log.Succession.Successors, isOtherMachine)
}

// MayBeReplaced reports whether the live metadata is needed to rule out a replacement.
func MayBeReplaced(p *check.Pass, n *check.Node) bool {
	return HasReturned(p, n) || hasSuccessor(n) || n.Facts.IsBehindFollower(LeaderStatus(p, n))
}

// IsReplaced reports whether another machine is known to have the node's ID.
func IsReplaced(p *check.Pass, n *check.Node) bool {
	verdict, _ := GatherReplacementSigns(p, n).Decide()
	return verdict == DiskReplaced
}

// DiskVerdict is whether a node's disks still stand for its ID.
type DiskVerdict int

// The results of [ReplacementSigns.Decide].
const (
	diskAccepted DiskVerdict = iota
	DiskSuspect
	DiskReplaced
	DiskDisplaced // the disks are current, but the machine that they have replaced is using the ID
)

// ReplacementSigns compare a node's disks with the newest known state of its cluster.
type ReplacementSigns struct {
	nodeID int32

	isRecovered        bool // the cluster has been recovered at some time
	MissedRecovery     bool // the node's log or snapshot is from the old quorum
	endsBeforeRecovery bool // the node has not fetched from the recovered quorum
	predatesRecovery   bool // see [predatesRecovery]

	isVoter       bool // the voter set has one of the disks
	hasOtherVoter bool // the voter set has another disk for the node's ID
	wasVoter      bool // see [wasVoter]

	// These signs come from [facts.Succession], so they do not depend on which machine has started last.
	hasSuccessor bool // see [hasSuccessor]
	isDisplaced  bool // the node is such a successor, and the original machine is registered again

	isUnregistered      bool   // a broker has used the disks, but its registration has none of them
	hasOtherDirectories bool   // see [hasOtherDirectories]
	HasNewerAddress     bool   // see [hasNewerAddress]
	foreignAddress      string // the registered address, if it cannot be the node's own

	isRunning     bool
	isActive      bool // the node is stopped, but the leader counts its ID as caught up
	runsElsewhere bool // a process with the node's ID has more records than the node
}

// Decide returns the verdict of the strongest sign, and its evidence. The voter set comes first, because
// only an operator changes it. The order of the registrations comes next, and the current registration
// last, because it belongs to the machine that has started last.
func (s ReplacementSigns) Decide() (verdict DiskVerdict, evidence string) {
	otherVoter := fmt.Sprintf("the voter set now has another directory ID for node %d", s.nodeID)
	otherDirectories := fmt.Sprintf("the cluster metadata has other directory IDs for node %d", s.nodeID)
	succeeded := fmt.Sprintf("another machine has registered as node %d since the recovery", s.nodeID)

	// No single sign suffices: the operator may have edited the address, and the leader counts a node as
	// caught up for some seconds after it has stopped.
	isTakenOver := s.HasNewerAddress && (s.isActive || s.MissedRecovery) || s.isActive && s.MissedRecovery

	switch {
	case s.isVoter && !s.MissedRecovery:
		return diskAccepted, ""
	case s.isRecovered && s.hasOtherVoter && s.wasVoter: // a new disk has never been a voter
		return DiskReplaced, otherVoter
	case s.isDisplaced && (s.runsElsewhere || s.isActive):
		return DiskDisplaced, fmt.Sprintf("the machine that was node %d before the recovery has registered again, "+
			"and follows the quorum leader", s.nodeID)
	case s.isDisplaced:
		return diskAccepted, ""
	case s.hasSuccessor && s.runsElsewhere:
		return DiskReplaced, succeeded
	case s.isUnregistered && (s.predatesRecovery || s.runsElsewhere), s.MissedRecovery && s.hasOtherDirectories:
		return DiskReplaced, otherDirectories
	case isTakenOver && s.foreignAddress != "":
		return DiskReplaced, fmt.Sprintf("node %d is registered at %s, which is not this node's address",
			s.nodeID, s.foreignAddress)
	case s.isActive && s.endsBeforeRecovery:
		return DiskReplaced, fmt.Sprintf("a process with node ID %d has caught up with the quorum leader, but this "+
			"metadata log ends before the recovery", s.nodeID)
	case s.hasSuccessor: // or the operator has given up the replacement
		return DiskSuspect, succeeded
	case s.hasOtherVoter && s.predatesRecovery: // or a data directory has taken over from a failed metadata disk
		return DiskSuspect, otherVoter
	case s.isRecovered && s.isUnregistered && !s.endsBeforeRecovery && !s.isRunning: // or meta.properties is new
		return DiskSuspect, otherDirectories
	default:
		return diskAccepted, ""
	}
}

// GatherReplacementSigns returns no signs for an empty log, or for a node of another cluster.
func GatherReplacementSigns(p *check.Pass, n *check.Node) ReplacementSigns {
	status := LeaderStatus(p, n)
	id := n.Facts.ClusterID()
	if !n.HasMetadataRecords() || status != nil && identity.ClustersDiffer(id, status.ClusterID) {
		return ReplacementSigns{}
	}

	state, epoch := NewestState(p, n)
	voter := state.Voters[n.NodeID]
	isStopped := n.Facts.HasConfigFile() && !n.Facts.IsAlreadyUp() && !n.Facts.Readiness.Value.Listening
	succession := n.Log.Succession
	own := ownMachine(n)
	isSuccessor := !own.Is(succession.Original) && slices.ContainsFunc(succession.Successors, own.Is)
	lacksVoterDisk := n.Facts.LacksVoterDisk(state) || n.Facts.LacksReportedVoterDisk(status)
	signs := ReplacementSigns{
		nodeID:              n.NodeID,
		isRecovered:         recoveryepoch.IsBetween(0, epoch),
		MissedRecovery:      hasMissedRecovery(n, epoch),
		endsBeforeRecovery:  recoveryepoch.IsBetween(n.Log.EndEpoch, epoch),
		predatesRecovery:    predatesRecovery(n),
		isVoter:             voter != nil && n.Facts.DirectoryWithID(voter.Directory) != nil,
		hasOtherVoter:       n.IsController() && lacksVoterDisk,
		wasVoter:            wasVoter(n),
		hasSuccessor:        hasSuccessor(n),
		isDisplaced:         isSuccessor && facts.RegisteredMachine(state, n.NodeID).Is(succession.Original),
		isUnregistered:      n.Facts.LacksRegisteredDirectories(state),
		hasOtherDirectories: hasOtherDirectories(n, state),
		HasNewerAddress:     hasNewerAddress(n, state),
		isRunning:           n.Facts.IsAlreadyUp(),
		isActive:            isStopped && status != nil && status.Follower(n.NodeID) != nil,

		// Without the configuration, the directories may be an older copy of only some of the node's disks.
		runsElsewhere: n.Facts.HasConfigFile() && n.Facts.IsBehindFollower(status),
	}
	if registered := registeredEndpoints(n, state); len(registered) > 0 && !mayAdvertise(n, registered) {
		signs.foreignAddress = registered[0].Address()
	}
	return signs
}

// hasNewerAddress reports whether the node's registration in state has other endpoints than that in its own log.
func hasNewerAddress(n *check.Node, state *image.Image) bool {
	earlier := registeredEndpoints(n, n.Log.State.Image)
	return len(earlier) > 0 && !slices.Equal(registeredEndpoints(n, state), earlier)
}

// hasOtherDirectories reports whether state has directory IDs for the node, and the node has none of them.
func hasOtherDirectories(n *check.Node, state *image.Image) bool {
	// A node that has lost a disk, or was passed without it, still has the ID in its log. A log without
	// any ID may be that of the replacement, which is still catching up.
	earlier := n.Log.State.DirectoriesOf(n.NodeID)
	isOwn := func(id clusterid.ID) bool { return n.Facts.DirectoryWithID(id) != nil || slices.Contains(earlier, id) }
	ids := state.DirectoriesOf(n.NodeID)
	return len(ids) > 0 && len(earlier) > 0 && !slices.ContainsFunc(ids, isOwn)
}

// registeredEndpoints returns the endpoints in the node's registration, or nil if state has none.
func registeredEndpoints(n *check.Node, state *image.Image) []image.Endpoint {
	if controller := state.Controllers[n.NodeID]; controller != nil && n.IsController() {
		return controller.Endpoints
	}
	if broker := state.Brokers[n.NodeID]; broker != nil {
		return broker.Endpoints
	}
	return nil
}

// mayAdvertise reports whether one of the registered endpoints can be the node's own.
func mayAdvertise(n *check.Node, registered []image.Endpoint) bool {
	var own []config.Endpoint
	if n.Facts.HasConfigFile() {
		own = slices.Concat(n.AdvertisedControllerListeners, n.AdvertisedListeners)
	}
	earlier := registeredEndpoints(n, n.Log.State.Image)

	for _, endpoint := range registered {
		// Without a configured host, Kafka advertises the name of the machine, which only the log shows.
		mayBeOwnHost := len(earlier) == 0 || slices.Contains(earlier, endpoint)
		matches := func(listener config.Endpoint) bool {
			if listener.Host == "" || config.IsWildcard(listener.Host) {
				return mayBeOwnHost
			}
			return strings.EqualFold(listener.Host, endpoint.Host) && listener.Port == int(endpoint.Port)
		}
		if len(own) == 0 && mayBeOwnHost || slices.ContainsFunc(own, matches) {
			return true
		}
	}
	return false
}
