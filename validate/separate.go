package validate

import (
	"path"
	"slices"
	"strings"
	"unicode"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/config"
)

// This file recognizes nodes that are stored together but never run in one cluster.
// Comparing such nodes would report duplicate IDs and different voters that do not exist.

// separate divides nodes into clusters. Each step divides the groups of the step before. A
// step receives at least two nodes, and returns them as one group if it finds no reason to
// divide them. Empty groups are dropped.
func separate(nodes []*node) [][]*node {
	groups := [][]*node{nodes}
	steps := []func([]*node) [][]*node{
		splitOffSamples, splitByEnsemble, splitByVariant, splitByDirectory, splitRepeatedBrokers,
		splitOffSingleNodes, splitByQuorum,
	}

	for _, step := range steps {
		var next [][]*node
		for _, group := range groups {
			if len(group) < 2 {
				next = append(next, group)
			} else {
				next = append(next, step(group)...)
			}
		}
		groups = sliceutil.Filter(next, func(group []*node) bool { return len(group) > 0 })
	}
	return groups
}

// possibleBroker returns a broker that [separate] has placed in another cluster by a guess, or nil.
// That broker could join this cluster with its ID, and its own group is either incomplete or could
// join as a whole. A template that makes each node its own only voter has that effect.
func (c *cluster) possibleBroker() *node {
	isTaken := func(n *node) bool { return n.hasID && c.ids[n.id] != nil }
	couldJoin := func(n *node) bool { return n.servesClients() && n.hasID && !isTaken(n) && !n.isSample() }

	for _, group := range c.separated {
		broker, found := sliceutil.Find(group, couldJoin)
		if found && (!slices.ContainsFunc(group, isTaken) || !hasAllVoters(group)) {
			return broker
		}
	}
	return nil
}

// sampleLogDirs maps the name of each sample file in a Kafka distribution to its log.dirs.
var sampleLogDirs = map[string]string{
	"broker.properties":          "/tmp/kraft-broker-logs",
	"controller.properties":      "/tmp/kraft-controller-logs",
	"server.properties":          "/tmp/kraft-combined-logs",
	"reconfig-server.properties": "/tmp/kraft-combined-logs",
}

// isSample reports whether the node is one of Kafka's sample files with its original log
// directory and quorum.
func (n *node) isSample() bool {
	dir, isSampleName := sampleLogDirs[path.Base(n.src.Path)]
	return isSampleName && n.text(logDirsKey) == dir && n.usesSampleQuorum()
}

// isUnusedSample reports whether the node is one of Kafka's sample files, and shows no sign of use:
// it keeps the original log directory, that directory is not formatted, and it names no other host.
func (n *node) isUnusedSample() bool {
	if n.isBeingFormatted || len(n.metas) > 0 {
		return false
	}

	// Up to Kafka 3.9, config/server.properties is a ZooKeeper broker without listeners.
	isZooKeeperSample := path.Base(n.src.Path) == "server.properties" && n.text(logDirsKey) == "/tmp/kafka-logs" &&
		n.writtenValue(zookeeperKey) == "localhost:2181" && !n.IsSet(listenersKey)
	isKRaftSample := n.isSample() && (n.hasAdvertised || !n.broker)

	hosts, allKnown := mentionedHosts([]*node{n})
	return (isKRaftSample || isZooKeeperSample) && allKnown && !slices.ContainsFunc(hosts, isNamed)
}

// usesSampleQuorum reports whether the node's only controller is that of Kafka's sample files.
func (n *node) usesSampleQuorum() bool {
	return slices.Equal(n.knownControllers(), []string{"localhost:9093"})
}

// splitOffSamples separates Kafka's unedited sample files from nodes that use another quorum.
func splitOffSamples(nodes []*node) [][]*node {
	edited := sliceutil.Reject(nodes, (*node).isSample)
	if slices.ContainsFunc(edited, (*node).usesSampleQuorum) {
		return [][]*node{nodes} // an edited node may run together with the samples
	}

	// A combined sample is an alternative to the controller and the broker in its directory.
	samples := sliceutil.GroupBy(sliceutil.Filter(nodes, (*node).isSample), func(n *node) string {
		if n.isCombined() {
			return n.src.Path
		}
		return path.Dir(n.src.Path)
	})
	return append(samples, edited)
}

// variantWords are words in a path that mark an environment, a security setup or a spare copy.
var variantWords = strings.Fields(`
	dev development test testing qa uat sit stage staging stg preprod prod production prd sandbox local docker ci
	plain plaintext ssl tls mtls sasl scram kerberos oauth secure insecure windows linux
	sample example template default orig original old new bak backup copy`)

// variant returns the words in the path of a properties file that mark it as a variant.
func (n *node) variant() string {
	if !n.isPropertiesFile() {
		return ""
	}

	words := strings.FieldsFunc(strings.ToLower(n.src.Path), func(c rune) bool { return !unicode.IsLetter(c) })
	return strings.Join(sliceutil.Filter(words, func(word string) bool {
		return slices.Contains(variantWords, word)
	}), " ")
}

// splitByVariant separates files such as server-dev.properties and server-prod.properties if
// they define the same node: the same ID with the same roles.
func splitByVariant(nodes []*node) [][]*node {
	type identity struct {
		id    int32
		roles config.Roles
	}

	variantOf := map[identity]string{}
	for _, n := range sliceutil.Filter(nodes, func(n *node) bool { return n.hasID }) {
		key := identity{id: n.id, roles: n.roles()}
		variant := n.variant()
		if other, isTaken := variantOf[key]; isTaken && other != variant {
			return sliceutil.GroupBy(nodes, (*node).variant)
		}
		variantOf[key] = variant
	}
	return [][]*node{nodes}
}

// splitByDirectory separates directories that each hold a complete cluster with the same IDs.
func splitByDirectory(nodes []*node) [][]*node {
	if !nodes[0].isPropertiesFile() {
		return [][]*node{nodes}
	}

	// Group the nodes by the first directory below their common one.
	root := commonDir(nodes)
	groups := sliceutil.GroupBy(nodes, func(n *node) string {
		relative := strings.TrimPrefix(n.src.Path, root+"/")
		relative = strings.TrimPrefix(relative, "/") // in case root is "/"
		if dir, _, isBelow := strings.Cut(relative, "/"); isBelow {
			return dir
		}
		return "" // the file is directly in root
	})

	sumOfIDCounts := 0
	for _, group := range groups {
		if !looksLikeWholeCluster(group) {
			return [][]*node{nodes}
		}
		sumOfIDCounts += len(countIDs(group))
	}

	// The sum counts an ID more than once if several directories use it.
	if sumOfIDCounts > len(countIDs(nodes)) {
		return groups
	}
	return [][]*node{nodes}
}

// looksLikeWholeCluster reports whether nodes have several IDs, and either all use ZooKeeper
// or include every voter and a broker.
func looksLikeWholeCluster(nodes []*node) bool {
	if len(countIDs(nodes)) < 2 {
		return false
	}

	allUseZooKeeper := !slices.ContainsFunc(nodes, func(n *node) bool { return n.ensemble() == nil })
	return allUseZooKeeper || !lacksNodes(nodes)
}

// isOwnQuorum reports whether n is a combined node whose only controller is the node itself.
// Unlike [node.isStandalone], it also compares the address of that controller with the
// node's own controller listener.
func (n *node) isOwnQuorum() bool {
	if !n.isCombined() || !n.hasID {
		return false
	}

	var addresses []config.HostPort
	n.forEachQuorumAddress(func(_ string, address config.HostPort) { addresses = append(addresses, address) })
	if len(addresses) != 1 {
		return false
	}

	controller := addresses[0]
	listener, hasListener := findEndpoint(n.listeners, n.controllerName())
	if !hasListener || controller.Port != listener.Port {
		return false
	}

	ownHosts := n.hosts()
	isOwnHost := isLoopback(controller.Host) || slices.Contains(ownHosts, controller.Host)
	if len(n.voters) == 0 {
		return isOwnHost // a bootstrap server has no ID to compare
	}
	if n.voters[0].ID != n.id {
		return false
	}

	mayRunOnAnyHost := len(ownHosts) == 0 && n.isPropertiesFile()
	return isOwnHost || mayRunOnAnyHost
}

// splitOffSingleNodes makes a separate cluster of each node that is its own quorum, unless
// another node may use it as a controller.
func splitOffSingleNodes(nodes []*node) [][]*node {
	// Replicas of one container share the place of their definition.
	definedAt := map[finding.Place]int{}
	for _, n := range nodes {
		if lines := n.src.Container.Lines; lines != nil {
			definedAt[lines[0]]++
		}
	}

	// Replicas, pods, processes on the host's network and formatted nodes are known
	// to run together, so they are compared even if each one is its own quorum.
	isSingle := func(n *node) bool {
		container := &n.src.Container
		if container.InPod || container.Network.Host {
			return false
		}

		isFormatted := clusterIDOf([]*node{n}) != ""
		isReplica := n.src.isGenerated() && definedAt[container.Lines[0]] > 1
		return !isFormatted && !isReplica && n.isOwnQuorum()
	}

	others := sliceutil.Reject(nodes, isSingle)

	var groups [][]*node
	for _, single := range sliceutil.Filter(nodes, isSingle) {
		if mayBeControllerOf(single, others) {
			others = append(others, single)
		} else {
			groups = append(groups, []*node{single})
		}
	}

	slices.SortFunc(others, byPath)
	return append(groups, others)
}

// mayBeControllerOf reports whether one of others may use single as its controller. single
// must be its own quorum.
func mayBeControllerOf(single *node, others []*node) bool {
	quorum := quorumOf(single)
	if slices.ContainsFunc(others, func(other *node) bool { return quorumOf(other) == quorum }) {
		return true
	}

	// Another controller with the same ID can take the place of the single node.
	isReplacement := func(other *node) bool { return other.controller && other.hasID && other.id == single.id }
	if slices.ContainsFunc(others, isReplacement) {
		return false
	}

	address := single.knownControllers()[0] // a node that is its own quorum lists itself
	return slices.ContainsFunc(others, func(other *node) bool {
		_, listsID := other.voter(single.id)
		hasUnknownQuorum := quorumOf(other) == ""
		return listsID || hasUnknownQuorum || slices.Contains(other.knownControllers(), address)
	})
}
