// The tests in this file compare metadata logs that real Kafka nodes wrote.

package compare_test

import (
	"maps"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/inspect/compare"
	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/testkit/corpus"
	"github.com/kraftctl/kraftctl/testkit/lab"
)

const corpusDir = "../../testdata/corpus"

// The logs come from a real cluster whose active controller was killed twice. Controller 1
// won epoch 5 just before they were copied, and no other node has its first record yet.
func TestHealthyQuorumAgrees(t *testing.T) {
	const (
		epoch5Start   = 493 // the offset of the only record in epoch 5
		laggingLogEnd = 486 // the end offset of broker 12
	)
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
		{endOffset: epoch5Start + 1, relation: compare.Reference, isVoter: true},
		{endOffset: epoch5Start, relation: compare.Behind, isVoter: true},
		{endOffset: epoch5Start, relation: compare.Behind, isVoter: true},
		{endOffset: epoch5Start, relation: compare.Behind, isVoter: false},
		{endOffset: laggingLogEnd, relation: compare.Behind, isVoter: false},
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

	if report.CommonUntil != laggingLogEnd {
		t.Errorf("CommonUntil = %d, want %d, the end of the shortest log", report.CommonUntil, laggingLogEnd)
	}
	if report.Difference != nil {
		t.Errorf("Difference = %+v, want nil", report.Difference)
	}
	assertCommittedUntil(t, report, epoch5Start)
	wantEpochs := []copies.Epoch{
		{Epoch: 1, Leader: 3, Start: 0},
		{Epoch: 3, Leader: 1, Start: 62},
		{Epoch: 4, Leader: 2, Start: 127},
		{Epoch: 5, Leader: 1, Start: epoch5Start},
	}
	if got := report.Copies[0].Epochs; !slices.Equal(got, wantEpochs) {
		t.Errorf("epochs = %v, want %v", got, wantEpochs)
	}

	assertComplete(t, report, wantComplete)
	assertAgreement(t, report, wantAgreement)
	assertTextContains(t, report,
		"No committed metadata records are missing",
		"All records before offset 493 are known to be committed",
		"from offset 493 onward were not committed",
	)
}

func TestVerdictWithDeadVoters(t *testing.T) {
	nodes := lab.Logs(t, corpusDir, "quorum-3c2b", "4.3.1")

	t.Run("majority survives", func(t *testing.T) {
		report := compareLogs(t, compare.Options{Dead: []int32{1}}, nodes["controller2"], nodes["controller3"])
		assertComplete(t, report, wantComplete)
		if !report.Verdict.Electable {
			t.Error("Verdict.Electable = false, want true")
		}
		assertTextContains(t, report,
			"logs were provided for all voters except node 1,",
			"the leader of epoch 5 was node 1, but no provided log contains records from that epoch",
			"A leader elected by nodes 2 and 3 will have every committed record",
		)
	})

	t.Run("minority survives", func(t *testing.T) {
		report := compareLogs(t, compare.Options{Dead: []int32{1, 2}}, nodes["controller3"], nodes["broker11"])
		assertComplete(t, report, wantIncomplete)
		assertAgreement(t, report, wantDisagreement)
		if report.Verdict.Electable {
			t.Error("Verdict.Electable = true, want false")
		}
		assertTextContains(t, report,
			"Committed metadata records may be missing: no complete metadata log was provided for voters 1 and 2",
			"No leader can be elected: only 1 of 3 voters survived, and a majority requires 2",
		)
	})

	t.Run("logs of dead voters are provided", func(t *testing.T) {
		report := compareLogs(t, compare.Options{Dead: []int32{1, 3}},
			nodes["controller1"], nodes["controller2"], nodes["controller3"])
		assertComplete(t, report, wantIncomplete)
		assertTextContains(t, report, "The log of a voter in --dead (nodes 1 and 3) does not count as complete")
	})
}

// The snapshot of a real broker has the config of a topic that was created and deleted
// while the broker caught up. The controller's snapshot does not, and both nodes are healthy.
func TestConfigOfDeletedTopicIsNoDisagreement(t *testing.T) {
	nodes := lab.Logs(t, corpusDir, "snapshots", "4.3.1")
	report := compareLogs(t, compare.Options{}, nodes["node1"], nodes["broker2"])
	assertAgreement(t, report, wantAgreement)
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
		assertAgreement(t, report, wantAgreement)
		if len(report.States) > 0 {
			t.Errorf("state differences = %+v, want none", report.States)
		}
	})

	t.Run("corrupt newest snapshot prevents startup", func(t *testing.T) {
		report := compareLogs(t, compare.Options{},
			openWithDamage(t, corruptSnapshot),
			openWithDamage(t, corruptSnapshot))
		assertAgreement(t, report, wantDisagreement)
		assertTextContains(t, report, "Kafka will fail to start on node 1, because snapshot "+
			"node/__cluster_metadata-0/00000000000000011636-0000000001.checkpoint is corrupt")
	})

	// Kafka would load the older snapshot next, and fail again.
	t.Run("every corrupt snapshot after the newest valid one is redundant", func(t *testing.T) {
		const older = "node/__cluster_metadata-0/00000000000000010195-0000000001.checkpoint"
		const newest = "node/__cluster_metadata-0/00000000000000011636-0000000001.checkpoint"
		files := maps.Clone(original)
		for _, name := range []string{older, newest} {
			files[name] = &fstest.MapFile{Data: original[name].Data[:100]}
		}
		log, err := metalog.OpenLog(files, "node/"+metalog.PartitionDir, "node/"+metalog.PartitionDir)
		if err != nil {
			t.Fatal(err)
		}

		read, err := copies.Read([]*metalog.Log{log})
		if err != nil {
			t.Fatal(err)
		}
		want := []string{path.Base(older), path.Base(newest)}
		if got := read[0].RedundantSnapshots(); !slices.Equal(got, want) {
			t.Errorf("RedundantSnapshots() = %q, want %q", got, want)
		}
	})

	t.Run("log that ends before the corrupt snapshot is incomplete", func(t *testing.T) {
		report := compareLogs(t, compare.Options{},
			openWithDamage(t, corruptSnapshot, "active segment missing"),
			openWithDamage(t, corruptSnapshot, "active segment missing"))
		assertComplete(t, report, wantIncomplete)
		assertAgreement(t, report, wantDisagreement)
	})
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
	if text := textOf(report); strings.TrimSpace(text) == "" {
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
				t.Errorf("relations = %v, want one to be %s:\n%s", got, test.want, textOf(report))
			}
		})
	}
}
