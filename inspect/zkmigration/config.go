package zkmigration

import (
	"fmt"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// Mode is the metadata mode in which a node runs or is configured to run.
type Mode string

const (
	// ZooKeeper is a broker without process.roles that does not have the migration enabled.
	ZooKeeper Mode = "zookeeper"
	// ZooKeeperMigrating is a ZooKeeper broker that registers with the KRaft controllers.
	ZooKeeperMigrating Mode = "zookeeper-migrating"
	// KRaft is a node with process.roles.
	KRaft Mode = "kraft"
	// KRaftMigrating is a KRaft controller that has the migration enabled.
	KRaftMigrating Mode = "kraft-migrating"
)

// Keys in server.properties.
const (
	MigrationKey     = "zookeeper.metadata.migration.enable"
	ConnectKey       = "zookeeper.connect"
	RolesKey         = "process.roles"
	BrokerIDKey      = "broker.id"
	NodeIDKey        = "node.id"
	IBPKey           = "inter.broker.protocol.version"
	BootstrapKey     = "controller.quorum.bootstrap.servers"
	ListenerNamesKey = "controller.listener.names"
	ProtocolMapKey   = "listener.security.protocol.map"
	AuthorizerKey    = "authorizer.class.name"
	EncoderSecretKey = "password.encoder.secret"
	ControlPlaneKey  = "control.plane.listener.name"
	LogDirsKey       = "log.dirs"
	providersKey     = "config.providers"
)

// Values of authorizer.class.name.
const (
	ZooKeeperAuthorizer = "kafka.security.authorizer.AclAuthorizer"
	KRaftAuthorizer     = "org.apache.kafka.metadata.authorizer.StandardAuthorizer"
)

// Config is the configuration file of one node. Use [ReadConfig] to create it.
type Config struct {
	File string // name of the file in messages
	ID   int32  // node.id or broker.id; -1 if ZooKeeper generates the ID
	Mode Mode

	// Broker and Controller are the node's roles. A node in ZooKeeper mode is a broker.
	Broker, Controller bool

	// MigrationEnabled is the value of zookeeper.metadata.migration.enable.
	MigrationEnabled bool

	// IsReported is true if these are the settings of a running broker. File is then its address.
	IsReported bool

	Verdict *config.Verdict // result of the check for the node's Kafka version
}

// ReadConfig parses a server.properties file as the Kafka version in opts would. It
// returns an error if data is not a valid properties file. Invalid settings are left for
// the checks to report.
func ReadConfig(data []byte, opts config.Options) (*Config, error) {
	c := &Config{File: opts.File, Verdict: config.Check(data, opts)}
	if refusal := c.Verdict.Refusal; refusal != nil && refusal.Code == config.BadEscape {
		return nil, fmt.Errorf("%s: %s", finding.Place{File: opts.File, Line: refusal.Pos.Line}, refusal.Message)
	}

	usesZooKeeper := c.Value(RolesKey) == ""
	c.ID = c.Settings().NodeID
	c.Broker = usesZooKeeper || c.Settings().IsBroker()
	c.Controller = c.Settings().IsController()
	c.MigrationEnabled = strings.EqualFold(c.Value(MigrationKey), "true")

	switch {
	case usesZooKeeper && c.MigrationEnabled:
		c.Mode = ZooKeeperMigrating
	case usesZooKeeper:
		c.Mode = ZooKeeper
	case c.Controller && c.MigrationEnabled:
		c.Mode = KRaftMigrating
	default:
		c.Mode = KRaft
	}
	return c, nil
}

// Settings returns the settings that could be parsed, even if Kafka would reject the file.
func (c *Config) Settings() *config.Node {
	return c.Verdict.Node
}

// IsZooKeeperBroker reports whether the node is a broker in ZooKeeper mode, with or without
// the migration enabled.
func (c *Config) IsZooKeeperBroker() bool {
	return c.Mode == ZooKeeper || c.Mode == ZooKeeperMigrating
}

// HasID reports whether the file sets a valid node.id or broker.id.
func (c *Config) HasID() bool {
	return c.ID >= 0
}

// IsSet reports whether the file sets key.
func (c *Config) IsSet(key string) bool {
	return c.Settings().IsSet(key)
}

// Value returns the value of key with config providers resolved, or "" if it is not set.
func (c *Config) Value(key string) string {
	value, _ := c.Settings().ExplicitValue(key)
	return value
}

// HasReference reports whether value contains a ${...} reference that was not replaced.
func HasReference(value string) bool {
	return strings.Contains(value, "${")
}

// IsUnresolved reports whether the value of key is unknown because it comes from a config
// provider that can be resolved only on the node.
func (c *Config) IsUnresolved(key string) bool {
	return c.IsSet(providersKey) && HasReference(c.Value(key))
}

// IsMigrationDisabled reports whether the migration is known to be disabled. It returns
// false if the setting is unresolved.
func (c *Config) IsMigrationDisabled() bool {
	return !c.MigrationEnabled && !c.IsUnresolved(MigrationKey)
}

// HasQuorumAddresses reports whether the file specifies how to reach the controllers.
func (c *Config) HasQuorumAddresses() bool {
	return c.IsSet(config.VotersKey) || c.IsSet(BootstrapKey)
}

// PlaceOf returns the line that sets key. If key is not set, it returns the line that
// [config.Anchor] chooses to represent the whole file.
func (c *Config) PlaceOf(key string) finding.Place {
	if c.IsReported {
		return finding.Place{File: c.File}
	}
	properties := c.Settings().Props
	if entry, ok := properties.Lookup(key); ok {
		return finding.Place{File: c.File, Line: entry.KeyPos.Line}
	}
	return finding.Place{File: c.File, Line: config.Anchor(properties).Line}
}

// HasProtocolFor reports whether listener.security.protocol.map covers the listener.
func (c *Config) HasProtocolFor(listener string) bool {
	return c.Settings().ProtocolMap[strings.ToUpper(listener)] != ""
}

// InterBrokerProtocol returns inter.broker.protocol.version or its default. The boolean
// is false if the given Kafka version does not recognize the value.
func (c *Config) InterBrokerProtocol(version release.Release) (release.MetadataVersion, bool) {
	value := c.Value(IBPKey)
	if value == "" {
		// Text falls back to the default. An empty result fails to parse below.
		value, _ = c.Settings().Text(IBPKey)
	}
	return version.ParseMetadataVersion(value)
}
