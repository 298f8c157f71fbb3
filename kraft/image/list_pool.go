package image

import (
	"hash/maphash"
	"slices"
	"sync/atomic"
	"unsafe"

	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// partition is how a partition is kept: small and without pointers, as there may be
// millions. Its lists are numbers of [listPool].
type partition struct {
	replicas, isr, dirs, rare  uint32
	leader, leaderEpoch, epoch int32
	recovery                   int8
}

// listPool stores one copy of every list that the partitions of an image have used.
type listPool struct {
	ids  listTable[int32]         // lists of broker IDs
	dirs listTable[metadata.UUID] // lists of directory IDs

	// rare groups the four lists that are usually empty. Each entry has four numbers in
	// ids, indexed by removing, adding, elr and lastKnownELR.
	rare listTable[uint32]

	// arena is the block from which grow allocates partitions.
	arena []partition

	// unsettled caches [Topics.findUnsettled]. It is here because every topic can reach
	// the pool.
	unsettled atomic.Pointer[[][]unsettledPartition]
}

// grow extends a topic's list by one partition. The partitions of a topic are usually
// created consecutively, so the list can grow in place at the end of the arena.
func (l *listPool) grow(list []partition) []partition {
	const arenaSize = 1024

	n := len(list)
	if n < cap(list) {
		return append(list, partition{})
	}
	if n == 0 && len(l.arena) == cap(l.arena) {
		l.arena = make([]partition, 0, arenaSize)
	}

	end := len(l.arena)
	isLastInArena := n == 0 || (n <= end && &list[0] == &l.arena[end-n])
	if end == cap(l.arena) || !isLastInArena {
		return append(list, partition{})
	}
	l.arena = l.arena[:end+1]
	return l.arena[end-n : end+1 : end+1]
}

// view expands a stored partition. The result shares its lists with the pool.
func (l *listPool) view(id int32, p *partition) (v Partition) {
	v = Partition{
		ID:          id,
		Leader:      p.leader,
		LeaderEpoch: p.leaderEpoch,
		Epoch:       p.epoch,
		Recovery:    p.recovery,
		Replicas:    l.ids.list(p.replicas),
		ISR:         l.ids.list(p.isr),
		Directories: l.dirs.list(p.dirs),
	}
	if p.dirs == 0 {
		v.Directories = make([]metadata.UUID, len(v.Replicas))
	}
	if p.rare > 0 {
		rare := l.rare.list(p.rare)
		v.Removing = l.ids.list(rare[removing])
		v.Adding = l.ids.list(rare[adding])
		v.ELR = l.ids.list(rare[elr])
		v.LastKnownELR = l.ids.list(rare[lastKnownELR])
	}
	return v
}

// isUnsettled is the condition of [Topics.Unsettled].
func (l *listPool) isUnsettled(p *partition) bool {
	if p.leader < 0 {
		return true
	}
	if rare := l.rare.list(p.rare); rare != nil && (rare[removing] != 0 || rare[adding] != 0) {
		return true
	}
	if p.isr == p.replicas {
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
	return partition{
		leader:      r.Leader,
		leaderEpoch: r.LeaderEpoch,
		epoch:       r.PartitionEpoch,
		recovery:    r.LeaderRecoveryState,
		replicas:    replicas,
		isr:         isr,
		dirs:        l.internDirectories(r.Directories),
		rare:        l.internRare(0, r.RemovingReplicas, r.AddingReplicas, r.EligibleLeaderReplicas, r.LastKnownElr),
	}
}

// adopt moves p from another pool to l by renumbering its lists.
func (l *listPool) adopt(p *partition, from *listPool) {
	v := from.view(0, p)
	p.replicas = l.ids.intern(v.Replicas)
	p.isr = l.ids.intern(v.ISR)
	p.dirs = l.internDirectories(v.Directories)
	p.rare = l.internRare(0, v.Removing, v.Adding, v.ELR, v.LastKnownELR)
}

// internDirectories returns the number of a list of directories, or 0 if all are unassigned.
func (l *listPool) internDirectories(ids []metadata.UUID) uint32 {
	if allUnassigned(ids) {
		return 0
	}
	return l.dirs.intern(ids)
}

func allUnassigned(ids []metadata.UUID) bool {
	return !slices.ContainsFunc(ids, func(id metadata.UUID) bool { return id != metadata.UUID{} })
}

// The indexes into an entry of listPool.rare.
const (
	removing = iota
	adding
	elr
	lastKnownELR
)

// internRare returns the number of the entry of l.rare that results from applying changed
// to the entry old. The changed lists are in index order, and a nil list keeps its old
// value.
func (l *listPool) internRare(old uint32, changed ...[]int32) uint32 {
	if old == 0 && !slices.ContainsFunc(changed, func(list []int32) bool { return len(list) > 0 }) {
		return 0
	}

	var rare [4]uint32
	copy(rare[:], l.rare.list(old))
	for i, list := range changed {
		if list != nil {
			rare[i] = l.ids.intern(list)
		}
	}

	if rare == [4]uint32{} {
		return 0
	}
	return l.rare.intern(rare[:])
}

// listTable assigns a number to each distinct list. The empty list has the number 0.
type listTable[T int32 | uint32 | metadata.UUID] struct {
	lists [][]T
	// slots is a hash table of list numbers with linear probing, in which 0 marks a free
	// slot. Its length is a power of 2.
	slots []uint32
}

// seed differs in each process, so that a crafted log cannot force hash collisions.
var seed = maphash.MakeSeed()

func (n *listTable[T]) clone() listTable[T] {
	return listTable[T]{lists: slices.Clip(n.lists), slots: slices.Clone(n.slots)}
}

func (n *listTable[T]) list(number uint32) []T {
	if number == 0 {
		return nil
	}
	return n.lists[number-1]
}

// intern returns the number of list. It stores a copy if the list is new.
func (n *listTable[T]) intern(list []T) uint32 {
	if len(list) == 0 {
		return 0
	}

	// Keep the table at most half full, so that probe sequences stay short.
	if 2*len(n.lists) >= len(n.slots) {
		n.slots = make([]uint32, max(64, 2*len(n.slots)))
		for i, known := range n.lists {
			*n.slot(known) = uint32(i + 1)
		}
	}

	slot := n.slot(list)
	if *slot == 0 {
		n.lists = append(n.lists, slices.Clone(list))
		*slot = uint32(len(n.lists))
	}
	return *slot
}

// slot returns the slot that holds the number of a non-empty list, or the free slot where
// that number belongs.
func (n *listTable[T]) slot(list []T) *uint32 {
	raw := unsafe.Slice((*byte)(unsafe.Pointer(&list[0])), uintptr(len(list))*unsafe.Sizeof(list[0]))
	for hash := maphash.Bytes(seed, raw); ; hash++ {
		slot := &n.slots[hash&uint64(len(n.slots)-1)]
		if *slot == 0 || slices.Equal(n.lists[*slot-1], list) {
			return slot
		}
	}
}
