package copies_test

import (
	"testing"

	"pgregory.net/rapid"

	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/internal/testkit/raft"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// TestSharedFingerprintsGiveSameAgreement checks that Agree returns the same result whether
// each batch has its own fingerprint or batches share them, as in a large log.
func TestSharedFingerprintsGiveSameAgreement(t *testing.T) {
	diverged := 0
	rapid.Check(t, func(rt *rapid.T) {
		q := raft.New(3, 1, false)
		q.Run(rt, 60)
		var logs []*metalog.Log
		for _, d := range q.Disks(rt, t, true) {
			logs = append(logs, d.Log)
		}

		perBatch := allAgreements(rt, logs, 1<<14)
		shared := allAgreements(rt, logs, rapid.IntRange(1, 4).Draw(rt, "limit"))
		for i := range perBatch {
			if perBatch[i] != shared[i] {
				rt.Fatalf("pair %d: got %+v with shared fingerprints, want %+v", i, shared[i], perBatch[i])
			}
			if perBatch[i].Diverged {
				diverged++
			}
		}
	})

	if diverged == 0 {
		t.Error("no copies diverged, so divergence was not tested")
	}
}

// allAgreements reads logs with a fingerprint limit and compares every pair of copies.
func allAgreements(rt *rapid.T, logs []*metalog.Log, limit int) []copies.Agreement {
	defer copies.SetFingerprintLimit(limit)()
	all, err := copies.Read(logs)
	if err != nil {
		rt.Fatal(err)
	}

	var list []copies.Agreement
	for _, a := range all {
		for _, b := range all {
			list = append(list, copies.Agree(a, b))
		}
	}
	return list
}
