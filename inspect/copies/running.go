// This file finds a quorum that is running, and the copies that do not fit its log.

package copies

import (
	"slices"

	"github.com/kraftctl/kraftctl/inspect/load"
	"github.com/kraftctl/kraftctl/internal/majority"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// A RunningQuorum is a majority of the voters that was running under one leader when the
// logs were read.
type RunningQuorum struct {
	LeaderID int32
	Members  []int32 // the running voters, sorted
	// Leader is the leader's copy, or nil if the leader's log was not read.
	Leader *Copy

	newest *Copy // Leader, or else the most recent copy of a member
}

// RunningQuorum returns the quorum that the running nodes form. It returns nil if they are
// not known to be a majority, or if they form several quorums.
func (a *Assessment) RunningQuorum() *RunningQuorum {
	following := sliceutil.Filter(a.Ranked, func(c *Copy) bool {
		return c.InUse != "" && c.Damage == nil && c.Quorum != nil && c.Quorum.LeaderID >= 0
	})

	var found *RunningQuorum
	for _, c := range following {
		quorum := a.quorumOf(c, following)
		switch {
		case quorum == nil:
		case found == nil:
			found = quorum
		case found.LeaderID != quorum.LeaderID:
			return nil
		}
	}
	return found
}

// quorumOf returns the quorum of the leader that the node of c follows, or nil if that leader
// has no majority. following lists the copies of the running nodes, most recent first.
func (a *Assessment) quorumOf(c *Copy, following []*Copy) *RunningQuorum {
	peers := sliceutil.Filter(following, func(other *Copy) bool {
		return other.Quorum.LeaderID == c.Quorum.LeaderID && other.Quorum.LeaderEpoch == c.Quorum.LeaderEpoch
	})
	quorum := &RunningQuorum{LeaderID: c.Quorum.LeaderID, newest: peers[0]}
	if leader, found := sliceutil.Find(peers, func(peer *Copy) bool { return peer.NodeID == quorum.LeaderID }); found {
		quorum.Leader = leader
		quorum.newest = leader
	}

	// The leader counts as running if it has running followers.
	members := []int32{quorum.LeaderID}
	for _, peer := range peers {
		if !a.agree(quorum.newest, peer).Diverged {
			members = append(members, peer.NodeID)
			members = append(members, peer.CaughtUpVoters...)
		}
	}

	// For a few seconds, the leader still reports a node that has stopped as caught up.
	for _, other := range a.Ranked {
		if other.InUse == "" && !other.Backup && other.Damage != nil {
			members = sliceutil.Reject(members, func(id int32) bool { return id == other.NodeID })
		}
	}

	// a.Voters may come from a copy with another history, so the quorum's own voters count.
	voters := quorum.newest.Voters
	quorum.Members = sliceutil.Filter(sortedSet(members), func(id int32) bool { return slices.Contains(voters, id) })
	if !majority.Reached(len(quorum.Members), len(voters)) {
		return nil
	}
	return quorum
}

// An Outsider is a node whose metadata log is corrupt or stale, or has diverged from the log
// of a running quorum.
type Outsider struct {
	*Copy
	// Inclusion is nil if the leader's log was not read.
	Inclusion *Inclusion
	// IsNeeded is true if the running quorum has no majority without the node.
	IsNeeded bool
}

// IsReplaceable reports whether the quorum has the node's history, and a majority without the node.
func (o Outsider) IsReplaceable() bool {
	return o.Inclusion != nil && o.Inclusion.HasHistory() && !o.IsNeeded
}

// Outsiders returns the nodes that cannot join quorum with the metadata logs that they have.
// It returns an error only if a log cannot be read.
func (a *Assessment) Outsiders(quorum *RunningQuorum) ([]Outsider, error) {
	var outsiders []Outsider
	for _, c := range a.Ranked {
		// A backup is not the disk that a node would start from.
		isBackup := c.Backup && c.InUse == ""
		if isBackup || c.NodeID == quorum.LeaderID {
			continue
		}

		// If the logs conflict, a finding about a running member may only reflect the other history.
		isFollowing := c.InUse != "" && slices.Contains(quorum.Members, c.NodeID)
		isSuspect := c.hasFinding(Outdated) || c.hasFinding(Unconfirmed) ||
			(a.Conflict != nil && !a.isPrefixOf(c, quorum.newest))
		isBad := c.hasFinding(load.CorruptFile) || (isSuspect && !isFollowing)
		hasDiverged := a.agree(quorum.newest, c).Diverged
		if !isBad && !hasDiverged {
			continue
		}

		others := sliceutil.Reject(quorum.Members, func(id int32) bool { return id == c.NodeID })
		outsider := Outsider{Copy: c, IsNeeded: !majority.Reached(len(others), len(quorum.newest.Voters))}
		if quorum.Leader != nil {
			inclusion, err := CompareWithLeader(quorum.Leader, c)
			if err != nil {
				return nil, err
			}
			outsider.Inclusion = &inclusion
		}

		// Kafka itself truncates the uncommitted records of a former leader.
		isRoutine := !isBad && a.Conflict == nil && outsider.IsReplaceable()
		if !isRoutine {
			outsiders = append(outsiders, outsider)
		}
	}
	return outsiders, nil
}
