package image

import (
	"hash/maphash"
	"slices"
	"sync/atomic"
	"unsafe"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// The states of a partition's leader after an election.
const (
	Recovered  int8 = 0 // the usual state
	Recovering int8 = 1 // the state after an unclean election
)

// NoLeader is the leader of a partition that has none.
const NoLeader int32 = -1

// Partition is the state of a partition. Its slices must not be changed.
type Partition struct {
	ID int32
	// Leader is a broker, or NoLeader; LeaderEpoch counts its changes, Epoch all changes.
	Leader      int32
	LeaderEpoch int32
	Epoch       int32
	Recovery    int8
	// Replicas are the brokers that hold the partition, ISR those of them that are in sync.
	Replicas, ISR []int32
	// Removing and Adding are not empty while the partition is being reassigned.
	Removing, Adding []int32
	// ELR are the eligible leaders out of sync, LastKnownELR those that were (KIP-966).
	ELR, LastKnownELR []int32
	Directories       []metadata.UUID // the log directories of the replicas, in their order; zero where one is not assigned (KIP-858)
}

// Reassigning reports whether replicas are being added or removed.
func (p *Partition) Reassigning() bool { return len(p.Removing)+len(p.Adding) > 0 }

// UnderReplicated reports whether a replica that shall stay is not in sync.
func (p *Partition) UnderReplicated() bool {
	for _, r := range p.Replicas {
		if !slices.Contains(p.ISR, r) && !slices.Contains(p.Adding, r) {
			return true
		}
	}
	return false
}

// Offline reports whether nobody leads the partition.
func (p *Partition) Offline() bool { return p.Leader < 0 }

// InSync returns the replicas that can lead the partition without losing a record.
func (p *Partition) InSync() []int32 { return slices.Concat([]int32{}, p.ISR, p.ELR) }

// Candidates returns the replicas that Kafka lets lead without an unclean election, as soon as their brokers run, each once.
func (p *Partition) Candidates() []int32 {
	candidates := slices.Clone(p.ISR)
	for _, id := range slices.Concat(p.ELR, p.LastKnownELR) {
		if !slices.Contains(candidates, id) {
			candidates = append(candidates, id)
		}
	}
	return candidates
}

// Elect is who leads the partition, without a loss, when only some brokers run; NoLeader for nobody. The leader stays while it is in sync; else the
// first replica in sync follows, or when nobody is in sync the first eligible one, as in org.apache.kafka.controller.PartitionChangeBuilder.
func (p *Partition) Elect(runs func(broker int32) bool) int32 {
	list := p.ISR
	if len(list) == 0 {
		list = p.ELR
	}
	if slices.Contains(list, p.Leader) {
		return p.Leader
	}
	for _, id := range p.Replicas {
		if slices.Contains(list, id) && runs(id) {
			return id
		}
	}
	return NoLeader
}

// Keeps reports whether a replica of a partition lies on a disk of the broker that works. A directory that is not known yet may be any of them, as in
// org.apache.kafka.common.DirectoryId.isOnline.
func (b *Broker) Keeps(p *Partition) bool {
	i := slices.Index(p.Replicas, b.ID)
	if i < 0 || i >= len(p.Directories) || len(b.Directories) == 0 { // up to 3.6 they have no IDs
		return true
	}
	dir := p.Directories[i]
	return dir == clusterid.Zero || dir == clusterid.One || slices.Contains(b.Directories, dir)
}

// partition is how a partition is kept: small and without pointers, as there may be millions. Its lists are numbers of [lists].
type partition struct {
	replicas, isr, dirs, rare  uint32
	leader, leaderEpoch, epoch int32
	recovery                   int8
}

// lists has every list that partitions of an image have or had, once.
type lists struct {
	ids  numbered[int32]
	dirs numbered[metadata.UUID]
	rare numbered[uint32]
	room []partition // memory for new partitions; see [lists.more]

	// unsettled caches [Topics.findUnsettled]. It is here because each topic can reach its lists.
	unsettled atomic.Pointer[[][]unsettledPartition]
}

// seed is another one in each process, so that no log can be made whose lists all have the same place.
var seed = maphash.MakeSeed()

// more returns a topic's list with room for one more partition. Mostly they are created one after the other: then they lie in a row, so that no list
// needs memory to grow.
func (l *lists) more(list []partition) []partition {
	n, end := len(list), len(l.room)
	switch {
	case n < cap(list):
		return append(list, partition{})
	case end == cap(l.room) && n == 0:
		l.room, end = make([]partition, 0, 1024), 0
	case end == cap(l.room) || n > 0 && (n > end || &list[0] != &l.room[end-n]):
		return append(list, partition{})
	}
	l.room = l.room[:end+1]
	return l.room[end-n : end+1 : end+1]
}

func (l *lists) view(id int32, p *partition) (v Partition) {
	v = Partition{
		ID: id, Leader: p.leader, LeaderEpoch: p.leaderEpoch, Epoch: p.epoch, Recovery: p.recovery,
		Replicas: l.ids.list(p.replicas), ISR: l.ids.list(p.isr), Directories: l.dirs.list(p.dirs),
	}
	if p.dirs == 0 {
		v.Directories = make([]metadata.UUID, len(v.Replicas))
	}
	if p.rare > 0 {
		rare := l.rare.list(p.rare)
		v.Removing, v.Adding = l.ids.list(rare[removing]), l.ids.list(rare[adding])
		v.ELR, v.LastKnownELR = l.ids.list(rare[elr]), l.ids.list(rare[lastKnownELR])
	}
	return v
}

// isUnsettled is the condition of [Topics.Unsettled].
func (l *lists) isUnsettled(p *partition) bool {
	if p.leader < 0 {
		return true
	}
	if rare := l.rare.list(p.rare); rare != nil && (rare[removing] != 0 || rare[adding] != 0) {
		return true
	}
	if p.isr == p.replicas {
		return false
	}

	replicas, isr := l.ids.list(p.replicas), l.ids.list(p.isr)
	isOutOfSync := func(id int32) bool { return !slices.Contains(isr, id) }
	return len(isr) < len(replicas) || slices.ContainsFunc(replicas, isOutOfSync)
}

// made returns the partition that a record makes.
func (l *lists) made(r *metadata.PartitionRecord) partition {
	replicas := l.ids.of(r.Replicas)
	isr := replicas
	if !slices.Equal(r.Isr, r.Replicas) {
		isr = l.ids.of(r.Isr)
	}
	return partition{
		leader: r.Leader, leaderEpoch: r.LeaderEpoch, epoch: r.PartitionEpoch, recovery: r.LeaderRecoveryState,
		replicas: replicas, isr: isr, dirs: l.directories(r.Directories),
		rare: l.rareOf(0, r.RemovingReplicas, r.AddingReplicas, r.EligibleLeaderReplicas, r.LastKnownElr),
	}
}

// adopt gives a partition of other lists the numbers that l has for them.
func (l *lists) adopt(p *partition, from *lists) {
	v := from.view(0, p)
	p.replicas, p.isr, p.dirs = l.ids.of(v.Replicas), l.ids.of(v.ISR), l.directories(v.Directories)
	p.rare = l.rareOf(0, v.Removing, v.Adding, v.ELR, v.LastKnownELR)
}

// directories returns the number of a list of directories: 0 when none is assigned.
func (l *lists) directories(ids []metadata.UUID) uint32 {
	if unassigned(ids) {
		return 0
	}
	return l.dirs.of(ids)
}

func unassigned(ids []metadata.UUID) bool {
	return !slices.ContainsFunc(ids, func(id metadata.UUID) bool { return id != metadata.UUID{} })
}

// The places of the lists that most partitions have empty, in a list of lists.
const (
	removing = iota
	adding
	elr
	lastKnownELR
)

// rareOf returns the number of the rare lists after a record, which leaves those as they were that are nil.
func (l *lists) rareOf(old uint32, changed ...[]int32) uint32 {
	if old == 0 && !slices.ContainsFunc(changed, func(list []int32) bool { return len(list) > 0 }) {
		return 0
	}
	var rare [4]uint32
	copy(rare[:], l.rare.list(old))
	for i, list := range changed {
		if list != nil {
			rare[i] = l.ids.of(list)
		}
	}
	if rare == [4]uint32{} {
		return 0
	}
	return l.rare.of(rare[:])
}

// numbered are lists by number; 0 is the empty one.
type numbered[T int32 | uint32 | metadata.UUID] struct {
	lists [][]T
	// slots has each number at the hash of its list, or behind it; its length is a power of 2, and at least twice that of lists.
	slots []uint32
}

func (n *numbered[T]) clone() numbered[T] {
	return numbered[T]{slices.Clip(n.lists), slices.Clone(n.slots)}
}

func (n *numbered[T]) list(number uint32) []T {
	if number == 0 {
		return nil
	}
	return n.lists[number-1]
}

// of returns the number of a list, which may be overwritten later.
func (n *numbered[T]) of(list []T) uint32 {
	if len(list) == 0 {
		return 0
	}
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

// slot returns where the number of a list is, or belongs.
func (n *numbered[T]) slot(list []T) *uint32 {
	raw := unsafe.Slice((*byte)(unsafe.Pointer(&list[0])), uintptr(len(list))*unsafe.Sizeof(list[0]))
	for hash := maphash.Bytes(seed, raw); ; hash++ {
		slot := &n.slots[hash&uint64(len(n.slots)-1)]
		if *slot == 0 || slices.Equal(n.lists[*slot-1], list) {
			return slot
		}
	}
}
