package finding

import (
	"reflect"
	"slices"

	"github.com/kraftctl/kraftctl/internal/text"
)

// Verb is a kind of [Action].
type Verb string

// The verbs that one finding can advise and another can prohibit.
const (
	VerbStart   Verb = "start"
	VerbStop    Verb = "stop"
	VerbRestart Verb = "restart" // a stop followed by a start
	VerbFormat  Verb = "format"
)

// Action is something that an operator does to nodes. The zero Action stands for anything
// that no other finding needs to know about.
type Action struct {
	Verb Verb `json:"kind"`

	// NodeIDs is empty if the action may concern any node.
	NodeIDs []int32 `json:"nodeIds,omitempty"`

	// ExceptNodeIDs are the nodes that an action without NodeIDs does not concern.
	ExceptNodeIDs []int32 `json:"exceptNodeIds,omitempty"`
}

// Start returns the action that starts the given nodes.
func Start(nodeIDs ...int32) Action { return Action{Verb: VerbStart, NodeIDs: nodeIDs} }

// StartOthers returns the action that starts unspecified nodes, but none of the given ones.
func StartOthers(nodeIDs ...int32) Action { return Action{Verb: VerbStart, ExceptNodeIDs: nodeIDs} }

// Stop returns the action that stops the given nodes.
func Stop(nodeIDs ...int32) Action { return Action{Verb: VerbStop, NodeIDs: nodeIDs} }

// Restart returns the action that stops and starts the given nodes.
func Restart(nodeIDs ...int32) Action { return Action{Verb: VerbRestart, NodeIDs: nodeIDs} }

// Format returns the action that formats log directories of the given nodes.
func Format(nodeIDs ...int32) Action { return Action{Verb: VerbFormat, NodeIDs: nodeIDs} }

func (a Action) mayConcern(nodeID int32) bool {
	if len(a.NodeIDs) == 0 {
		return !slices.Contains(a.ExceptNodeIDs, nodeID)
	}
	return slices.Contains(a.NodeIDs, nodeID)
}

// Prohibition is something that the operator must not do until a finding is resolved.
type Prohibition struct {
	Text   string `json:"text"` // a sentence, such as "Do not start node 1."
	Action Action `json:"nodeAction,omitzero"`
}

// Forbids reports whether doing action would violate the prohibition.
func (p Prohibition) Forbids(action Action) bool {
	forbidden := p.Action
	isPartOfRestart := action.Verb == VerbRestart && (forbidden.Verb == VerbStart || forbidden.Verb == VerbStop)
	if action.Verb == "" || action.Verb != forbidden.Verb && !isPartOfRestart {
		return false
	}

	if len(action.NodeIDs) > 0 {
		return slices.ContainsFunc(action.NodeIDs, forbidden.mayConcern)
	}
	return len(forbidden.NodeIDs) == 0 || slices.ContainsFunc(forbidden.NodeIDs, action.mayConcern)
}

// Prohibits reports whether doing action would violate one of the fix's prohibitions.
func (f Fix) Prohibits(action Action) bool {
	return slices.ContainsFunc(f.Forbids, func(p Prohibition) bool { return p.Forbids(action) })
}

// Overrules reports whether f prohibits an action in the fix of other. A fix's own steps lift its
// prohibitions, so a finding overrules neither itself nor a finding that has the same steps.
func (f Finding) Overrules(other Finding, action Action) bool {
	mayBeSameCluster := f.Cluster == other.Cluster || f.Cluster == "" || other.Cluster == ""
	return mayBeSameCluster && f.Prohibits(action) && !reflect.DeepEqual(f.Options, other.Options)
}

// ApplyProhibitions makes the findings of a report agree on the next step. Call it once, after
// all changes to their fixes and their order.
//
// A step that another finding prohibits ends its option, because the later steps depend on it, and
// is replaced with a reference to that finding. The prohibiting finding moves before the findings
// that refer to it. The order is otherwise unchanged. The steps of the preconditions are then inserted
// before the remaining steps that they guard.
func ApplyProhibitions(findings []Finding, preconditions ...Precondition) []Finding {
	findings = slices.Clone(findings)
	for i, f := range findings {
		findings[i] = withImpliedActions(f, preconditions)
	}

	cuts := make([]cutFix, len(findings))
	for i, f := range findings {
		cuts[i] = cutProhibitedSteps(f, findings)
	}

	ordered := make([]Finding, 0, len(findings))
	isPlaced := make([]bool, len(findings))
	var place func(i int)
	place = func(i int) {
		if isPlaced[i] {
			return
		}
		isPlaced[i] = true

		// Findings that wait for each other keep their order.
		for _, j := range cuts[i].waitsFor {
			if !slices.Contains(prerequisites(cuts, j), i) {
				place(j)
			}
		}

		f := findings[i]
		f.Fix = cuts[i].fix
		if isDeadlocked(cuts, i) {
			f.Fix = partialStartFix(findings[i], findings).Or(deadlockFix(f.Fix, findings[cuts[i].waitsFor[0]]))
		}
		ordered = append(ordered, f)
	}
	for i := range findings {
		place(i)
	}

	for _, precondition := range preconditions {
		precondition.insertInto(ordered)
	}
	return ordered
}

// cutFix is a fix without the steps that other findings prohibit.
type cutFix struct {
	fix      Fix
	waitsFor []int // the indexes of those findings
	hasStep  bool  // whether any of the original steps remains
}

func cutProhibitedSteps(f Finding, findings []Finding) cutFix {
	cut := cutFix{fix: f.Fix}
	var options []Option
	for _, option := range f.Options {
		allowed, prohibitor := findProhibitedStep(option.Steps, f, findings)
		cut.hasStep = cut.hasStep || allowed > 0
		if prohibitor < 0 {
			options = append(options, option)
			continue
		}

		reference := Step{Text: "Resolve " + referTo(findings[prohibitor], f) + ", then run this check again."}
		option.Steps = append(slices.Clip(option.Steps[:allowed]), reference)
		options = append(options, option)
		cut.waitsFor = append(cut.waitsFor, prohibitor)

		// Steps that always apply are a prerequisite of all later options.
		if option.If == "" {
			break
		}
	}

	if len(cut.waitsFor) > 0 {
		cut.fix.Options = options
		cut.fix = cut.fix.withText()
	}
	return cut
}

// findProhibitedStep returns the index of the first of some steps of f that another finding
// prohibits, and the index of that finding. If there is none, it returns len(steps) and -1.
func findProhibitedStep(steps []Step, f Finding, findings []Finding) (stepIndex, findingIndex int) {
	for i, step := range steps {
		if step.Action.Verb == "" {
			continue
		}
		prohibitsStep := func(other Finding) bool { return other.Overrules(f, step.Action) }
		if j := slices.IndexFunc(findings, prohibitsStep); j >= 0 {
			return i, j
		}
	}
	return len(steps), -1
}

// referTo returns the name of target in the fix of from.
func referTo(target, from Finding) string {
	if target.Rule == from.Rule {
		return "the other " + target.Rule + " finding"
	}
	return "the " + target.Rule + " finding"
}

// prerequisites returns the indexes of the fixes for which cuts[i] waits, directly or indirectly.
func prerequisites(cuts []cutFix, i int) []int {
	found := slices.Clone(cuts[i].waitsFor)
	for next := 0; next < len(found); next++ {
		for _, j := range cuts[found[next]].waitsFor {
			if !slices.Contains(found, j) {
				found = append(found, j)
			}
		}
	}
	return found
}

// isDeadlocked reports whether the references of cuts[i] lead back to it, and never to a step.
func isDeadlocked(cuts []cutFix, i int) bool {
	awaited := prerequisites(cuts, i)
	return slices.Contains(awaited, i) && !slices.ContainsFunc(awaited, func(j int) bool { return cuts[j].hasStep })
}

// partialStartFix limits the first step of f to the nodes whose start no finding prohibits. For example,
// two brokers with empty disks each wait for all other brokers, but need only the intact ones. The
// fix is empty if there is no such node.
func partialStartFix(f Finding, findings []Finding) Fix {
	first := f.Options[0]
	action := first.Steps[0].Action
	var allowed []int32
	for _, id := range action.NodeIDs {
		if !slices.ContainsFunc(findings, func(other Finding) bool { return other.Prohibits(Start(id)) }) {
			allowed = append(allowed, id)
		}
	}
	if action.Verb != VerbStart || len(allowed) == 0 {
		return Fix{}
	}
	return Fix{Forbids: f.Forbids}.beginOption(first.If).
		Thenf("Start only %s, then run this check again.", text.Nodes("node", allowed)).Does(Start(allowed...))
}

// deadlockFix replaces a fix that has no harmless step, as for two brokers that must each start
// after the other. Only the operator can choose between the losses.
func deadlockFix(fix Fix, other Finding) Fix {
	return Fix{Forbids: fix.Forbids}.
		Thenf("Back up the log directories of the affected nodes, because this finding and another (%s) "+
			"prohibit each other's fixes.", other.Rule).
		Thenf("Compare the two findings, and decide which loss to accept.").
		See("override-refusal")
}

// GreatestDanger returns the most severe problem in a report, and false if there is none. Among
// equals, it prefers the first that prohibits a start, because such harm is irreversible.
func (r Report) GreatestDanger() (Finding, bool) {
	var greatest Finding
	for _, f := range r.Findings {
		isMoreHarmful := f.Severity == greatest.Severity && f.Prohibits(Start()) && !greatest.Prohibits(Start())
		if f.Severity > greatest.Severity || isMoreHarmful {
			greatest = f
		}
	}
	return greatest, greatest.Severity > Info
}
