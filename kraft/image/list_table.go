package image

import (
	"hash/maphash"
	"slices"
	"unsafe"

	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// emptyList is the number of the empty list in every [listTable].
const emptyList = 0

// listTable assigns a number to each distinct list.
type listTable[T int32 | uint32 | metadata.UUID] struct {
	lists [][]T // lists[i] has the number i+1
	// slots is a hash table of list numbers with linear probing, in which 0 marks a free
	// slot. Its length is a power of 2.
	slots []uint32
}

// hashSeed differs in each process, so that a crafted log cannot force hash collisions.
var hashSeed = maphash.MakeSeed()

// clone returns a table that can grow independently of t. Stored lists are never
// modified, so both tables share them.
func (t *listTable[T]) clone() listTable[T] {
	return listTable[T]{lists: slices.Clip(t.lists), slots: slices.Clone(t.slots)}
}

// list returns the list with the given number. The caller must not modify it.
func (t *listTable[T]) list(number uint32) []T {
	if number == emptyList {
		return nil
	}
	return t.lists[number-1]
}

// intern returns the number of list. It stores a copy if the list is new.
func (t *listTable[T]) intern(list []T) uint32 {
	if len(list) == 0 {
		return emptyList
	}

	// Keep the table at most half full, so that probe sequences stay short.
	if 2*len(t.lists) >= len(t.slots) {
		const minSlots = 64
		t.slots = make([]uint32, max(minSlots, 2*len(t.slots)))
		for i, stored := range t.lists {
			*t.slot(stored) = uint32(i + 1)
		}
	}

	slot := t.slot(list)
	if *slot == 0 {
		t.lists = append(t.lists, slices.Clone(list))
		*slot = uint32(len(t.lists))
	}
	return *slot
}

// slot returns the slot that holds the number of a non-empty list, or the free slot where
// that number belongs.
func (t *listTable[T]) slot(list []T) *uint32 {
	// The element types have no pointers or padding, so their memory can be hashed as is.
	raw := unsafe.Slice((*byte)(unsafe.Pointer(&list[0])), uintptr(len(list))*unsafe.Sizeof(list[0]))

	// The loop ends because intern always leaves free slots.
	mask := uint64(len(t.slots) - 1)
	for hash := maphash.Bytes(hashSeed, raw); ; hash++ {
		slot := &t.slots[hash&mask]
		if *slot == 0 || slices.Equal(t.lists[*slot-1], list) {
			return slot
		}
	}
}
