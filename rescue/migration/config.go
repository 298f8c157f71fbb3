package migration

import (
	"errors"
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
	migrationKey     = "zookeeper.metadata.migration.enable"
	connectKey       = "zookeeper.connect"
	rolesKey         = "process.roles"
	brokerIDKey      = "broker.id"
	nodeIDKey        = "node.id"
	ibpKey           = "inter.broker.protocol.version"
	votersKey        = "controller.quorum.voters"
	bootstrapKey     = "controller.quorum.bootstrap.servers"
	listenerNamesKey = "controller.listener.names"
	protocolMapKey   = "listener.security.protocol.map"
	authorizerKey    = "authorizer.class.name"
	encoderSecretKey = "password.encoder.secret"
	controlPlaneKey  = "control.plane.listener.name"
	logDirsKey       = "log.dirs"
	providersKey     = "config.providers"
)

// Values of authorizer.class.name.
const (
	zookeeperAuthorizer = "kafka.security.authorizer.AclAuthorizer"
	kraftAuthorizer     = "org.apache.kafka.metadata.authorizer.StandardAuthorizer"
)

// ErrNotNodeConfig means that a properties file is not the configuration of a Kafka node.
var ErrNotNodeConfig = errors.New("not a Kafka node configuration file")

// Config is the configuration file of one node. Use [ReadConfig] to create it.
type Config struct {
	File string // name of the file in messages
	ID   int32  // node.id or broker.id; -1 if ZooKeeper generates the ID
	Mode Mode

	// Broker and Controller are the node's roles. A node in ZooKeeper mode is a broker.
	Broker, Controller bool

	// MigrationEnabled is the value of zookeeper.metadata.migration.enable.
	MigrationEnabled bool

	verdict       *config.Verdict // result of the check for the node's Kafka version
	kafka4Verdict *config.Verdict // result of the check for Kafka 4.0
}

// ReadConfig parses a server.properties file as the Kafka version in opts would. It
// returns an error if data is not a valid properties file, and wraps [ErrNotNodeConfig] if data
// does not configure a node. Invalid settings are left for [Examine] to report.
func ReadConfig(data []byte, opts config.Options) (*Config, error) {
	c := &Config{File: opts.File, verdict: config.Check(data, opts)}
	if refusal := c.verdict.Refusal; refusal != nil && refusal.Code == config.BadEscape {
		return nil, fmt.Errorf("%s: %s", finding.Place{File: opts.File, Line: refusal.Pos.Line}, refusal.Message)
	}

	// A ZooKeeper broker requires only zookeeper.connect, because its ID can be generated.
	if !config.IsNodeConfig(data) && c.value(connectKey) == "" {
		return nil, fmt.Errorf("%s: %w", opts.File, ErrNotNodeConfig)
	}

	kafka4Opts := opts
	kafka4Opts.Release = release.V4_0
	c.kafka4Verdict = config.Check(data, kafka4Opts)

	usesZooKeeper := c.value(rolesKey) == ""
	c.ID = c.node().NodeID
	c.Broker = usesZooKeeper || c.node().IsBroker()
	c.Controller = c.node().IsController()
	c.MigrationEnabled = strings.EqualFold(c.value(migrationKey), "true")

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

// node returns the settings that could be parsed, even if Kafka would reject the file.
func (c *Config) node() *config.Node {
	return c.verdict.Node
}

// isZooKeeperBroker reports whether the node is a broker in ZooKeeper mode, with or without
// the migration enabled.
func (c *Config) isZooKeeperBroker() bool {
	return c.Mode == ZooKeeper || c.Mode == ZooKeeperMigrating
}

// hasID reports whether the file sets a valid node.id or broker.id.
func (c *Config) hasID() bool {
	return c.ID >= 0
}

func (c *Config) isSet(key string) bool {
	return c.node().IsSet(key)
}

// value returns the value of key with config providers resolved, or "" if it is not set.
func (c *Config) value(key string) string {
	value, _ := c.node().ExplicitValue(key)
	return value
}

// hasReference reports whether value contains a ${...} reference that was not replaced.
func hasReference(value string) bool {
	return strings.Contains(value, "${")
}

// isUnresolved reports whether the value of key is unknown because it comes from a config
// provider that can be resolved only on the node.
func (c *Config) isUnresolved(key string) bool {
	return c.isSet(providersKey) && hasReference(c.value(key))
}

// isMigrationDisabled reports whether the migration is known to be disabled. It returns
// false if the setting is unresolved.
func (c *Config) isMigrationDisabled() bool {
	return !c.MigrationEnabled && !c.isUnresolved(migrationKey)
}

// hasQuorumAddresses reports whether the file specifies how to reach the controllers.
func (c *Config) hasQuorumAddresses() bool {
	return c.isSet(votersKey) || c.isSet(bootstrapKey)
}

// placeOf returns the line that sets key. If key is not set, it returns the line that
// [config.Anchor] chooses to represent the whole file.
func (c *Config) placeOf(key string) finding.Place {
	properties := c.node().Props
	if entry, ok := properties.Lookup(key); ok {
		return finding.Place{File: c.File, Line: entry.KeyPos.Line}
	}
	return finding.Place{File: c.File, Line: config.Anchor(properties).Line}
}

// hasProtocolFor reports whether listener.security.protocol.map covers the listener.
func (c *Config) hasProtocolFor(listener string) bool {
	return c.node().ProtocolMap[strings.ToUpper(listener)] != ""
}

// interBrokerProtocol returns inter.broker.protocol.version or its default. The boolean
// is false if the given Kafka version does not recognize the value.
func (c *Config) interBrokerProtocol(version release.Release) (release.MetadataVersion, bool) {
	value := c.value(ibpKey)
	if value == "" {
		// Text falls back to the default. An empty result fails to parse below.
		value, _ = c.node().Text(ibpKey)
	}
	return version.ParseMetadataVersion(value)
}
