package fixes

import (
	"regexp"
	"testing"

	"github.com/kraftctl/kraftctl/internal/finding"
)

// nodes matches the object of a sentence about nodes, but not "the process that uses the port".
const nodes = `(?:it|them|(?:[\w'-]+ ){0,3}(?:node|broker|controller|voter|pod)s?)\b`

// These are a safety net for a forgotten action, and cannot recognize every such sentence.
var (
	nodeInstruction = regexp.MustCompile(`(?i)(?:` + clauseStart + `| and )(?:start|restart|stop) ` + nodes)
	nodeProhibition = regexp.MustCompile(`(?i)\b(?:do not|never) (?:\w+ or )?(?:start|restart|stop) ` + nodes +
		`|\bkeep ` + nodes + `[\d, and]* (?:stopped|running)\b`)
)

// FindUnmarkedAction returns the first phrase of a fix that says to start, restart or stop a node,
// or not to, without the action from which [finding.ApplyProhibitions] could tell. It returns "" if
// it recognizes none.
func FindUnmarkedAction(fix finding.Fix) string {
	for _, prohibition := range fix.Forbids {
		if phrase := nodeProhibition.FindString(prohibition.Text); phrase != "" && prohibition.Action.Verb == "" {
			return phrase
		}
	}
	for _, step := range fix.Steps() {
		if phrase := nodeProhibition.FindString(step.Text); phrase != "" {
			return phrase
		}
		if phrase := nodeInstruction.FindString(step.Text); phrase != "" && step.Action.Verb == "" {
			return phrase
		}
	}
	return ""
}

// CheckReport calls [Check] for the findings that a command prints. It also fails the test if a fix
// has an unmarked action, or a step that another of the findings prohibits.
func CheckReport(t testing.TB, findings []finding.Finding) {
	t.Helper()
	for _, f := range findings {
		Check(t, f)
		if phrase := FindUnmarkedAction(f.Fix); phrase != "" {
			t.Errorf("the fix of %s has %q without Does or Forbidf: %s", f.Rule, phrase, f.Fix)
		}

		for _, step := range f.Steps() {
			for _, other := range findings {
				if other.Overrules(f, step.Action) {
					t.Errorf("%s advises %q, but the fix of %s is: %s", f.Rule, step.Text, other.Rule, other.Fix)
				}
			}
		}
	}
}
