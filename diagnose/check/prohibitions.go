package check

import (
	"slices"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/config"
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

// ForbidStart returns a fix that so far only prohibits the start of the node.
func (n *Node) ForbidStart() finding.Fix { return WithStartForbidden(finding.Fix{}, n.Node) }

// WithStartForbidden returns fix with a prohibition of a node's start, unless it already has one.
func WithStartForbidden(fix finding.Fix, node *config.Node) finding.Fix {
	start := finding.Start()
	if node.NodeID >= 0 {
		start = finding.Start(node.NodeID)
	}
	if fix.Prohibits(start) {
		return fix
	}
	return finding.Forbidf(start, "Do not start %s yet.", node.Title()).Then(fix)
}
