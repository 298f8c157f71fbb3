package group

import (
	"fmt"
	"path"
	"slices"
	"strconv"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/validate/model"
)

// This file has the steps of [separate] that divide ZooKeeper brokers into clusters. Each
// step returns all nodes as one group if it finds no reason to divide them.

// Ensemble returns the [model.ZooKeeperServers] of a node, or nil if zookeeper.connect is not set or
// not known.
func Ensemble(n *model.Node) []string {
	connect, _ := n.ExplicitValue(config.ZooKeeperKey)
	if connect == "" || n.IsUnknown(config.ZooKeeperKey) {
		return nil
	}
	return model.ZooKeeperServers(model.IntendedValue(connect))
}

// splitByEnsemble makes a cluster of the ZooKeeper brokers of each ensemble and chroot. A broker
// stays with the KRaft nodes if they migrate its ensemble, or if they expect it to be a voter.
func splitByEnsemble(nodes []*model.Node) [][]*model.Node {
	migratedServers := map[string]bool{}
	for _, n := range sliceutil.Filter(nodes, model.IsMigrating) {
		for _, server := range Ensemble(n) {
			migratedServers[server] = true
		}
	}

	missingVoters := missingVoterIDs(nodes)
	staysWithKRaft := func(n *model.Node) bool {
		if !usesOnlyZooKeeper(n) {
			return true
		}

		isMigrated := slices.ContainsFunc(Ensemble(n), func(server string) bool { return migratedServers[server] })
		isExpectedVoter := n.HasID && missingVoters[n.ID]
		return isMigrated || isExpectedVoter
	}

	groups := groupByEnsemble(sliceutil.Reject(nodes, staysWithKRaft))
	return append(groups, sliceutil.Filter(nodes, staysWithKRaft))
}

// usesOnlyZooKeeper reports whether the node has known ZooKeeper servers, and certainly has
// neither KRaft roles nor a controller quorum.
func usesOnlyZooKeeper(n *model.Node) bool {
	mayHaveRoles := n.KRaft || n.IsUnknown(config.RolesKey)
	hasQuorum := n.IsSet(config.VotersKey) || n.IsSet(config.BootstrapKey)
	return !mayHaveRoles && !hasQuorum && Ensemble(n) != nil
}

// missingVoterIDs returns the IDs that KRaft nodes list as voters, but that no controller has.
func missingVoterIDs(nodes []*model.Node) map[int32]bool {
	controllers := model.CountIDs(sliceutil.Filter(nodes, model.HasControllerRole))

	missing := map[int32]bool{}
	for _, n := range nodes {
		for _, voter := range n.ValidVoters {
			if n.KRaft && controllers[voter.ID] == 0 {
				missing[voter.ID] = true
			}
		}
	}
	return missing
}

// groupByEnsemble groups the brokers that use the same ZooKeeper ensemble. Brokers may list
// different servers of one ensemble, so one common server is enough.
func groupByEnsemble(brokers []*model.Node) [][]*model.Node {
	var groups [][]*model.Node
	groupOf := map[string]int{} // the index in groups, by server
	for _, broker := range brokers {
		servers := Ensemble(broker)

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
func splitRepeatedBrokers(nodes []*model.Node) [][]*model.Node {
	for _, n := range nodes {
		isZooKeeperBroker := !n.KRaft && Ensemble(n) != nil
		if !isZooKeeperBroker || !n.IsPropertiesFile() {
			return [][]*model.Node{nodes}
		}
	}

	dirOf := func(n *model.Node) string { return path.Dir(n.Source.Path) }
	idAndHosts := func(n *model.Node) string { return fmt.Sprint(n.ID, n.Hosts()) }
	for _, copies := range sliceutil.GroupBy(nodes, idAndHosts) {
		// Brokers without a host name can be recognized only by their ports.
		hasHostName := len(copies[0].Hosts()) > 0
		distinctPortSets := len(sliceutil.GroupBy(copies, portsOf))
		hasSameAddress := hasHostName || distinctPortSets < len(copies)

		spansDirectories := len(sliceutil.GroupBy(copies, dirOf)) > 1
		if hasSameAddress && spansDirectories {
			return sliceutil.GroupBy(nodes, dirOf)
		}
	}
	return [][]*model.Node{nodes}
}

// portsOf returns the listener ports of a node as a [model.Trait].
func portsOf(n *model.Node) string {
	return model.AsSet(sliceutil.Map(n.ValidListeners, func(e config.Endpoint) string { return strconv.Itoa(e.Port) }))
}
