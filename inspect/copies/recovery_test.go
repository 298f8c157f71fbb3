package copies_test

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
	"github.com/kraftctl/kraftctl/internal/testkit/raft"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/rescue/recovery"
)

// disaster is what is left of a quorum that lived, and what is asked for.
type disaster struct {
	disks []raft.Disk
	opts  recovery.Options
}

// strike draws which disks are left, damages one of them perhaps, and which voters are dead: those without a disk, and others.
func strike(t *rapid.T, tb testing.TB, q *raft.Quorum) disaster {
	d := disaster{disks: q.Disks(t, tb, false), opts: recovery.Options{Node: -1, Standalone: true}}
	var furthest []raft.Entry
	for _, disk := range d.disks {
		if log := q.Nodes[disk.ID].Log; raft.Further(log, furthest) {
			furthest = log
		}
	}
	set, _ := q.VotersOf(furthest)
	for _, id := range set.IDs() {
		left := slices.ContainsFunc(d.disks, func(disk raft.Disk) bool { return disk.ID == id })
		if !left || rapid.Bool().Draw(t, "dead") {
			d.opts.Dead = append(d.opts.Dead, id)
		}
	}
	if len(d.opts.Dead) == len(set.IDs()) {
		d.opts.Node = d.opts.Dead[0]
	}
	if len(d.disks) > 0 && rapid.IntRange(0, 4).Draw(t, "override") == 0 {
		d.opts.From = fmt.Sprint(rapid.SampledFrom(d.disks).Draw(t, "from").ID)
	}
	return d
}

// TestRecoveryInModel lets quorums live at random, with voters that are configured or in the log, destroys some of their disks, damages
// others, and compares the plan with what was really committed, and with what inspect compare says of the same copies.
func TestRecoveryInModel(t *testing.T) {
	for name, inLog := range map[string]bool{"configured voters": false, "voters in the log": true} {
		t.Run(name, func(t *testing.T) {
			count := map[string]int{}
			for range 10 { // a hundred quorums may all be too simple
				rapid.Check(t, func(rt *rapid.T) {
					q := raft.New(rapid.IntRange(1, 6).Draw(rt, "voters"), rapid.IntRange(0, 2).Draw(rt, "observers"), inLog)
					q.Run(rt, 40)
					if rapid.IntRange(0, 4).Draw(rt, "forget") == 0 {
						q.Forget(rt)
					}
					count[recoverFrom(t, rt, q)]++
				})
			}
			if count["refused"] == 0 || count["safe true"] == 0 || count["safe false"] == 0 {
				t.Errorf("%v: the test shows nothing", count)
			}
			t.Log(count)
		})
	}
}

// recoverFrom strikes and makes a plan; it returns how that came out.
func recoverFrom(t *testing.T, rt *rapid.T, q *raft.Quorum) string {
	d := strike(rt, t, q)
	if len(d.disks) == 0 {
		return "nothing left"
	}
	var logs []*metalog.Log
	for _, disk := range d.disks {
		logs = append(logs, disk.Log)
	}
	all, err := copies.Read(logs)
	if err != nil {
		rt.Fatal(err)
	}
	plan, err := recovery.NewPlan(all, d.opts)
	report := compared(t, rt, logs, d.opts.Dead)
	var refusal *fault.Error
	switch {
	case errors.Is(err, compare.ErrNoVoter): // damage may hide a voter that is said to be dead
		return "hidden voter"
	case errors.As(err, &refusal):
		says := report != nil && len(report.Verdict.Start) > 0
		starts := strings.Contains(err.Error(), "would cause a split brain")
		if starts && !says || says && strings.Contains(err.Error(), "do not start them") {
			rt.Fatalf("recover says %q, compare %q", err, report.Verdict.Words)
		}
		return "refused"
	case err != nil:
		rt.Fatal(err)
	}
	agree(rt, plan, report)
	if q.Forgot == 0 {
		checkPlan(t, rt, q, plan, slices.ContainsFunc(d.disks, func(disk raft.Disk) bool { return disk.Damaged }))
	}
	return fmt.Sprintf("safe %v", plan.Loss.Safe)
}

// compared is what inspect compare says of the copies; nil when it refuses them.
func compared(t *testing.T, rt *rapid.T, logs []*metalog.Log, dead []int32) *compare.Report {
	t.Helper()
	all, err := copies.Read(logs)
	if err != nil {
		rt.Fatal(err)
	}
	report, err := compare.Copies(all, compare.Options{Dead: dead, NoStates: true})
	if err != nil {
		return nil
	}
	return report
}

// agree fails where the two commands contradict each other.
func agree(rt *rapid.T, plan *recovery.Plan, report *compare.Report) {
	l, v := &plan.Loss, &report.Verdict
	other := plan.Chosen.Overridden || plan.Chosen.Name != report.Reference // of two copies that go as far, each may have a history of its own
	if plan.Copies[0].Name != report.Reference || l.CertainEnd != report.Committed.Certain || !other && l.Safe != v.Complete || l.Safe && !v.Complete {
		rt.Fatalf("recover takes %s (%q), compare trusts %s (%q)", plan.Copies[0].Name, l.Words, report.Reference, v.Words)
	}
	for _, words := range l.Words[:1] {
		if !other && words != v.Words[0] {
			rt.Fatalf("recover says %q, compare %q", words, v.Words[0])
		}
	}
}

// sameButOneBit compares epochs. No checksum covers them: a flipped bit that leaves them in order cannot be seen, and loses no record.
func sameButOneBit(a, b []int32) bool {
	flipped := 0
	for i := range a {
		flipped += bits.OnesCount32(uint32(a[i] ^ b[i]))
	}
	return flipped <= 1
}

// checkPlan compares a plan and its seed with what was committed.
func checkPlan(t *testing.T, rt *rapid.T, q *raft.Quorum, plan *recovery.Plan, damaged bool) {
	seed, chosen := madeLog(t, plan), q.Chosen()
	got, committed := entries(rt, chosen, seed, plan.Seed.StartOffset), raft.Epochs(chosen)
	if int64(len(got)) != plan.Seed.EndOffset {
		rt.Fatalf("the seed has %d records, the plan says %d", len(got), plan.Seed.EndOffset)
	}
	same := slices.Equal[[]int32]
	if damaged {
		same = sameButOneBit
	}
	l := &plan.Loss
	if l.Safe && (len(got) < len(committed) || !same(got[:len(committed)], committed)) {
		rt.Fatalf("the seed is said to have everything committed, %v; it has %v", chosen, got)
	}
	if l.Until >= 0 && l.Until < int64(len(committed)) {
		rt.Fatalf("nothing committed is missing from offset %d on, it is said: %v", l.Until, chosen)
	}
	if l.CertainEnd > int64(len(committed)) {
		rt.Fatalf("everything before offset %d is said to be committed; committed is %v", l.CertainEnd, chosen)
	}
	if kept := min(int(l.From), len(committed)); !l.Safe && kept > 0 && !same(got[:kept], committed[:kept]) {
		rt.Fatalf("before offset %d everything committed is kept, it is said: %v of %v", l.From, got, chosen)
	}
	for _, one := range q.Nodes {
		if one.Epoch >= plan.Seed.Epoch {
			rt.Fatalf("epoch %d of the seed was one of the old quorum's, which came to %d", plan.Seed.Epoch, one.Epoch)
		}
	}
	for _, f := range verify.Log(seed).Files {
		// A flipped bit in the epoch of an election can leave the epochs in order, too.
		if len(f.Problems) > 0 && !(damaged && f.Problems[0].Kind == "no-leader-change") {
			rt.Fatalf("the seed does not verify: %+v", f)
		}
	}
}

// entries are the epochs of a log by offset; what is in a snapshot was committed.
func entries(t *rapid.T, chosen []raft.Entry, log *metalog.Log, start int64) []int32 {
	out := raft.Epochs(chosen[:start])
	for b, err := range log.Batches(0) {
		if err != nil {
			t.Fatalf("the seed is damaged: %v", err)
		}
		for range b.Count {
			out = append(out, b.LeaderEpoch)
		}
	}
	return out
}

// madeLog is the metadata log of a seed.
func madeLog(t *testing.T, plan *recovery.Plan) *metalog.Log {
	t.Helper()
	work := plan.Work("seed", "seed")
	files := fstest.MapFS{}
	for _, f := range work.Files {
		r, err := f.Open()
		if err != nil {
			t.Fatal(err)
		}
		data, err := io.ReadAll(r)
		if err = errors.Join(err, r.Close()); err != nil || int64(len(data)) != f.Size {
			t.Fatalf("%s has %d bytes, planned are %d: %v", f.Path, len(data), f.Size, err)
		}
		files[f.Path] = &fstest.MapFile{Data: data}
	}
	log, err := metalog.OpenLog(files, metalog.PartitionDir, "seed")
	if err != nil {
		t.Fatal(err)
	}
	return log
}
