// This file decides whether two metadata logs have equal snapshots, which is much cheaper
// than loading and comparing the cluster states that the snapshots contain.

package compare

import (
	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// startingSnapshot returns the newest snapshot of log that ends at or before offset. If there
// is none, it returns the zero Name, whose offset 0 stands for the start of the log.
func startingSnapshot(log *metalog.Log, offset int64) metalog.Name {
	snapshot, found := log.SnapshotBefore(offset)
	if !found {
		return metalog.Name{}
	}
	return snapshot
}

// haveSameSnapshot reports whether two logs load the state before offset from equal
// snapshots, or both from the start of the log.
func haveSameSnapshot(a, b *copies.Copy, offset int64) bool {
	snapshotA := startingSnapshot(a.Log, offset)
	snapshotB := startingSnapshot(b.Log, offset)
	if snapshotA.Offset != snapshotB.Offset || snapshotA.Epoch != snapshotB.Epoch {
		return false
	}
	if snapshotA.Offset == 0 {
		return true // both logs are replayed from the start
	}

	hash := a.SnapshotHash(snapshotA)
	return hash != 0 && hash == b.SnapshotHash(snapshotB)
}
