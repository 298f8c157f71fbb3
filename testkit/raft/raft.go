// Package raft is a small model of Kafka's Raft protocol for property-based tests.
//
// A test creates a [Quorum] and calls [Quorum.Run], which makes the nodes hold elections,
// fetch, truncate and change the voter set at random. [Quorum.DamageDisks] then damages disks
// or rolls them back, and [Quorum.Disks] converts the nodes' state to real log
// directories. The model records what was committed, so a test can check the conclusions
// that kraftctl draws from those directories against the truth.
package raft

import (
	"slices"

	"pgregory.net/rapid"
)

// noNode stands for the absence of a vote or a leader.
const noNode = -1

// Entry is one record of a log. Its epoch, leader and offset identify it. The leader is
// needed because an epoch can have two leaders if a voter forgets its vote.
type Entry struct {
	Epoch  int32
	Leader int
	// Voters is the new voter set if the record changes it, and otherwise empty.
	Voters Set
	// Granted holds the votes for the leader if the record starts an epoch.
	Granted Set
}

func (e Entry) isElection() bool    { return e.Granted != 0 }
func (e Entry) isVoterChange() bool { return e.Voters != 0 }

// Node is the state of one controller or observer.
type Node struct {
	Epoch int32
	// Voted is the node that received the vote in Epoch, or -1.
	Voted int
	Log   []Entry
	// Replaced reports that the node was given an empty disk. It then has a new directory
	// ID, which makes it a different voter in a dynamic quorum.
	Replaced bool

	// leader is the leader that the node knows for Epoch, or noNode. A restart resets it.
	leader int
	// backups are earlier states of the disk, to which it can be rolled back. They share
	// memory with Log, so a log is never modified in place.
	backups []Node
}

// enterEpoch moves the node to a later epoch, in which it has no vote and no leader yet.
func (n *Node) enterEpoch(epoch int32) {
	n.Epoch = epoch
	n.Voted = noNode
	n.leader = noNode
}

// canVoteFor reports whether the node may vote for a candidate in its current epoch. It may
// not if it knows a leader or has voted for another node.
func (n *Node) canVoteFor(candidateID int) bool {
	if n.leader != noNode {
		return false
	}
	return n.Voted == noNode || n.Voted == candidateID
}

// Quorum is a set of nodes together with the history of what they committed.
type Quorum struct {
	// Nodes is indexed by node ID.
	Nodes []*Node
	// InitialVoters is the voter set until an entry changes it.
	InitialVoters Set
	// Dynamic reports that the quorum is dynamic, so records can change the voter set.
	Dynamic bool
	// Committed holds the logs that leaders have committed. There is more than one only
	// if a voter has lost data.
	Committed [][]Entry
	// LostData holds the nodes whose disks were damaged or rolled back.
	LostData Set

	// acked holds, for each term, the highest end offset that each node has reached.
	acked map[term]map[int]int
}

// term is the leadership of one node in one epoch.
type term struct {
	epoch  int32
	leader int
}

// New returns a quorum with empty logs. Nodes 0 to voters-1 are the initial voters, and
// the observers have the following IDs.
func New(voters, observers int, dynamic bool) *Quorum {
	q := &Quorum{Dynamic: dynamic, acked: map[term]map[int]int{}}
	for id := range voters {
		q.InitialVoters = q.InitialVoters.with(id)
	}
	for range voters + observers {
		q.Nodes = append(q.Nodes, &Node{Voted: noNode, leader: noNode})
	}
	return q
}

// lastEpoch returns the epoch of the last entry, or -1 if log is empty.
func lastEpoch(log []Entry) int32 {
	if len(log) == 0 {
		return -1
	}
	return log[len(log)-1].Epoch
}

func commonPrefixLength(a, b []Entry) int {
	n := 0
	for n < len(a) && n < len(b) && a[n] == b[n] {
		n++
	}
	return n
}

// IsMoreUpToDate reports whether log a is more up to date than log b by the rule that voters
// apply: the later last epoch wins, and then the longer log.
func IsMoreUpToDate(a, b []Entry) bool {
	if lastEpoch(a) != lastEpoch(b) {
		return lastEpoch(a) > lastEpoch(b)
	}
	return len(a) > len(b)
}

// Epochs returns the epoch of each entry in log.
func Epochs(log []Entry) []int32 {
	epochs := make([]int32, len(log))
	for offset, entry := range log {
		epochs[offset] = entry.Epoch
	}
	return epochs
}

// VotersOf returns the voter set at the end of log and the offset of the entry that
// established it. The offset is -1 for the initial voter set.
func (q *Quorum) VotersOf(log []Entry) (voters Set, offset int) {
	for i, entry := range slices.Backward(log) {
		if entry.isVoterChange() {
			return entry.Voters, i
		}
	}
	return q.InitialVoters, -1
}

// CommittedLog returns a copy of the committed log, or nil if nothing was committed. If data
// loss has led to several committed logs, it returns the longest.
func (q *Quorum) CommittedLog() []Entry {
	var longest []Entry
	for _, log := range q.Committed {
		if len(log) > len(longest) {
			longest = log
		}
	}
	return slices.Clone(longest)
}

// committedLength returns the number of entries at the start of log that are committed.
func (q *Quorum) committedLength(log []Entry) int {
	length := 0
	for _, committed := range q.Committed {
		length = max(length, commonPrefixLength(committed, log))
	}
	return length
}

// isLeader reports whether node id considers itself the leader of its epoch.
func (q *Quorum) isLeader(id int) bool { return q.Nodes[id].leader == id }

// holdElection makes a voter stand for its next epoch. reachable, which is indexed by
// node ID, selects the nodes that receive the vote request.
func (q *Quorum) holdElection(candidateID int, reachable []bool) {
	candidate := q.Nodes[candidateID]
	voters, _ := q.VotersOf(candidate.Log)
	if !voters.Has(candidateID) {
		return
	}

	epoch := candidate.Epoch + 1
	candidate.enterEpoch(epoch)
	candidate.Voted = candidateID
	granted := Set(0).with(candidateID)

	for id, voter := range q.Nodes {
		isAsked := id != candidateID && voters.Has(id) && reachable[id]
		if !isAsked || voter.Epoch > epoch {
			continue
		}
		if voter.Epoch < epoch {
			voter.enterEpoch(epoch)
		}

		if voter.canVoteFor(candidateID) && !IsMoreUpToDate(voter.Log, candidate.Log) {
			voter.Voted = candidateID
			granted = granted.with(id)
		}
	}

	if granted.size() >= voters.majority() {
		candidate.leader = candidateID
		q.appendEntry(candidateID, Entry{Granted: granted})
	}
}

// appendEntry appends entry to a leader's log, after setting its epoch and leader.
func (q *Quorum) appendEntry(leaderID int, entry Entry) {
	leader := q.Nodes[leaderID]
	entry.Epoch = leader.Epoch
	entry.Leader = leaderID
	leader.Log = append(slices.Clone(leader.Log), entry)
}

// toggleVoter makes a leader add nodeID to the voter set or remove it, if Raft allows that.
func (q *Quorum) toggleVoter(leaderID, nodeID int) {
	if !q.Dynamic || !q.isLeader(leaderID) {
		return
	}

	leader := q.Nodes[leaderID]
	voters, changeOffset := q.VotersOf(leader.Log)
	committed := leader.Log[:q.committedLength(leader.Log)]
	newVoters := voters.toggled(nodeID)

	// A leader changes one voter at a time, and only once it has committed in its own epoch.
	previousChangeCommitted := changeOffset < len(committed)
	ownEpochCommitted := lastEpoch(committed) == leader.Epoch
	if previousChangeCommitted && ownEpochCommitted && newVoters != 0 {
		q.appendEntry(leaderID, Entry{Voters: newVoters})
	}
}

// fetch makes a follower truncate its log where it diverges from the leader's, and then
// copy up to maxEntries entries. It does nothing if the follower would reject the leader.
func (q *Quorum) fetch(followerID, leaderID, maxEntries int) {
	follower := q.Nodes[followerID]
	leader := q.Nodes[leaderID]
	if followerID == leaderID || !q.isLeader(leaderID) || leader.Epoch < follower.Epoch {
		return
	}

	if follower.Epoch < leader.Epoch {
		follower.enterEpoch(leader.Epoch)
	}
	if follower.leader != noNode && follower.leader != leaderID {
		return
	}
	follower.leader = leaderID

	common := commonPrefixLength(follower.Log, leader.Log)
	end := min(len(leader.Log), common+maxEntries)
	follower.Log = append(slices.Clone(follower.Log[:common]), leader.Log[common:end]...)
}

// commit makes each leader commit the entries that a majority of its voters has.
func (q *Quorum) commit(t *rapid.T) {
	q.recordAcks()

	for id, node := range q.Nodes {
		if !q.isLeader(id) {
			continue
		}

		voters, _ := q.VotersOf(node.Log)
		var endOffsets []int
		for voterID, end := range q.acked[term{epoch: node.Epoch, leader: id}] {
			if voters.Has(voterID) {
				endOffsets = append(endOffsets, end)
			}
		}
		if len(endOffsets) < voters.majority() {
			continue
		}

		// The high watermark is the highest offset that a majority has reached.
		slices.Sort(endOffsets)
		highWatermark := endOffsets[len(endOffsets)-voters.majority()]
		q.recordCommitted(t, node.Log[:min(highWatermark, len(node.Log))])
	}
}

// recordAcks notes how far each node has replicated its leader's log. A node counts only
// once it has an entry of the current epoch, because a leader cannot commit before that.
func (q *Quorum) recordAcks() {
	for id, node := range q.Nodes {
		if node.leader == noNode || lastEpoch(node.Log) != node.Epoch {
			continue
		}
		current := term{epoch: node.Epoch, leader: node.leader}
		if q.acked[current] == nil {
			q.acked[current] = map[int]int{}
		}
		q.acked[current][id] = max(q.acked[current][id], len(node.Log))
	}
}

// recordCommitted adds log to q.Committed. It fails the test if log conflicts with an
// earlier commit although no node has lost data, which would be a bug in the model.
func (q *Quorum) recordCommitted(t *rapid.T, log []Entry) {
	for i, committed := range q.Committed {
		switch commonPrefixLength(committed, log) {
		case len(log): // log is already committed
			return
		case len(committed): // log extends this committed log
			q.Committed[i] = slices.Clone(log)
			return
		}
	}

	// log diverges from everything that was committed before, if anything was.
	if len(q.Committed) > 0 && q.LostData == 0 {
		t.Fatalf("the model is not Raft: %v was committed, then %v", q.Committed, log)
	}
	q.Committed = append(q.Committed, slices.Clone(log))
}
