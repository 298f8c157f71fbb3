package rules

import (
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/validate/model"
)

// none is the value of a trait for a setting that is absent.
const none = "(none)"

// valueTrait returns the value of key as a [model.Trait].
func valueTrait(n *model.Node, key string) string {
	if n.IsUnknown(key) {
		return ""
	}
	if value := n.KnownText(key); value != "" {
		return value
	}
	return none
}

// forEachDeviating calls visit for each of nodes whose trait is known and differs from that of
// ref, the [model.MajorityNode] of peers. Often nodes and peers are the same, but a rule may also
// compare all nodes with the controllers. isPreferred breaks ties, and may be nil.
func forEachDeviating(
	nodes, peers []*model.Node, valueOf model.Trait, isPreferred func(*model.Node) bool, visit func(n, ref *model.Node),
) {
	ref := model.MajorityNode(peers, valueOf, isPreferred)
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
func reportDifference(r *model.Rule, c *model.Cluster, valueOf model.Trait, key, message string) {
	forEachDeviating(c.Nodes, c.Nodes, valueOf, nil, func(n, ref *model.Node) {
		r.Report(n, key, "%s", message).CompareWith(ref, key, model.OtherNodeLabel)
	})
}

// reportOptionalDifference is like reportDifference for a setting that may be absent, such
// as an authorizer. keyOf returns the name under which a node has the setting. In a tie,
// the nodes that lack the setting are reported.
func reportOptionalDifference(r *model.Rule, c *model.Cluster, valueOf model.Trait, keyOf func(*model.Node) string) {
	isPresent := func(n *model.Node) bool { return valueOf(n) != none }
	nodes := sliceutil.Filter(c.Nodes, func(n *model.Node) bool { return n.KRaft || n.ZKBroker })

	forEachDeviating(nodes, nodes, valueOf, isPresent, func(n, ref *model.Node) {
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
		r.Report(n, key, format, key).CompareWith(ref, keyOf(ref), model.OtherNodeLabel)
	})
}
