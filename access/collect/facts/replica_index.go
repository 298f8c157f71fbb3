package facts

import (
	"hash/maphash"
	"maps"
	"math/bits"
	"slices"
)

// ReplicaIndex finds the replicas in the log directories of one node by name, in constant time.
// It is a hash table with open addressing, because a map would need more memory than the packed
// replicas themselves. It is not safe for concurrent use.
type ReplicaIndex struct {
	dirs  []*Directory
	seed  maphash.Seed
	slots []indexSlot // at least one is free

	duplicates map[string]bool // see Duplicates
	decoder    replicaDecoder  // kept so that the results of Find share allocations
}

// indexSlot locates one replica. The zero value is a free slot.
type indexSlot struct {
	start uint32 // the position in the directory's packed replicas
	// dirAndTag has 1 + the index in ReplicaIndex.dirs, followed by tagBits of the name's hash.
	// The tag saves reading most other names during a search.
	dirAndTag uint32
}

const (
	tagBits = 8
	tagMask = 1<<tagBits - 1
)

// NewReplicaIndex indexes the directories whose contents are known. If several have a replica of
// the same name, the last one counts.
func NewReplicaIndex(dirs []*Directory) *ReplicaIndex {
	index := &ReplicaIndex{seed: maphash.MakeSeed(), duplicates: map[string]bool{}}
	index.decoder.epochsPerAllocation = epochsPerAllocation
	count := 0
	for _, dir := range dirs {
		if dir.Contents.Known() {
			index.dirs = append(index.dirs, dir)
			count += dir.Contents.Value.Replicas.Len()
		}
	}

	// Half of the slots stay free, which keeps the searches short.
	index.slots = make([]indexSlot, 2*count+1)
	for i, dir := range index.dirs {
		list := &dir.Contents.Value.Replicas
		for _, start := range list.starts {
			name := list.nameAt(start)
			slot, tag := index.slotOf(name)
			if earlier := index.dirOf(slot); earlier != nil && earlier.Path != dir.Path {
				index.duplicates[name] = true
			}
			*slot = indexSlot{start: start, dirAndTag: uint32(i+1)<<tagBits | tag}
		}
	}
	return index
}

// Duplicates returns the names that occur in directories with different paths, sorted.
func (x *ReplicaIndex) Duplicates() []string {
	return slices.Sorted(maps.Keys(x.duplicates))
}

// Contains reports whether any directory has a replica with a name such as "orders-0".
func (x *ReplicaIndex) Contains(name string) bool {
	slot, _ := x.slotOf(name)
	return x.dirOf(slot) != nil
}

// Find stores the named replica in replica, and returns its directory. It returns nil if no
// directory has the replica.
func (x *ReplicaIndex) Find(name string, replica *Replica) *Directory {
	slot, _ := x.slotOf(name)
	dir := x.dirOf(slot)
	if dir != nil {
		x.decoder.packed = dir.Contents.Value.Replicas.packed
		x.decoder.position = int(slot.start)
		x.decoder.decode(replica)
	}
	return dir
}

// dirOf returns the directory of the replica in a slot, or nil if the slot is free.
func (x *ReplicaIndex) dirOf(slot *indexSlot) *Directory {
	if slot.dirAndTag == 0 {
		return nil
	}
	return x.dirs[slot.dirAndTag>>tagBits-1]
}

// slotOf returns the slot of the named replica, or the free slot that it would get, and the tag
// of the name.
func (x *ReplicaIndex) slotOf(name string) (slot *indexSlot, tag uint32) {
	hash := maphash.String(x.seed, name)
	tag = uint32(hash & tagMask)

	// The high half of the product spreads the hashes evenly over the slots.
	size := uint64(len(x.slots))
	for position, _ := bits.Mul64(hash, size); ; position++ {
		if position == size {
			position = 0
		}
		slot = &x.slots[position]
		if slot.dirAndTag == 0 {
			return slot, tag
		}
		if slot.dirAndTag&tagMask == tag && x.dirOf(slot).Contents.Value.Replicas.nameAt(slot.start) == name {
			return slot, tag
		}
	}
}
