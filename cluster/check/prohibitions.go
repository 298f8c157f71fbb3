package check

import (
	"slices"

	"github.com/kraftctl/kraftctl/internal/finding"
)

// WithProhibitions adds those prohibitions to fix whose actions it does not already prohibit.
func WithProhibitions(fix finding.Fix, prohibitions []finding.Prohibition) finding.Fix {
	for _, prohibition := range prohibitions {
		action := prohibition.Action
		isAllowed := func(id int32) bool {
			return !fix.Prohibits(finding.Action{Verb: action.Verb, NodeIDs: []int32{id}})
		}
		if len(action.NodeIDs) == 0 || slices.ContainsFunc(action.NodeIDs, isAllowed) {
			fix = fix.Then(finding.Forbidf(action, "%s", prohibition.Text))
		}
	}
	return fix
}
