package recovery

import (
	"fmt"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/inspect/compare"
	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/metaprops"
)

// These tests check whether a plan can prove that its seed (the recovered metadata log) has
// every committed record. A "copy" is one node's replica of the metadata log.

// dynamicQuorum names the second argument of identicalVoters.
const dynamicQuorum = true

// identicalVoters returns voters 1 to n with identical logs. If dynamic is set, the log
// contains the voter set.
func identicalVoters(n int, dynamic bool) []*node {
	var voters []int32
	for id := range int32(n) {
		voters = append(voters, id+1)
	}

	first := newNode(1).elect(1, 1, voters...)
	if dynamic {
		first.addVoterSet(1, voters...)
	}
	first.addNoOps(1, 3)
	var nodes []*node
	for _, id := range voters {
		nodes = append(nodes, first.clone(id).setQuorumState(1, 1, noNode, voters...))
	}
	return nodes
}

// assessLoss returns the metadata loss of a plan, even if a surviving majority would prevent that plan.
func assessLoss(t *testing.T, logs []*copies.Copy, opts Options) Loss {
	t.Helper()
	e, err := gatherEvidence(logs, opts)
	if err != nil {
		t.Fatal(err)
	}
	return assessMetadataLoss(e.logs, e.selected, e.chosen.Overridden)
}

// TestHalfOfAnEvenVoterSet checks how many complete logs prove that no record is missing.
// In a dynamic quorum, half of an even number of voters can continue alone: of voters 1
// and 2, leader 2 can remove 1, and of voters 1 to 4, nodes 3 and 4 can add 5.
func TestHalfOfAnEvenVoterSet(t *testing.T) {
	tests := []struct {
		voters   int
		readable int // the number of voters whose logs are readable
		dynamic  bool
		wantSafe bool
	}{
		{voters: 1, readable: 1, dynamic: true, wantSafe: true},
		{voters: 2, readable: 1, dynamic: false, wantSafe: true},
		{voters: 2, readable: 1, dynamic: true, wantSafe: false},
		{voters: 2, readable: 2, dynamic: true, wantSafe: true},
		{voters: 3, readable: 1, dynamic: true, wantSafe: false},
		{voters: 3, readable: 2, dynamic: true, wantSafe: true},
		{voters: 4, readable: 2, dynamic: false, wantSafe: true},
		{voters: 4, readable: 2, dynamic: true, wantSafe: false},
		{voters: 4, readable: 3, dynamic: true, wantSafe: true},
		{voters: 5, readable: 3, dynamic: true, wantSafe: true},
		{voters: 5, readable: 2, dynamic: false, wantSafe: false},
		{voters: 6, readable: 3, dynamic: false, wantSafe: true},
		{voters: 6, readable: 3, dynamic: true, wantSafe: false},
	}

	for _, test := range tests {
		t.Run(fmt.Sprintf("%d of %d, dynamic=%t", test.readable, test.voters, test.dynamic), func(t *testing.T) {
			nodes := identicalVoters(test.voters, test.dynamic)
			var opts Options
			for _, n := range nodes[test.readable:] {
				opts.Dead = append(opts.Dead, n.id)
			}

			loss := assessLoss(t, copiesOf(t, nodes[:test.readable]...), opts)
			if loss.Safe != test.wantSafe {
				t.Errorf("Loss.Safe = %t, want %t", loss.Safe, test.wantSafe)
			}
			if isRangeEmpty := loss.From < 0; isRangeEmpty != test.wantSafe {
				t.Errorf("Loss.From = %d, want negative = %t", loss.From, test.wantSafe)
			}

			// The comparison of the same logs must agree with the plan.
			logs := copiesOf(t, nodes[:test.readable]...)
			comparison, err := compare.Copies(logs, compare.Options{Dead: opts.Dead, NoStates: true})
			if err != nil {
				t.Fatal(err)
			}
			if comparison.Verdict.Complete != test.wantSafe {
				t.Errorf("Verdict.Complete = %t, want %t", comparison.Verdict.Complete, test.wantSafe)
			}
			if comparison.Verdict.Words[0] != loss.Words[0] {
				t.Errorf("verdict of compare = %q, want %q", comparison.Verdict.Words[0], loss.Words[0])
			}

			mentionsHalf := strings.Contains(strings.Join(loss.Words, "\n"),
				fmt.Sprintf("half of %d voters", test.voters))
			wantHalf := test.dynamic && test.voters%2 == 0 && !test.wantSafe
			if mentionsHalf != wantHalf {
				t.Errorf("explanation = %q, want half of the voters mentioned = %t", loss.Words, wantHalf)
			}
		})
	}
}

// TestVoterThatWasRemoved has only the log of voter 1, which voter 2 removed from the
// quorum before it committed more records.
func TestVoterThatWasRemoved(t *testing.T) {
	nodes := identicalVoters(2, dynamicQuorum)
	nodes[1].addVoterSet(1, 2).addNoOps(1, 10)
	p := mustPlan(t, Options{Dead: []int32{2}, Node: defaultSeedNode}, nodes[0])
	if p.Loss.Safe {
		t.Errorf("Loss.Safe = true (%q), want false because node 2 reached offset %d", p.Loss.Words, nodes[1].next-1)
	}
}

// replaceDisk gives the node the directory ID directoryOf(id), as if its disk had been
// replaced.
func (n *node) replaceDisk(t *testing.T, id int32) *node {
	t.Helper()
	text := string(n.files[metaprops.Name].Data)
	other := strings.Replace(text, directoryOf(n.id).String(), directoryOf(id).String(), 1)
	if other == text {
		t.Fatalf("no directory ID in %s", text)
	}
	return n.file(metaprops.Name, []byte(other))
}

// TestReplacedDiskIsNoVoter checks that the replacement disk of node 2 does not count
// toward the majority. Node 1 and the original disk may have committed records that the
// other logs lack.
func TestReplacedDiskIsNoVoter(t *testing.T) {
	nodes := identicalVoters(3, dynamicQuorum)
	const unusedID = 77
	replaced := nodes[1].replaceDisk(t, unusedID)
	survivor := nodes[2]
	opts := Options{Dead: []int32{1, 2}, Node: defaultSeedNode}
	const replacedNote = "this disk replaced the original disk of voter"

	t.Run("node 2 is dead", func(t *testing.T) {
		plan := mustPlan(t, opts, replaced, survivor)
		if plan.Loss.Safe {
			t.Error("Loss.Safe = true, want false")
		}
		if plan.Loss.CertainEnd != 0 {
			t.Errorf("Loss.CertainEnd = %d, want 0", plan.Loss.CertainEnd)
		}
		if plan.Seed.NodeID != 3 {
			t.Errorf("seed node = %d, want 3", plan.Seed.NodeID)
		}
		for _, log := range plan.Copies {
			isReported := strings.Contains(strings.Join(log.Troubles, ";"), replacedNote)
			if want := log.Name == "node2"; isReported != want {
				t.Errorf("%s: problems = %q, want a replaced disk only for node2", log.Name, log.Troubles)
			}
		}
	})

	t.Run("node 2 is not listed as dead", func(t *testing.T) {
		onlyNode1Dead := Options{Dead: []int32{1}, Node: defaultSeedNode}
		_, err := NewPlan(copiesOf(t, replaced, survivor), onlyNode1Dead)
		refusal := mustRefusal(t, err)
		if !strings.Contains(strings.Join(refusal.Details, "\n"), replacedNote) {
			t.Errorf("details = %q, want them to contain %q", refusal.Details, replacedNote)
		}
	})

	t.Run("original disk is also passed", func(t *testing.T) {
		original := identicalVoters(3, dynamicQuorum)[1]
		if loss := assessLoss(t, copiesOf(t, replaced, survivor, original), Options{Dead: []int32{1}}); !loss.Safe {
			t.Errorf("explanation = %q, want no loss", loss.Words)
		}
	})
}

// TestSnapshotThatContradictsTheSeed uses a copy whose log is corrupt, and whose snapshot
// proves that the chosen copy differs from the committed records.
func TestSnapshotThatContradictsTheSeed(t *testing.T) {
	intact := newNode(1).elect(10, 1, 1, 2, 3).addNoOps(10, 5)

	// Offset 0 has epoch 10 in the intact log, but epoch 1 according to this snapshot.
	corrupt := newNode(2).snapshot(1, 1)
	corrupt.base = 1
	corrupt.next = 1
	corrupt.elect(11, 2, 1, 2, 3).corruptByte(0)

	p := mustPlan(t, Options{Dead: []int32{2, 3}, Node: defaultSeedNode}, intact, corrupt)
	if p.Loss.Safe {
		t.Error("Loss.Safe = true, want false")
	}
	if p.Loss.From != 0 {
		t.Errorf("Loss.From = %d, want 0", p.Loss.From)
	}
	if p.Loss.CertainEnd != 0 {
		t.Errorf("Loss.CertainEnd = %d, want 0", p.Loss.CertainEnd)
	}

	message := strings.Join(p.Loss.Words, "\n")
	if !strings.Contains(message, "node 1 has different records starting at offset 0") {
		t.Errorf("want an explanation that the logs differ at offset 0, got:\n%s", message)
	}
}

// TestRecordCommittedLaterIsNoConflict uses a broker's snapshot with a record of epoch 1
// that the leader of epoch 2 lacked. The leader of epoch 3 may have committed that
// record. If the broker has seen no epoch after 1, however, a voter must have lost data.
func TestRecordCommittedLaterIsNoConflict(t *testing.T) {
	tests := []struct {
		name         string
		brokerEpoch  int32 // the epoch in the broker's quorum-state
		wantConflict bool
	}{
		{name: "broker has seen a later leader", brokerEpoch: 3, wantConflict: false},
		{name: "broker has seen no later leader", brokerEpoch: 1, wantConflict: true},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			voter := newNode(1).elect(2, 1, 1, 2, 3)
			broker := newNode(4).snapshot(1, 1).setQuorumState(test.brokerEpoch, 3, noNode, 1, 2, 3)
			p := mustPlan(t, Options{Dead: []int32{2, 3}, Node: defaultSeedNode}, voter, broker)
			message := strings.Join(p.Loss.Words, "\n")
			if p.Loss.Safe {
				t.Error("Loss.Safe = true, want false")
			}
			if got := strings.Contains(message, "SPLIT BRAIN"); got != test.wantConflict {
				t.Errorf("reports a split brain = %t, want %t:\n%s", got, test.wantConflict, message)
			}
			if want := "(node 4 has the snapshot"; !strings.Contains(message, want) {
				t.Errorf("the explanation lacks %q:\n%s", want, message)
			}
		})
	}
}

// TestDamagedCopyThatContradictsTheSeed checks that a loss is reported if the most recent
// log is too damaged to be used as the seed.
func TestDamagedCopyThatContradictsTheSeed(t *testing.T) {
	first := newNode(1).elect(1, 1, 1, 2).addVoterSet(1, 1, 2)
	damaged := first.clone(1)
	intact := first.clone(2)
	intact.addNoOps(1, 2)
	damaged.addVoterSet(3, 1).elect(4, 1, 1).addNoOps(4, 5).corruptByte(batchLengthByte)

	opts := Options{
		Dead:      []int32{1},
		Node:      2,
		Endpoints: []Endpoint{newEndpoint(2, "CONTROLLER", "h", 1)},
	}
	p := mustPlan(t, opts, damaged, intact)
	if p.Chosen.Name != "node2" {
		t.Errorf("source = %q, want %q", p.Chosen.Name, "node2")
	}
	if p.Loss.Safe {
		t.Error("Loss.Safe = true, want false")
	}
	// The logs share the election and the two records of the voter set.
	if p.Loss.From > 3 {
		t.Errorf("Loss.From = %d, want at most 3", p.Loss.From)
	}
}

// TestCorruptBaseOffsetProvesNothing corrupts the base offset of a batch, which the CRC
// does not cover.
func TestCorruptBaseOffsetProvesNothing(t *testing.T) {
	voter := newNode(1).elect(1, 1, 1)
	secondBatch := voter.size()
	voter.addNoOps(1, 1)
	voter.corruptByte(secondBatch)
	p := mustPlan(t, Options{Dead: []int32{1}, Node: 1}, voter)
	if p.Loss.Safe {
		t.Error("Loss.Safe = true, want false")
	}
	if p.Loss.CertainEnd > 1 {
		t.Errorf("Loss.CertainEnd = %d, want at most 1", p.Loss.CertainEnd)
	}
}

// TestDoubtfulCopyBoundsNothing checks that an observer's log with an implausible last
// epoch does not limit the range of the possible loss.
func TestDoubtfulCopyBoundsNothing(t *testing.T) {
	voter := newNode(1).elect(15, 1, 1, 2).addVoterSet(15, 1, 2).addNoOps(15, 3).setQuorumState(15, 1, noNode)
	observer := newNode(9).elect(15, 1, 1, 2).overwriteEpoch(0, implausibleEpoch).setQuorumState(15, 1, noNode)
	p := mustPlan(t, Options{Dead: []int32{2}, Node: defaultSeedNode, From: "1"}, voter, observer)
	if p.Loss.Safe {
		t.Error("Loss.Safe = true, want false")
	}
	if p.Loss.From != 0 {
		t.Errorf("Loss.From = %d, want 0", p.Loss.From)
	}
	if p.Loss.Until >= 0 {
		t.Errorf("Loss.Until = %d, want no bound", p.Loss.Until)
	}
}

// TestBackupsDoNotProveCompleteness checks that a backup does not count toward the
// majority, because the node may have had newer records.
func TestBackupsDoNotProveCompleteness(t *testing.T) {
	tests := []struct {
		name     string
		backups  []int // the indexes of the logs that are backups
		wantSafe bool
	}{
		{name: "no backup", wantSafe: true},
		{name: "one backup", backups: []int{1}, wantSafe: true},
		{name: "two backups", backups: []int{1, 2}, wantSafe: false},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			sources := copiesOf(t, staticQuorumOfThree()...)
			for _, i := range test.backups {
				sources[i].Backup = true
			}

			loss := assessLoss(t, sources, Options{})
			if loss.Safe != test.wantSafe {
				t.Errorf("Loss.Safe = %t, want %t; explanation: %q", loss.Safe, test.wantSafe, loss.Words)
			}
			if !test.wantSafe && loss.From != loss.CertainEnd {
				t.Errorf("Loss.From = %d, want %d", loss.From, loss.CertainEnd)
			}
		})
	}
}
