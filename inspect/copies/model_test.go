// The tests in this file simulate Raft quorums with random events. The simulation knows
// which records were really committed, so it can check what package copies concludes from
// the nodes' disks alone.
//
// An offset and an epoch identify a record, so the tests represent a log as the list of the
// epochs of its records.

package copies_test

import (
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/testkit/raft"
	"github.com/kraftctl/kraftctl/testkit/seeded"
)

// modelRounds is the number of times that a property is checked, because a single round may
// generate only trivial quorums.
const modelRounds = 10

// An outcome is a kind of result. The tests count outcomes to make sure that the random
// quorums exercise every property.
type outcome string

const (
	outcomeComplete         outcome = "complete"
	outcomeIncomplete       outcome = "incomplete"
	outcomeCanStart         outcome = "voters can start"
	outcomeHasLowerBound    outcome = "lower bound of the committed offset"
	outcomeHasUpperBound    outcome = "upper bound of the committed offset"
	outcomeConflictWithLoss outcome = "conflict with lost records"
)

// TestAnswersHoldInModel assesses some disks of simulated quorums, of which one may be
// damaged, and compares the assessment with what was really committed.
func TestAnswersHoldInModel(t *testing.T) {
	for _, kind := range raft.Kinds {
		t.Run(kind.Name, func(t *testing.T) {
			// A low limit makes batches share fingerprints, as they do in a large log.
			const fingerprintLimit = 3
			restore := copies.SetFingerprintLimit(fingerprintLimit)
			defer restore()

			property := func(rt *rapid.T) []outcome { return checkAssessment(t, rt, raft.Draw(rt, kind.IsDynamic)) }
			seeded.CheckOutcomes(t, modelRounds, property,
				outcomeComplete, outcomeIncomplete, outcomeCanStart, outcomeHasLowerBound, outcomeHasUpperBound)
		})
	}
}

// checkAssessment checks the assessment of random disks of quorum, and returns its outcomes.
func checkAssessment(t *testing.T, rt *rapid.T, quorum *raft.Quorum) []outcome {
	disks := quorum.Disks(rt, t, raft.SomeDisks)
	if len(disks) == 0 {
		return nil
	}
	a := assess(rt, disks)

	// No checksum covers epochs, so a flipped bit can fabricate a vote.
	if a.Conflict != nil && !raft.AnyDamaged(disks) {
		rt.Fatalf("no node lost any state, but a conflict is reported: %v", a.Conflict.Explain())
	}
	checkCommitted(rt, quorum, a)
	checkLosses(rt, quorum, a)
	checkStart(rt, quorum, a)
	return outcomesOf(a)
}

func outcomesOf(a *copies.Assessment) []outcome {
	outcomes := []outcome{outcomeIncomplete}
	if a.Complete {
		outcomes = []outcome{outcomeComplete}
	}
	if len(a.Start) > 0 {
		outcomes = append(outcomes, outcomeCanStart)
	}
	if a.Committed.Certain > 0 {
		outcomes = append(outcomes, outcomeHasLowerBound)
	}
	if a.Committed.Possible >= 0 {
		outcomes = append(outcomes, outcomeHasUpperBound)
	}
	return outcomes
}

func readCopies(rt *rapid.T, disks []raft.Disk) []*copies.Copy {
	var logs []*metalog.Log
	for _, disk := range disks {
		logs = append(logs, disk.Log)
	}
	all, err := copies.Read(logs)
	if err != nil {
		rt.Fatal(err)
	}
	return all
}

// assess assesses the disks in random order.
func assess(rt *rapid.T, disks []raft.Disk) *copies.Assessment {
	shuffled := rapid.Permutation(disks).Draw(rt, "order")
	a, err := copies.Assess(readCopies(rt, shuffled), nil)
	if err != nil {
		rt.Fatal(err)
	}
	return a
}

// epochsOf returns the epoch at each offset of a node's log, as far as its copy reaches.
func epochsOf(quorum *raft.Quorum, c *copies.Copy) []int32 {
	log := quorum.Nodes[c.NodeID].Log
	return raft.Epochs(log[:min(int(c.End), len(log))])
}

func hasPrefix[T comparable](log, prefix []T) bool {
	return len(log) >= len(prefix) && slices.Equal(log[:len(prefix)], prefix)
}

// checkCommitted checks the bounds of the committed records and the claim of completeness.
func checkCommitted(rt *rapid.T, quorum *raft.Quorum, a *copies.Assessment) {
	if a.Best().NodeID < 0 {
		rt.Fatalf("the best copy %s has no node ID", a.Best().Name)
	}
	committed := raft.Epochs(quorum.CommittedLog())
	best := epochsOf(quorum, a.Best())

	certain := int(a.Committed.Certain)
	if certain > len(committed) {
		rt.Fatalf("Certain = %d (%s), but only %v is committed", certain, a.Committed.Why, committed)
	}
	if !hasPrefix(best, committed[:certain]) {
		rt.Fatalf("Certain = %d (%s), but %v is committed and the best copy has %v",
			certain, a.Committed.Why, committed, best)
	}
	if possible := int(a.Committed.Possible); possible >= 0 && possible < len(committed) {
		rt.Fatalf("Possible = %d, but %v is committed", possible, committed)
	}
	if a.Complete && !hasPrefix(best, committed) {
		rt.Fatalf("%v is reported as complete (%v), but %v is committed", best, a.Explain(), committed)
	}
}

// checkLosses checks that each committed record that a copy lacks is in its reported loss.
func checkLosses(rt *rapid.T, quorum *raft.Quorum, a *copies.Assessment) {
	committed := raft.Epochs(quorum.CommittedLog())
	for _, c := range a.Ranked {
		loss := a.Loss(c)
		if c.Prefix == nil {
			continue // no node could start from this copy
		}

		epochs := epochsOf(quorum, c)
		for offset, epoch := range committed {
			isLost := offset >= len(epochs) || epochs[offset] != epoch
			if isLost && !lossContains(loss, int64(offset)) {
				rt.Fatalf("%v lacks offset %d of %v, but the reported loss is from %d to %d",
					epochs, offset, committed, loss.From, loss.Until)
			}
		}
	}
}

// lossContains reports whether offset is in the range of loss.
func lossContains(loss copies.Loss, offset int64) bool {
	hasLoss := loss.From >= 0
	if !hasLoss || offset < loss.From {
		return false
	}
	isUnbounded := loss.Until < 0
	return isUnbounded || offset < loss.Until
}

// checkStart checks that any voter that can win an election among the voters that are safe
// to start has all committed records.
func checkStart(rt *rapid.T, quorum *raft.Quorum, a *copies.Assessment) {
	committed := raft.Epochs(quorum.CommittedLog())
	for _, candidate := range a.Start {
		log := quorum.Nodes[candidate].Log
		votes := 0
		for _, voter := range a.Start {
			if !raft.IsMoreUpToDate(quorum.Nodes[voter].Log, log) {
				votes++
			}
		}

		if votes >= a.Majority && !hasPrefix(raft.Epochs(log), committed) {
			rt.Fatalf("Start = %v, but node %d can win with %v while %v is committed",
				a.Start, candidate, raft.Epochs(log), committed)
		}
	}
}

// TestForgottenVotesInModel restores a disk to an older state. That is not always detectable,
// but it must be detected if some log records a vote that the restored node has forgotten.
// The best copy must then not be called complete if it lacks committed records.
func TestForgottenVotesInModel(t *testing.T) {
	const rounds = 4 * modelRounds // few rollbacks lead to a conflict
	property := func(rt *rapid.T) []outcome { return checkRolledBackQuorum(t, rt) }
	seeded.CheckOutcomes(t, rounds, property, outcomeConflictWithLoss)
}

// checkRolledBackQuorum checks the assessment of a random quorum with a restored disk, and
// returns its outcomes.
func checkRolledBackQuorum(t *testing.T, rt *rapid.T) []outcome {
	const isDynamic = false
	voters := rapid.IntRange(2, 5).Draw(rt, "voters")
	observers := rapid.IntRange(0, 1).Draw(rt, "observers")
	quorum := raft.New(voters, observers, isDynamic)
	quorum.RollBackDisk(rt)
	disks := quorum.Disks(rt, t, raft.AllDisks)
	if len(disks) == 0 {
		return nil
	}

	a := assess(rt, disks)
	if !raft.HasLostData(quorum) {
		return nil
	}
	lost := lostHistory(quorum, a)
	if lost == nil {
		return nil
	}

	if a.Complete && hasForgottenVote(quorum, a) {
		for _, c := range a.Ranked {
			node := quorum.Nodes[c.NodeID]
			rt.Logf("node %d: epoch %d, log %v from %d to %d, findings %v",
				c.NodeID, node.Epoch, node.Log, c.Start, c.End, c.Findings)
		}
		rt.Fatalf("the copy of node %d is reported as complete, but lacks %v", a.Best().NodeID, lost)
	}
	if a.Conflict == nil {
		return nil
	}
	return []outcome{outcomeConflictWithLoss}
}

// lostHistory returns committed entries that some copy has and the best copy lacks, or nil.
func lostHistory(quorum *raft.Quorum, a *copies.Assessment) []raft.Entry {
	contains := func(c *copies.Copy, entries []raft.Entry) bool {
		return int(c.End) >= len(entries) && hasPrefix(quorum.Nodes[c.NodeID].Log, entries)
	}
	isLost := func(entries []raft.Entry) bool {
		if contains(a.Best(), entries) {
			return false
		}
		return slices.ContainsFunc(a.Ranked, func(c *copies.Copy) bool { return contains(c, entries) })
	}

	for _, history := range quorum.Committed {
		for i := range history {
			if prefix := history[:i+1]; isLost(prefix) {
				return prefix
			}
		}
	}
	return nil
}

// hasForgottenVote reports whether a copy records a vote of a node whose own copy predates
// the epoch of that vote.
func hasForgottenVote(quorum *raft.Quorum, a *copies.Assessment) bool {
	isForgotten := func(entry raft.Entry) bool {
		return slices.ContainsFunc(a.Ranked, func(voter *copies.Copy) bool {
			return entry.Granted.Has(int(voter.NodeID)) && quorum.Nodes[voter.NodeID].Epoch < entry.Epoch
		})
	}

	for _, c := range a.Ranked {
		log := quorum.Nodes[c.NodeID].Log
		start := min(int(c.Start), len(log))
		end := min(int(c.End), len(log))
		if slices.ContainsFunc(log[start:end], isForgotten) {
			return true
		}
	}
	return false
}
