// Package risky lists the advice that can lose data, with the facts that make it safe.
//
// Operators follow a fix literally, so a fix has the same standing as a command that kraftctl
// runs itself. A fix is risky if it deletes, renames, formats or replaces data, changes the
// voters, or calls a start or a loss safe. Editing a configuration file is not risky unless it
// has one of those effects.
//
// Several rules, messages and runbooks often give the same advice in different words. There
// is one [Procedure] for each distinct action, and every place that gives the advice
// refers to it:
//
//   - A check calls Risky on its finding.Fix, and passes the facts that it has observed. If one
//     is missing, the fix is replaced with a sentence that says how to find it out.
//   - A finding.Rule whose general fix is risky sets its Risky field.
//   - A page has the comment "<!-- risky: NAME -->" in the section that gives the advice.
//
// Commands that observe no such facts, namely explain and validate, refer to a page instead.
// Package testkit/fixes recognizes common wordings of risky advice, so that the tests
// find a forgotten mark.
//
// This package has only the procedures that the binary refers to. Package
// testkit/procedures has the others, and the list of all procedures, to which a
// new one must be added.
package risky

// Procedure is an action that loses data unless certain facts hold.
type Procedure struct {
	// Name identifies the procedure in JSON output and on pages, as in "recreate-meta-properties".
	Name string

	// Action is an imperative sentence that summarizes what the operator is told to do.
	Action string

	// ReliesOn are the facts that make the action safe, in the order in which an operator should
	// establish them.
	ReliesOn []*Fact
}

// Fact is a condition on which a [Procedure] relies.
type Fact struct {
	// Statement is a sentence that states the condition, as in "The node is stopped."
	Statement string

	// HowToFindOut is printed instead of the fix while the fact is unknown. It must stand alone,
	// and must not itself be risky. It has one step per line. Such a step has no action that
	// another finding could prohibit, so it must not tell the operator to start or stop a node.
	HowToFindOut string

	// NeedsController is true if doctor can observe the fact by querying the active controller. That
	// command then follows HowToFindOut.
	NeedsController bool
}

// Observed tells for each fact whether kraftctl has observed that it holds. A fact that is
// false, only assumed or unknown maps to false, or is absent.
type Observed map[*Fact]bool

// Unobserved returns the first fact of the procedure that has not been observed, or nil if the
// procedure is safe to recommend.
func (p *Procedure) Unobserved(observed Observed) *Fact {
	for _, fact := range p.ReliesOn {
		if !observed[fact] {
			return fact
		}
	}
	return nil
}

// MarshalText returns the name of the procedure.
func (p *Procedure) MarshalText() ([]byte, error) { return []byte(p.Name), nil }
