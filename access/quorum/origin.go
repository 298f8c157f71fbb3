package quorum

import (
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/risky"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
)

// Origin describes how the user reaches a quorum, and what the platform that runs the
// controllers reports about them. It determines the advice for a voter that is down.
type Origin struct {
	// Arguments are the command-line arguments that select this cluster. They
	// are inserted into suggested commands. If they are empty, no command is suggested.
	Arguments []string `json:"arguments,omitempty"`

	// ScaledDown lists the voters whose Kubernetes pods were removed by a scale-down.
	ScaledDown []int32 `json:"scaledDown,omitempty"`

	// Expected lists the voters whose pods are meant to run. A voter that is in neither
	// list may or may not have been removed.
	Expected []int32 `json:"expected,omitempty"`
}

// GoneVoters returns the voters that have stopped because of a scale-down, and that
// 'kraftctl quorum remove-controller' can remove.
func (o Origin) GoneVoters(s *Status) []int32 {
	return sliceutil.Filter(o.removableVoters(s), func(id int32) bool { return slices.Contains(o.ScaledDown, id) })
}

// removableVoters returns the stopped voters that may have been shut down on purpose. It
// returns nil if 'kraftctl quorum remove-controller' cannot be suggested, because the quorum is static
// or the command's arguments are unknown.
func (o Origin) removableVoters(s *Status) []int32 {
	if !s.IsDynamic() || len(o.Arguments) == 0 {
		return nil
	}
	var ids []int32
	for _, voter := range s.Voters {
		// HasStopped alone is not enough: a node with a new disk no longer fetches as a
		// voter, but still does as an observer.
		isDown := voter.HasStopped() && s.IsSilent(voter.ID)
		if isDown && !slices.Contains(o.Expected, voter.ID) {
			ids = append(ids, voter.ID)
		}
	}
	return ids
}

// LeaveAdvice returns the step that removes stopped voters
// from the quorum. The fix is empty if there is no reason to remove any voter.
func (o Origin) LeaveAdvice(s *Status) finding.Fix {
	if gone := o.GoneVoters(s); len(gone) > 0 {
		return finding.Casef("If the scale-down of the StatefulSet is permanent").
			Thenf("Remove %s from the quorum.", text.Nodes("voter", gone)).Run(o.leaveCommands(gone)).
			Risky(risky.RemoveVoter, s.observed())
	}

	// These voters may only be down temporarily, so the advice covers just the first.
	if removable := o.removableVoters(s); len(removable) > 0 {
		return o.AdviceIfRemoved(s, removable[0])
	}
	return finding.Fix{}
}

// AdviceIfRemoved returns the advice for a voter that is down for an unknown reason. It is empty if the
// removal of the voter cannot be suggested.
func (o Origin) AdviceIfRemoved(s *Status, id int32) finding.Fix {
	if !slices.Contains(o.removableVoters(s), id) {
		return finding.Fix{}
	}
	return finding.Casef("If controller %d was removed permanently, for example by a scale-down", id).
		Thenf("Remove its vote.").Run(o.leaveCommands([]int32{id})).
		Risky(risky.RemoveVoter, s.observed())
}

// leaveCommands returns a shell command line that removes the voters one after another.
func (o Origin) leaveCommands(ids []int32) finding.Command {
	leave := finding.NewCommand("kraftctl", "quorum", "remove-controller").With(o.Arguments...)
	commands := sliceutil.Map(ids, func(id int32) finding.Command { return leave.With("--node", fmt.Sprint(id)) })
	return finding.Sequence(commands...)
}
