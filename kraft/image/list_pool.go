package image

import (
	"slices"

	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// partition is the stored form of a [Partition]. It is small and has no pointers, because
// there may be millions. It refers to its lists by their numbers in a [listPool].
type partition struct {
	replicas, isr uint32 // numbers in listPool.ids
	dirs          uint32 // number in listPool.dirs; emptyList if no directory is assigned
	rare          uint32 // number in listPool.rare; emptyList if all rare lists are empty

	leader, leaderEpoch, epoch int32
	recovery                   int8
}

// listPool stores one copy of every list that the partitions of an image have used. Each
// list is identified by a number, so equal lists have equal numbers.
type listPool struct {
	ids  listTable[int32]         // lists of broker IDs
	dirs listTable[metadata.UUID] // lists of directory IDs

	// rare holds each distinct combination of the rare lists. An entry has the numbers that
	// the lists have in ids.
	rare listTable[uint32]

	// arena is the block from which grow allocates partitions.
	arena []partition
}

// The rare lists are the lists of broker IDs that are empty in most partitions: two for a
// reassignment, and two for the eligible leader replicas (ELR). These are their indexes.
const (
	removing = iota
	adding
	elr
	lastKnownELR

	rareListCount
)

// grow extends a topic's list by one partition. The partitions of a topic are usually
// created consecutively, so the list can grow in place at the end of the arena.
func (l *listPool) grow(list []partition) []partition {
	const arenaSize = 1024

	if len(list) < cap(list) {
		return append(list, partition{})
	}

	// Only a new list starts a new arena. An existing one would have to be copied.
	if len(list) == 0 && len(l.arena) == cap(l.arena) {
		l.arena = make([]partition, 0, arenaSize)
	}

	// The list can take the next element of the arena if it ends where the arena ends.
	canGrowInArena := len(l.arena) < cap(l.arena) && isSuffix(list, l.arena)
	if !canGrowInArena {
		return append(list, partition{})
	}
	start := len(l.arena) - len(list)
	l.arena = l.arena[:len(l.arena)+1]

	// Limit the capacity, so that an append cannot overwrite another topic's partitions.
	return slices.Clip(l.arena[start:])
}

// isSuffix reports whether list is empty or occupies the last elements of arena.
func isSuffix(list, arena []partition) bool {
	if len(list) == 0 {
		return true
	}
	start := len(arena) - len(list)
	return start >= 0 && &list[0] == &arena[start]
}

// view converts the stored form p to a [Partition] that shares its lists with the pool.
func (l *listPool) view(id int32, p *partition) (v Partition) {
	l.viewWithoutDirectories(&v, id, p)
	v.Directories = l.directories(p)
	return v
}

// viewWithoutDirectories is like view, but stores the result in v and leaves its Directories nil.
// Few partitions share their list of directories, so that list is the slowest to look up.
func (l *listPool) viewWithoutDirectories(v *Partition, id int32, p *partition) {
	// Assigning a composite literal would build the large struct on the stack and then copy it.
	*v = Partition{}
	v.ID = id
	v.Leader = p.leader
	v.LeaderEpoch = p.leaderEpoch
	v.Epoch = p.epoch
	v.Recovery = p.recovery
	v.Replicas = l.ids.list(p.replicas)
	v.ISR = l.ids.list(p.isr)
	if p.rare != emptyList {
		rare := l.rare.list(p.rare)
		v.Removing = l.ids.list(rare[removing])
		v.Adding = l.ids.list(rare[adding])
		v.ELR = l.ids.list(rare[elr])
		v.LastKnownELR = l.ids.list(rare[lastKnownELR])
	}
}

// directories returns the directory of each replica of p.
func (l *listPool) directories(p *partition) []metadata.UUID {
	if p.dirs == emptyList {
		// Each replica has the zero ID, which means that its directory is unassigned.
		return make([]metadata.UUID, len(l.ids.list(p.replicas)))
	}
	return l.dirs.list(p.dirs)
}

// isReassigning reports whether a reassignment is adding or removing a replica of p.
func (l *listPool) isReassigning(p *partition) bool {
	return p.rare != emptyList && hasReassignment(l.rare.list(p.rare))
}

// hasReassignment reports whether an entry of [listPool.rare] adds or removes a replica.
func hasReassignment(rare []uint32) bool {
	return rare[removing] != emptyList || rare[adding] != emptyList
}

// isUnsettled reports whether p has no leader, is being reassigned, or has a replica
// outside the ISR.
func (l *listPool) isUnsettled(p *partition) bool {
	if p.leader < 0 || l.isReassigning(p) {
		return true
	}
	if p.isr == p.replicas { // equal lists have the same number
		return false
	}

	replicas := l.ids.list(p.replicas)
	isr := l.ids.list(p.isr)
	isOutOfSync := func(id int32) bool { return !slices.Contains(isr, id) }
	return len(isr) < len(replicas) || slices.ContainsFunc(replicas, isOutOfSync)
}

// fromRecord converts r to the stored form, adding its lists to the pool.
func (l *listPool) fromRecord(r *metadata.PartitionRecord) partition {
	replicas := l.ids.intern(r.Replicas)
	isr := replicas
	if !slices.Equal(r.Isr, r.Replicas) {
		isr = l.ids.intern(r.Isr)
	}
	rare := [rareListCount]uint32{
		removing:     l.ids.intern(r.RemovingReplicas),
		adding:       l.ids.intern(r.AddingReplicas),
		elr:          l.ids.intern(r.EligibleLeaderReplicas),
		lastKnownELR: l.ids.intern(r.LastKnownElr),
	}
	return partition{
		leader:      r.Leader,
		leaderEpoch: r.LeaderEpoch,
		epoch:       r.PartitionEpoch,
		recovery:    r.LeaderRecoveryState,
		replicas:    replicas,
		isr:         isr,
		dirs:        l.internDirectories(r.Directories),
		rare:        l.internRare(rare),
	}
}

// internDirectories returns the number of a list of directories, or emptyList if all are
// unassigned.
func (l *listPool) internDirectories(ids []metadata.UUID) uint32 {
	if allUnassigned(ids) {
		return emptyList
	}
	return l.dirs.intern(ids)
}

func allUnassigned(ids []metadata.UUID) bool {
	return !slices.ContainsFunc(ids, func(id metadata.UUID) bool { return id != metadata.UUID{} })
}

// internRare returns the number of the entry of l.rare for the rare lists, given their numbers in l.ids.
func (l *listPool) internRare(numbers [rareListCount]uint32) uint32 {
	if numbers == [rareListCount]uint32{} {
		return emptyList
	}
	return l.rare.intern(numbers[:])
}
