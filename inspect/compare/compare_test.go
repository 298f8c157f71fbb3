package compare_test

import (
	"errors"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/inspect/compare"
	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/internal/testkit/corpus"
	"github.com/kraftctl/kraftctl/internal/testkit/lab"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/record"
)

const corpusDir = "../../testdata/corpus"

// The tests build synthetic logs with these methods of [lab.Node]:
//
//	Elect(epoch, leader, voters...)
//	Append(epoch, records...)
//	SetQuorumState(epoch, leader, votedFor)
//	Snapshot(endOffset, epoch, records...)

// compareLogs reads the logs and compares them.
func compareLogs(t *testing.T, opts compare.Options, logs ...*metalog.Log) *compare.Report {
	t.Helper()
	all, err := copies.Read(logs)
	if err != nil {
		t.Fatal(err)
	}
	report, err := compare.Copies(all, opts)
	if err != nil {
		t.Fatal(err)
	}
	return report
}

// assertTextContains checks that the report contains each part, ignoring line breaks and
// alignment.
func assertTextContains(t *testing.T, report *compare.Report, parts ...string) {
	t.Helper()
	text := strings.Join(strings.Fields(report.Text()), " ")
	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Errorf("the report does not contain %q:\n%s", part, report.Text())
		}
	}
}

func assertAgreement(t *testing.T, report *compare.Report, want bool) {
	t.Helper()
	if got := report.Agree(); got != want {
		t.Errorf("Agree() = %t, want %t:\n%s", got, want, report.Text())
	}
}

// assertComplete checks whether the report finds all committed records in the logs.
func assertComplete(t *testing.T, report *compare.Report, want bool) {
	t.Helper()
	if got := report.Verdict.Complete; got != want {
		t.Errorf("Verdict.Complete = %t, want %t:\n%s", got, want, report.Text())
	}
}

// assertCommittedUntil checks that both bounds of the committed offset equal want.
func assertCommittedUntil(t *testing.T, report *compare.Report, want int64) {
	t.Helper()
	if got := report.Committed.Certain; got != want {
		t.Errorf("Committed.Certain = %d, want %d", got, want)
	}
	if got := report.Committed.Possible; got != want {
		t.Errorf("Committed.Possible = %d, want %d", got, want)
	}
}

func topic(name string) *metadata.TopicRecord {
	return &metadata.TopicRecord{Name: name}
}

func scramCredential() *metadata.UserScramCredentialRecord {
	return &metadata.UserScramCredentialRecord{
		Name:      "alice",
		Mechanism: 1,
		Salt:      []byte("salt"),
		StoredKey: []byte("stored"),
		ServerKey: []byte("server"),
	}
}

// The logs come from a real cluster whose active controller was killed twice. Controller 1
// won epoch 5 just before they were copied, and no other node has its first record yet.
func TestHealthyQuorumAgrees(t *testing.T) {
	nodes := lab.Logs(t, corpusDir, "quorum-3c2b", "4.3.1")
	report := compareLogs(t, compare.Options{},
		nodes["controller1"], nodes["controller2"], nodes["controller3"], nodes["broker11"], nodes["broker12"])

	if want := []int32{1, 2, 3}; !slices.Equal(report.Voters, want) {
		t.Errorf("Voters = %v, want %v", report.Voters, want)
	}
	if report.Majority != 2 {
		t.Errorf("Majority = %d, want 2", report.Majority)
	}

	type summary struct {
		endOffset int64
		relation  compare.Relation
		isVoter   bool
	}
	wantCopies := []summary{
		{endOffset: 494, relation: compare.Reference, isVoter: true},
		{endOffset: 493, relation: compare.Behind, isVoter: true},
		{endOffset: 493, relation: compare.Behind, isVoter: true},
		{endOffset: 493, relation: compare.Behind, isVoter: false},
		{endOffset: 486, relation: compare.Behind, isVoter: false},
	}
	if len(report.Copies) != len(wantCopies) {
		t.Fatalf("the report has %d copies, want %d", len(report.Copies), len(wantCopies))
	}
	for i, want := range wantCopies {
		c := report.Copies[i]
		got := summary{endOffset: c.EndOffset, relation: c.Relation, isVoter: c.Voter}
		if got != want {
			t.Errorf("copy %s = %+v, want %+v", c.Name, got, want)
		}
	}

	if report.CommonUntil != 486 {
		t.Errorf("CommonUntil = %d, want 486, the end of the shortest log", report.CommonUntil)
	}
	if report.Difference != nil {
		t.Errorf("Difference = %+v, want nil", report.Difference)
	}
	assertCommittedUntil(t, report, 493)
	wantEpochs := []copies.Epoch{
		{Epoch: 1, Leader: 3, Start: 0},
		{Epoch: 3, Leader: 1, Start: 62},
		{Epoch: 4, Leader: 2, Start: 127},
		{Epoch: 5, Leader: 1, Start: 493},
	}
	if got := report.Copies[0].Epochs; !slices.Equal(got, wantEpochs) {
		t.Errorf("epochs = %v, want %v", got, wantEpochs)
	}

	assertComplete(t, report, true)
	assertAgreement(t, report, true)
	assertTextContains(t, report,
		"No committed records are missing",
		"All records before offset 493 are known to be committed",
		"from offset 493 onward were not committed",
	)
}

func TestVerdictWithDeadVoters(t *testing.T) {
	nodes := lab.Logs(t, corpusDir, "quorum-3c2b", "4.3.1")

	t.Run("majority survives", func(t *testing.T) {
		report := compareLogs(t, compare.Options{Dead: []int32{1}}, nodes["controller2"], nodes["controller3"])
		assertComplete(t, report, true)
		if !report.Verdict.Electable {
			t.Error("Verdict.Electable = false, want true")
		}
		assertTextContains(t, report,
			"logs were provided for all voters except node 1.",
			"the leader of epoch 5 was node 1, but no provided log contains records from that epoch",
			"It is safe to start nodes 2 and 3",
		)
	})

	t.Run("minority survives", func(t *testing.T) {
		report := compareLogs(t, compare.Options{Dead: []int32{1, 2}}, nodes["controller3"], nodes["broker11"])
		assertComplete(t, report, false)
		assertAgreement(t, report, false)
		if report.Verdict.Electable {
			t.Error("Verdict.Electable = true, want false")
		}
		assertTextContains(t, report,
			"Committed records may be missing: no complete metadata log was provided for voters 1 and 2",
			"No leader can be elected: only 1 of 3 voters survived, and a majority requires 2",
		)
	})

	t.Run("logs of dead voters are provided", func(t *testing.T) {
		report := compareLogs(t, compare.Options{Dead: []int32{1, 3}},
			nodes["controller1"], nodes["controller2"], nodes["controller3"])
		assertComplete(t, report, true)
		if report.Verdict.WithoutDead {
			t.Error("Verdict.WithoutDead = true, want false")
		}
		assertTextContains(t, report, "This conclusion depends on the metadata logs of dead nodes 1 and 3")
	})
}

// The snapshot of a real broker has the config of a topic that was created and deleted
// while the broker caught up. The controller's snapshot does not.
func TestStatesDifferAtSameOffset(t *testing.T) {
	nodes := lab.Logs(t, corpusDir, "snapshots", "4.3.1")
	report := compareLogs(t, compare.Options{}, nodes["node1"], nodes["broker2"])
	assertAgreement(t, report, false)

	i := slices.IndexFunc(report.States, func(s compare.StateDifference) bool { return s.SameOffset })
	if i < 0 {
		t.Fatalf("state differences = %+v, want one at the same offset", report.States)
	}
	const want = "/configs/topic/topic-0107/retention.ms"
	changes := report.States[i].Changes
	if len(changes) != 1 {
		t.Fatalf("changes = %v, want only %s", changes, want)
	}
	if got := changes[0].Path; got != want {
		t.Errorf("changed path = %s, want %s", got, want)
	}
}

func TestMissingAndCorruptSnapshots(t *testing.T) {
	original := corpus.Load(t, filepath.Join("..", "verify", "testdata"), "startup-damage")
	openWithDamage := func(t *testing.T, damages ...string) *metalog.Log {
		t.Helper()
		files := original
		for _, damage := range corpus.Corruptions {
			if slices.Contains(damages, damage.Name) {
				files = damage.Apply(files)
			}
		}
		log, err := metalog.OpenLog(files, "node/"+metalog.PartitionDir, "node/"+metalog.PartitionDir)
		if err != nil {
			t.Fatal(err)
		}
		return log
	}
	const corruptSnapshot = "CRC in the newest snapshot"

	// A snapshot does not name the leader, which must not count as a difference.
	t.Run("copy without snapshots agrees", func(t *testing.T) {
		report := compareLogs(t, compare.Options{}, openWithDamage(t), openWithDamage(t, "all snapshots missing"))
		assertAgreement(t, report, true)
		if len(report.States) > 0 {
			t.Errorf("state differences = %+v, want none", report.States)
		}
	})

	t.Run("corrupt newest snapshot prevents startup", func(t *testing.T) {
		report := compareLogs(t, compare.Options{},
			openWithDamage(t, corruptSnapshot),
			openWithDamage(t, corruptSnapshot))
		assertAgreement(t, report, false)
		assertTextContains(t, report, "Before you start node 1, move its corrupt snapshot "+
			"node/__cluster_metadata-0/00000000000000011636-0000000001.checkpoint")
	})

	t.Run("log that ends before the corrupt snapshot is incomplete", func(t *testing.T) {
		report := compareLogs(t, compare.Options{},
			openWithDamage(t, corruptSnapshot, "active segment missing"),
			openWithDamage(t, corruptSnapshot, "active segment missing"))
		assertComplete(t, report, false)
		assertAgreement(t, report, false)
	})
}

// A node can have a fetched snapshot next to an older log that it has not removed yet.
// The snapshot then determines the end offset and the voters.
func TestSnapshotAheadOfLog(t *testing.T) {
	voters := func(ids ...int32) *metadata.VotersRecord {
		r := &metadata.VotersRecord{}
		for _, id := range ids {
			r.Voters = append(r.Voters, metadata.Voter{VoterId: id})
		}
		return r
	}
	node := lab.NewNode(1).Control(1, voters(1, 2)).Append(1, topic("a"))
	const (
		snapshotEnd   = 10
		snapshotEpoch = 2
	)
	node.Snapshot(snapshotEnd, snapshotEpoch, voters(1, 2, 3))

	all, err := copies.Read([]*metalog.Log{node.Log(t)})
	if err != nil {
		t.Fatal(err)
	}
	got := all[0]
	if got.End != snapshotEnd {
		t.Errorf("End = %d, want %d", got.End, snapshotEnd)
	}
	if want := []int32{1, 2, 3}; !slices.Equal(got.Voters, want) {
		t.Errorf("Voters = %v, want %v", got.Voters, want)
	}
}

// Node 1 appended records in epoch 1 that it never replicated, and nodes 2 and 3 continued
// in epoch 2.
func TestDivergedLogs(t *testing.T) {
	first := lab.NewNode(1).Elect(1, 1, 1, 2, 3).Append(1, topic("a"))
	second := first.Clone(2)
	third := first.Clone(3)
	first.Append(1, scramCredential(), topic("lost")).SetQuorumState(1, 1, 1)
	second.Elect(2, 2, 1, 2, 3).Append(2, topic("kept")).SetQuorumState(2, 2, 2)
	third.Elect(2, 2, 1, 2, 3).SetQuorumState(2, 2, 2)
	logs := []*metalog.Log{first.Log(t), second.Log(t), third.Log(t)}

	report := compareLogs(t, compare.Options{}, logs...)
	diff := report.Difference
	if diff == nil {
		t.Fatalf("Difference = nil, want kind %s", compare.Diverged)
	}
	if diff.Kind != compare.Diverged {
		t.Fatalf("Difference.Kind = %s, want %s", diff.Kind, compare.Diverged)
	}
	if diff.Offset != 2 {
		t.Errorf("Difference.Offset = %d, want 2", diff.Offset)
	}
	epochs := []int32{diff.Sides[0].Batch.LeaderEpoch, diff.Sides[1].Batch.LeaderEpoch}
	if want := []int32{2, 1}; !slices.Equal(epochs, want) {
		t.Errorf("epochs of the differing batches = %v, want %v", epochs, want)
	}

	node1 := report.Copies[0]
	if node1.Relation != compare.Diverged {
		t.Errorf("node 1: Relation = %s, want %s", node1.Relation, compare.Diverged)
	}
	if node1.Lacks != 2 {
		t.Errorf("node 1: Lacks = %d, want 2", node1.Lacks)
	}
	if node1.Extra != 1 {
		t.Errorf("node 1: Extra = %d, want 1", node1.Extra)
	}
	assertCommittedUntil(t, report, 3)
	assertAgreement(t, report, false)

	chances := map[int32]copies.Chance{}
	for _, candidate := range report.Election {
		chances[candidate.Voter] = candidate.Chance
	}
	wantChances := map[int32]copies.Chance{1: copies.CannotWin, 2: copies.CanWin, 3: copies.CanWin}
	if !maps.Equal(chances, wantChances) {
		t.Errorf("election chances = %v, want %v", chances, wantChances)
	}

	assertTextContains(t, report,
		"node 1 diverges from the log of node 2 at offset 2",
		"USER_SCRAM_CREDENTIAL_RECORD",
		`"salt":"(redacted)"`,
		"LEADER_CHANGE",
	)
	assertTextContains(t, compareLogs(t, compare.Options{ShowSecrets: true}, logs...), `"salt":"c2FsdA=="`)
}

// Any byte of a credential with an unknown version could be secret.
func TestCredentialOfUnknownVersionIsRedacted(t *testing.T) {
	credential := metadata.AppendFramed(nil, scramCredential(), 0)
	const (
		versionIndex   = 2 // after the frame version and the type
		unknownVersion = 9
	)
	credential[versionIndex] = unknownVersion

	var logs []*metalog.Log
	for _, name := range []string{"a", "b"} {
		batch := record.AppendBatch(nil, record.NewBatch(0, 1, lab.BaseTimestamp), []record.Record{
			{Value: credential},
			{Value: metadata.AppendFramed(nil, topic(name), 0), OffsetDelta: 1},
		})
		fsys := fstest.MapFS{metalog.PartitionDir + "/" + metalog.SegmentName(0): {Data: batch}}
		log, err := metalog.OpenLog(fsys, metalog.PartitionDir, name)
		if err != nil {
			t.Fatal(err)
		}
		logs = append(logs, log)
	}

	report := compareLogs(t, compare.Options{}, logs...)
	assertTextContains(t, report, `USER_SCRAM_CREDENTIAL_RECORD {"raw":"(redacted)"}`)
}

func TestDamagedAndEmptyLogs(t *testing.T) {
	intact := lab.NewNode(1).Elect(1, 1, 1, 2, 3)
	intact.Append(1, topic("a")).Append(1, topic("b")).Append(1, topic("c")).SetQuorumState(1, 1, -1)
	damaged := intact.Clone(2).FlipBit(100) // corrupts the batch at offset 2
	empty := lab.NewNode(3)

	report := compareLogs(t, compare.Options{}, intact.Log(t), damaged.Log(t), empty.Log(t))
	diff := report.Difference
	if diff == nil {
		t.Fatalf("Difference = nil, want kind %s", compare.Damaged)
	}
	if diff.Kind != compare.Damaged {
		t.Fatalf("Difference.Kind = %s, want %s", diff.Kind, compare.Damaged)
	}
	intactBatch := diff.Sides[0].Batch
	damagedBatch := diff.Sides[1].Batch
	if intactBatch.Damage != "" {
		t.Errorf("batch of node 1 = %+v, want no damage", intactBatch)
	}
	if damagedBatch == nil || damagedBatch.Damage == "" {
		t.Errorf("batch of node 2 = %+v, want damage", damagedBatch)
	}

	if got := report.Verdict.Missing; !slices.Equal(got, []int32{2, 3}) {
		t.Errorf("Verdict.Missing = %v, want [2 3]", got)
	}
	if got := report.Copies[2].Relation; got != compare.Empty {
		t.Errorf("relation of node 3 = %s, want %s", got, compare.Empty)
	}
	assertComplete(t, report, false)
	assertTextContains(t, report,
		"node2 is incomplete: the metadata log is corrupt at offset 2",
		"node3 is incomplete: the metadata log is empty",
		"would vote for any candidate",
		"the metadata log is incomplete on nodes 2 and 3",
	)
}

// Node 2 has an empty disk and node 3 is behind. The snapshot of dead node 1 proves that a
// record that both lack was committed.
func TestSnapshotOfDeadVoterProvesCommit(t *testing.T) {
	behind := lab.NewNode(3).Elect(1, 1, 1, 2, 3).Append(1, topic("a"), topic("b")).SetQuorumState(1, 1, 1)
	ahead := behind.Clone(1).Append(1, topic("c"))
	ahead.Snapshot(4, 1)
	empty := lab.NewNode(2)

	opts := compare.Options{Dead: []int32{1}, NoStates: true}
	report := compareLogs(t, opts, ahead.Log(t), empty.Log(t), behind.Log(t))
	if got := report.Committed.Certain; got != 4 {
		t.Errorf("Committed.Certain = %d, want 4, the end of the snapshot", got)
	}
	if got := report.Committed.Why; !strings.Contains(got, "snapshot") {
		t.Errorf("Committed.Why = %q, want it to mention the snapshot", got)
	}
	assertTextContains(t, report, "Do not start nodes 2 and 3: the metadata log is incomplete on node 2,")
}

func TestObserverAheadOfVoters(t *testing.T) {
	voter := lab.NewNode(1).Elect(1, 1, 1, 2, 3).Append(1, topic("a")).SetQuorumState(1, 1, -1)
	broker := voter.Clone(9).Append(1, topic("b"))

	report := compareLogs(t, compare.Options{}, voter.Log(t), voter.Clone(2).Log(t), broker.Log(t))
	observer := report.Copies[2]
	if observer.Relation != compare.Reference {
		t.Errorf("relation of the observer = %s, want %s", observer.Relation, compare.Reference)
	}
	if got := report.Copies[0].Relation; got != compare.Behind {
		t.Errorf("relation of voter 1 = %s, want %s", got, compare.Behind)
	}
	if got := report.Verdict.Trust; got != observer.Name {
		t.Errorf("Verdict.Trust = %q, want %q", got, observer.Name)
	}
	assertTextContains(t, report,
		"node 9, an observer, contains offsets 2 to 2, which are not in the provided log of any voter",
	)
}

func TestCopiesRejectsInvalidInput(t *testing.T) {
	node := lab.NewNode(1).Elect(1, 1, 1)
	foreign := lab.NewNode(2).Elect(1, 1, 1)
	foreign.Extra["meta.properties"] = []byte("version=1\ncluster.id=elsewhere\nnode.id=2\n")
	all, err := copies.Read([]*metalog.Log{node.Log(t), foreign.Log(t)})
	if err != nil {
		t.Fatal(err)
	}

	_, err = compare.Copies(all, compare.Options{})
	if !errors.Is(err, copies.ErrDifferentClusters) {
		t.Errorf("logs of two clusters: error = %v, want %v", err, copies.ErrDifferentClusters)
	}
	_, err = compare.Copies(all[:1], compare.Options{Dead: []int32{7}})
	if !errors.Is(err, compare.ErrNotVoter) {
		t.Errorf("dead node that is not a voter: error = %v, want %v", err, compare.ErrNotVoter)
	}
}

func TestEveryCorpusScenarioCanBeCompared(t *testing.T) {
	dirByScenario := map[string]string{
		"dynamic-standalone":          "4.3.1",
		"dynamic-initial-controllers": "4.1.2",
		"jbod":                        "3.9.2",
		"upgrade":                     "3.3.2-to-4.3.1",
		"zk-migration":                "3.9.2",
		"quorum-3c2b":                 "3.9.2",
	}
	for scenario, dir := range dirByScenario {
		t.Run(scenario, func(t *testing.T) {
			assertComparable(t, slices.Collect(maps.Values(lab.Logs(t, corpusDir, scenario, dir)))...)
		})
	}

	// These clusters have a single node, which is compared with itself.
	for _, version := range []string{"3.3.2", "4.3.1"} {
		t.Run("combined-1node "+version, func(t *testing.T) {
			first := lab.Logs(t, corpusDir, "combined-1node", version)["node1"]
			second := lab.Logs(t, corpusDir, "combined-1node", version)["node1"]
			assertComparable(t, first, second)
		})
	}
}

// assertComparable checks that the report on logs covers each of them and has a verdict.
func assertComparable(t *testing.T, logs ...*metalog.Log) {
	t.Helper()
	report := compareLogs(t, compare.Options{}, logs...)
	if len(report.Copies) != len(logs) {
		t.Errorf("the report has %d copies, want %d", len(report.Copies), len(logs))
	}
	if len(report.Verdict.Words) == 0 {
		t.Errorf("Verdict = %+v, want an explanation", report.Verdict)
	}
	if text := report.Text(); strings.TrimSpace(text) == "" {
		t.Errorf("Text() = %q, want a report", text)
	}
}

func TestDamagedSegmentsAreDetected(t *testing.T) {
	tests := []struct {
		variant string // a directory of the "damage" corpus
		want    compare.Relation
	}{
		{variant: "01-truncated-mid-batch", want: compare.Damaged},
		{variant: "21-gap-batch-removed", want: compare.Damaged},
		{variant: "23-bitflip-crc", want: compare.Damaged},
		{variant: "25-bitflip-leader-epoch", want: compare.Damaged},
		{variant: "16-all-zero-1000", want: compare.Empty},
	}
	original := lab.Logs(t, corpusDir, "damage", "4.3.1/00-original")
	for _, test := range tests {
		t.Run(test.variant, func(t *testing.T) {
			logs := slices.Collect(maps.Values(original))
			logs = slices.AppendSeq(logs, maps.Values(lab.Logs(t, corpusDir, "damage", "4.3.1/"+test.variant)))

			report := compareLogs(t, compare.Options{}, logs...)
			got := []compare.Relation{report.Copies[0].Relation, report.Copies[1].Relation}
			if !slices.Contains(got, test.want) {
				t.Errorf("relations = %v, want one to be %s:\n%s", got, test.want, report.Text())
			}
		})
	}
}
