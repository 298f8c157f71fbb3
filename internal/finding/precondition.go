package finding

import "slices"

// Precondition prohibits steps until the operator has done something else. Unlike a [Prohibition], it
// leaves those steps in their fixes. That matters if no later check could confirm that the condition
// is met, because the operator would then never get the steps. [ApplyProhibitions] enforces it.
type Precondition struct {
	// Concerns selects the findings whose fixes must wait.
	Concerns func(Finding) bool

	// Guards selects the steps that must wait. If it is nil, the whole fix must wait.
	Guards func(Step) bool

	// Fix is inserted into the first of those fixes, and Reminder into the others. The default
	// for Reminder is Fix.
	Fix, Reminder Fix

	// Implies is an action that the fixes cause without stating it, as the repair of a pod causes its
	// start. If it is set, nothing is inserted. The fixes wait for the findings that prohibit the action.
	Implies Action
}

// withImpliedActions returns f with the actions that the preconditions ascribe to its steps.
func withImpliedActions(f Finding, preconditions []Precondition) Finding {
	for _, c := range preconditions {
		if c.Implies.Verb == "" || !c.Concerns(f) {
			continue
		}
		f.Fix = f.MapSteps(func(step Step) Step {
			if step.Action.Verb == "" {
				step.Action = c.Implies
			}
			return step
		})
	}
	return f
}

// insertInto adds the steps of c to the fixes that must wait. The findings must be in their final order.
func (c Precondition) insertInto(findings []Finding) {
	inserted := c.Fix
	for i, f := range findings {
		switch {
		case inserted.IsEmpty() || !c.Concerns(f):
			continue
		case c.Guards == nil:
			findings[i].Fix = inserted.Then(f.Fix)
		case slices.ContainsFunc(f.Steps(), c.Guards):
			findings[i].Fix = f.InsertBefore(c.Guards, inserted.Steps()...)
		default:
			continue
		}
		inserted = c.Reminder.Or(c.Fix)
	}
}
