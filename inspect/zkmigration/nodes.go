package zkmigration

import (
	"cmp"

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

	// Runs is the mode that the node reports, or else that of its last registration. It may be empty.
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

// ListNodes returns all known nodes. The nodes without an ID come first, and the others are
// sorted by ID, except that dedicated controllers come last.
func (s *State) ListNodes() []Node {
	nodes := nodesWithoutID(s.Input.Configs)
	byID := s.nodesWithID()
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
		if !c.HasID() && !c.IsReported {
			node := Node{ID: c.ID}
			node.addConfig(c)
			nodes = append(nodes, node)
		}
	}
	return nodes
}

// nodesWithID merges the registrations, voters, configurations and directories by node ID.
func (s *State) nodesWithID() nodeSet {
	nodes := s.nodesInLog()
	for _, id := range s.Voters {
		node := nodes.getOrAdd(id)
		node.Voter = true
		node.Controller = true
	}
	for _, c := range s.Input.Configs {
		if c.HasID() {
			nodes.getOrAdd(c.ID).addConfig(c)
		}
	}
	for _, broker := range s.Input.Brokers {
		node := nodes.getOrAdd(broker.ID)
		node.Broker = true
		node.Runs = cmp.Or(broker.Mode, node.Runs)
		if broker.Config != nil {
			node.addConfig(broker.Config) // the settings may lack the ID
		}
	}
	for _, dir := range s.Directories {
		if !dir.Properties.NoNodeID {
			node := nodes.getOrAdd(dir.Properties.NodeID)
			node.MetaVersion = new(dir.Properties.Version)
			node.Broker = node.Broker || dir.Properties.IsFromZooKeeper()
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

// nodesInLog returns the nodes that are registered at the end of the metadata log.
func (h *History) nodesInLog() nodeSet {
	nodes := nodeSet{}
	for id, controller := range h.Image.Controllers {
		node := nodes.getOrAdd(id)
		node.Controller = true
		node.Ready = new(controller.MigrationReady)
		node.Registered = h.ControllerRegistrations[id]
		node.Runs = KRaft
		if controller.MigrationReady {
			node.Runs = KRaftMigrating
		}
	}

	// A node with both roles is described by its broker registration.
	for id, broker := range h.Image.Brokers {
		node := nodes.getOrAdd(id)
		node.Broker = true
		node.Fenced = broker.Fenced
		node.Registered = h.BrokerRegistrations[id]
		node.Runs = KRaft
		if broker.MigratingZK {
			node.Runs = ZooKeeperMigrating
		}
	}
	return nodes
}

// ZooKeeperBrokers returns the sorted IDs of the brokers registered in ZooKeeper mode.
func (h *History) ZooKeeperBrokers() []int32 {
	return sliceutil.Filter(sliceutil.SortedKeys(h.Image.Brokers), h.RunsOnZooKeeper)
}

// KRaftBrokers returns the sorted IDs of the brokers registered in KRaft mode.
func (h *History) KRaftBrokers() []int32 {
	return sliceutil.Reject(sliceutil.SortedKeys(h.Image.Brokers), h.RunsOnZooKeeper)
}

// RunsOnZooKeeper reports whether the broker is registered in ZooKeeper mode.
func (h *History) RunsOnZooKeeper(id int32) bool {
	return h.IsRegistered(id) && h.Image.Brokers[id].MigratingZK
}

// IsRegistered reports whether the broker is registered in any mode.
func (h *History) IsRegistered(id int32) bool {
	return h.Image.Brokers[id] != nil
}

// unknownNodeID is the ID of a node whose meta.properties has none.
const unknownNodeID = -1

// NodeIDOf returns the node ID in the meta.properties of dir, or -1 if it has none.
func NodeIDOf(dir metaprops.Directory) int32 {
	if dir.Properties.NoNodeID {
		return unknownNodeID
	}
	return dir.Properties.NodeID
}
