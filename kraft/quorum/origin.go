package quorum

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
)

// Origin describes how the user reaches a quorum, and what the platform that runs the
// controllers reports about them. It determines the advice for a voter that is down.
type Origin struct {
	// Arguments are the shell words with which another kraftctl command reaches the cluster.
	Arguments string `json:"arguments,omitempty"`

	// ScaledDown are the voters whose pods a scale-down has removed. Expected are the voters
	// whose pods are meant to run. Any other voter may or may not have been removed.
	ScaledDown []int32 `json:"scaledDown,omitempty"`
	Expected   []int32 `json:"expected,omitempty"`
}

// GoneVoters returns the voters that are silent because of a scale-down, and that
// 'kraftctl quorum leave' can remove.
func (o Origin) GoneVoters(s *Status) []int32 {
	return sliceutil.Filter(o.removableVoters(s), func(id int32) bool { return slices.Contains(o.ScaledDown, id) })
}

// removableVoters returns the silent voters that may have been shut down on purpose.
func (o Origin) removableVoters(s *Status) []int32 {
	if !s.IsDynamic() || o.Arguments == "" {
		return nil
	}
	var ids []int32
	for _, voter := range s.Voters {
		// A voter with a new disk is running, but fetches as an observer.
		isGone := voter.hasStopped() && s.IsSilent(voter.ID)
		if isGone && !slices.Contains(o.Expected, voter.ID) {
			ids = append(ids, voter.ID)
		}
	}
	return ids
}

// LeaveAdvice returns a sentence that ends with the commands that remove the silent voters
// from the quorum. It returns "" if there is no reason to remove any voter.
func (o Origin) LeaveAdvice(s *Status) string {
	if gone := o.GoneVoters(s); len(gone) > 0 {
		return fmt.Sprintf("Unless you will scale the StatefulSet up again, remove %s from the quorum: %s",
			text.Nodes("voter", gone), o.leaveCommands(gone))
	}
	if ids := o.removableVoters(s); len(ids) > 0 {
		return o.conditionalLeaveAdvice(ids[0])
	}
	return ""
}

func (o Origin) conditionalLeaveAdvice(id int32) string {
	return fmt.Sprintf("If controller %d was removed permanently, for example by a scale-down, run: %s",
		id, o.leaveCommands([]int32{id}))
}

func (o Origin) leaveCommands(ids []int32) string {
	commands := text.FormatEach(ids, func(id int32) string {
		return fmt.Sprintf("kraftctl quorum leave %s --node %d", o.Arguments, id)
	})
	return strings.Join(commands, " && ")
}
