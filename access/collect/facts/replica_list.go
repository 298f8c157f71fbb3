// This file defines the packed form in which replicas are kept in memory, in temporary files
// and in backups.

package facts

import (
	"cmp"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/clusterid"
	"github.com/kraftctl/kraftctl/internal/wire"
	"github.com/kraftctl/kraftctl/kraft/datadir"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// ReplicaList is an immutable list of replicas, sorted by name. The zero value is empty. Its JSON
// form is a list of [Replica] objects.
//
// A cluster can have millions of replicas, so they are packed into about 70 bytes each, and are
// decoded on each access. The strings of a decoded replica share the memory of the list. To keep
// a string without keeping a list from [Directory.Load], clone the string.
type ReplicaList struct {
	// packed holds the replicas as written by appendReplica. Backups store these bytes, so a
	// change of the encoding requires a new replicasVersion.
	packed []byte
	// starts has the position of each replica in packed.
	starts []uint32

	summary ReplicaSummary
}

// ReplicaSummary describes all replicas in a list. It lets a search for a rare condition skip the
// list.
type ReplicaSummary struct {
	Count int
	// HasUntrimmedSegment is true if any replica has an UntrimmedSegment.
	HasUntrimmedSegment bool
	// HasNoSegment is true if any replica has [Replica.HasNoSegment].
	HasNoSegment bool
	// HasNoEpochs is true if any replica has LacksEpochFile or HasEmptyEpochFile.
	HasNoEpochs bool
	// HasNonstandardName is true if [Replica.HasStandardName] is false for any replica.
	HasNonstandardName bool
}

// add counts a replica that is packed at a position in l.packed.
func (l *ReplicaList) add(replica *Replica, start int) {
	l.starts = append(l.starts, uint32(start)) //nolint:gosec // a list is far below 4 GiB
	l.summary.Count++
	l.summary.HasUntrimmedSegment = l.summary.HasUntrimmedSegment || replica.UntrimmedSegment != ""
	l.summary.HasNoSegment = l.summary.HasNoSegment || replica.HasNoSegment
	l.summary.HasNoEpochs = l.summary.HasNoEpochs || replica.LacksEpochFile || replica.HasEmptyEpochFile
	l.summary.HasNonstandardName = l.summary.HasNonstandardName || !replica.HasStandardName()
}

// NewReplicaList returns a list of the given replicas. The name of each must be
// TOPIC-PARTITION.
func NewReplicaList(replicas ...Replica) ReplicaList {
	byName := func(a, b Replica) int { return strings.Compare(a.Name, b.Name) }
	if !slices.IsSortedFunc(replicas, byName) {
		replicas = slices.SortedStableFunc(slices.Values(replicas), byName)
	}

	var list ReplicaList
	for i := range replicas {
		list.add(&replicas[i], len(list.packed))
		list.packed = appendReplica(list.packed, &replicas[i])
	}
	return list
}

// Len returns the number of replicas.
func (l ReplicaList) Len() int {
	return len(l.starts)
}

// IsZero reports whether the list is empty, in which case JSON omits it.
func (l ReplicaList) IsZero() bool {
	return l.Len() == 0
}

// All yields the replicas in the order of their names.
func (l ReplicaList) All() iter.Seq[Replica] {
	return func(yield func(Replica) bool) {
		decoder := replicaDecoder{packed: l.packed, epochsPerAllocation: epochsPerAllocation}
		var replica Replica
		for range l.starts {
			decoder.decode(&replica)
			if !yield(replica) {
				return
			}
		}
	}
}

// Names yields the names of the replicas in ascending order, without decoding anything else.
func (l ReplicaList) Names() iter.Seq[string] {
	return func(yield func(string) bool) {
		for _, start := range l.starts {
			if !yield(l.nameAt(start)) {
				return
			}
		}
	}
}

// TopicIDs yields the topic ID of each replica, without decoding anything else.
func (l ReplicaList) TopicIDs() iter.Seq[clusterid.ID] {
	return func(yield func(clusterid.ID) bool) {
		for _, start := range l.starts {
			afterName := l.packed[start+nameLengthSize:][len(l.nameAt(start)):]
			if !yield(clusterid.ID(afterName)) {
				return
			}
		}
	}
}

// Find returns the replica with a name such as "orders-0", and whether there is one. For many
// searches, use a [ReplicaIndex].
func (l ReplicaList) Find(name string) (replica Replica, exists bool) {
	index, exists := slices.BinarySearchFunc(l.starts, name, func(start uint32, name string) int {
		return strings.Compare(l.nameAt(start), name)
	})
	if exists {
		decoder := replicaDecoder{packed: l.packed, position: int(l.starts[index])}
		decoder.decode(&replica)
	}
	return replica, exists
}

// nameAt returns the name of the replica that begins at a position in l.packed.
func (l ReplicaList) nameAt(start uint32) string {
	length := binary.BigEndian.Uint16(l.packed[start:])
	return wire.AliasString(l.packed[start+nameLengthSize:][:length])
}

// MarshalJSON implements [json.Marshaler].
func (l ReplicaList) MarshalJSON() ([]byte, error) {
	return json.Marshal(slices.AppendSeq([]Replica{}, l.All()))
}

const (
	// nameLengthSize is the size, in bytes, of the length that precedes a replica's name.
	nameLengthSize = 2
	// maxNameLength is above the length of a file name on any file system, in bytes.
	maxNameLength = 4096

	// epochsPerAllocation is the number of leader epochs that are allocated at once when many
	// replicas are decoded.
	epochsPerAllocation = 256
)

// The bits of a packed replica's flags. Add a new bit at the end, so that it is unset in older backups.
const (
	flagHasRecords = 1 << iota
	flagHasNoSegment
	flagHasNoIndex
	flagLacksEpochFile
	flagHasEmptyEpochFile
	flagHasTornTail

	allReplicaFlags = 1<<iota - 1
)

// The order of a packed replica's numbers.
const (
	numberPartition = iota
	numberEndOffset
	numberRecoveryPoint
	numberHighWatermark
	numberFirstSegmentOffset
	numberTrailingGap
	numberLastBatchEpoch
	numberLatestEpoch
	numberBytes
	numberOldestTime
	numberUntrimmedLength
	numberEpochCount

	numberCount
)

// appendReplica appends the name, the topic ID, the flags, the numbers, the untrimmed segment and
// the leader epochs of a replica. The topic is part of the name. The numbers are zigzag varints,
// and the offsets that are usually close to the end offset are stored as their distance from it.
func appendReplica(packed []byte, replica *Replica) []byte {
	packed = wire.AppendUint16(packed, uint16(len(replica.Name))) //nolint:gosec // at most maxNameLength
	packed = append(packed, replica.Name...)
	packed = wire.AppendUUID(packed, replica.TopicID)
	packed = append(packed, packFlags(replica))

	numbers := [numberCount]int64{
		numberPartition:          int64(replica.Partition),
		numberEndOffset:          replica.EndOffset,
		numberRecoveryPoint:      replica.EndOffset - replica.RecoveryPoint,
		numberHighWatermark:      replica.EndOffset - replica.HighWatermark,
		numberFirstSegmentOffset: replica.FirstSegmentOffset,
		numberTrailingGap:        replica.TrailingGap,
		numberLastBatchEpoch:     int64(replica.LastBatchEpoch),
		numberLatestEpoch:        int64(replica.LatestEpoch),
		numberBytes:              replica.Bytes,
		numberOldestTime:         replica.OldestTime,
		numberUntrimmedLength:    int64(len(replica.UntrimmedSegment)),
		numberEpochCount:         int64(len(replica.Epochs)),
	}
	for _, number := range numbers {
		packed = binary.AppendVarint(packed, number)
	}

	packed = append(packed, replica.UntrimmedSegment...)
	for _, start := range replica.Epochs {
		packed = binary.AppendVarint(packed, int64(start.Epoch))
		packed = binary.AppendVarint(packed, replica.EndOffset-start.Offset)
	}
	return packed
}

// packFlags returns the booleans of a replica as bits.
func packFlags(replica *Replica) (flags byte) {
	setIf := func(condition bool, flag byte) {
		if condition {
			flags |= flag
		}
	}
	setIf(replica.HasRecords, flagHasRecords)
	setIf(replica.HasNoSegment, flagHasNoSegment)
	setIf(replica.HasNoIndex, flagHasNoIndex)
	setIf(replica.LacksEpochFile, flagLacksEpochFile)
	setIf(replica.HasEmptyEpochFile, flagHasEmptyEpochFile)
	setIf(replica.HasTornTail, flagHasTornTail)
	return flags
}

// replicaDecoder reads packed replicas. It is safe on any input. It does not use a wire.Reader,
// which would double the time that the checks spend on each replica.
type replicaDecoder struct {
	packed   []byte
	position int // of the next replica in packed

	// spareEpochs is the unused rest of the last allocation, which had at least
	// epochsPerAllocation elements.
	spareEpochs         []metalog.EpochStart
	epochsPerAllocation int
}

// decode overwrites replica with the next one that [appendReplica] wrote. It reports whether the
// bytes were valid, which those of a [ReplicaList] always are.
//
//nolint:gosec // the 32-bit fields were written as such
func (d *replicaDecoder) decode(replica *Replica) bool {
	const idAndFlagsSize = len(clusterid.Zero) + 1

	unread := d.packed[d.position:]
	if len(unread) < nameLengthSize {
		return false
	}
	nameEnd := nameLengthSize + int(binary.BigEndian.Uint16(unread))
	if len(unread) < nameEnd+idAndFlagsSize {
		return false
	}
	replica.Name = wire.AliasString(unread[nameLengthSize:nameEnd])
	replica.Topic = replica.Name[:max(strings.LastIndexByte(replica.Name, '-'), 0)]
	replica.TopicID = clusterid.ID(unread[nameEnd:])

	flags := unread[nameEnd+len(clusterid.Zero)]
	replica.HasRecords = flags&flagHasRecords != 0
	replica.HasNoSegment = flags&flagHasNoSegment != 0
	replica.HasNoIndex = flags&flagHasNoIndex != 0
	replica.LacksEpochFile = flags&flagLacksEpochFile != 0
	replica.HasEmptyEpochFile = flags&flagHasEmptyEpochFile != 0
	replica.HasTornTail = flags&flagHasTornTail != 0

	var numbers [numberCount]int64
	unread, isValid := readVarints(unread[nameEnd+idAndFlagsSize:], numbers[:])
	replica.Partition = int32(numbers[numberPartition])
	replica.EndOffset = numbers[numberEndOffset]
	replica.RecoveryPoint = replica.EndOffset - numbers[numberRecoveryPoint]
	replica.HighWatermark = replica.EndOffset - numbers[numberHighWatermark]
	replica.FirstSegmentOffset = numbers[numberFirstSegmentOffset]
	replica.TrailingGap = numbers[numberTrailingGap]
	replica.LastBatchEpoch = int32(numbers[numberLastBatchEpoch])
	replica.LatestEpoch = int32(numbers[numberLatestEpoch])
	replica.Bytes = numbers[numberBytes]
	replica.OldestTime = numbers[numberOldestTime]

	// As unsigned numbers, negative lengths are too large.
	untrimmedLength := uint64(numbers[numberUntrimmedLength])
	epochCount := uint64(numbers[numberEpochCount])
	fits := untrimmedLength <= uint64(len(unread)) && epochCount <= uint64(min(len(unread), MaxListedEpochs))
	if !isValid || !fits || flags > allReplicaFlags {
		return false
	}
	replica.UntrimmedSegment = wire.AliasString(unread[:untrimmedLength])
	unread = unread[untrimmedLength:]

	replica.Epochs = d.allocateEpochs(int(epochCount))
	for i := range replica.Epochs {
		var pair [2]int64
		if unread, isValid = readVarints(unread, pair[:]); !isValid {
			return false
		}
		replica.Epochs[i] = metalog.EpochStart{Epoch: int32(pair[0]), Offset: replica.EndOffset - pair[1]}
	}
	d.position = len(d.packed) - len(unread)
	return true
}

// readVarints fills values with the zigzag varints at the start of data. It returns the rest of
// data, and whether all values were complete.
func readVarints(data []byte, values []int64) (rest []byte, isValid bool) {
	const (
		payloadBits     = 7
		continuationBit = 1 << payloadBits
		valueBits       = 64
	)

	position := 0
	for i := range values {
		// Most numbers have a single byte.
		if position < len(data) && data[position] < continuationBit {
			values[i] = int64(data[position]>>1) ^ -int64(data[position]&1)
			position++
			continue
		}

		var zigzag uint64
		for shift := uint(0); ; shift += payloadBits {
			if position >= len(data) || shift >= valueBits {
				return nil, false
			}
			b := data[position]
			position++
			zigzag |= uint64(b&^continuationBit) << shift
			if b < continuationBit {
				break
			}
		}
		values[i] = int64(zigzag>>1) ^ -int64(zigzag&1)
	}
	return data[position:], true
}

// allocateEpochs returns count elements that no other replica uses, or nil if count is 0.
func (d *replicaDecoder) allocateEpochs(count int) []metalog.EpochStart {
	if count == 0 {
		return nil
	}
	if count > len(d.spareEpochs) {
		d.spareEpochs = make([]metalog.EpochStart, max(count, d.epochsPerAllocation))
	}
	epochs := d.spareEpochs[:count:count]
	d.spareEpochs = d.spareEpochs[count:]
	return epochs
}

// listBudget is how many more replicas and leader epochs the lists of one node may have.
type listBudget struct {
	replicas int
	epochs   int
}

// parseReplicaList returns the list whose packed form comes from an untrusted source, and deducts
// its content from budget. The list keeps using packed.
func parseReplicaList(packed []byte, budget *listBudget) (ReplicaList, error) {
	if len(packed) == 0 {
		return ReplicaList{}, nil
	}

	list := ReplicaList{packed: packed}
	decoder := replicaDecoder{packed: packed, epochsPerAllocation: epochsPerAllocation}
	var replica Replica
	for decoder.position < len(packed) {
		start := decoder.position
		previousName := replica.Name
		if !decoder.decode(&replica) {
			return ReplicaList{}, fmt.Errorf("the replica at byte %d is truncated or malformed", start)
		}
		if err := checkReplica(&replica, previousName); err != nil {
			return ReplicaList{}, err
		}
		list.add(&replica, start)

		budget.replicas--
		budget.epochs -= len(replica.Epochs)
		if budget.replicas < 0 || budget.epochs < 0 {
			return ReplicaList{}, fmt.Errorf("the node has more than %d replicas or %d leader epochs",
				MaxListedReplicas, MaxListedEpochs)
		}
	}
	return list, nil
}

// checkReplica returns an error unless an untrusted replica is consistent with its name, and
// sorts after the replica that precedes it in a list.
func checkReplica(replica *Replica, previousName string) error {
	if len(replica.Name) > maxNameLength {
		return errors.New("a replica has a name that is too long")
	}
	if replica.Name <= previousName {
		return fmt.Errorf("replica %q is unnamed, listed twice or out of order", replica.Name)
	}
	if !hasConsistentName(replica) {
		return fmt.Errorf("replica %q does not match its topic and partition number", replica.Name)
	}

	// A fix deletes the indexes of this segment.
	if stem := replica.UntrimmedSegment; stem != "" {
		if !isEntryName(stem) || !IsStandardSegment(metalog.ParseName(stem+SegmentExtension)) {
			return fmt.Errorf("replica %q has an invalid segment name", replica.Name)
		}
	}

	byEpoch := func(a, b metalog.EpochStart) int { return cmp.Compare(a.Epoch, b.Epoch) }
	if !slices.IsSortedFunc(replica.Epochs, byEpoch) {
		return fmt.Errorf("the leader epochs of replica %q are out of order", replica.Name)
	}
	return nil
}

// hasConsistentName reports whether a replica's name is a plain directory name that stands
// for its topic and partition number.
func hasConsistentName(replica *Replica) bool {
	parsed, ok := datadir.ParsePartitionDirectory(replica.Name)
	isSamePartition := parsed.Topic == replica.Topic && parsed.Number == replica.Partition
	return ok && isEntryName(replica.Name) && parsed.IsActive() && isSamePartition
}
