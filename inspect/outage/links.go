package outage

import "slices"

// BrokenLinks sums up pairs of a partition's leader and a follower that is out of sync. The zero value has none.
//
// A leader removes the followers that do not fetch, whichever side is at fault. A broker that cannot reach
// the other brokers is therefore removed by them, and also removes them.
type BrokenLinks struct {
	Leaders, Followers []int32 // sorted

	// Common has the brokers that are part of every pair, in ascending order. Two brokers fit equally if
	// all pairs consist of them.
	Common []int32
}

// Add includes a pair. It has only the follower if leader is NoNode or the same broker.
func (l *BrokenLinks) Add(leader, follower int32) {
	if leader == NoNode {
		leader = follower
	}
	if len(l.Followers) == 0 {
		l.Common = insertID([]int32{follower}, leader)
	}
	if len(l.Common) > 0 {
		l.Common = slices.DeleteFunc(l.Common, func(id int32) bool { return id != leader && id != follower })
	}
	l.Followers = insertID(l.Followers, follower)
	if leader != follower {
		l.Leaders = insertID(l.Leaders, leader)
	}
}

// IsMutual reports whether the brokers in Common are out of sync as followers, and also lead partitions with
// followers that are out of sync. That points to the network rather than to a slow broker.
func (l *BrokenLinks) IsMutual() bool {
	return len(l.Common) > 0 && slices.Contains(l.Leaders, l.Common[0]) && slices.Contains(l.Followers, l.Common[0])
}

// Others returns the brokers of all pairs that are not in Common, in ascending order.
func (l *BrokenLinks) Others() []int32 {
	all := insertIDs(slices.Clone(l.Leaders), l.Followers)
	return slices.DeleteFunc(all, func(id int32) bool { return slices.Contains(l.Common, id) })
}

// merge includes the pairs of other.
func (l *BrokenLinks) merge(other *BrokenLinks) {
	switch {
	case len(other.Followers) == 0:
	case len(l.Followers) == 0:
		*l = *other
	default:
		l.Common = slices.DeleteFunc(l.Common, func(id int32) bool { return !slices.Contains(other.Common, id) })
		l.Leaders = insertIDs(l.Leaders, other.Leaders)
		l.Followers = insertIDs(l.Followers, other.Followers)
	}
}

// insertID adds an ID to a sorted set.
func insertID(set []int32, id int32) []int32 {
	// Broker IDs are usually consecutive, which saves the search for nearly every removal from an ISR.
	if len(set) > 0 {
		if i := int(id) - int(set[0]); i >= 0 && i < len(set) && set[i] == id {
			return set
		}
	}
	if i, exists := slices.BinarySearch(set, id); !exists {
		return slices.Insert(set, i, id)
	}
	return set
}

func insertIDs(set, ids []int32) []int32 {
	for _, id := range ids {
		set = insertID(set, id)
	}
	return set
}
