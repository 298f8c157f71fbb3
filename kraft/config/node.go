package config

import (
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// Roles is the value of process.roles. Up to Kafka 3.9, having no role means ZooKeeper mode.
type Roles struct{ Broker, Controller bool }

func parseRoles(names []string) Roles {
	return Roles{Broker: slices.Contains(names, "broker"), Controller: slices.Contains(names, "controller")}
}

// Names returns the roles as they are spelled in process.roles. The result is never nil.
func (r Roles) Names() []string {
	names := []string{}
	if r.Broker {
		names = append(names, "broker")
	}
	if r.Controller {
		names = append(names, "controller")
	}
	return names
}

// noNodeID is the [Node.NodeID] of a node whose ID is missing or unreadable.
const noNodeID = -1

// Node is the configuration of one node, as its Kafka version interprets it. Settings
// without a field are available through [Node.Text], [Node.Int], [Node.Bool] and [Node.List].
type Node struct {
	FromVariables bool // see Options.FromVariables

	File    string          // see Options.File
	Release release.Release // see Options.Release

	// Disk is the file system of the node's machine, with the permissions of the node's
	// user. Code that acts on behalf of the node must not use any other file system.
	Disk FS

	Roles  Roles
	NodeID int32 // node.id or broker.id; -1 if missing or invalid

	LogDirs        []string // log.dirs, or else log.dir, in the order written
	MetadataLogDir string   // metadata.log.dir, or else the first log directory

	// Voters are the entries of controller.quorum.voters in the order written. If an ID
	// appears twice, Kafka uses the last entry.
	Voters           []Voter
	BootstrapServers []string // the host:port entries of controller.quorum.bootstrap.servers

	ControllerListenerNames []string   // controller.listener.names, as written
	Listeners               []Endpoint // all listeners, including controller listeners
	Advertised              []Endpoint // all entries of advertised.listeners, or else Listeners
	AdvertisedListeners     []Endpoint // the part of Advertised that a broker advertises to clients

	// AdvertisedControllerListeners are the endpoints at which other nodes reach this
	// controller, in the order of ControllerListenerNames. Each comes from Advertised, or
	// else from Listeners (KafkaConfig.effectiveAdvertisedControllerListeners).
	AdvertisedControllerListeners []Endpoint

	InterBrokerListenerName string            // the listener that brokers use among themselves
	ProtocolMap             map[string]string // the security protocol for each listener name

	// UnstableFeatureVersions is unstable.feature.versions.enable, which some Kafka
	// versions call unstable.metadata.versions.enable.
	UnstableFeatureVersions bool

	// Props holds the entries of the file, followed by the overrides, which have no position.
	Props *Properties

	text           []byte            // the file, without joined secrets
	originals      map[string]string // the explicit values, after providers and synonyms are applied
	unparsable     map[string]bool   // keys with invalid values, for which the default is used
	unresolvedRefs map[string]string // for each key, a reference that its provider did not resolve
	resolved       map[string]string // see Verdict.Resolved

	invalidListenerValues []LateFailure // see checker.readInvalidListenerValues

	hasImageLogDirs bool // see Options.HasImageLogDirs

	readFile func(name string) ([]byte, error) // see Options.ReadFile
	findJVM  func(*Node) JVM                   // see Options.FindJVM
}

// ReadFile reads a file that the configuration refers to, such as a keystore, with the
// permissions of the users who can write the configuration.
func (n *Node) ReadFile(name string) ([]byte, error) {
	if n.readFile != nil {
		return n.readFile(name)
	}
	return n.Disk.ReadFile(name)
}

// IsBroker reports whether the node has the broker role.
func (n *Node) IsBroker() bool { return n.Roles.Broker }

// IsController reports whether the node has the controller role.
func (n *Node) IsController() bool { return n.Roles.Controller }

// ControllerListenerName returns the first entry of controller.listener.names, which is
// the listener that the node uses to connect to controllers. It returns "" if there is no
// entry, as in ZooKeeper mode or in a configuration that Kafka rejects.
func (n *Node) ControllerListenerName() string {
	if len(n.ControllerListenerNames) == 0 {
		return ""
	}
	return n.ControllerListenerNames[0]
}

// IsControllerListener reports whether controller.listener.names includes a listener.
func (n *Node) IsControllerListener(listener string) bool {
	isListener := func(name string) bool { return strings.EqualFold(name, listener) }
	return slices.ContainsFunc(n.ControllerListenerNames, isListener)
}

// isControllerName is like [Node.IsControllerListener], but case-sensitive, as Kafka's
// validation is.
func (n *Node) isControllerName(name string) bool {
	return slices.Contains(n.ControllerListenerNames, name)
}

func (n *Node) isControllerEndpoint(e Endpoint) bool { return n.isControllerName(e.Name) }

// hasListener reports whether listeners has an entry with exactly this name.
func (n *Node) hasListener(name string) bool {
	return slices.ContainsFunc(n.Listeners, func(e Endpoint) bool { return e.Name == name })
}

// AnyVoterID is the ID of an entry in controller.quorum.bootstrap.servers.
const AnyVoterID = -1

// ControllerAddresses returns one address for each controller that the node's configuration names:
// the voters, or else the bootstrap servers. If both keys are set, Kafka looks for the leader only at
// the bootstrap servers, but those need not list every controller.
func (n *Node) ControllerAddresses() []Voter {
	if len(n.Voters) > 0 {
		return slices.Clone(n.Voters)
	}

	var addresses []Voter
	for _, server := range n.BootstrapServers {
		host, portText, err := net.SplitHostPort(server)
		if err != nil {
			continue
		}
		if port, err := strconv.Atoi(portText); err == nil {
			hostPort := HostPort{Host: host, Port: port}
			addresses = append(addresses, Voter{ID: AnyVoterID, HostPort: hostPort})
		}
	}
	return addresses
}

// IsOnlyController reports whether the node is a controller whose configuration refers to no
// other controller. A single bootstrap address does not prove that, because it can belong
// to another node or to a service in front of several controllers.
func (n *Node) IsOnlyController() bool {
	if !n.IsController() {
		return false
	}
	if len(n.Voters) > 0 {
		return len(n.Voters) == 1
	}
	return len(n.BootstrapServers) == 1 && n.isOwnController(n.BootstrapServers[0])
}

// isOwnController reports whether server is the address of one of the node's controller listeners,
// with either the advertised host or a loopback host.
func (n *Node) isOwnController(server string) bool {
	for _, listener := range n.AdvertisedControllerListeners {
		for _, host := range []string{listener.Host, "localhost", "127.0.0.1", "::1"} {
			ownAddress := HostPort{Host: host, Port: listener.Port}
			if strings.EqualFold(server, ownAddress.String()) {
				return true
			}
		}
	}
	return false
}

// VoterIDs returns the distinct IDs in controller.quorum.voters in ascending order.
func (n *Node) VoterIDs() []int32 {
	var ids []int32
	for _, voter := range n.Voters {
		ids = append(ids, voter.ID)
	}
	slices.Sort(ids)
	return slices.Compact(ids)
}

// IsSet reports whether the file or an override sets key. A synonym does not count.
func (n *Node) IsSet(key string) bool {
	_, ok := n.Props.Get(key)
	return ok
}

// Pos returns the position of the value of the first of keys that is in the file, or the
// zero Position if none is.
func (n *Node) Pos(keys ...string) Position {
	if n.FromVariables {
		return Position{}
	}
	for _, key := range keys {
		if entry, _ := n.Props.Lookup(key); !entry.ValuePos.IsZero() {
			return entry.ValuePos
		}
	}
	return Position{}
}

// Title returns a name for the node in messages, such as "node 1".
func (n *Node) Title() string {
	if n.NodeID < 0 {
		return "the node configured in " + n.File
	}
	return fmt.Sprintf("node %d", n.NodeID)
}

// Directories returns the log directories and the metadata log directory, without duplicates.
func (n *Node) Directories() []string {
	dirs := unique(append(slices.Clone(n.LogDirs), n.MetadataLogDir))
	return slices.DeleteFunc(dirs, func(dir string) bool { return dir == "" })
}

// ExplicitValue returns the trimmed value that the file or an override sets for key, with provider
// references resolved. Unlike [Node.Text], it ignores defaults and works for any key.
func (n *Node) ExplicitValue(key string) (string, bool) {
	// originals also has the values that were copied from a synonym, which IsSet excludes.
	value, ok := n.originals[key]
	return java.Trim(value), ok && n.IsSet(key)
}

// Unresolved reports whether the value of key contains a reference that its config
// provider did not resolve, so that the real value is unknown.
func (n *Node) Unresolved(key string) bool { return n.unresolvedRefs[key] != "" }
