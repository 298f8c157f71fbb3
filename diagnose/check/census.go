package check

import (
	"slices"

	"github.com/kraftctl/kraftctl/access/quorum"
	"github.com/kraftctl/kraftctl/internal/majority"
)

// VoterCensus sorts the voters of a cluster by what is known about their disks. It describes the
// present, whereas [Election] predicts what happens when the nodes start.
type VoterCensus struct {
	// LacksLeader is true if the controllers have reported that there is no leader. If they were not
	// queried, it is true unless a majority of them is running.
	LacksLeader bool
	IsQueried   bool

	// Status is the state of the voters according to their leader, or nil if no leader has answered.
	Status *quorum.Status

	// HasRun is true if a node has metadata records. Otherwise, the lists are empty.
	HasRun bool

	Voters  []int32 // according to the newest metadata log
	Running []int32 // were running with their metadata logs
	Stopped []int32 // have their metadata logs, but no process and no open listener
	Unread  []int32 // have answered, but their disks were not passed
	Empty   []int32 // were passed, and have no metadata records
	Unseen  []int32 // were not passed, and have not answered
}

// Suspects returns the voters that may have lost their disks, in ascending order.
func (c VoterCensus) Suspects() []int32 {
	return slices.Sorted(slices.Values(slices.Concat(c.Empty, c.Unseen)))
}

// Spare returns how many voters can be lost without losing the majority.
func (c VoterCensus) Spare() int {
	return len(c.Voters) - majority.Of(len(c.Voters))
}
