package model

import (
	"cmp"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// This file has the helpers with which rules find nodes that disagree with the majority.

// Trait returns the value by which nodes are compared. It returns "" if the value is
// unknown, which excludes the node from the comparison, and a placeholder if the setting is
// absent.
type Trait func(*Node) string

// OtherNodeLabel labels the place in the node that a finding compares its own node with.
const OtherNodeLabel = "one of the other nodes, for comparison"

// AsSet returns the trait value of a list whose order does not matter.
func AsSet(list []string) string { return strings.Join(sliceutil.SortedSet(list), ";") }

// GroupByTrait groups nodes by the value of a trait, in order of first appearance. It
// omits nodes whose value is unknown.
func GroupByTrait(nodes []*Node, valueOf Trait) [][]*Node {
	groups := sliceutil.GroupBy(nodes, valueOf)
	return slices.DeleteFunc(groups, func(group []*Node) bool { return valueOf(group[0]) == "" })
}

// MajorityNode returns the first node that has the most common value of a trait, or nil if
// no value is known. In a tie, the value with more preferred nodes wins, and then the
// earlier value. isPreferred may be nil.
func MajorityNode(nodes []*Node, valueOf Trait, isPreferred func(*Node) bool) *Node {
	groups := GroupByTrait(nodes, valueOf)
	if len(groups) == 0 {
		return nil
	}

	largest := slices.MaxFunc(groups, func(a, b []*Node) int {
		if len(a) != len(b) || isPreferred == nil {
			return cmp.Compare(len(a), len(b))
		}
		return cmp.Compare(len(sliceutil.Filter(a, isPreferred)), len(sliceutil.Filter(b, isPreferred)))
	})
	return largest[0]
}
