package migration

import (
	"fmt"
	"strings"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/validate"
)

// brokerModeRules returns the rules for switching brokers from ZooKeeper to KRaft mode.
func brokerModeRules() []rule {
	return []rule{
		{newFinding: brokerTooEarlyRule.At, check: checkEarlyKRaftBrokers, stages: []Stage{PreMigration}, blocks: true},
		{newFinding: brokerOnZooKeeperRule.At, check: checkRemainingBrokers, stages: []Stage{DualWrite}, blocks: true},
		{newFinding: brokerLeftBehindRule.At, check: checkStrandedBrokers, stages: []Stage{Finalised}, blocks: true},
		{newFinding: configOnZooKeeperRule.At, check: checkUnconvertedConfigs, stages: afterTransfer, blocks: true},
		{
			newFinding: validate.ZooKeeperAuthorizer.Finding,
			check:      checkZooKeeperAuthorizer,
			stages:     []Stage{PreMigration, DualWrite, Finalised},
			blocks:     true,
		},
		{newFinding: brokerFencedRule.At, check: checkFencedBrokers, stages: afterTransfer},
	}
}

// checkEarlyKRaftBrokers reports brokers that are configured for KRaft mode before the
// metadata has been copied.
func checkEarlyKRaftBrokers(f *facts) []violation {
	var found []violation
	for _, c := range f.configsInMode(KRaft) {
		// checkCombinedRoles reports the nodes that have both roles.
		if !c.Broker || c.Controller {
			continue
		}
		found = append(found, violation{
			nodeID:  c.ID,
			place:   c.placeOf(rolesKey),
			message: "a KRaft broker cannot register until the metadata has been copied",
			evidence: `Kafka fails with "Controller is in pre-migration mode and cannot register KRaft brokers ` +
				`until the metadata migration is complete"`,
			fix: "keep the broker in ZooKeeper mode with " + migrationKey + "=true " +
				"until the migration reaches the dual-write stage",
		})
	}
	return found
}

// checkRemainingBrokers reports the brokers that have yet to restart in KRaft mode.
func checkRemainingBrokers(f *facts) []violation {
	var found []violation
	for _, id := range f.zooKeeperBrokers() {
		c := f.brokerConfig(id)
		hasValidKRaftConfig := c != nil && !c.isZooKeeperBroker() && c.verdict.Refusal == nil

		fix := "restart the broker in KRaft mode: " + f.describeConversion(c)
		if hasValidKRaftConfig {
			fix = fmt.Sprintf("restart the broker; %s is already configured for KRaft", c.File)
		}
		found = append(found, violation{
			nodeID:  id,
			place:   f.brokerRegistrations[id].place(),
			message: "the broker is still running in ZooKeeper mode",
			fix:     fix,
		})
	}
	return found
}

// checkStrandedBrokers reports brokers that are in ZooKeeper mode after finalization.
func checkStrandedBrokers(f *facts) []violation {
	return sliceutil.Map(f.zooKeeperBrokers(), func(id int32) violation {
		return violation{
			nodeID: id,
			place:  f.brokerRegistrations[id].place(),
			message: "the broker no longer receives metadata, " +
				"because the migration was finalized while it used ZooKeeper",
			fix: "restart the broker in KRaft mode: " + f.describeConversion(f.brokerConfig(id)),
		}
	})
}

// checkUnconvertedConfigs reports ZooKeeper configurations of brokers that need KRaft mode.
func checkUnconvertedConfigs(f *facts) []violation {
	var found []violation
	for _, c := range f.zooKeeperBrokerConfigs() {
		var message string
		switch {
		case f.runsOnZooKeeper(c.ID):
			continue // reported by checkRemainingBrokers or checkStrandedBrokers
		case f.stage == Finalised:
			message = "the broker is configured for ZooKeeper, but the migration is finalized, so it cannot register"
		case f.isRegistered(c.ID):
			message = "the broker is running in KRaft mode, but this file will return it to ZooKeeper mode on restart"
		default:
			continue // reported by one of brokerPreparationRules
		}

		found = append(found, violation{
			nodeID:  c.ID,
			place:   c.placeOf(rolesKey),
			message: message,
			fix:     f.describeConversion(c),
		})
	}
	return found
}

// checkZooKeeperAuthorizer reports KRaft nodes that are configured with AclAuthorizer.
func checkZooKeeperAuthorizer(f *facts) []violation {
	var found []violation
	for _, c := range f.configsInMode(KRaft, KRaftMigrating) {
		if c.value(authorizerKey) == zookeeperAuthorizer {
			found = append(found, violation{
				nodeID:  c.ID,
				place:   c.placeOf(authorizerKey),
				message: "AclAuthorizer reads ACLs from ZooKeeper, but KRaft stores ACLs in the metadata log",
				fix:     "set authorizer.class.name=" + kraftAuthorizer,
			})
		}
	}
	return found
}

// checkFencedBrokers reports the brokers that are fenced at the end of the log.
func checkFencedBrokers(f *facts) []violation {
	var found []violation
	for _, node := range f.listNodes() {
		if node.Fenced {
			found = append(found, violation{
				nodeID:  node.ID,
				place:   f.brokerRegistrations[node.ID].place(),
				message: "the broker is fenced because it is down or has not caught up with the metadata log",
				fix:     "start the broker; if it is already running, look for errors in its server log",
			})
		}
	}
	return found
}

// describeConversion explains how to convert a broker's configuration to KRaft mode. If c
// is a ZooKeeper configuration, the text refers to its lines. Otherwise, or if c is nil,
// the text is generic.
func (f *facts) describeConversion(c *Config) string {
	if c == nil || !c.isZooKeeperBroker() {
		generic := "add process.roles=broker, rename broker.id to node.id, " +
			"and remove zookeeper.* and inter.broker.protocol.version"
		if len(f.img.ACLs) > 0 {
			generic += "; set authorizer.class.name=" + kraftAuthorizer
		}
		return generic
	}

	steps := []string{"add process.roles=broker"}
	if c.isSet(brokerIDKey) && !c.isSet(nodeIDKey) {
		steps = append(steps, fmt.Sprintf("rename broker.id to node.id (%s)", c.placeOf(brokerIDKey)))
	}
	if obsolete := listZooKeeperSettings(c); len(obsolete) > 0 {
		steps = append(steps, "remove "+strings.Join(obsolete, ", "))
	}
	if !c.hasQuorumAddresses() {
		steps = append(steps, "add "+votersKey)
	}
	if !c.isSet(listenerNamesKey) {
		steps = append(steps, "add "+listenerNamesKey)
	}
	if c.value(authorizerKey) == zookeeperAuthorizer {
		steps = append(steps,
			fmt.Sprintf("set authorizer.class.name=%s (%s)", kraftAuthorizer, c.placeOf(authorizerKey)))
	}
	return strings.Join(steps, "; ")
}

// listZooKeeperSettings returns the keys in c that apply only in ZooKeeper mode, each with
// its line number.
func listZooKeeperSettings(c *Config) []string {
	var settings []string
	for _, entry := range c.node().Props.EffectiveEntries() {
		if strings.HasPrefix(entry.Key, "zookeeper.") || entry.Key == ibpKey || entry.Key == controlPlaneKey {
			settings = append(settings, fmt.Sprintf("%s (line %d)", entry.Key, entry.KeyPos.Line))
		}
	}
	return settings
}
