// This file decides whether two metadata logs have equal snapshots, which is much cheaper
// than loading and comparing the cluster states that the snapshots contain.

package compare

import (
	"hash/maphash"

	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/record"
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
func haveSameSnapshot(a, b *metalog.Log, offset int64) bool {
	snapshotA := startingSnapshot(a, offset)
	snapshotB := startingSnapshot(b, offset)
	if snapshotA.Offset != snapshotB.Offset || snapshotA.Epoch != snapshotB.Epoch {
		return false
	}
	if snapshotA.Offset == 0 {
		return true // both logs are replayed from the start
	}

	hashA, ok := hashSnapshot(a, snapshotA)
	if !ok {
		return false
	}
	hashB, ok := hashSnapshot(b, snapshotB)
	return ok && hashA == hashB
}

// hashSeed is shared by all calls of hashSnapshot, so that their results are comparable.
var hashSeed = maphash.MakeSeed()

// hashSnapshot returns a hash of a snapshot's records. The hash ignores their order, because
// each controller writes them in a different one. ok is false if the snapshot is empty,
// unfinished or unreadable.
func hashSnapshot(log *metalog.Log, name metalog.Name) (sum uint64, ok bool) {
	f, err := log.Open(name)
	if err != nil {
		return 0, false
	}
	defer f.Close()

	var it record.Iterator
	for b, err := range f.Batches(0) {
		if err != nil {
			return 0, false
		}
		it.Start(&b.Batch, b.Data)
		for it.Next() {
			sum += maphash.Bytes(hashSeed, it.Record().Value)
		}
		if it.Err() != nil {
			return 0, false
		}
	}

	if unfinished, err := f.CheckFooter(); unfinished != nil || err != nil {
		return 0, false
	}
	isEmpty := sum == 0
	return sum, !isEmpty
}
