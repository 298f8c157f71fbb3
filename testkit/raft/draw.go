package raft

import (
	"slices"

	"pgregory.net/rapid"
)

// Values for the last parameter of [Quorum.Disks].
const (
	SomeDisks = false
	AllDisks  = true
)

// Kinds lists the kinds of quorum that are simulated.
var Kinds = []struct {
	Name      string
	IsDynamic bool
}{
	{Name: "configured voters", IsDynamic: false},
	{Name: "voters in the log", IsDynamic: true},
}

// Draw returns a simulated quorum after a random sequence of events.
func Draw(rt *rapid.T, isDynamic bool) *Quorum {
	const events = 40
	voters := rapid.IntRange(1, 6).Draw(rt, "voters")
	observers := rapid.IntRange(0, 2).Draw(rt, "observers")
	quorum := New(voters, observers, isDynamic)
	quorum.Run(rt, events)
	return quorum
}

// AnyDamaged reports whether one of the disks is damaged.
func AnyDamaged(disks []Disk) bool {
	return slices.ContainsFunc(disks, func(disk Disk) bool { return disk.Damaged })
}

// HasLostData reports whether the set of nodes that have lost data is not empty.
func HasLostData(quorum *Quorum) bool {
	return len(quorum.LostData.IDs()) > 0
}
