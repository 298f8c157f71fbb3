package raft

// This file drives the model with random protocol steps and disk faults.

import "pgregory.net/rapid"

// Run performs between 1 and maxSteps random protocol steps. No node loses data.
func (q *Quorum) Run(t *rapid.T, maxSteps int) {
	for range rapid.IntRange(1, maxSteps).Draw(t, "steps") {
		q.runStep(t)
		q.commit(t)
	}
}

// runStep performs one random step. The number of cases of a step is its weight.
func (q *Quorum) runStep(t *rapid.T) {
	switch rapid.IntRange(0, 13).Draw(t, "what") {
	case 0, 1:
		candidate := q.drawNode(t, "candidate")
		reachable := rapid.SliceOfN(rapid.Bool(), len(q.Nodes), len(q.Nodes)).Draw(t, "reached")
		q.holdElection(candidate, reachable)
	case 2, 3:
		leader := q.drawNode(t, "leader")
		if q.isLeader(leader) {
			q.appendEntry(leader, Entry{})
		}
	case 4:
		leader := q.drawNode(t, "leader")
		q.toggleVoter(leader, q.drawNode(t, "who"))
	case 5:
		restarted := q.drawNode(t, "restarted")
		q.Nodes[restarted].leader = noNode
	case 6, 7, 8, 9, 10, 11:
		follower := q.drawNode(t, "follower")
		leader := q.drawNode(t, "leader")
		q.fetch(follower, leader, rapid.IntRange(1, 3).Draw(t, "entries"))
	case 12, 13:
		q.runTerm(t)
	}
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

	for _, node := range q.Nodes {
		node.backups = append(node.backups, Node{Epoch: node.Epoch, Voted: node.Voted, Log: node.Log})
	}

	for range rapid.IntRange(0, 2).Draw(t, "records") {
		q.appendEntry(leaderID, Entry{})
	}
	for id := range q.Nodes {
		if reachable[id] {
			q.fetch(id, leaderID, rapid.IntRange(1, 9).Draw(t, "entries"))
		}
		q.commit(t)
	}
}

// RollBackDisk runs a few terms, rolls the disk of one node back to an earlier state, and runs
// up to two more terms.
func (q *Quorum) RollBackDisk(t *rapid.T) {
	for range rapid.IntRange(1, 4).Draw(t, "terms before") {
		q.runTerm(t)
	}

	id := q.drawNode(t, "put back")
	node := q.Nodes[id]
	if len(node.backups) > 0 {
		backup := node.backups[rapid.IntRange(0, len(node.backups)-1).Draw(t, "saved")]
		node.Epoch = backup.Epoch
		node.Voted = backup.Voted
		node.Log = backup.Log
		node.leader = noNode
		q.LostData |= 1 << id
	}

	for range rapid.IntRange(0, 2).Draw(t, "terms after") {
		q.runTerm(t)
	}
}

// DamageDisks causes up to maxFaults disk faults. Each fault replaces a disk with an empty one,
// truncates a log, erases a vote, or rolls a disk back as [Quorum.RollBackDisk] does.
func (q *Quorum) DamageDisks(t *rapid.T, maxFaults int) {
	const (
		replaceDisk = iota
		truncateLog
		eraseVote
		// Values from here to lastFault roll a disk back.
		lastFault = 4
	)

	for range rapid.IntRange(0, maxFaults).Draw(t, "spoiled") {
		id := q.drawNode(t, "node")
		node := q.Nodes[id]
		switch rapid.IntRange(0, lastFault).Draw(t, "how") {
		case replaceDisk:
			*node = Node{Voted: noNode, leader: noNode, Replaced: true}
		case truncateLog:
			node.Log = node.Log[:rapid.IntRange(0, len(node.Log)).Draw(t, "cut")]
		case eraseVote:
			node.Epoch = max(0, lastEpoch(node.Log))
			node.Voted = noNode
		default:
			q.RollBackDisk(t) // chooses and records its own node
			continue
		}
		q.LostData |= 1 << id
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
		second = first
	}

	reachable := make([]bool, len(q.Nodes))
	for id := range reachable {
		reachable[id] = id != first && id != second
	}
	return reachable
}
