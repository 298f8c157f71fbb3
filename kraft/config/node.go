package config

import (
	"fmt"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/fsx"
	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// Roles are the values of process.roles. No role at all is ZooKeeper mode up to 3.9.
type Roles struct{ Broker, Controller bool }

// HostPort is an address, whose host has no brackets.
type HostPort struct {
	Host string
	Port int
}

func (a HostPort) String() string { return net.JoinHostPort(a.Host, strconv.Itoa(a.Port)) }

// Endpoint is one entry of listeners or advertised.listeners.
type Endpoint struct {
	Name string // the listener name, in upper case as Kafka holds it
	// The host is as written; empty means all interfaces, or the canonical host name when advertised. Kafka does not check the port.
	HostPort
	Protocol string   // the security protocol the name maps to: PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL
	Pos      Position // the place of the entry in the file; zero for a default
}

func (e Endpoint) String() string { return e.Name + "://" + e.HostPort.String() }

// Voter is one entry of controller.quorum.voters.
type Voter struct {
	ID int32
	// The host is as Kafka parsed it (from junk before the host an empty one remains, up to 3.7 and in 3.9).
	HostPort
	Text string // the entry's host:port as written
	Pos  Position
}

// Node is the configuration of one node as its Kafka release holds it.
type Node struct {
	// File and Release are those of the Options.
	File    string
	Release release.Release
	// Disk is the file system of the node's machine, with the rights of its user. Whoever acts for the node uses no other.
	Disk FS

	Roles  Roles
	NodeID int32 // node.id, or broker.id; -1 when the file gives none

	LogDirs        []string // log.dirs, or else log.dir, in the order written and trimmed
	MetadataLogDir string

	// Voters are the entries of controller.quorum.voters in the order written; of one id given twice the last counts.
	Voters           []Voter
	BootstrapServers []string // the host:port entries of controller.quorum.bootstrap.servers

	ControllerListenerNames []string
	// Listeners are all listeners, those for controllers included. Advertised are the entries of advertised.listeners, or Listeners
	// without it, and AdvertisedListeners those of them that brokers advertise.
	Listeners           []Endpoint
	Advertised          []Endpoint
	AdvertisedListeners []Endpoint
	// AdvertisedControllerListeners is where other nodes reach this controller, in the order of ControllerListenerNames: as
	// advertised, else as listened on (KafkaConfig.effectiveAdvertisedControllerListeners).
	AdvertisedControllerListeners []Endpoint
	// InterBrokerListenerName is the listener brokers use among one another.
	InterBrokerListenerName string
	ProtocolMap             map[string]string

	UnstableFeatureVersions bool        // unstable.feature.versions.enable, or by release unstable.metadata.versions.enable
	Props                   *Properties // the properties of the file with their places; overrides stand at the end, without one

	set     map[string]string // the originals, after synonyms and config providers; texts are converted when they are asked for
	broken  map[string]bool   // keys that failed to parse: their defaults count instead
	missing map[string]string // has for a key the reference in its value that a provider would have to resolve, and did not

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

// VoterIDs returns the IDs of controller.quorum.voters, sorted, each once.
func (n *Node) VoterIDs() (ids []int32) {
	for _, v := range n.Voters {
		ids = append(ids, v.ID)
	}
	slices.Sort(ids)
	return slices.Compact(ids)
}

// IsSet reports whether the file, or an override, gives key. A synonym does not count.
func (n *Node) IsSet(key string) bool {
	_, ok := n.Props.Get(key)
	return ok
}

// Pos returns where the value of the first of some keys stands that the file has: zero when it has none.
func (n *Node) Pos(keys ...string) (at Position) {
	for i := 0; i < len(keys) && at.IsZero(); i++ {
		e, _ := n.Props.Lookup(keys[i])
		at = e.ValuePos
	}
	return at
}

// Place is a position with its file.
type Place = finding.Place

// Place is Pos with the file.
func (n *Node) Place(keys ...string) Place {
	at := n.Pos(keys...)
	return Place{File: n.File, Line: at.Line, Column: at.Column}
}

// Title returns how sentences call the node.
func (n *Node) Title() string {
	if n.NodeID < 0 {
		return "the node configured in " + n.File
	}
	return fmt.Sprintf("node %d", n.NodeID)
}

// Directories returns the log directories and that of the metadata log, each once.
func (n *Node) Directories() []string {
	return slices.DeleteFunc(unique(append(slices.Clone(n.LogDirs), n.MetadataLogDir)), func(dir string) bool { return dir == "" })
}

// Given returns the value that the file, or an override, gives for key, whether Kafka knows the key or not: trimmed, its providers resolved.
func (n *Node) Given(key string) (string, bool) {
	text, ok := n.set[key]
	return java.Trim(text), ok && n.IsSet(key)
}

// Unresolved reports whether the value of a key is a reference that was not resolved, so that only its text is known.
func (n *Node) Unresolved(key string) bool { return n.missing[key] != "" }

// ClientProperties returns the settings with which the node itself connects to a listener, as a client.properties has them. A reference that was
// not resolved is an error: its text is no password and no path.
//
// Source: ChannelBuilders.clientChannelBuilder and JaasContext.loadServerContext.
func (n *Node) ClientProperties(listener string) (map[string]string, error) {
	properties, _, err := n.clientProperties(listener)
	return properties, err
}

// clientProperties also returns the key in the node's configuration for each property.
func (n *Node) clientProperties(listener string) (found, from map[string]string, err error) {
	mechanism := "sasl.mechanism.inter.broker.protocol"
	if n.IsControllerListener(listener) {
		mechanism = "sasl.mechanism.controller.protocol"
	}
	found = map[string]string{}
	from = map[string]string{}
	method := n.value(mechanism)
	prefix := "listener.name." + strings.ToLower(listener) + "."
	for _, prefix := range []string{"", prefix, prefix + strings.ToLower(method) + "."} { // the last one counts
		for key, value := range n.set {
			if name, ok := strings.CutPrefix(key, prefix); ok && (strings.HasPrefix(name, "ssl.") || strings.HasPrefix(name, "sasl.")) {
				found[name], from[name] = java.Trim(value), key
			}
		}
	}
	found["security.protocol"], found["sasl.mechanism"] = n.ProtocolMap[strings.ToUpper(listener)], method
	for _, name := range slices.Sorted(maps.Keys(from)) {
		layer, _, _ := strings.Cut(name, ".")
		if reference := n.missing[from[name]]; reference != "" && strings.Contains(found["security.protocol"], strings.ToUpper(layer)) {
			return found, from, fault.New(fault.Usage,
				"run the command as the Kafka user in the node's environment, or pass --command-config",
				"%s: %s: cannot resolve %s in this environment", n.File, from[name], reference)
		}
	}
	from["sasl.mechanism"] = mechanism
	return found, from, nil
}

// Names returns the roles as process.roles has them.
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

// readRest reads what the checks of a refused file have left out. What is wrong with it has been reported.
func (c *config) readRest() {
	c.broken = nil // a text that is of no use to Kafka may still be the one to show
	roles := c.List(rolesKey)
	c.Roles = Roles{Broker: slices.Contains(roles, "broker"), Controller: slices.Contains(roles, "controller")}
	c.ControllerListenerNames = c.controllerListenerNames()
	_ = c.readProtocolMap()
	c.Voters, _ = readEntries(c, votersKey, c.parseVoter)
	c.Listeners, _ = readEntries(c, listenersKey, c.parseEndpoint)
	c.Advertised, c.hasAdvert = c.Listeners, c.isSet(advertisedKey)
	if c.hasAdvert {
		c.Advertised, _ = readEntries(c, advertisedKey, c.parseEndpoint)
	}
	name, named := c.Text(interBrokerKey)
	if !named {
		name = c.value(interProtoKey)
	}
	c.InterBrokerListenerName = strings.ToUpper(name)
}

func (c *config) node() *Node {
	n := &c.Node
	if n.Disk = c.opts.Disk; n.Disk == nil {
		n.Disk = fsx.OS{}
	}
	n.readFile = c.opts.ReadFile
	n.findJVM = c.opts.FindJVM
	n.NodeID = -1
	if id, ok := c.Int("node.id"); ok {
		n.NodeID = int32(id)
	}
	n.BootstrapServers = c.List(bootstrapKey)
	n.AdvertisedListeners, n.AdvertisedControllerListeners = c.advertisedToClients(), c.advertisedToControllers()
	n.UnstableFeatureVersions = c.Bool("unstable.feature.versions.enable") || c.Bool("unstable.metadata.versions.enable")
	n.LogDirs, _ = c.logDirs()
	if dir, ok := c.Text("metadata.log.dir"); ok {
		n.MetadataLogDir = dir
	} else if len(n.LogDirs) > 0 {
		n.MetadataLogDir = n.LogDirs[0]
	}
	return n
}

// advertisedToControllers finds each controller listener among the advertised ones, then among the others.
func (c *config) advertisedToControllers() []Endpoint {
	var found []Endpoint
	endpoints := slices.Concat(c.Advertised, c.Listeners)
	for _, name := range c.ControllerListenerNames {
		if e, ok := find(endpoints, func(e Endpoint) bool { return strings.EqualFold(e.Name, name) }); ok {
			found = append(found, e)
		}
	}
	return found
}
