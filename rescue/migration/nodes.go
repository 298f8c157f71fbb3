package migration

import (
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/metaprops"
)

// Node combines what the metadata log, the configuration file and meta.properties show
// about one node.
type Node struct {
	ID                 int32    `json:"nodeId"` // -1 if the configuration file sets no ID
	Roles              []string `json:"roles"`  // as in process.roles
	Broker, Controller bool     `json:"-"`
	Voter              bool     `json:"voter"` // the node is a voter in the metadata quorum

	// Runs is the mode of the last registration. It is empty if the node never registered.
	Runs Mode `json:"runs,omitempty"`
	// Configured is the mode in the configuration file. It is empty if no file was given.
	Configured Mode `json:"configured,omitempty"`
	// Fenced is set if the broker is fenced at the end of the log.
	Fenced bool `json:"fenced"`
	// Ready is zkMigrationReady in the controller's registration, or nil if there is none.
	Ready *bool `json:"zkMigrationReady,omitempty"`
	// Registered is the position of the last registration, or nil if there is none.
	Registered *Moment `json:"registration,omitempty"`
	// Config is the name of the configuration file.
	Config string `json:"configFile,omitempty"`
	// MetaVersion is the version of meta.properties, which is 0 for a directory that was
	// created in ZooKeeper mode. It is nil if no directory was given.
	MetaVersion *int `json:"metaPropertiesVersion,omitempty"`
}

// nodeSet holds nodes by ID.
type nodeSet map[int32]*Node

// getOrAdd returns the node with the given ID, and adds it first if necessary.
func (s nodeSet) getOrAdd(id int32) *Node {
	if s[id] == nil {
		s[id] = &Node{ID: id}
	}
	return s[id]
}

// listNodes returns all known nodes. The nodes without an ID come first, and the others are
// sorted by ID, except that dedicated controllers come last.
func (f *facts) listNodes() []Node {
	nodes := nodesWithoutID(f.input.Configs)
	byID := f.nodesWithID()
	for _, id := range sliceutil.SortedKeys(byID) {
		nodes = append(nodes, *byID[id])
	}
	for i, node := range nodes {
		nodes[i].Roles = config.Roles{Broker: node.Broker, Controller: node.Controller}.Names()
	}

	controllers := sliceutil.Filter(nodes, isDedicatedController)
	return append(sliceutil.Reject(nodes, isDedicatedController), controllers...)
}

// isDedicatedController reports whether the node is a controller but not a broker.
func isDedicatedController(node Node) bool {
	return node.Controller && !node.Broker
}

// nodesWithoutID returns a separate node for each configuration file that sets no ID. The
// result is never nil, so that the list of nodes is not null in JSON.
func nodesWithoutID(configs []*Config) []Node {
	nodes := []Node{}
	for _, c := range configs {
		if !c.hasID() {
			node := Node{ID: c.ID}
			node.addConfig(c)
			nodes = append(nodes, node)
		}
	}
	return nodes
}

// nodesWithID merges the registrations, voters, configurations and directories by node ID.
func (f *facts) nodesWithID() nodeSet {
	nodes := f.nodesInLog()
	for _, id := range f.voters {
		node := nodes.getOrAdd(id)
		node.Voter = true
		node.Controller = true
	}
	for _, c := range f.input.Configs {
		if c.hasID() {
			nodes.getOrAdd(c.ID).addConfig(c)
		}
	}
	for _, dir := range f.directories {
		if !dir.Properties.NoNodeID {
			nodes.getOrAdd(dir.Properties.NodeID).addDirectory(dir)
		}
	}
	return nodes
}

// addConfig adds what the node's configuration file shows.
func (n *Node) addConfig(c *Config) {
	n.Configured = c.Mode
	n.Config = c.File
	n.Broker = n.Broker || c.Broker
	n.Controller = n.Controller || c.Controller
}

// addDirectory adds what the meta.properties file in one of the node's directories shows.
func (n *Node) addDirectory(dir metaprops.Directory) {
	n.MetaVersion = new(dir.Properties.Version)
	n.Broker = n.Broker || isZooKeeperDirectory(dir)
}

// nodesInLog returns the nodes that are registered at the end of the metadata log.
func (h *logHistory) nodesInLog() nodeSet {
	nodes := nodeSet{}
	for id, controller := range h.img.Controllers {
		node := nodes.getOrAdd(id)
		node.Controller = true
		node.Ready = new(controller.MigrationReady)
		node.Registered = h.controllerRegistrations[id]
		node.Runs = KRaft
		if controller.MigrationReady {
			node.Runs = KRaftMigrating
		}
	}

	// A node with both roles is described by its broker registration.
	for id, broker := range h.img.Brokers {
		node := nodes.getOrAdd(id)
		node.Broker = true
		node.Fenced = broker.Fenced
		node.Registered = h.brokerRegistrations[id]
		node.Runs = KRaft
		if broker.MigratingZK {
			node.Runs = ZooKeeperMigrating
		}
	}
	return nodes
}

// zooKeeperBrokers returns the sorted IDs of the brokers registered in ZooKeeper mode.
func (h *logHistory) zooKeeperBrokers() []int32 {
	return sliceutil.Filter(sliceutil.SortedKeys(h.img.Brokers), h.runsOnZooKeeper)
}

// kraftBrokers returns the sorted IDs of the brokers registered in KRaft mode.
func (h *logHistory) kraftBrokers() []int32 {
	return sliceutil.Reject(sliceutil.SortedKeys(h.img.Brokers), h.runsOnZooKeeper)
}

// runsOnZooKeeper reports whether the broker is registered in ZooKeeper mode.
func (h *logHistory) runsOnZooKeeper(id int32) bool {
	return h.isRegistered(id) && h.img.Brokers[id].MigratingZK
}

// isRegistered reports whether the broker is registered in any mode.
func (h *logHistory) isRegistered(id int32) bool {
	return h.img.Brokers[id] != nil
}

// isZooKeeperDirectory reports whether dir was created by a broker in ZooKeeper mode.
// Such brokers write version 0 of meta.properties, and KRaft nodes write version 1.
func isZooKeeperDirectory(dir metaprops.Directory) bool {
	return dir.Properties.Version == 0
}

// nodeIDOf returns the node ID in the meta.properties of dir, or noNode if it has none.
func nodeIDOf(dir metaprops.Directory) int32 {
	if dir.Properties.NoNodeID {
		return noNode
	}
	return dir.Properties.NodeID
}
