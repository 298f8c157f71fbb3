package copies_test

import (
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/internal/testkit/raft"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// TestAnswersHoldInModel lets quorums live at random, with configured voters and with voters in the log, takes the disks of some of
// their nodes, damages one perhaps, and compares what is said of them with what was really committed.
func TestAnswersHoldInModel(t *testing.T) {
	for name, inLog := range map[string]bool{"configured voters": false, "voters in the log": true} {
		t.Run(name, func(t *testing.T) {
			defer copies.SetFingerprintLimit(3)() // so that batches share fingerprints, as in a large log
			count := map[string]int{}
			for range 10 { // a hundred quorums may all be too simple
				rapid.Check(t, func(rt *rapid.T) {
					q := raft.New(rapid.IntRange(1, 6).Draw(rt, "voters"), rapid.IntRange(0, 2).Draw(rt, "observers"), inLog)
					q.Run(rt, 40)
					a, damaged := weigh(t, rt, q, false)
					if a == nil {
						return
					}
					if a.Conflict != nil && !damaged { // a bit of an epoch, which no checksum covers, can make a vote up
						rt.Fatalf("nobody forgot anything, and it is said: %v", a.Conflict.Words())
					}
					checkTruth(rt, q, a)
					count[fmt.Sprintf("complete %v", a.Complete)]++
					count[fmt.Sprintf("start %v", len(a.Start) > 0)]++
					if a.Committed.Certain > 0 {
						count["certain"]++
					}
					if a.Committed.Possible >= 0 {
						count["possible"]++
					}
				})
			}
			for _, what := range []string{"complete true", "complete false", "start true", "certain", "possible"} {
				if count[what] == 0 {
					t.Errorf("%v: never %s: the test shows nothing", count, what)
				}
			}
			t.Log(count)
		})
	}
}

// weigh takes some disks of a quorum, or all, in any order; nil when none is left.
func weigh(t *testing.T, rt *rapid.T, q *raft.Quorum, all bool) (a *copies.Assessment, damaged bool) {
	var logs []*metalog.Log
	for _, d := range q.Disks(rt, t, all) {
		logs, damaged = append(logs, d.Log), damaged || d.Damaged
	}
	if len(logs) == 0 {
		return nil, damaged
	}
	logs = rapid.Permutation(logs).Draw(rt, "order")
	read, err := copies.Read(logs)
	if err != nil {
		rt.Fatal(err)
	}
	if a, err = copies.Assess(read, nil); err != nil {
		rt.Fatal(err)
	}
	return a, damaged
}

// logOf is the part of a node's log that its copy still has.
func logOf(q *raft.Quorum, c *copies.Copy) []int32 {
	return raft.Epochs(q.Nodes[c.NodeID].Log[:min(int(c.End), len(q.Nodes[c.NodeID].Log))])
}

func checkTruth(rt *rapid.T, q *raft.Quorum, a *copies.Assessment) {
	chosen := raft.Epochs(q.Chosen())
	best := a.Best()
	if best.NodeID < 0 {
		rt.Fatalf("whose copy is %s?", best.Name)
	}
	ref := logOf(q, best)
	if c := int(a.Committed.Certain); c > len(chosen) || c > len(ref) || !slices.Equal(ref[:c], chosen[:c]) {
		rt.Fatalf("committed up to %d is said to be certain (%s); committed is %v, the best copy %v", c, a.Committed.Why, q.Committed, q.Nodes[best.NodeID].Log)
	}
	if p := a.Committed.Possible; p >= 0 && int(p) < len(chosen) {
		rt.Fatalf("only %d records can be committed, it is said; %v are", p, chosen)
	}
	if a.Complete && (len(ref) < len(chosen) || !slices.Equal(ref[:len(chosen)], chosen)) {
		rt.Fatalf("everything committed is in %v, it is said (%v); committed is %v", ref, a.Words(), chosen)
	}
	for _, c := range a.Ranked {
		loss, have := a.Loss(c), logOf(q, c)
		for at, epoch := range chosen {
			if missing := at >= len(have) || have[at] != epoch; missing && (loss.From < 0 || at < int(loss.From) || loss.Until >= 0 && at >= int(loss.Until)) && c.Prefix != nil {
				rt.Fatalf("of %v, %v has lost offset %d, and it is said that from %d to %d something may be", chosen, have, at, loss.From, loss.Until)
			}
		}
	}
	checkStart(rt, q, a, chosen)
}

// checkStart starts the voters that may be started, and lets each that can win an election among them lead.
func checkStart(rt *rapid.T, q *raft.Quorum, a *copies.Assessment, chosen []int32) {
	for _, id := range a.Start {
		own, votes := q.Nodes[id].Log, 0
		for _, v := range a.Start {
			if !raft.Further(q.Nodes[v].Log, own) {
				votes++
			}
		}
		log := raft.Epochs(own)
		if votes >= a.Majority && (len(log) < len(chosen) || !slices.Equal(log[:len(chosen)], chosen)) {
			rt.Fatalf("%v may start, it is said; %d can win with %v, and committed is %v", a.Start, id, log, chosen)
		}
	}
}

// TestForgottenVotesInModel lets disks be put back to an older state. Nobody can see that in every case; but where a log has the vote
// of a node whose own files know nothing of that epoch, no copy may be trusted that lacks something committed which another one has.
func TestForgottenVotesInModel(t *testing.T) {
	count := map[string]int{}
	for range 40 {
		rapid.Check(t, func(rt *rapid.T) {
			q := raft.New(rapid.IntRange(2, 5).Draw(rt, "voters"), rapid.IntRange(0, 1).Draw(rt, "observers"), false)
			q.Forget(rt)
			a, _ := weigh(t, rt, q, true)
			if a == nil || q.Forgot == 0 {
				return
			}
			lost := lostHistory(q, a)
			count[fmt.Sprintf("conflict %v, lost %v", a.Conflict != nil, lost != nil)]++
			if lost != nil && a.Complete && forgotten(q, a) {
				for _, c := range a.Ranked {
					rt.Logf("node %d: heard of epoch %d, log %v from %d to %d, flaws %v", c.NodeID, q.Nodes[c.NodeID].Epoch, q.Nodes[c.NodeID].Log, c.Start, c.End, c.Findings)
				}
				rt.Fatalf("everything committed is in the copy of node %d, it is said, and another copy has %v", a.Best().NodeID, lost)
			}
		})
	}
	if count["conflict true, lost true"] == 0 {
		t.Errorf("%v: the test shows nothing", count)
	}
	t.Log(count)
}

// lostHistory is something committed that a copy has and the best copy has not; nil when there is nothing.
func lostHistory(q *raft.Quorum, a *copies.Assessment) []raft.Entry {
	has := func(c *copies.Copy, log []raft.Entry) bool {
		own := q.Nodes[c.NodeID].Log
		return int(c.End) >= len(log) && len(own) >= len(log) && slices.Equal(own[:len(log)], log)
	}
	for _, h := range q.Committed {
		for n := range h {
			for _, c := range a.Ranked[1:] {
				if has(c, h[:n+1]) && !has(a.Best(), h[:n+1]) {
					return h[:n+1]
				}
			}
		}
	}
	return nil
}

// forgotten reports whether a log that is here has a vote of a node whose files, which are here, know nothing of that epoch.
func forgotten(q *raft.Quorum, a *copies.Assessment) bool {
	for _, c := range a.Ranked {
		log := q.Nodes[c.NodeID].Log
		for _, e := range log[min(int(c.Start), len(log)):min(int(c.End), len(log))] {
			for _, other := range a.Ranked {
				if e.Granted.Has(int(other.NodeID)) && q.Nodes[other.NodeID].Epoch < e.Epoch {
					return true
				}
			}
		}
	}
	return false
}
