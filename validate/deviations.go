package validate

import (
	"regexp"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/validate/model"
)

// This file finds the values that differ from those of a node's peers. Such a value is only a
// suspect: consequences.go determines whether it causes any findings.

// A deviation is one value of a key that some nodes have, and that most of their peers do not.
type deviation struct {
	key      string
	nodes    []*model.Node
	expected []string    // for each of nodes, the value that would match the peers
	peer     *model.Node // one of the majority
}

// deviationsOf returns the deviations in the cluster. A node's peers are the nodes with the same roles.
func deviationsOf(c *model.Cluster) []deviation {
	var deviations []deviation
	rolesOf := func(n *model.Node) string { return model.AsSet(n.KnownList(config.RolesKey)) }
	for _, peers := range sliceutil.GroupBy(c.Nodes, rolesOf) {
		keys := map[string]bool{}
		for _, n := range peers {
			for _, e := range n.Entries {
				keys[e.Key] = true
			}
		}
		delete(keys, config.RolesKey)
		for _, key := range sliceutil.SortedKeys(keys) {
			deviations = append(deviations, findDeviations(peers, key)...)
		}
	}

	// All roles list the same controllers, which helps if a role has too few nodes for a majority.
	ofVoters := findDeviations(c.Nodes, config.VotersKey)
	for _, d := range slices.Concat(ofVoters, findDeviations(c.Nodes, config.BootstrapKey)) {
		if !slices.ContainsFunc(deviations, d.equals) {
			deviations = append(deviations, d)
		}
	}

	// The roles themselves are compared between the nodes that have the same listeners.
	listenerNames := func(n *model.Node) string {
		return model.AsSet(sliceutil.Map(n.ValidListeners, func(e config.Endpoint) string { return e.Name }))
	}
	for _, peers := range model.GroupByTrait(c.Nodes, listenerNames) {
		deviations = append(deviations, findDeviations(peers, config.RolesKey)...)
	}
	return deviations
}

var digits = regexp.MustCompile(`\d+`)

// numberings are the ways to tell which number distinguishes a node from its peers, such as the 2
// in kafka2:9092. A numbering returns "" if the node has no such number.
var numberings = []func(*model.Node) string{
	func(*model.Node) string { return "" }, // for the values that are equal on all peers
	func(n *model.Node) string { return n.KnownText(n.IDKey()) },
	func(n *model.Node) string { return lastNumber(n.Source.Path) },
	func(n *model.Node) string { return lastNumber(strings.Join(n.Hosts(), ",")) },
}

func lastNumber(s string) string {
	numbers := digits.FindAllString(s, -1)
	if len(numbers) == 0 {
		return ""
	}
	return numbers[len(numbers)-1]
}

// numberMark stands for the node's own number in the pattern of a value.
const numberMark = "\x00"

// findDeviations returns the values of key that break a pattern which most of peers follow.
func findDeviations(peers []*model.Node, key string) []deviation {
	var deviations []deviation
	for _, numberOf := range numberings {
		patternOf := func(n *model.Node) string {
			own := numberOf(n)
			return digits.ReplaceAllStringFunc(n.WrittenValue(key), func(number string) string {
				if number == own {
					return numberMark
				}
				return number
			})
		}

		usual, hasMajority := sliceutil.Find(model.GroupByTrait(peers, patternOf), func(group []*model.Node) bool {
			return 2*len(group) > len(peers)
		})
		if !hasMajority || len(usual) == len(peers) {
			continue
		}

		pattern := patternOf(usual[0])
		odd := sliceutil.Filter(peers, func(n *model.Node) bool {
			canFollow := numberOf(n) != "" || !strings.Contains(pattern, numberMark)
			return canFollow && patternOf(n) != pattern
		})
		for _, nodes := range sliceutil.GroupBy(odd, func(n *model.Node) string { return n.WrittenValue(key) }) {
			d := deviation{key: key, nodes: nodes, peer: usual[0]}
			for _, n := range nodes {
				d.expected = append(d.expected, strings.ReplaceAll(pattern, numberMark, numberOf(n)))
			}
			if d.expected[0] != nodes[0].WrittenValue(key) && !slices.ContainsFunc(deviations, d.equals) {
				deviations = append(deviations, d)
			}
		}
	}
	return deviations
}

func (d deviation) equals(other deviation) bool {
	return d.key == other.key && slices.Equal(d.nodes, other.nodes) && slices.Equal(d.expected, other.expected)
}

// onlyAddsEntries reports whether the value is a list with all entries of the peers, and more.
func (d deviation) onlyAddsEntries() bool {
	entries := java.List(d.nodes[0].WrittenValue(d.key), ",")
	isMissing := func(entry string) bool { return !slices.Contains(entries, entry) }
	return !slices.ContainsFunc(java.List(d.expected[0], ","), isMissing)
}
