package validate

import (
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/config"
)

// This file has the steps of [separate] that divide ZooKeeper brokers into clusters. Each
// step returns all nodes as one group if it finds no reason to divide them.

const defaultZooKeeperPort = 2181

// ensemble returns the [ZooKeeperServers] of a node, or nil if zookeeper.connect is not set or
// not known.
func (n *node) ensemble() []string {
	connect, _ := n.ExplicitValue(zookeeperKey)
	if connect == "" || n.isUnknown(zookeeperKey) {
		return nil
	}
	return ZooKeeperServers(intendedValue(connect))
}

// ZooKeeperServers returns the distinct servers in a value of zookeeper.connect, sorted and in a
// comparable form. Each has its port and the chroot, as in "zk1:2181/kafka".
func ZooKeeperServers(connect string) []string {
	servers, chroot, _ := strings.Cut(connect, "/")
	var addresses []string
	for server := range strings.SplitSeq(servers, ",") {
		if strings.TrimSpace(server) == "" {
			continue
		}
		address, hasPort := parseHostPort(server)
		if !hasPort {
			address = config.HostPort{Host: canonicalHost(strings.TrimSpace(server)), Port: defaultZooKeeperPort}
		}
		addresses = append(addresses, address.String()+"/"+strings.Trim(chroot, "/ "))
	}
	return sortedSet(addresses)
}

// splitByEnsemble makes a cluster of the ZooKeeper brokers of each ensemble and chroot. A broker
// stays with the KRaft nodes if they migrate its ensemble, or if they expect it to be a voter.
func splitByEnsemble(nodes []*node) [][]*node {
	migratedServers := map[string]bool{}
	for _, n := range sliceutil.Filter(nodes, isMigrating) {
		for _, server := range n.ensemble() {
			migratedServers[server] = true
		}
	}

	missingVoters := missingVoterIDs(nodes)
	staysWithKRaft := func(n *node) bool {
		if !n.usesOnlyZooKeeper() {
			return true
		}

		isMigrated := slices.ContainsFunc(n.ensemble(), func(server string) bool { return migratedServers[server] })
		isExpectedVoter := n.hasID && missingVoters[n.id]
		return isMigrated || isExpectedVoter
	}

	groups := groupByEnsemble(sliceutil.Reject(nodes, staysWithKRaft))
	return append(groups, sliceutil.Filter(nodes, staysWithKRaft))
}

// usesOnlyZooKeeper reports whether the node has known ZooKeeper servers, and certainly has
// neither KRaft roles nor a controller quorum.
func (n *node) usesOnlyZooKeeper() bool {
	mayHaveRoles := n.kraft || n.isUnknown(rolesKey)
	hasQuorum := n.IsSet(votersKey) || n.IsSet(bootstrapKey)
	return !mayHaveRoles && !hasQuorum && n.ensemble() != nil
}

// missingVoterIDs returns the IDs that KRaft nodes list as voters, but that no controller has.
func missingVoterIDs(nodes []*node) map[int32]bool {
	controllers := countIDs(sliceutil.Filter(nodes, isController))

	missing := map[int32]bool{}
	for _, n := range nodes {
		for _, voter := range n.voters {
			if n.kraft && controllers[voter.ID] == 0 {
				missing[voter.ID] = true
			}
		}
	}
	return missing
}

// groupByEnsemble groups the brokers that use the same ZooKeeper ensemble. Brokers may list
// different servers of one ensemble, so one common server is enough.
func groupByEnsemble(brokers []*node) [][]*node {
	var groups [][]*node
	groupOf := map[string]int{} // the index in groups, by server
	for _, broker := range brokers {
		servers := broker.ensemble()

		// Join the earliest group that has one of the servers, or else start a new one.
		index := len(groups)
		for _, server := range servers {
			if existing, ok := groupOf[server]; ok {
				index = min(index, existing)
			}
		}
		if index == len(groups) {
			groups = append(groups, nil)
		}

		groups[index] = append(groups[index], broker)
		for _, server := range servers {
			groupOf[server] = index
		}
	}
	return groups
}

// splitRepeatedBrokers separates directories that define the same ZooKeeper broker, with the same
// ID and address. Examples and tests often reuse host names such as "kafka" and "zookeeper".
func splitRepeatedBrokers(nodes []*node) [][]*node {
	for _, n := range nodes {
		isZooKeeperBroker := !n.kraft && n.ensemble() != nil
		if !isZooKeeperBroker || !n.isPropertiesFile() {
			return [][]*node{nodes}
		}
	}

	dirOf := func(n *node) string { return path.Dir(n.src.Path) }
	idAndHosts := func(n *node) string { return fmt.Sprint(n.id, n.hosts()) }
	for _, copies := range sliceutil.GroupBy(nodes, idAndHosts) {
		// Brokers without a host name can be recognized only by their ports.
		hasHostName := len(copies[0].hosts()) > 0
		distinctPortSets := len(sliceutil.GroupBy(copies, portsOf))
		hasSameAddress := hasHostName || distinctPortSets < len(copies)

		spansDirectories := len(sliceutil.GroupBy(copies, dirOf)) > 1
		if hasSameAddress && spansDirectories {
			return sliceutil.GroupBy(nodes, dirOf)
		}
	}
	return [][]*node{nodes}
}

// portsOf returns the listener ports of a node as a [trait].
func portsOf(n *node) string {
	return asSet(sliceutil.Map(n.listeners, func(e config.Endpoint) string { return strconv.Itoa(e.Port) }))
}
