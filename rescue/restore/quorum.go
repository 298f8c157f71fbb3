package restore

// This file determines the role of the restored node in the quorum, and its quorum-state.

import (
	"errors"
	"io/fs"
	"slices"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/rescue/backup"
	"github.com/kraftctl/kraftctl/source/archive"
)

// Role is the role that the restored node will have in the metadata quorum.
type Role string

const (
	// StaticVoter is a node that, according to the backup, is in controller.quorum.voters.
	StaticVoter Role = "static voter"
	// DynamicVoter is a node whose node ID and directory ID match a voter in the log.
	DynamicVoter Role = "dynamic voter"
	// FormerVoter is a node that has the node ID of a voter in the log but a different
	// directory ID. The quorum treats it as an observer.
	FormerVoter Role = "former voter"
	// Observer is a node that is not a voter: a broker, or a controller that may join later.
	Observer Role = "observer"
	// Unknown means that the backup does not list the voters.
	Unknown Role = "unknown"
)

const quorumStateName = metalog.PartitionDir + "/quorum-state"

// Values of Plan.QuorumState.
const (
	stateKept      = "kept"       // the file of the backup is restored unchanged
	stateNextEpoch = "next epoch" // the epoch after that of the backup, without a leader or vote
	stateNewEpoch  = "new epoch"  // the epoch of the appended records, without a leader or vote
	stateNone      = "none"       // the backup has no quorum-state, and none is written
)

// noNode is the node ID in quorum-state when there is no leader or no vote.
const noNode = -1

// determineRole returns the role of a node with the given IDs in the quorum of a backup.
func determineRole(details *backup.Details, nodeID int32, directoryID string) Role {
	voter, isListed := findVoter(details, nodeID)
	switch {
	case len(details.Voters) == 0:
		return Unknown
	case !isListed:
		return Observer
	case !hasDynamicQuorum(details):
		return StaticVoter
	case directoryID != "" && directoryID == voter.DirectoryID:
		return DynamicVoter
	default:
		return FormerVoter
	}
}

// hasDynamicQuorum reports whether the voter set is stored in the log (KIP-853).
func hasDynamicQuorum(details *backup.Details) bool {
	return details.KRaftVersion > 0
}

// findVoter returns the voter of the backup that has the given node ID.
func findVoter(details *backup.Details, nodeID int32) (backup.Voter, bool) {
	return sliceutil.Find(details.Voters, func(voter backup.Voter) bool { return voter.ID == nodeID })
}

// isVoter reports whether the restored node is known to be a voter.
func (p *Plan) isVoter() bool {
	return p.Role == StaticVoter || p.Role == DynamicVoter
}

// isOnlyVoter reports whether the restored node is a voter and the quorum has no other.
func (p *Plan) isOnlyVoter() bool {
	switch p.Role {
	case DynamicVoter:
		return len(p.Backup.Details.Voters) == 1
	case StaticVoter:
		return len(p.otherVoterIDs()) == 0
	default:
		return false
	}
}

// otherVoterIDs returns the sorted IDs of all voters except the restored node.
func (p *Plan) otherVoterIDs() []int32 {
	var ids []int32
	for _, voter := range p.Backup.Details.Voters {
		if voter.ID != p.NodeID {
			ids = append(ids, voter.ID)
		}
	}
	slices.Sort(ids)
	return ids
}

// chooseQuorumState returns the value of Plan.QuorumState and the new content of the
// quorum-state file. The content is nil if the file in the archive is kept or is missing.
func (p *Plan) chooseQuorumState(a *archive.Archive) (origin string, content []byte, err error) {
	data, err := fs.ReadFile(a.FS, quorumStateName)
	if errors.Is(err, fs.ErrNotExist) {
		return stateNone, nil, nil
	}
	if err != nil {
		return "", nil, err
	}
	state, err := metalog.ParseQuorum(data)
	if err != nil {
		return "", nil, usageError("use another backup", "%s: %s: %v", p.opts.File, quorumStateName, err)
	}

	// A node that stays in the epoch of the backup must remember its vote, so that it does
	// not vote twice. A former voter has a new directory ID, and so a new identity.
	keepsIdentity := p.isSameNode() && p.Role != FormerVoter
	if keepsIdentity && !p.advancesCounters() {
		return stateKept, nil, nil
	}

	state.LeaderID = noNode
	state.VotedID = noNode
	state.VotedDirectoryID = clusterid.ID{}

	// The records that advance producer IDs and epochs are in a new Raft epoch, in which no
	// node has voted.
	if p.advancesCounters() {
		state.LeaderEpoch = p.continuation.epoch
		return stateNewEpoch, state.Marshal(), nil
	}

	// A node with a different identity starts in the next epoch, because its new ID may
	// be the leader's ID in the backup's epoch. Kafka crashes if another node reports that
	// this node is the leader:
	// "Cannot transition to Follower with leader 3 and epoch 2 since it matches the local
	// node.id" (observed with 4.3.1).
	state.LeaderEpoch = max(state.LeaderEpoch, p.Backup.Details.LastEpoch) + 1
	return stateNextEpoch, state.Marshal(), nil
}
