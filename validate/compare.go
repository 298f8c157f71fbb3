package validate

import (
	"cmp"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// This file has the helpers with which rules find nodes that disagree with the majority.

// trait returns the value by which nodes are compared. It returns "" if the value is
// unknown, which excludes the node from the comparison, and [none] if the setting is
// absent.
type trait func(*node) string

// none is the value of a trait for a setting that is absent.
const none = "(none)"

const otherNodeLabel = "one of the other nodes, for comparison"

// valueTrait returns the value of key as a [trait].
func (n *node) valueTrait(key string) string {
	if n.isUnknown(key) {
		return ""
	}
	if value := n.text(key); value != "" {
		return value
	}
	return none
}

// asSet returns the trait value of a list whose order does not matter.
func asSet(list []string) string { return strings.Join(sortedSet(list), ";") }

// sortedSet returns a sorted copy of list without duplicates.
func sortedSet(list []string) []string { return slices.Compact(slices.Sorted(slices.Values(list))) }

// groupByTrait groups nodes by the value of a trait, in order of first appearance. It
// omits nodes whose value is unknown.
func groupByTrait(nodes []*node, valueOf trait) [][]*node {
	groups := sliceutil.GroupBy(nodes, valueOf)
	return slices.DeleteFunc(groups, func(group []*node) bool { return valueOf(group[0]) == "" })
}

// majorityNode returns the first node that has the most common value of a trait, or nil if
// no value is known. In a tie, the value with more preferred nodes wins, and then the
// earlier value. isPreferred may be nil.
func majorityNode(nodes []*node, valueOf trait, isPreferred func(*node) bool) *node {
	groups := groupByTrait(nodes, valueOf)
	if len(groups) == 0 {
		return nil
	}

	largest := slices.MaxFunc(groups, func(a, b []*node) int {
		if len(a) != len(b) || isPreferred == nil {
			return cmp.Compare(len(a), len(b))
		}
		return cmp.Compare(len(sliceutil.Filter(a, isPreferred)), len(sliceutil.Filter(b, isPreferred)))
	})
	return largest[0]
}

// forEachDeviating calls visit for each of nodes whose trait is known and differs from that of
// ref, the [majorityNode] of peers. Often nodes and peers are the same, but a rule may also
// compare all nodes with the controllers. isPreferred breaks ties, and may be nil.
func forEachDeviating(nodes, peers []*node, valueOf trait, isPreferred func(*node) bool, visit func(n, ref *node)) {
	ref := majorityNode(peers, valueOf, isPreferred)
	if ref == nil {
		return
	}

	expected := valueOf(ref)
	for _, n := range nodes {
		if value := valueOf(n); value != "" && value != expected {
			visit(n, ref)
		}
	}
}

// reportDifference reports message at key for each node that disagrees with the majority.
func (r *Rule) reportDifference(c *cluster, valueOf trait, key, message string) {
	forEachDeviating(c.nodes, c.nodes, valueOf, nil, func(n, ref *node) {
		r.at(n, key, "%s", message).compareWith(ref, key, otherNodeLabel)
	})
}

// reportOptionalDifference is like reportDifference for a setting that may be absent, such
// as an authorizer. keyOf returns the name under which a node has the setting. In a tie,
// the nodes that lack the setting are reported.
func (r *Rule) reportOptionalDifference(c *cluster, valueOf trait, keyOf func(*node) string) {
	isPresent := func(n *node) bool { return valueOf(n) != none }
	nodes := sliceutil.Filter(c.nodes, func(n *node) bool { return n.kraft || n.zkBroker })

	forEachDeviating(nodes, nodes, valueOf, isPresent, func(n, ref *node) {
		var format string
		switch {
		case !isPresent(n):
			format = "%s is not set on this node but is set on other nodes"
		case !isPresent(ref):
			format = "%s is set on this node but not on other nodes"
		default:
			format = "%s differs from other nodes"
		}

		key := keyOf(n)
		r.at(n, key, format, key).compareWith(ref, keyOf(ref), otherNodeLabel)
	})
}
