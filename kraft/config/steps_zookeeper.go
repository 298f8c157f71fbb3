package config

import (
	"fmt"
	"strings"

	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// This file has the checks of KafkaConfig.validateValues for brokers in ZooKeeper mode,
// including brokers that are migrating to KRaft. They apply up to Kafka 3.9. Later versions
// reject such a broker without mentioning ZooKeeper.

// blameZooKeeperMode reduces the problems of a ZooKeeper broker on Kafka 4 to the one that Kafka
// logs, and gives it the actual cause. Kafka's errors ask for the KRaft settings, but a broker
// that gets them without a migration marks all of its replicas as stray.
func (c *checker) blameZooKeeperMode() {
	if len(c.problems) == 0 || !c.since(release.V4_0) || !c.IsZooKeeperBroker() || !NeedsZooKeeper(c.ExplicitValue) {
		return
	}

	c.problems = c.problems[:1]
	problem := c.problems[0]
	problem.Code = ZooKeeperUnsupported
	problem.Headline = fmt.Sprintf("the broker is configured for ZooKeeper, which Kafka %s does not support", c.Release)
	problem.Hint = "this broker uses ZooKeeper, so migrate the cluster to KRaft on Kafka 3.9 before you upgrade"
}

// NeedsZooKeeper reports whether a configuration is meant for a broker in ZooKeeper mode, or for a node
// that migrates. Outside a migration, a file that names controllers is rather a KRaft node that lacks
// its roles. lookup returns the text of a key, because Kafka 4 does not define the ZooKeeper keys.
func NeedsZooKeeper(lookup func(key string) (string, bool)) bool {
	value := func(key string) string {
		text, _ := lookup(key)
		return java.Trim(text)
	}
	hasKRaftKeys := value(RolesKey) != "" || value(VotersKey) != "" || value(BootstrapKey) != ""
	isMigrating := strings.EqualFold(value(MigrationKey), "true")
	return value(ZooKeeperKey) != "" && (isMigrating || !hasKRaftKeys)
}

// IsZooKeeperBroker reports whether the node has zookeeper.connect and no roles. Kafka 3 runs it as a
// broker in ZooKeeper mode, even if it names controllers or has the migration enabled.
func (n *Node) IsZooKeeperBroker() bool {
	return n.original(RolesKey) == "" && n.original(ZooKeeperKey) != ""
}

// FormatsItself reports whether Kafka creates the node's missing log directories and meta.properties
// files when it starts. Only a ZooKeeper broker does that (KafkaServer.startup).
func (n *Node) FormatsItself() bool {
	return n.IsZooKeeperBroker() && n.Release <= release.V3_9
}

// IsPlainZooKeeperBroker reports whether the node is a ZooKeeper broker that is known not to have the
// migration enabled. Such a broker neither connects to a KRaft controller nor reads a metadata log.
func (n *Node) IsPlainZooKeeperBroker() bool {
	mayMigrate := strings.EqualFold(n.original(MigrationKey), "true") || n.Unresolved(MigrationKey)
	return n.IsZooKeeperBroker() && !mayMigrate
}

// checkZooKeeperMode checks zookeeper.connect and the range of broker.id.
func (c *checker) checkZooKeeperMode() {
	if c.hasValue(ZooKeeperKey) {
		c.checkZooKeeperBrokerID()
		return
	}

	problem := c.fail(ZooKeeperKey,
		"Missing required configuration `zookeeper.connect` which has no default value.",
		"to run in KRaft mode, set "+RolesKey+c.valueAdvice(RolesKey)+"; for a ZooKeeper broker, set "+ZooKeeperKey)
	problem.Code = RolesMissing
	if c.Bool(MigrationKey) {
		problem.Code = MigrationIncomplete
	}
}

// checkZooKeeperBrokerID checks the range of broker.id, which depends on whether ID
// generation is enabled.
func (c *checker) checkZooKeeperBrokerID() {
	const generateID = -1 // the broker.id that asks for a generated ID

	id := c.integer("broker.id")
	if !c.Bool("broker.id.generation.enable") {
		c.require(id >= 0, "broker.id", "broker.id must be greater than or equal to 0", "set broker.id to 0 or more")
		return
	}
	if c.Bool(MigrationKey) && c.lacksMigrationBrokerID() {
		c.failMigrationBrokerID()
		return
	}

	maxID := c.integer("reserved.broker.max.id")
	c.require(id >= generateID && id <= maxID, "broker.id",
		"broker.id must be greater than or equal to -1 and not greater than reserved.broker.max.id",
		fmt.Sprintf("set broker.id.generation.enable=false, or give a new broker an ID from 0 to %d", maxID))
}

// checkZooKeeperQuorumKeys requires a migrating broker to have the KRaft settings, and
// forbids controller listeners on any other ZooKeeper broker.
func (c *checker) checkZooKeeperQuorumKeys() {
	if c.Bool(MigrationKey) {
		c.checkMigration()
		return
	}

	if len(c.ControllerListenerNames) == 0 {
		return
	}

	// A ZooKeeper broker that gets a role before its cluster has migrated loses its topics.
	hint := "add process.roles to run in KRaft mode, or remove controller.listener.names"
	if c.IsZooKeeperBroker() && release.Migrating.Contains(c.Release) {
		hint = "set " + MigrationKey + "=true to migrate this ZooKeeper broker, or remove " + ControllerNamesKey +
			"; add process.roles only if the cluster's metadata is already in KRaft"
	}
	problem := c.fail(ControllerNamesKey,
		"controller.listener.names must be empty when not running in KRaft mode: "+
			javaList(c.ControllerListenerNames), hint)
	problem.Code = RolesMissing
}

// checkMigration reports the first prerequisite for a migration that the broker lacks.
func (c *checker) checkMigration() {
	if c.Release == release.V3_4 && c.isConfigured("authorizer.class.name") {
		c.fail("authorizer.class.name",
			"ZooKeeper migration does not yet support authorizers. "+
				"Remove authorizer.class.name before performing a migration.",
			"upgrade to Kafka 3.5 or later before you migrate; removing authorizer.class.name would disable all ACLs")
		return
	}

	if c.lacksMigrationBrokerID() {
		c.failMigrationBrokerID()
		return
	}

	usesBootstrapServers := c.since(release.V3_9) && len(c.List(BootstrapKey)) > 0
	if len(c.Voters) == 0 && !usesBootstrapServers {
		c.failMigrationQuorum()
		return
	}

	if len(c.ControllerListenerNames) == 0 {
		problem := c.fail(ControllerNamesKey,
			"controller.listener.names must not be empty when running in ZooKeeper migration mode: []",
			"set controller.listener.names to the name of the controllers' listener")
		problem.Code = MigrationIncomplete
		return
	}

	if !c.protocolAtLeast(release.LevelMigration) {
		problem := c.fail(IBPKey,
			"Cannot enable ZooKeeper migration without setting 'inter.broker.protocol.version' to 3.4 or higher",
			"set inter.broker.protocol.version to 3.4 or later before you migrate")
		problem.Code = MigrationProtocolOld
		return
	}

	c.checkMigrationLogDirs()
}

// UnmappedMigrationListener returns the failure of a migrating ZooKeeper broker that has no security
// protocol for the controller listener, and whether there is one. Unlike a KRaft node, such a broker
// passes Kafka's validation, and then takes the listener's name for the name of a protocol.
func (n *Node) UnmappedMigrationListener() (LateFailure, bool) {
	name := strings.ToUpper(n.ControllerListenerName())
	isMigrating := n.IsZooKeeperBroker() && release.Migrating.Contains(n.Release) && n.Bool(MigrationKey)
	isKnown := name != "" && !HasReference(name) && !HasReference(n.original(ProtocolMapKey))
	if !isMigrating || !isKnown || n.ProtocolMap[name] != "" || securityProtocols[name] {
		return LateFailure{}, false
	}

	// A map replaces the default entries, so a new one needs the broker's own listeners too.
	hint := fmt.Sprintf("add %s:%s to %s", name, plaintext, ProtocolMapKey)
	if !n.IsSet(ProtocolMapKey) {
		entries := sliceutil.Map(n.Listeners, func(e Endpoint) string { return e.Name + ":" + e.Protocol })
		hint = fmt.Sprintf("set %s=%s", ProtocolMapKey, strings.Join(append(entries, name+":"+plaintext), ","))
	}
	return LateFailure{Stops: true, Problem: &Problem{
		Key:      ProtocolMapKey,
		Code:     ListenerUnmapped,
		Pos:      n.Pos(ProtocolMapKey),
		Headline: ProtocolMapKey + " has no entry for controller listener " + name,
		Message:  "No enum constant org.apache.kafka.common.security.auth.SecurityProtocol." + name,
		Hint:     hint + "; if the controllers use another protocol for " + name + ", use that protocol",
	}}, true
}

// lacksMigrationBrokerID reports whether the broker has no explicit broker.id although its
// Kafka version requires one for a migration.
func (c *checker) lacksMigrationBrokerID() bool {
	return c.since(release.V3_9) && c.integer("broker.id") < 0
}

// failMigrationBrokerID reports that a migrating broker has no explicit broker.id.
func (c *checker) failMigrationBrokerID() {
	c.fail("broker.id",
		"broker.id generation is incompatible with ZooKeeper migration. Please stop using it before enabling "+
			"migration (set broker.id to a value greater or equal to 0).",
		"set broker.id to the ID in the broker's meta.properties, and set broker.id.generation.enable=false")
}

// failMigrationQuorum reports that a migrating broker has no addresses of KRaft controllers.
func (c *checker) failMigrationQuorum() {
	message := "If using zookeeper.metadata.migration.enable, controller.quorum.voters must contain a parseable " +
		"set of voters."
	if c.since(release.V3_9) {
		message = "If using zookeeper.metadata.migration.enable, either controller.quorum.bootstrap.servers must " +
			"contain the set of bootstrap controllers or controller.quorum.voters must contain a parseable set " +
			"of controllers."
	}
	problem := c.fail(VotersKey, message, "list the KRaft controllers in controller.quorum.voters")
	problem.Code = MigrationIncomplete
}

// checkMigrationLogDirs checks that a broker with several log directories can migrate.
// Kafka 3.4 does not check this, 3.5 and 3.6 reject such a broker, and later versions
// require a recent inter.broker.protocol.version.
func (c *checker) checkMigrationLogDirs() {
	dirs, key := c.effectiveLogDirs()
	if len(dirs) <= 1 || c.until(release.V3_4) {
		return
	}

	if c.until(release.V3_6) {
		c.fail(key,
			"Cannot enable ZooKeeper migration when multiple log directories (aka JBOD) are in use.",
			"upgrade to Kafka 3.7 or later before you migrate a broker with multiple directories in log.dirs")
		return
	}
	c.require(c.protocolAtLeast(release.LevelDirectories), IBPKey,
		"Cannot enable ZooKeeper migration with multiple log directories (aka JBOD) without setting "+
			"'inter.broker.protocol.version' to 3.7-IV2 or higher",
		"set inter.broker.protocol.version to 3.7 or later before you migrate")
}
