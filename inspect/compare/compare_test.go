package compare_test

import (
	"errors"
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/inspect/compare"
	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/record"
	"github.com/kraftctl/kraftctl/testkit/golden"
	"github.com/kraftctl/kraftctl/testkit/lab"
)

// The synthetic logs start with node 1 as the leader of the first epoch.
const (
	firstEpoch  = 1
	firstLeader = 1
	noVote      = -1 // in a quorum-state file
)

// allVoters is the voter set of the synthetic logs.
var allVoters = []int32{1, 2, 3}

// newNode returns a node whose log has only the first election, at offset 0.
func newNode(id int32) *lab.Node {
	return lab.NewNode(id).Elect(firstEpoch, firstLeader, allVoters...)
}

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

// textOf returns the text form of the report.
func textOf(report *compare.Report) string {
	return golden.Sections(report.Sections(0))
}

// assertTextContains checks that the report contains each part, ignoring line breaks and
// alignment.
func assertTextContains(t *testing.T, report *compare.Report, parts ...string) {
	t.Helper()
	text := strings.Join(strings.Fields(textOf(report)), " ")
	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Errorf("the report does not contain %q:\n%s", part, textOf(report))
		}
	}
}

// Values for the last parameters of assertAgreement and assertComplete.
const (
	wantAgreement    = true
	wantDisagreement = false
	wantComplete     = true
	wantIncomplete   = false
)

func assertAgreement(t *testing.T, report *compare.Report, want bool) {
	t.Helper()
	if got := report.Agree(); got != want {
		t.Errorf("Agree() = %t, want %t:\n%s", got, want, textOf(report))
	}
}

// assertComplete checks whether the report finds all committed records in the logs.
func assertComplete(t *testing.T, report *compare.Report, want bool) {
	t.Helper()
	if got := report.Verdict.Complete; got != want {
		t.Errorf("Verdict.Complete = %t, want %t:\n%s", got, want, textOf(report))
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
	node := lab.NewNode(1).Control(firstEpoch, voters(1, 2)).Append(firstEpoch, topic("a"))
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

// divergedLogs returns the logs of nodes 1, 2 and 3, which share the offsets 0 and 1. Node 1
// then appended one batch that it never replicated, and nodes 2 and 3 continued in epoch 2.
func divergedLogs(t *testing.T) []*metalog.Log {
	t.Helper()
	const (
		secondEpoch  = 2
		secondLeader = 2
	)
	first := newNode(1).Append(firstEpoch, topic("a"))
	second := first.Clone(2)
	third := first.Clone(3)
	first.Append(firstEpoch, scramCredential(), topic("lost"))
	first.SetQuorumState(firstEpoch, firstLeader, firstLeader)
	second.Elect(secondEpoch, secondLeader, allVoters...).Append(secondEpoch, topic("kept"))
	second.SetQuorumState(secondEpoch, secondLeader, secondLeader)
	third.Elect(secondEpoch, secondLeader, allVoters...)
	third.SetQuorumState(secondEpoch, secondLeader, secondLeader)
	return []*metalog.Log{first.Log(t), second.Log(t), third.Log(t)}
}

// requireDifference returns the first difference of report, which must be of the given kind.
func requireDifference(t *testing.T, report *compare.Report, kind compare.Relation) *compare.Difference {
	t.Helper()
	diff := report.Difference
	if diff == nil {
		t.Fatalf("Difference = nil, want kind %s", kind)
	}
	if diff.Kind != kind {
		t.Fatalf("Difference.Kind = %s, want %s", diff.Kind, kind)
	}
	return diff
}

func TestDivergedLogs(t *testing.T) {
	report := compareLogs(t, compare.Options{}, divergedLogs(t)...)
	diff := requireDifference(t, report, compare.Diverged)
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
	assertCommittedUntil(t, report, 3) // nodes 2 and 3 both have the election at offset 2
	assertAgreement(t, report, wantDisagreement)
	assertTextContains(t, report, "node 1 diverges from the log of node 2 at offset 2", "LEADER_CHANGE")
}

func TestDivergedNodeCannotWinElection(t *testing.T) {
	report := compareLogs(t, compare.Options{}, divergedLogs(t)...)

	chances := map[int32]copies.Chance{}
	for _, candidate := range report.Election {
		chances[candidate.Voter] = candidate.Chance
	}
	wantChances := map[int32]copies.Chance{1: copies.CannotWin, 2: copies.CanWin, 3: copies.CanWin}
	if !maps.Equal(chances, wantChances) {
		t.Errorf("election chances = %v, want %v", chances, wantChances)
	}
}

func TestSecretsInDivergedBatch(t *testing.T) {
	t.Run("redacted by default", func(t *testing.T) {
		report := compareLogs(t, compare.Options{}, divergedLogs(t)...)
		assertTextContains(t, report, "USER_SCRAM_CREDENTIAL_RECORD", `"salt":"(redacted)"`)
	})

	t.Run("shown on request", func(t *testing.T) {
		report := compareLogs(t, compare.Options{ShowSecrets: true}, divergedLogs(t)...)
		assertTextContains(t, report, `"salt":"c2FsdA=="`) // "salt" in base64
	})
}

// Any byte of a credential with an unknown version could be secret.
func TestCredentialOfUnknownVersionIsRedacted(t *testing.T) {
	credential := metadata.AppendFramed(nil, scramCredential(), 0)
	const (
		versionIndex   = 2 // after the frame version and the type
		unknownVersion = 9
	)
	credential[versionIndex] = unknownVersion
	credential = append(credential, 0) // a version with the same layout would be decoded

	// The report prints a batch only if it differs, so each log adds another topic to it.
	var logs []*metalog.Log
	for _, name := range []string{"a", "b"} {
		batch := record.AppendBatch(nil, record.NewBatch(0, firstEpoch, lab.BaseTimestamp), []record.Record{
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
	intact := newNode(1)
	intact.Append(firstEpoch, topic("a")).Append(firstEpoch, topic("b")).Append(firstEpoch, topic("c"))
	intact.SetQuorumState(firstEpoch, firstLeader, noVote)
	const bytesFromEnd = 100 // within the batch at offset 2
	damaged := intact.Clone(2).FlipBit(bytesFromEnd)
	empty := lab.NewNode(3)

	report := compareLogs(t, compare.Options{}, intact.Log(t), damaged.Log(t), empty.Log(t))
	diff := requireDifference(t, report, compare.Damaged)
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
	assertComplete(t, report, wantIncomplete)
	assertTextContains(t, report,
		"node2: warning: the metadata log is corrupt at offset 2",
		"node3: warning: the metadata log is empty",
		"would vote for any candidate",
		"the metadata log is incomplete on nodes 2 and 3",
	)
}

// Node 2 has an empty disk and node 3 is behind. The snapshot of dead node 1 proves that a
// record that both lack was committed.
func TestSnapshotOfDeadVoterProvesCommit(t *testing.T) {
	behind := newNode(3).Append(firstEpoch, topic("a"), topic("b"))
	behind.SetQuorumState(firstEpoch, firstLeader, firstLeader)
	ahead := behind.Clone(1).Append(firstEpoch, topic("c"))
	const snapshotEnd = 4 // the election and three topics
	ahead.Snapshot(snapshotEnd, firstEpoch)
	empty := lab.NewNode(2)

	opts := compare.Options{Dead: []int32{1}, NoStates: true}
	report := compareLogs(t, opts, ahead.Log(t), empty.Log(t), behind.Log(t))
	if got := report.Committed.Certain; got != snapshotEnd {
		t.Errorf("Committed.Certain = %d, want %d, the end of the snapshot", got, snapshotEnd)
	}
	if got := report.Committed.Why; !strings.Contains(got, "snapshot") {
		t.Errorf("Committed.Why = %q, want it to mention the snapshot", got)
	}
	assertTextContains(t, report, "Do not start nodes 2 and 3: the metadata log is incomplete on node 2,")
}

func TestObserverAheadOfVoters(t *testing.T) {
	voter := newNode(1).Append(firstEpoch, topic("a"))
	voter.SetQuorumState(firstEpoch, firstLeader, noVote)
	broker := voter.Clone(9).Append(firstEpoch, topic("b"))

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
	node := lab.NewNode(1).Elect(firstEpoch, firstLeader, firstLeader)
	foreign := lab.NewNode(2).Elect(firstEpoch, firstLeader, firstLeader)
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

func TestSharedDifferenceIsPrintedOnce(t *testing.T) {
	const secondEpoch = 2
	leader := newNode(1).Elect(secondEpoch, 1, allVoters...)
	withTopic := func(id int32, name string) *metalog.Log { return newNode(id).Append(firstEpoch, topic(name)).Log(t) }

	report := compareLogs(t, compare.Options{},
		leader.Log(t), withTopic(2, "a"), withTopic(11, "a"), newNode(12).Log(t))
	if text := textOf(report); !strings.HasPrefix(text, "Conclusion\n- The metadata logs diverge at offset 1. ") {
		t.Errorf("the report does not begin with the divergence:\n%s", text)
	}
	assertTextContains(t, report,
		"The logs of node 2 and node 11 diverge from the log of node 1 at offset 1",
		"Latest metadata in node2 and node11 compared with node1",
		"Latest metadata in node12 compared with node1",
	)
}
