package raft

// This file drives the model with random protocol steps and disk faults.

import (
	"slices"

	"pgregory.net/rapid"
)

// Upper limits of the random choices.
const (
	maxEntriesPerFetch     = 3 // in a fetch that is a step of its own
	maxEntriesPerTermFetch = 9 // in the only fetch that a node makes in runTerm
	maxRecordsPerTerm      = 2
	maxTermsBeforeRollback = 4
	maxTermsAfterRollback  = 2
)

// Run performs between 1 and maxSteps random protocol steps. No node loses data.
func (q *Quorum) Run(t *rapid.T, maxSteps int) {
	for range rapid.IntRange(1, maxSteps).Draw(t, "steps") {
		q.runStep(t)
		q.commit(t)
	}
}

// weightedSteps lists the steps from which runStep draws. A step that is listed several
// times is that much more likely.
var weightedSteps = slices.Concat(
	slices.Repeat([]step{(*Quorum).runElection}, 2),
	slices.Repeat([]step{(*Quorum).runAppend}, 2),
	[]step{(*Quorum).runVoterChange},
	[]step{(*Quorum).runRestart},
	slices.Repeat([]step{(*Quorum).runFetch}, 6),
	slices.Repeat([]step{(*Quorum).runTerm}, 2),
)

// A step draws some nodes and makes them act. It does nothing if the protocol does not
// allow those nodes to act that way.
type step func(*Quorum, *rapid.T)

// runStep performs one random step.
func (q *Quorum) runStep(t *rapid.T) {
	index := rapid.IntRange(0, len(weightedSteps)-1).Draw(t, "what")
	weightedSteps[index](q, t)
}

func (q *Quorum) runElection(t *rapid.T) {
	candidate := q.drawNode(t, "candidate")
	reachable := rapid.SliceOfN(rapid.Bool(), len(q.Nodes), len(q.Nodes)).Draw(t, "reached")
	q.holdElection(candidate, reachable)
}

func (q *Quorum) runAppend(t *rapid.T) {
	leader := q.drawNode(t, "leader")
	if q.isLeader(leader) {
		q.appendEntry(leader, Entry{})
	}
}

func (q *Quorum) runVoterChange(t *rapid.T) {
	leader := q.drawNode(t, "leader")
	voter := q.drawNode(t, "who")
	q.toggleVoter(leader, voter)
}

// runRestart restarts a node, which keeps its disk but forgets the leader.
func (q *Quorum) runRestart(t *rapid.T) {
	restarted := q.drawNode(t, "restarted")
	q.Nodes[restarted].leader = noNode
}

func (q *Quorum) runFetch(t *rapid.T) {
	follower := q.drawNode(t, "follower")
	leader := q.drawNode(t, "leader")
	maxEntries := rapid.IntRange(1, maxEntriesPerFetch).Draw(t, "entries")
	q.fetch(follower, leader, maxEntries)
}

// runTerm performs a leader's whole term: a node stands for election and, if it wins,
// appends entries that the reachable nodes fetch.
func (q *Quorum) runTerm(t *rapid.T) {
	leaderID := q.drawNode(t, "leader")
	reachable := q.drawReachable(t)

	// Catch up with the highest reachable epoch, so that the election can succeed.
	leader := q.Nodes[leaderID]
	for id, node := range q.Nodes {
		if reachable[id] && node.Epoch > leader.Epoch {
			leader.enterEpoch(node.Epoch)
		}
	}
	q.holdElection(leaderID, reachable)
	if !q.isLeader(leaderID) {
		return
	}

	// Save the state of each disk, so that RollBackDisk can return to it.
	for _, node := range q.Nodes {
		node.backups = append(node.backups, Node{Epoch: node.Epoch, Voted: node.Voted, Log: node.Log})
	}

	for range rapid.IntRange(0, maxRecordsPerTerm).Draw(t, "records") {
		q.appendEntry(leaderID, Entry{})
	}
	for id := range q.Nodes {
		if reachable[id] {
			maxEntries := rapid.IntRange(1, maxEntriesPerTermFetch).Draw(t, "entries")
			q.fetch(id, leaderID, maxEntries)
		}
		q.commit(t)
	}
}

// RollBackDisk runs a few terms, rolls the disk of one node back to an earlier state, and runs
// up to two more terms.
func (q *Quorum) RollBackDisk(t *rapid.T) {
	for range rapid.IntRange(1, maxTermsBeforeRollback).Draw(t, "terms before") {
		q.runTerm(t)
	}

	id := q.drawNode(t, "put back")
	node := q.Nodes[id]
	if len(node.backups) > 0 {
		index := rapid.IntRange(0, len(node.backups)-1).Draw(t, "saved")
		backup := node.backups[index]
		node.Epoch = backup.Epoch
		node.Voted = backup.Voted
		node.Log = backup.Log
		node.leader = noNode
		q.LostData = q.LostData.with(id)
	}

	for range rapid.IntRange(0, maxTermsAfterRollback).Draw(t, "terms after") {
		q.runTerm(t)
	}
}

// diskFault is a way in which a node loses data.
type diskFault int

const (
	replaceDisk diskFault = iota
	truncateLog
	eraseVote
	rollBack
)

// weightedFaults lists the faults from which DamageDisks draws. A rollback is twice as
// likely as each other fault.
var weightedFaults = []diskFault{replaceDisk, truncateLog, eraseVote, rollBack, rollBack}

// DamageDisks causes up to maxFaults disk faults. Each fault replaces a disk with an empty one,
// truncates a log, erases a vote, or rolls a disk back as [Quorum.RollBackDisk] does.
func (q *Quorum) DamageDisks(t *rapid.T, maxFaults int) {
	for range rapid.IntRange(0, maxFaults).Draw(t, "fault count") {
		id := q.drawNode(t, "node")
		node := q.Nodes[id]
		index := rapid.IntRange(0, len(weightedFaults)-1).Draw(t, "how")
		switch weightedFaults[index] {
		case replaceDisk:
			*node = Node{Voted: noNode, leader: noNode, Replaced: true}
		case truncateLog:
			length := rapid.IntRange(0, len(node.Log)).Draw(t, "cut")
			node.Log = node.Log[:length]
		case eraseVote:
			// Without its saved state, the node knows only the epochs in its log.
			node.Epoch = max(0, lastEpoch(node.Log))
			node.Voted = noNode
		case rollBack:
			// RollBackDisk draws its own node and adds that node to LostData.
			q.RollBackDisk(t)
			continue
		}
		q.LostData = q.LostData.with(id)
	}
}

func (q *Quorum) drawNode(t *rapid.T, label string) int {
	return rapid.IntRange(0, len(q.Nodes)-1).Draw(t, label)
}

// drawReachable returns, by node ID, whether each node can be reached. One node is cut
// off, or up to two if there are more than three nodes.
func (q *Quorum) drawReachable(t *rapid.T) []bool {
	first := q.drawNode(t, "cut off")
	second := q.drawNode(t, "cut off too")
	if len(q.Nodes) <= 3 {
		second = first // cutting off two nodes would leave no majority
	}

	reachable := make([]bool, len(q.Nodes))
	for id := range reachable {
		reachable[id] = id != first && id != second
	}
	return reachable
}
