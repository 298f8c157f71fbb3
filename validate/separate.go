package validate

import (
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
)

// This file recognizes nodes that are stored together but never run in one cluster.
// Comparing such nodes would report duplicate IDs and different voters that do not exist.

// separate divides nodes into clusters. Each step divides the groups of the step before.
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

// sampleLogDirs are the log directories in the KRaft files that Kafka is shipped with.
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
	return isSampleName && n.text(logDirsKey) == dir && slices.Equal(n.knownControllers(), []string{"localhost:9093"})
}

// splitOffSamples separates Kafka's unedited sample files from nodes that use another quorum.
func splitOffSamples(nodes []*node) [][]*node {
	edited := sliceutil.Filter(nodes, func(n *node) bool { return !n.isSample() })
	usesSampleQuorum := func(n *node) bool { return slices.Equal(n.knownControllers(), []string{"localhost:9093"}) }
	if slices.ContainsFunc(edited, usesSampleQuorum) {
		return [][]*node{nodes}
	}

	// A combined sample is an alternative to the controller and the broker in its directory.
	samples := sliceutil.GroupBy(sliceutil.Filter(nodes, (*node).isSample), func(n *node) string {
		if n.broker && n.controller {
			return n.src.Path
		}
		return path.Dir(n.src.Path)
	})
	return append(samples, edited)
}

const defaultZooKeeperPort = 2181

// ensemble returns the ZooKeeper servers of a node, each followed by the chroot.
// It returns nil if zookeeper.connect is not set or not known.
func (n *node) ensemble() []string {
	connect, _ := n.ExplicitValue(zookeeperKey)
	if connect == "" || n.isUnknown(zookeeperKey) {
		return nil
	}

	servers, chroot, _ := strings.Cut(intendedValue(connect), "/")
	var all []string
	for server := range strings.SplitSeq(servers, ",") {
		at, hasPort := parseHostPort(server)
		if !hasPort {
			at = config.HostPort{Host: canonicalHost(strings.TrimSpace(server)), Port: defaultZooKeeperPort}
		}
		all = append(all, at.String()+"/"+strings.Trim(chroot, "/ "))
	}
	return all
}

// splitByEnsemble makes a cluster of the ZooKeeper brokers of each ensemble and chroot. A broker
// stays with the KRaft nodes if they migrate its ensemble, or if they expect it to be a voter.
func splitByEnsemble(nodes []*node) [][]*node {
	migrated := map[string]bool{}
	missingVoters := map[int32]bool{}
	controllers := countIDs(sliceutil.Filter(nodes, isController))
	for _, n := range nodes {
		for _, server := range n.ensemble() {
			migrated[server] = migrated[server] || n.migrating
		}
		for _, voter := range n.voters {
			isMissing := n.kraft && controllers[voter.ID] == 0
			missingVoters[voter.ID] = missingVoters[voter.ID] || isMissing
		}
	}

	var rest []*node
	var groups [][]*node
	groupOf := map[string]int{}
	for _, n := range nodes {
		servers := n.ensemble()
		meantForKRaft := n.kraft || n.isUnknown(rolesKey) || n.IsSet(votersKey) || n.IsSet(bootstrapKey) ||
			n.hasID && missingVoters[n.id]
		isMigrated := slices.ContainsFunc(servers, func(server string) bool { return migrated[server] })
		if servers == nil || meantForKRaft || isMigrated {
			rest = append(rest, n)
			continue
		}

		// Brokers may list different servers of one ensemble, so one common server is enough.
		group := len(groups)
		for _, server := range servers {
			if known, ok := groupOf[server]; ok {
				group = min(group, known)
			}
		}
		if group == len(groups) {
			groups = append(groups, nil)
		}
		groups[group] = append(groups[group], n)
		for _, server := range servers {
			groupOf[server] = group
		}
	}
	return append(groups, rest)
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
		id                 int32
		broker, controller bool
	}

	variantOf := map[identity]string{}
	for _, n := range sliceutil.Filter(nodes, func(n *node) bool { return n.hasID }) {
		key := identity{id: n.id, broker: n.broker, controller: n.controller}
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

	root := commonDir(nodes)
	groups := sliceutil.GroupBy(nodes, func(n *node) string {
		relative := strings.TrimPrefix(strings.TrimPrefix(n.src.Path, root+"/"), "/")
		if dir, _, isBelow := strings.Cut(relative, "/"); isBelow {
			return dir
		}
		return ""
	})

	complete := 0
	ids := 0 // the sum over the complete directories; it exceeds the total if they share IDs
	for _, group := range groups {
		usesZooKeeper := !slices.ContainsFunc(group, func(n *node) bool { return n.ensemble() == nil })
		if count := len(countIDs(group)); count > 1 && (usesZooKeeper || !lacksNodes(group)) {
			complete++
			ids += count
		}
	}

	if complete < len(groups) || ids <= len(countIDs(nodes)) {
		return [][]*node{nodes}
	}
	return groups
}

// isOwnQuorum reports whether a node is a broker whose only controller is the node itself.
func (n *node) isOwnQuorum() bool {
	var quorum []config.HostPort
	n.forEachQuorumAddress(func(_ string, at config.HostPort) { quorum = append(quorum, at) })
	own, listens := findEndpoint(n.listeners, n.controllerName())
	isCombined := n.broker && n.controller && n.hasID
	if !isCombined || !listens || len(quorum) != 1 || quorum[0].Port != own.Port {
		return false
	}

	host := quorum[0].Host
	hosts := n.hosts()
	isOwnHost := isLoopback(host) || slices.Contains(hosts, host)
	if len(n.voters) == 0 {
		return isOwnHost
	}
	mayRunOnAnyHost := len(hosts) == 0 && n.isPropertiesFile()
	return n.voters[0].ID == n.id && (isOwnHost || mayRunOnAnyHost)
}

// splitOffSingleNodes makes a cluster of each complete single node that no other node needs.
func splitOffSingleNodes(nodes []*node) [][]*node {
	definedAt := map[finding.Place]int{}
	for _, n := range nodes {
		if lines := n.src.Container.Lines; lines != nil {
			definedAt[lines[0]]++
		}
	}

	// Replicas, pods, processes on the host's network and formatted nodes are known
	// to run together, so they are compared even if each one is its own quorum.
	isSingle := func(n *node) bool {
		runsWithOthers := n.src.Container.InPod || n.src.Container.Network.Host || clusterIDOf([]*node{n}) != ""
		isReplica := n.src.Container.Lines != nil && definedAt[n.src.Container.Lines[0]] > 1
		return !runsWithOthers && !isReplica && n.isOwnQuorum()
	}

	rest := sliceutil.Filter(nodes, func(n *node) bool { return !isSingle(n) })

	var groups [][]*node
	for _, single := range sliceutil.Filter(nodes, isSingle) {
		if isNeeded(single, rest) {
			rest = append(rest, single)
		} else {
			groups = append(groups, []*node{single})
		}
	}

	slices.SortFunc(rest, byPath)
	return append(groups, rest)
}

// isNeeded reports whether one of the other nodes may depend on a single node as its controller.
func isNeeded(single *node, others []*node) bool {
	address := single.knownControllers()[0]
	hasTwin := false // another controller can take the place of the single node
	for _, other := range others {
		if other.controller && other.hasID && other.id == single.id {
			hasTwin = hasTwin || quorumOf(other) != quorumOf(single)
		}
	}

	return slices.ContainsFunc(others, func(other *node) bool {
		if quorumOf(other) == quorumOf(single) {
			return true
		}
		_, namesID := other.voter(single.id)
		return !hasTwin && (namesID || quorumOf(other) == "" || slices.Contains(other.knownControllers(), address))
	})
}

// splitRepeatedBrokers separates directories that define the same ZooKeeper broker, with the same
// ID and address. Examples and tests often reuse host names such as "kafka" and "zookeeper".
func splitRepeatedBrokers(nodes []*node) [][]*node {
	dirOf := func(n *node) string { return path.Dir(n.src.Path) }
	if slices.ContainsFunc(nodes, func(n *node) bool {
		return n.kraft || n.ensemble() == nil || !n.isPropertiesFile()
	}) {
		return [][]*node{nodes}
	}

	sameBroker := sliceutil.GroupBy(nodes, func(n *node) string { return fmt.Sprint(n.id, n.hosts()) })
	for _, same := range sameBroker {
		hasSameAddress := len(same[0].hosts()) > 0 || len(sliceutil.GroupBy(same, portsOf)) < len(same)
		if hasSameAddress && len(sliceutil.GroupBy(same, dirOf)) > 1 {
			return sliceutil.GroupBy(nodes, dirOf)
		}
	}
	return [][]*node{nodes}
}

// portsOf returns the listener ports of a node as a [trait].
func portsOf(n *node) string {
	return asSet(text.FormatEach(n.listeners, func(e config.Endpoint) string { return strconv.Itoa(e.Port) }))
}
