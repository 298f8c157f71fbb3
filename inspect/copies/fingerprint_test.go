package copies_test

import (
	"testing"

	"pgregory.net/rapid"

	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/testkit/raft"
	"github.com/kraftctl/kraftctl/testkit/seeded"
)

// TestSharedFingerprintsGiveSameAgreement checks that Agree returns the same result whether
// each batch has its own fingerprint or batches share them, as in a large log.
func TestSharedFingerprintsGiveSameAgreement(t *testing.T) {
	const (
		voters    = 3
		observers = 1
		isDynamic = false
		events    = 60
		keepAll   = true

		// highLimit exceeds the number of batches, so no fingerprints are shared.
		highLimit = 1 << 14
	)

	divergedPairs := 0
	seeded.Check(t, 1, func(rt *rapid.T) {
		quorum := raft.New(voters, observers, isDynamic)
		quorum.Run(rt, events)
		var logs []*metalog.Log
		for _, disk := range quorum.Disks(rt, t, keepAll) {
			logs = append(logs, disk.Log)
		}

		lowLimit := rapid.IntRange(1, 4).Draw(rt, "limit")
		perBatch := allAgreements(rt, logs, highLimit)
		shared := allAgreements(rt, logs, lowLimit)
		for i := range perBatch {
			if perBatch[i] != shared[i] {
				rt.Fatalf("pair %d: got %+v with shared fingerprints, want %+v", i, shared[i], perBatch[i])
			}
			if perBatch[i].Diverged {
				divergedPairs++
			}
		}
	})

	if divergedPairs == 0 {
		t.Error("no copies diverged, so divergence was not tested")
	}
}

// allAgreements reads logs with a fingerprint limit and compares every pair of copies.
func allAgreements(rt *rapid.T, logs []*metalog.Log, limit int) []copies.Agreement {
	restore := copies.SetFingerprintLimit(limit)
	defer restore()

	all, err := copies.Read(logs)
	if err != nil {
		rt.Fatal(err)
	}

	var agreements []copies.Agreement
	for _, a := range all {
		for _, b := range all {
			agreements = append(agreements, copies.Agree(a, b))
		}
	}
	return agreements
}
