package recovery_test

import (
	"errors"
	"fmt"
	"io"
	"math/bits"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"pgregory.net/rapid"

	"github.com/kraftctl/kraftctl/inspect/compare"
	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/inspect/verify"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/recovery"
	"github.com/kraftctl/kraftctl/testkit/raft"
	"github.com/kraftctl/kraftctl/testkit/seeded"
)

// An outcome is a kind of result. The test makes sure that the random quorums lead to each important one.
type outcome string

// The outcomes of planning a recovery.
const (
	outcomeNoDisks     outcome = "no disks left"
	outcomeHiddenVoter outcome = "dead voter unknown"
	outcomeRefused     outcome = "recovery refused"
	outcomeSafe        outcome = "recovery without loss"
	outcomeUnsafe      outcome = "recovery with possible loss"
)

// TestRecoveryInModel destroys and damages disks of simulated quorums. It compares the
// recovery plan with what was really committed, and with the report of "inspect compare".
// The "seed" in these tests is the recovered metadata log that the plan would write.
func TestRecoveryInModel(t *testing.T) {
	for _, kind := range raft.Kinds {
		t.Run(kind.Name, func(t *testing.T) {
			property := func(rt *rapid.T) []outcome {
				quorum := raft.Draw(rt, kind.IsDynamic)
				if drawOneInFive(rt, "forget") {
					quorum.RollBackDisk(rt)
				}
				return []outcome{checkRecovery(t, rt, quorum)}
			}
			// A dynamic quorum needs a recovery only if its dead voters could have committed alone.
			want := []outcome{outcomeRefused, outcomeUnsafe}
			if !kind.IsDynamic {
				want = append(want, outcomeSafe)
			}
			const rounds = 10 // a single round may generate only trivial quorums
			seeded.CheckOutcomes(t, rounds, property, want...)
		})
	}
}

// drawOneInFive returns true for about one in five draws.
func drawOneInFive(rt *rapid.T, label string) bool {
	return rapid.IntRange(0, 4).Draw(rt, label) == 0
}

// drawOptions draws the options of a recovery from disks. The dead voters include at least
// those without a disk.
func drawOptions(rt *rapid.T, quorum *raft.Quorum, disks []raft.Disk) recovery.Options {
	var newestLog []raft.Entry
	for _, disk := range disks {
		if log := quorum.Nodes[disk.ID].Log; raft.IsMoreUpToDate(log, newestLog) {
			newestLog = log
		}
	}
	voters, _ := quorum.VotersOf(newestLog) // the offset of the voter set is not needed

	const unspecifiedNode = -1
	opts := recovery.Options{Node: unspecifiedNode}
	for _, id := range voters.IDs() {
		hasDisk := slices.ContainsFunc(disks, func(disk raft.Disk) bool { return disk.ID == id })
		if !hasDisk || rapid.Bool().Draw(rt, "dead") {
			opts.Dead = append(opts.Dead, id)
		}
	}
	if len(opts.Dead) == len(voters.IDs()) {
		opts.Node = opts.Dead[0] // no voter survives, so the node to recover must be specified
	}
	if drawOneInFive(rt, "override") {
		opts.From = fmt.Sprint(rapid.SampledFrom(disks).Draw(rt, "from").ID)
	}
	return opts
}

// checkRecovery plans a recovery from random disks, checks the plan and returns the outcome.
func checkRecovery(t *testing.T, rt *rapid.T, quorum *raft.Quorum) outcome {
	disks := quorum.Disks(rt, t, raft.SomeDisks)
	if len(disks) == 0 {
		return outcomeNoDisks
	}
	opts := drawOptions(rt, quorum, disks)

	plan, planErr := recovery.NewPlan(readCopies(rt, disks), opts)
	report, compareErr := compare.Copies(readCopies(rt, disks), compare.Options{Dead: opts.Dead, NoStates: true})

	var refusal *fault.Error
	switch {
	case errors.Is(planErr, compare.ErrNotVoter):
		// Damage can hide the record that added a dead voter.
		return outcomeHiddenVoter
	case errors.As(planErr, &refusal):
		checkRefusal(rt, planErr, report, compareErr)
		return outcomeRefused
	case planErr != nil || compareErr != nil:
		rt.Fatal(errors.Join(planErr, compareErr))
	}

	checkAgreement(rt, plan, report)

	// A rolled-back disk is not always detectable, so the plan need not be exact then.
	if !raft.HasLostData(quorum) {
		seed := openSeed(t, plan)
		checkLossOfPlan(rt, quorum, plan, seed, raft.AnyDamaged(disks))
		checkSeed(rt, quorum, plan, seed, raft.AnyDamaged(disks))
	}

	if plan.Loss.Safe {
		return outcomeSafe
	}
	return outcomeUnsafe
}

// checkRefusal fails if recover refuses for a reason that contradicts compare, whose result
// is either report or compareErr. If compare advises starting the voters, recover must not
// advise against that. Otherwise, recover must not claim that starting them is enough.
func checkRefusal(rt *rapid.T, refusal error, report *compare.Report, compareErr error) {
	compareAdvisesStart := compareErr == nil && len(report.Verdict.Start) > 0
	forbiddenReason := "recovery is not needed"
	if compareAdvisesStart {
		forbiddenReason = "do not start node"
	}
	if strings.Contains(refusal.Error(), forbiddenReason) {
		rt.Fatalf("recover fails with %q, which contradicts compare: %+v", refusal, report)
	}
}

// checkAgreement fails if the recovery plan and the comparison contradict each other.
func checkAgreement(rt *rapid.T, plan *recovery.Plan, report *compare.Report) {
	loss := &plan.Loss
	verdict := &report.Verdict
	if plan.Copies[0].Name != report.Reference {
		rt.Fatalf("recover ranks %s first, but compare %s", plan.Copies[0].Name, report.Reference)
	}
	if loss.CertainEnd != report.Committed.Certain {
		rt.Fatalf("recover is certain up to offset %d, but compare up to %d", loss.CertainEnd, report.Committed.Certain)
	}
	if loss.Safe && !verdict.Complete {
		rt.Fatalf("recover is safe (%q), but compare is incomplete (%q)", loss.Words, verdict.Words)
	}

	// Another copy, even an equally recent one, may have a different history.
	usesReference := !plan.Chosen.Overridden && plan.Chosen.Name == report.Reference
	if !usesReference {
		return
	}
	if loss.Safe != verdict.Complete {
		rt.Fatalf("recover has Safe = %t, but compare has Complete = %t", loss.Safe, verdict.Complete)
	}
	if loss.Words[0] != verdict.Words[0] {
		rt.Fatalf("recover concludes %q, but compare %q", loss.Words, verdict.Words)
	}
}

// differByAtMostOneBit compares two lists of epochs of equal length. No checksum covers
// epochs, so a flipped bit that keeps them in order is undetectable. No record is lost then.
func differByAtMostOneBit(a, b []int32) bool {
	flipped := 0
	for i := range a {
		flipped += bits.OnesCount32(uint32(a[i] ^ b[i]))
	}
	return flipped <= 1
}

// readEpochs returns the epoch of each record in the segments of seed.
func readEpochs(rt *rapid.T, seed *metalog.Log) []int32 {
	var epochs []int32
	for batch, err := range seed.Batches(0) {
		if err != nil {
			rt.Fatalf("the seed is damaged: %v", err)
		}
		for range batch.Count {
			epochs = append(epochs, batch.LeaderEpoch)
		}
	}
	return epochs
}

// checkLossOfPlan compares the loss that a plan reports with what was committed. isDamaged
// tells whether a bit was flipped on one of the disks.
func checkLossOfPlan(rt *rapid.T, quorum *raft.Quorum, plan *recovery.Plan, seed *metalog.Log, isDamaged bool) {
	committed := raft.Epochs(quorum.CommittedLog())

	// The records before the start of the seed's log are in a snapshot, and thus committed.
	epochs := slices.Concat(committed[:plan.Seed.StartOffset], readEpochs(rt, seed))
	if int64(len(epochs)) != plan.Seed.EndOffset {
		rt.Fatalf("the seed has %d records, want %d", len(epochs), plan.Seed.EndOffset)
	}

	loss := &plan.Loss
	if loss.Until >= 0 && loss.Until < int64(len(committed)) {
		rt.Fatalf("Loss.Until = %d, but %v is committed", loss.Until, committed)
	}
	if loss.CertainEnd > int64(len(committed)) {
		rt.Fatalf("Loss.CertainEnd = %d, but only %v is committed", loss.CertainEnd, committed)
	}

	// The seed must contain the committed records up to the start of the reported loss.
	kept := len(committed)
	if !loss.Safe {
		kept = max(0, min(int(loss.From), kept))
	}
	equal := slices.Equal[[]int32]
	if isDamaged {
		equal = differByAtMostOneBit
	}
	if len(epochs) < kept {
		rt.Fatalf("the seed has %d records, want at least %d", len(epochs), kept)
	}
	if !equal(epochs[:kept], committed[:kept]) {
		rt.Fatalf("the seed has %v, want the first %d records of %v", epochs, kept, committed)
	}
}

// checkSeed checks that the seed is a valid log in an epoch that the old quorum never used.
func checkSeed(rt *rapid.T, quorum *raft.Quorum, plan *recovery.Plan, seed *metalog.Log, isDamaged bool) {
	for _, node := range quorum.Nodes {
		if node.Epoch >= plan.Seed.Epoch {
			rt.Fatalf("epoch of the seed = %d, want more than %d", plan.Seed.Epoch, node.Epoch)
		}
	}

	for _, file := range verify.Log(seed).Files {
		if len(file.Problems) == 0 {
			continue
		}
		// A flipped bit in the epoch of an election can also keep the epochs in order.
		isCausedByFlippedEpoch := isDamaged && file.Problems[0].Kind == "no-leader-change"
		if !isCausedByFlippedEpoch {
			rt.Fatalf("the seed is invalid: %+v", file)
		}
	}
}

// openSeed returns the seed, which is the recovered metadata log that the plan would write.
func openSeed(t *testing.T, plan *recovery.Plan) *metalog.Log {
	t.Helper()
	files := fstest.MapFS{}
	for _, file := range plan.Work("seed", "seed", "").Files {
		reader, err := file.Open()
		if err != nil {
			t.Fatal(err)
		}
		data, readErr := io.ReadAll(reader)
		if err := errors.Join(readErr, reader.Close()); err != nil {
			t.Fatal(err)
		}
		if int64(len(data)) != file.Size {
			t.Fatalf("%s has %d bytes, want %d", file.Path, len(data), file.Size)
		}
		files[file.Path] = &fstest.MapFile{Data: data}
	}

	log, err := metalog.OpenLog(files, metalog.PartitionDir, "seed")
	if err != nil {
		t.Fatal(err)
	}
	return log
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
