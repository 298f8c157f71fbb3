package migration

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// Node is one node, as the log, its configuration and its meta.properties describe it.
type Node struct {
	ID                 int32    `json:"nodeId"`
	Roles              []string `json:"roles"` // Broker and Controller by name
	Broker, Controller bool     `json:"-"`
	Voter              bool     `json:"voter"`                // it votes in the metadata quorum
	Runs               Mode     `json:"runs,omitempty"`       // the mode it last registered in; empty when it never did
	Configured         Mode     `json:"configured,omitempty"` // the mode of its configuration; empty when none was given
	Fenced             bool     `json:"fenced"`               // the broker was not up at the end of the log
	// Ready is zkMigrationReady of a controller's registration; nil when it has none.
	Ready      *bool   `json:"zkMigrationReady,omitempty"`
	Registered *Moment `json:"registration,omitempty"` // its last registration; nil when it has none
	Config     string  `json:"configFile,omitempty"`   // the file of its configuration
	// MetaVersion is the version of its meta.properties, 0 for one that was formatted by ZooKeeper mode; nil when none was given.
	MetaVersion *int `json:"metaPropertiesVersion,omitempty"`
}

// nodes returns all nodes something is known of, brokers first, by ID. A node with both roles is one; each configuration that does not
// say its ID is one.
func (f *facts) nodes() []Node {
	all := map[int32]*Node{}
	get := func(id int32) *Node {
		if all[id] == nil {
			all[id] = &Node{ID: id}
		}
		return all[id]
	}
	for id, c := range f.img.Controllers {
		n, ready := get(id), c.MigrationReady
		n.Controller, n.Runs, n.Ready, n.Registered = true, KRaft, &ready, f.controllers[id]
		if ready {
			n.Runs = Guiding
		}
	}
	for id, b := range f.img.Brokers {
		n := get(id)
		n.Broker, n.Runs, n.Fenced, n.Registered = true, KRaft, b.Fenced, f.brokers[id]
		if b.MigratingZK {
			n.Runs = Migrating
		}
	}
	for _, id := range f.voters {
		n := get(id)
		n.Voter, n.Controller = true, true
	}
	list := []Node{}
	for _, c := range f.in.Configs {
		if c.ID < 0 {
			list = append(list, Node{ID: c.ID, Broker: c.Broker, Controller: c.Controller, Configured: c.Mode, Config: c.File})
			continue
		}
		n := get(c.ID)
		n.Configured, n.Config = c.Mode, c.File
		n.Broker, n.Controller = n.Broker || c.Broker, n.Controller || c.Controller
	}
	for _, d := range f.metas {
		if p := d.Properties; !p.NoNodeID {
			n := get(p.NodeID)
			n.MetaVersion, n.Broker = &p.Version, n.Broker || p.Version == 0
		}
	}
	for _, id := range slices.Sorted(maps.Keys(all)) {
		list = append(list, *all[id])
	}
	for i, n := range list {
		list[i].Roles = config.Roles{Broker: n.Broker, Controller: n.Controller}.Names()
	}
	slices.SortStableFunc(list, func(a, b Node) int { return rank(a) - rank(b) })
	return list
}

func rank(n Node) int {
	if n.Controller && !n.Broker {
		return 1
	}
	return 0
}

// remaining returns the brokers that are registered as running on ZooKeeper, by ID.
func (f *facts) remaining() []int32 { return f.registeredBrokers(true) }

func (f *facts) registeredBrokers(onZooKeeper bool) []int32 {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(f.img.Brokers)), func(id int32) bool { return f.img.Brokers[id].MigratingZK != onZooKeeper })
}

func (f *facts) config(id int32, controller bool) *Config {
	for _, c := range f.in.Configs {
		if c.ID == id && (controller && c.Controller || !controller && c.Broker) {
			return c
		}
	}
	return nil
}

func (f *facts) configs(holds func(*Config) bool) []*Config {
	return slices.DeleteFunc(slices.Clone(f.in.Configs), func(c *Config) bool { return !holds(c) })
}

// configured returns the configurations that are in one of some modes.
func (f *facts) configured(modes ...Mode) []*Config {
	return f.configs(func(c *Config) bool { return slices.Contains(modes, c.Mode) })
}

func (f *facts) brokerPlace(id int32) finding.Place { return f.brokers[id].place() }

func (f *facts) logPlace() finding.Place {
	if f.log == nil {
		return finding.Place{}
	}
	return finding.Place{File: f.log.Path("")}
}

// clusterPlace returns what means that the cluster is one of ZooKeeper: the log, or where none was given a configuration or a directory.
func (f *facts) clusterPlace() finding.Place {
	switch zookeeper := f.configs((*Config).onZooKeeper); {
	case f.log != nil:
		return f.logPlace()
	case len(zookeeper) > 0:
		return zookeeper[0].at(connectKey)
	case len(f.in.Configs) > 0:
		return f.in.Configs[0].at(flagKey)
	case len(f.metas) > 0:
		return finding.Place{File: f.metas[0].Path}
	}
	return finding.Place{}
}

// Mode is in which mode a node runs, or is configured to.
type Mode string

const (
	ZooKeeper Mode = "zookeeper"           // a broker without process.roles that takes no part in the migration
	Migrating Mode = "zookeeper-migrating" // a broker that runs on ZooKeeper and registers with the KRaft controllers
	KRaft     Mode = "kraft"               // a node with process.roles
	Guiding   Mode = "kraft-migrating"     // a controller that has the migration enabled
)

const (
	flagKey         = "zookeeper.metadata.migration.enable"
	connectKey      = "zookeeper.connect"
	rolesKey        = "process.roles"
	brokerIDKey     = "broker.id"
	nodeIDKey       = "node.id"
	ibpKey          = "inter.broker.protocol.version"
	votersKey       = "controller.quorum.voters"
	bootstrapKey    = "controller.quorum.bootstrap.servers"
	namesKey        = "controller.listener.names"
	mapKey          = "listener.security.protocol.map"
	authorizerKey   = "authorizer.class.name"
	encoderKey      = "password.encoder.secret"
	controlPlaneKey = "control.plane.listener.name"
	dirsKey         = "log.dirs"
	providersKey    = "config.providers"
)

// ErrNoNode means that a properties file is not the configuration of a Kafka node.
var ErrNoNode = errors.New("not a Kafka node configuration file")

// Config is the configuration of one node.
type Config struct {
	File string // how messages call it
	ID   int32  // node.id or broker.id; -1 when a broker is to get one from ZooKeeper
	Mode Mode
	// Broker and Controller are the roles; a node in ZooKeeper mode is a broker.
	Broker, Controller bool
	Flag               bool // zookeeper.metadata.migration.enable

	// verdict is what the release says of it, later what Kafka 4.0 says.
	verdict, later *config.Verdict
}

// ReadConfig reads a server.properties file as a release would. The error is [ErrNoNode], or that it is not a properties file.
func ReadConfig(text []byte, opts config.Options) (*Config, error) {
	c := &Config{File: opts.File, verdict: config.Check(text, opts)}
	if p := c.verdict.Refusal; p != nil && p.Code == config.BadEscape {
		return nil, fmt.Errorf("%s: %s", finding.Place{File: opts.File, Line: p.Pos.Line}, p.Message)
	}

	// A ZooKeeper broker needs no other key than zookeeper.connect, and can generate its ID.
	if !config.OfNode(text) && c.value(connectKey) == "" {
		return nil, fmt.Errorf("%s: %w", opts.File, ErrNoNode)
	}
	opts.Release = release.V4_0
	c.later = config.Check(text, opts)
	c.ID, c.Flag = c.node().NodeID, strings.EqualFold(c.value(flagKey), "true")
	c.Broker, c.Controller = c.node().IsBroker(), c.node().IsController()
	switch {
	case c.value(rolesKey) == "" && c.Flag:
		c.Mode, c.Broker = Migrating, true
	case c.value(rolesKey) == "":
		c.Mode, c.Broker = ZooKeeper, true
	case c.Controller && c.Flag:
		c.Mode = Guiding
	default:
		c.Mode = KRaft
	}
	return c, nil
}

func (c *Config) onZooKeeper() bool { return c.Mode == ZooKeeper || c.Mode == Migrating }

func (c *Config) has(key string) bool { return c.node().IsSet(key) }

// value returns what the file gives for a key, with config providers resolved; "" when it does not.
func (c *Config) value(key string) string {
	text, _ := c.node().Given(key)
	return text
}

// node returns what can be read of the file.
func (c *Config) node() *config.Node { return c.verdict.Node }

// unresolved means that a value has a reference that nothing replaced, so that what it stands for is not known.
func unresolved(value string) bool { return strings.Contains(value, "${") }

// elsewhere means that a key's value is known only where the node runs: the file names a config provider, which has no value here.
func (c *Config) elsewhere(key string) bool { return c.has(providersKey) && unresolved(c.value(key)) }

// lacksFlag means that the migration is not enabled; where only the node knows, it says nothing.
func (c *Config) lacksFlag() bool { return !c.Flag && !c.elsewhere(flagKey) }

// at returns the place of a key, or of the line to look at when the file does not give it.
func (c *Config) at(key string) finding.Place {
	if e, ok := c.verdict.Node.Props.Lookup(key); ok {
		return finding.Place{File: c.File, Line: e.KeyPos.Line}
	}
	return finding.Place{File: c.File, Line: config.Anchor(c.verdict.Node.Props).Line}
}

func (c *Config) mapsListener(name string) bool {
	return c.node().ProtocolMap[strings.ToUpper(name)] != ""
}

// protocol returns the version brokers on ZooKeeper speak among one another: inter.broker.protocol.version, or what the release
// takes when the file has none.
func (c *Config) protocol(rel release.Release) (release.MetadataVersion, bool) {
	text, _ := c.node().Text(ibpKey)
	return rel.ParseMetadataVersion(cmp.Or(c.value(ibpKey), text))
}
