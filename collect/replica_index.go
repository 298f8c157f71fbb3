package collect

import (
	"hash/maphash"
	"math/bits"
)

// ReplicaIndex finds the replicas in the log directories of one node by name, in constant time.
// It is a hash table with open addressing, because a map would need more memory than the packed
// replicas themselves.
type ReplicaIndex struct {
	dirs  []*Directory
	seed  maphash.Seed
	slots []indexSlot // the length is a power of two, and at least one slot is free
}

// indexSlot locates one replica.
type indexSlot struct {
	dir   uint32 // 1 + the index in ReplicaIndex.dirs, or 0 if the slot is free
	start uint32 // the position in the directory's packed replicas
}

// NewReplicaIndex indexes the directories whose contents are known. If several have a replica of
// the same name, the last one counts.
func NewReplicaIndex(dirs []*Directory) *ReplicaIndex {
	index := &ReplicaIndex{seed: maphash.MakeSeed()}
	var count uint
	for _, dir := range dirs {
		if dir.Contents.Known() {
			index.dirs = append(index.dirs, dir)
			count += uint(dir.Contents.Value.Replicas.Len()) //nolint:gosec // a length is not negative
		}
	}

	// At most two thirds of the slots are used, which keeps the searches short.
	index.slots = make([]indexSlot, 1<<bits.Len(count+count/2))
	for i, dir := range index.dirs {
		list := &dir.Contents.Value.Replicas
		for _, start := range list.starts {
			*index.slotOf(list.nameAt(start)) = indexSlot{dir: uint32(i + 1), start: start}
		}
	}
	return index
}

// Contains reports whether any directory has a replica with a name such as "orders-0".
func (x *ReplicaIndex) Contains(name string) bool {
	return x.slotOf(name).dir != 0
}

// Find stores the named replica in replica, and returns its directory. It returns nil if no
// directory has the replica.
func (x *ReplicaIndex) Find(name string, replica *Replica) *Directory {
	slot := x.slotOf(name)
	if slot.dir == 0 {
		return nil
	}
	dir := x.dirs[slot.dir-1]
	dir.Contents.Value.Replicas.decodeAt(slot.start, replica)
	return dir
}

// slotOf returns the slot of the named replica, or the free slot that it would get.
func (x *ReplicaIndex) slotOf(name string) *indexSlot {
	mask := uint64(len(x.slots) - 1) //nolint:gosec // there is at least one slot
	for position := maphash.String(x.seed, name); ; position++ {
		slot := &x.slots[position&mask]
		if slot.dir == 0 || x.dirs[slot.dir-1].Contents.Value.Replicas.nameAt(slot.start) == name {
			return slot
		}
	}
}
