package migration

import (
	"fmt"
	"strings"

	"github.com/kraftctl/kraftctl/check"
	"github.com/kraftctl/kraftctl/inspect/zkmigration"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/validate"
)

// These are the checks for switching brokers from ZooKeeper to KRaft mode.
func init() {
	register(stageBrokerModes, only(zkmigration.PreMigration), brokerTooEarlyRule, checkEarlyKRaftBrokers)
	register(stageBrokerModes, only(zkmigration.DualWrite), brokerOnZooKeeperRule, checkRemainingBrokers)
	register(stageBrokerModes, only(zkmigration.Finalised), brokerLeftBehindRule, checkStrandedBrokers)
	register(stageBrokerModes, afterTransfer, ConfigOnZooKeeper, checkUnconvertedConfigs)
	register(stageBrokerModes, afterStart, &validate.ZooKeeperAuthorizer.Rule, checkZooKeeperAuthorizer)
	register(stageBrokerModes, afterTransfer, brokerFencedRule, checkFencedBrokers)
}

// checkEarlyKRaftBrokers reports brokers that are configured for KRaft mode before the
// metadata has been copied.
func checkEarlyKRaftBrokers(p *check.Pass, s *zkmigration.State) {
	for _, c := range s.ConfigsInMode(zkmigration.KRaft) {
		// checkCombinedRoles reports the nodes that have both roles.
		if !c.Broker || c.Controller {
			continue
		}
		f := brokerTooEarlyRule.At(c.PlaceOf(zkmigration.RolesKey),
			"a KRaft broker cannot register until the metadata has been copied")
		f = f.WithEvidence(`Kafka fails with "Controller is in pre-migration mode and cannot register KRaft brokers ` +
			`until the metadata migration is complete"`)
		f.Fix = finding.Advice("keep the broker in ZooKeeper mode with " + zkmigration.MigrationKey + "=true " +
			"until the migration reaches the dual-write stage")
		reportForNode(p, c.ID, f)
	}
}

// checkRemainingBrokers reports the brokers that have yet to restart in KRaft mode.
func checkRemainingBrokers(p *check.Pass, s *zkmigration.State) {
	for _, id := range s.ZooKeeperBrokers() {
		c := s.BrokerConfig(id)
		hasValidKRaftConfig := c != nil && !c.IsZooKeeperBroker() && c.Verdict.Refusal == nil

		fix := "restart the broker in KRaft mode: " + describeConversion(s, c)
		if hasValidKRaftConfig {
			fix = fmt.Sprintf("restart the broker; %s is already configured for KRaft", c.File)
		}
		f := brokerOnZooKeeperRule.At(s.BrokerRegistrations[id].Place(),
			"the broker is still running in ZooKeeper mode")
		f.Fix = finding.Advice(fix)
		reportForNode(p, id, f)
	}
}

// checkStrandedBrokers reports brokers that are in ZooKeeper mode after finalization.
func checkStrandedBrokers(p *check.Pass, s *zkmigration.State) {
	for _, id := range s.ZooKeeperBrokers() {
		f := brokerLeftBehindRule.At(s.BrokerRegistrations[id].Place(),
			"the broker receives no metadata, because it used ZooKeeper when the migration was finalized")
		f.Fix = finding.Advice("restart the broker in KRaft mode: " + describeConversion(s, s.BrokerConfig(id)))
		reportForNode(p, id, f)
	}
}

// checkUnconvertedConfigs reports ZooKeeper configurations of brokers that need KRaft mode.
func checkUnconvertedConfigs(p *check.Pass, s *zkmigration.State) {
	for _, c := range s.ZooKeeperBrokerConfigs() {
		var message string
		switch {
		case s.RunsOnZooKeeper(c.ID):
			continue // reported by checkRemainingBrokers or checkStrandedBrokers
		case s.Stage == zkmigration.Finalised:
			message = "the broker is configured for ZooKeeper, but the migration is finalized, so it cannot register"
		case s.IsRegistered(c.ID):
			message = "the broker is running in KRaft mode, but this file will return it to ZooKeeper mode on restart"
		default:
			continue // reported by one of brokerPreparationRules
		}

		f := ConfigOnZooKeeper.At(c.PlaceOf(zkmigration.RolesKey), "%s", message)
		f.Fix = finding.Advice(describeConversion(s, c))
		reportForNode(p, c.ID, f)
	}
}

// checkZooKeeperAuthorizer reports KRaft nodes that are configured with AclAuthorizer.
func checkZooKeeperAuthorizer(p *check.Pass, s *zkmigration.State) {
	for _, c := range s.ConfigsInMode(zkmigration.KRaft, zkmigration.KRaftMigrating) {
		if c.Value(zkmigration.AuthorizerKey) == zkmigration.ZooKeeperAuthorizer {
			f := validate.ZooKeeperAuthorizer.Finding(c.PlaceOf(zkmigration.AuthorizerKey),
				"AclAuthorizer reads ACLs from ZooKeeper, but KRaft stores ACLs in the metadata log")
			f.Fix = finding.Advice("set authorizer.class.name=" + zkmigration.KRaftAuthorizer)
			reportForNode(p, c.ID, f)
		}
	}
}

// checkFencedBrokers reports the brokers that are fenced at the end of the log.
func checkFencedBrokers(p *check.Pass, s *zkmigration.State) {
	for _, node := range s.ListNodes() {
		if node.Fenced {
			f := brokerFencedRule.At(s.BrokerRegistrations[node.ID].Place(),
				"the broker is fenced because it is down or has not caught up with the metadata log")
			f.Fix = finding.Advice("start the broker; if it is already running, look for errors in its server log")
			reportForNode(p, node.ID, f)
		}
	}
}

// describeConversion explains how to convert a broker's configuration to KRaft mode. If c
// is a ZooKeeper configuration, the text refers to its lines. Otherwise, or if c is nil,
// the text is generic.
func describeConversion(s *zkmigration.State, c *zkmigration.Config) string {
	if c == nil || !c.IsZooKeeperBroker() {
		generic := "add process.roles=broker, rename broker.id to node.id, " +
			"and remove zookeeper.* and inter.broker.protocol.version"
		if len(s.Image.ACLs) > 0 {
			generic += "; set authorizer.class.name=" + zkmigration.KRaftAuthorizer
		}
		return generic
	}

	steps := []string{"add process.roles=broker"}
	if c.IsSet(zkmigration.BrokerIDKey) && !c.IsSet(zkmigration.NodeIDKey) {
		steps = append(steps, fmt.Sprintf("rename broker.id to node.id (%s)", c.PlaceOf(zkmigration.BrokerIDKey)))
	}
	if obsolete := listZooKeeperSettings(c); len(obsolete) > 0 {
		steps = append(steps, "remove "+strings.Join(obsolete, ", "))
	}
	if !c.HasQuorumAddresses() {
		steps = append(steps, "add "+zkmigration.VotersKey)
	}
	if !c.IsSet(zkmigration.ListenerNamesKey) {
		steps = append(steps, "add "+zkmigration.ListenerNamesKey)
	}
	if c.Value(zkmigration.AuthorizerKey) == zkmigration.ZooKeeperAuthorizer {
		steps = append(steps,
			fmt.Sprintf("set authorizer.class.name=%s (%s)", zkmigration.KRaftAuthorizer,
				c.PlaceOf(zkmigration.AuthorizerKey)))
	}
	return strings.Join(steps, "; ")
}

// listZooKeeperSettings returns the keys in c that apply only in ZooKeeper mode, each with
// its line number.
func listZooKeeperSettings(c *zkmigration.Config) []string {
	var settings []string
	for _, entry := range c.Settings().Props.EffectiveEntries() {
		if strings.HasPrefix(entry.Key, "zookeeper.") || entry.Key == zkmigration.IBPKey ||
			entry.Key == zkmigration.ControlPlaneKey {
			settings = append(settings, fmt.Sprintf("%s (line %d)", entry.Key, entry.KeyPos.Line))
		}
	}
	return settings
}
