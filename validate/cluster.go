package validate

import (
	"cmp"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// cluster is the nodes that belong together, with what several rules ask about them.
type cluster struct {
	name      string
	why       string // says why the nodes were taken together
	release   release.Release
	profile   Profile
	partial   bool   // there may be nodes nobody showed us
	clusterID string // the ID every node should have; empty when nobody gave one
	// nodes are in the order of their paths; controllers and brokers are those of a role, ZooKeeper brokers that migrate included.
	nodes, controllers, brokers []*node
	metas                       []*metaFile      // the meta.properties of the nodes in the order of their paths
	neighbours                  map[string]*node // the nodes of other clusters by host, as far as they have properties files
	named                       bool             // a node mentions the name of a machine
	development                 bool             // all hosts any node mentions are loopback: all nodes run on one machine
	ids                         map[int32]*node  // the nodes by ID, the first of each
	quorum                      *node            // the first node with the voters most files have, of several those of most controllers; nil without voters
}

// survey finds out what rules ask about the nodes.
func (c *cluster) survey(opts Options) {
	nodes := c.nodes
	c.release, c.profile, c.clusterID, c.ids = nodes[0].Release, opts.Profile, opts.ClusterID, map[int32]*node{}
	c.controllers, c.brokers = only(nodes, isController), only(nodes, (*node).serves)
	c.quorum = reference(nodes, voterMap, isController)
	var hosts []string
	hidden, leftOut := false, false
	for _, n := range nodes {
		c.release = min(c.release, n.Release)
		if n.hasID {
			c.ids[n.id] = cmp.Or(c.ids[n.id], n)
		}
		c.metas = append(c.metas, n.metas...)
		for _, e := range slices.Concat(n.listeners, n.advertised) {
			hosts = append(hosts, e.Host)
		}
		n.quorumAddresses(func(_ string, at config.HostPort) { hosts = append(hosts, at.Host) })
		hidden = hidden || slices.ContainsFunc([]string{listenersKey, advertisedKey, votersKey, bootstrapKey}, n.unknown)
		leftOut = leftOut || n.src.Deployment != nil && n.src.Deployment.LeftOut
	}
	slices.SortFunc(c.metas, func(a, b *metaFile) int { return cmp.Compare(a.Path, b.Path) })
	c.named = slices.ContainsFunc(hosts, isNamed)
	c.development = !c.named && !hidden && slices.ContainsFunc(hosts, isLoopback)
	single := len(nodes) == 1
	c.partial = (opts.Partial || leftOut || single && nodes[0].src.Deployment == nil) && !(single && nodes[0].alone(nil))
}

// alone reports whether a node is a whole cluster by itself: it is its own only controller, and none of some others looks for a controller of its ID.
func (n *node) alone(others []*node) bool {
	own := len(n.voters) == 1 && n.hasID && n.voters[0].ID == n.id || len(n.voters) == 0 && len(n.lookedFor()) == 1
	return n.broker && n.controller && own && !slices.ContainsFunc(others, func(other *node) bool {
		_, named := other.voter(n.id)
		return named || len(other.bootstrap) > 0
	})
}

func only[T any](all []T, keep func(T) bool) []T {
	return slices.DeleteFunc(slices.Clone(all), func(one T) bool { return !keep(one) })
}

// groupBy sorts items by what a function says of each, in the order of the first ones.
func groupBy[T any, K comparable](nodes []T, of func(T) K) [][]T {
	var groups [][]T
	at := map[K]int{}
	for _, n := range nodes {
		i, known := at[of(n)]
		if !known {
			i = len(groups)
			at[of(n)], groups = i, append(groups, nil)
		}
		groups[i] = append(groups[i], n)
	}
	return groups
}

// A trait returns the value by which nodes are compared. It is empty for a node of which it is not known, and none for one that has nothing of the kind.
type trait func(*node) string

const none = "(none)"

// asSet returns the trait of a list whose order does not count.
func asSet(list []string) string { return strings.Join(sortedSet(list), ";") }

func sortedSet(list []string) []string { return slices.Compact(slices.Sorted(slices.Values(list))) }

// agreement sorts nodes by a trait; those of which it is not known are left out. The groups are in the order of their first nodes.
func agreement(nodes []*node, of trait) [][]*node {
	return only(groupBy(nodes, of), func(same []*node) bool { return of(same[0]) != "" })
}

// reference returns the first of the nodes that most agree with; of several groups the one with most nodes that are preferred, and then the first.
// It is nil where the trait is known of no node.
func reference(nodes []*node, of trait, preferred func(*node) bool) *node {
	groups := agreement(nodes, of)
	if len(groups) == 0 {
		return nil
	}
	return slices.MaxFunc(groups, func(a, b []*node) int {
		if d := cmp.Compare(len(a), len(b)); d != 0 || preferred == nil {
			return d
		}
		return cmp.Compare(len(only(a, preferred)), len(only(b, preferred)))
	})[0]
}

// deviating calls say for each node that differs from the reference among some, in the order of paths.
func deviating(nodes, among []*node, of trait, prefer func(*node) bool, say func(n, ref *node)) {
	ref := reference(among, of, prefer)
	if ref == nil {
		return
	}
	most := of(ref)
	for _, n := range nodes {
		if value := of(n); value != "" && value != most {
			say(n, ref)
		}
	}
}

// differ returns a rule that reports the nodes whose value of a key is not what most have.
func differ(of trait, key, message string) func(c *cluster, r *Rule) {
	return func(c *cluster, r *Rule) {
		deviating(c.nodes, c.nodes, of, nil, func(n, ref *node) {
			r.at(n, key, "%s", message).see(ref, key,
				"one of the other nodes, for comparison")
		})
	}
}

// presenceDiffers returns a rule about what may be there or not, such as "an authorizer".
func presenceDiffers(of trait, keys ...string) func(c *cluster, r *Rule) {
	has := func(n *node) bool { return of(n) != none }

	return func(c *cluster, r *Rule) {
		nodes := only(c.nodes, func(n *node) bool { return n.kraft || n.zkBroker })
		deviating(nodes, nodes, of, has, func(n, ref *node) {
			message := "%s differs from other nodes"
			if !has(n) {
				message = "%s is not set on this node but is set on other nodes"
			} else if !has(ref) {
				message = "%s is set on this node but not on other nodes"
			}
			r.at(n, n.given(keys...), message, n.given(keys...)).
				see(ref, ref.given(keys...), "one of the other nodes, for comparison")
		})
	}
}
