package finding

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/internal/risky"
)

// Rule describes a kind of finding. "kraftctl explain" prints it, and each rule has a section
// in docs/rules. Its JSON form is stable: fields may be added, but not changed.
type Rule struct {
	Slug     string   `json:"rule"`     // the unique name, such as "disk-full"
	Severity Severity `json:"severity"` // the default, which a finding can override
	What     string   `json:"what"`     // the situation, in complete sentences
	Why      string   `json:"why"`      // the consequences
	Fix      string   `json:"fix"`      // the remedy in general: one step per line, and no command to paste

	// HelpTopic is the page of "kraftctl help" that has the background, if there is one.
	HelpTopic string `json:"helpTopic,omitempty"`

	// Risky is the procedure that Fix recommends, if following Fix can lose data. The rule's page
	// and "kraftctl explain" then list the facts on which the procedure relies.
	Risky *risky.Procedure `json:"riskyProcedure,omitempty"`

	// These fields decide how doctor groups and sorts the findings. Most rules need none of them.
	Impact    Impact  `json:"-"`
	IsSymptom bool    `json:"-"` // a finding shows that something is wrong, but not what to repair
	Causes    Causes  `json:"-"`
	Effects   Effects `json:"-"`
}

// FixGiven returns the general fix of the rule. If that fix is risky, it is withheld unless all
// the facts on which it relies have been observed.
func (r *Rule) FixGiven(observed risky.Observed) Fix {
	fix := Lines(r.Fix).See(r.HelpTopic)
	if r.Risky == nil {
		return fix
	}
	return fix.Risky(r.Risky, observed)
}

// At returns a finding of the rule at place, with a formatted message. Severity, Impact,
// IsSymptom, Why and Fix are copied from the rule; callers that know more can overwrite them. A
// risky fix is withheld; see [Rule.FixGiven].
func (r *Rule) At(place Place, format string, args ...any) Finding {
	return Finding{
		Rule:      r.Slug,
		Severity:  r.Severity,
		Impact:    r.Impact,
		IsSymptom: r.IsSymptom,
		Place:     place,
		Message:   fmt.Sprintf(format, args...),
		Why:       r.Why,
		Fix:       r.FixGiven(nil),
	}
}

// catalogue holds the functions that return the registered rules. It changes
// only during initialization.
var catalogue []func() []*Rule

// Register adds a rule to the catalogue and returns it. Call it to initialize a variable
// next to the code that detects the problem:
//
//	var diskFull = finding.Register(finding.Rule{
//		Slug:     "disk-full",
//		Severity: finding.Error,
//		What:     "...",
//		Why:      "...",
//		Fix:      "...",
//	})
//
// If several packages report a rule, define it in a package that they all import.
func Register(r Rule) *Rule {
	RegisterAll(func() []*Rule { return []*Rule{&r} })
	return &r
}

// RegisterAll adds a set of rules to the catalogue. The function is not called until the
// rules are needed.
func RegisterAll(rules func() []*Rule) { catalogue = append(catalogue, rules) }

// Rules returns all registered rules, sorted by slug.
func Rules() []*Rule {
	var all []*Rule
	for _, rules := range catalogue {
		all = append(all, rules()...)
	}
	slices.SortFunc(all, func(a, b *Rule) int { return cmp.Compare(a.Slug, b.Slug) })
	return all
}

// Lookup finds a rule by a slug that comes from a user, a file or a finding. Code that
// needs a particular rule should refer to its variable instead.
func Lookup(slug string) (*Rule, bool) {
	for _, rules := range catalogue {
		for _, rule := range rules() {
			if rule.Slug == slug {
				return rule, true
			}
		}
	}
	return nil, false
}
