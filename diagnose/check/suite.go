package check

import (
	"slices"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// List is a sequence of checks.
type List []*Check

// Suite is the selection of checks that a command runs. The command collects the facts in
// [Suite.Needs], and passes both to [Run].
type Suite struct {
	// Start simulates the start of the nodes. Its phases and their checks run in order.
	Start []Phase

	// Health examines the present state of all nodes, after the simulation.
	Health List

	// Guards keep the advice of the other checks from causing a loss of data. They run last and in order,
	// and can read all earlier findings. They have no [Check.Needs], so that they are never skipped.
	Guards List
}

// Phase is a part of the simulated start.
type Phase struct {
	Step   *Step // runs before the checks; may be nil
	Checks List

	// OnlyWithoutLeader skips the checks, but not the step, if the cluster has an active controller.
	OnlyWithoutLeader bool

	// InvolvesOtherNodes skips the checks for a node that will exit before it contacts another node,
	// unless they have IncludeFailed.
	InvolvesOtherNodes bool
}

// Step prepares the state on which later checks depend, such as the result of the election. It
// reports nothing. A panic in Run counts as a [FailedGuard].
type Step struct {
	Subject string // see [Check.Subject]
	Run     func(*Pass)
}

// All returns the checks of the simulated start in their order, followed by the health checks and the guards.
func (s Suite) All() List {
	var all List
	for _, phase := range s.Start {
		all = append(all, phase.Checks...)
	}
	return slices.Concat(all, s.Health, s.Guards)
}

// Needs returns the kinds of facts that the checks need or want.
func (s Suite) Needs() facts.Kinds {
	var kinds facts.Kinds
	for _, c := range s.All() {
		kinds |= c.Needs | c.Wants
	}
	return kinds
}

// Filter returns a suite with all steps, and the checks for which keep is true.
func (s Suite) Filter(keep func(*Check) bool) Suite {
	filtered := Suite{
		Start:  slices.Clone(s.Start),
		Health: sliceutil.Filter(s.Health, keep),
		Guards: sliceutil.Filter(s.Guards, keep),
	}
	for i, phase := range s.Start {
		filtered.Start[i].Checks = sliceutil.Filter(phase.Checks, keep)
	}
	return filtered
}

// Without returns a suite without the checks that need one of the given kinds of facts.
func (s Suite) Without(kinds facts.Kinds) Suite {
	return s.Filter(func(c *Check) bool { return c.Needs&kinds == 0 })
}
