package raft

import "math/bits"

// Set is a bit set of node IDs from 0 to 15.
type Set uint16

// Has reports whether the set contains id.
func (s Set) Has(id int) bool { return s&(1<<id) != 0 }

// with returns the set with id added.
func (s Set) with(id int) Set { return s | 1<<id }

// toggled returns the set with id added if it was absent, or removed if it was present.
func (s Set) toggled(id int) Set { return s ^ (1 << id) }

func (s Set) size() int { return bits.OnesCount16(uint16(s)) }

// majority returns the number of members that form a majority of the set.
func (s Set) majority() int { return s.size()/2 + 1 }

// IDs returns the members of the set in ascending order.
func (s Set) IDs() []int32 {
	var ids []int32
	for id := range bits.Len16(uint16(s)) {
		if s.Has(id) {
			ids = append(ids, int32(id))
		}
	}
	return ids
}
