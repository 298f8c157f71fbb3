package migration

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/inspect/zkmigration"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/validate/rules"
)

// brokerModeChecks are the checks for switching brokers from ZooKeeper to KRaft mode.
var brokerModeChecks = []ruleCheck{
	{only(zkmigration.PreMigration), brokerTooEarlyRule, checkEarlyKRaftBrokers},
	{only(zkmigration.DualWrite), brokerOnZooKeeperRule, checkRemainingBrokers},
	{only(zkmigration.Finalised), brokerLeftBehindRule, checkStrandedBrokers},
	{afterTransfer, configOnZooKeeperRule, checkUnconvertedConfigs},
	{afterStart, &rules.ZooKeeperAuthorizer.Rule, checkZooKeeperAuthorizer},
	{afterTransfer, brokerFencedRule, checkFencedBrokers},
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
		f.Fix = finding.Advice("Keep the broker in ZooKeeper mode with " + zkmigration.MigrationKey + "=true " +
			"until the migration reaches the dual-write stage.")
		reportForNode(p, c.ID, f)
	}
}

// checkRemainingBrokers reports the brokers that have yet to restart in KRaft mode.
func checkRemainingBrokers(p *check.Pass, s *zkmigration.State) {
	for _, id := range s.ZooKeeperBrokers() {
		c := s.BrokerConfig(id)
		hasValidKRaftConfig := c != nil && !c.IsZooKeeperBroker() && c.Verdict.Refusal == nil

		fix := restartInKRaftFix(s, c, id)
		if hasValidKRaftConfig {
			fix = finding.Fixf("Restart the broker; %s is already configured for KRaft.", c.File).
				Does(finding.Restart(id))
		}
		f := brokerOnZooKeeperRule.At(s.BrokerRegistrations[id].Place(),
			"the broker is still running in ZooKeeper mode")
		f.Fix = fix
		reportForNode(p, id, f)
	}
}

// checkStrandedBrokers reports brokers that are in ZooKeeper mode after finalization.
func checkStrandedBrokers(p *check.Pass, s *zkmigration.State) {
	for _, id := range s.ZooKeeperBrokers() {
		f := brokerLeftBehindRule.At(s.BrokerRegistrations[id].Place(),
			"the broker receives no metadata, because it used ZooKeeper when the migration was finalized")
		f.Fix = restartInKRaftFix(s, s.BrokerConfig(id), id)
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
			continue // reported by one of brokerChecks
		}

		f := configOnZooKeeperRule.At(c.PlaceOf(zkmigration.RolesKey), "%s", message)
		f.Fix = conversionFix(s, c)
		reportForNode(p, c.ID, f)
	}
}

// checkZooKeeperAuthorizer reports KRaft nodes that are configured with AclAuthorizer.
func checkZooKeeperAuthorizer(p *check.Pass, s *zkmigration.State) {
	for _, c := range s.ConfigsInMode(zkmigration.KRaft, zkmigration.KRaftMigrating) {
		if c.Value(zkmigration.AuthorizerKey) == zkmigration.ZooKeeperAuthorizer {
			f := rules.ZooKeeperAuthorizer.Finding(c.PlaceOf(zkmigration.AuthorizerKey),
				"AclAuthorizer reads ACLs from ZooKeeper, but KRaft stores ACLs in the metadata log")
			f.Fix = finding.Fixf("Set authorizer.class.name=%s.", zkmigration.KRaftAuthorizer)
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
			f.Fix = finding.Advice("Start the broker. If it is already running, look for errors in its server log.").
				Does(finding.Start(node.ID))
			reportForNode(p, node.ID, f)
		}
	}
}

// restartInKRaftFix converts the configuration c, which may be nil, and restarts the broker.
func restartInKRaftFix(s *zkmigration.State, c *zkmigration.Config, id int32) finding.Fix {
	return conversionFix(s, c).Thenf("Restart the broker in KRaft mode.").Does(finding.Restart(id))
}

// conversionFix converts a broker's configuration to KRaft mode, and then checks it. The edits do not
// cover every setting that KRaft rejects, such as the listener that served as the control plane.
func conversionFix(s *zkmigration.State, c *zkmigration.Config) finding.Fix {
	fix := conversionEdits(s, c)
	if c == nil || c.IsReported {
		return fix.Thenf("Check the edited file with 'kraftctl preflight', and fix any errors.")
	}
	return fix.Thenf("Check the edited file, and fix any errors.").
		Run(finding.NewCommand("kraftctl", "preflight", c.File))
}

// conversionEdits lists the edits for KRaft mode. If c is a ZooKeeper configuration, the steps
// refer to its lines. Otherwise, or if c is nil, they are generic.
func conversionEdits(s *zkmigration.State, c *zkmigration.Config) finding.Fix {
	fix := finding.Advice("Add process.roles=broker.")
	if c == nil || !c.IsZooKeeperBroker() {
		fix = fix.Thenf("Rename broker.id to node.id.").Thenf("Remove zookeeper.* and inter.broker.protocol.version.")
		if len(s.Image.ACLs) > 0 {
			fix = fix.Thenf("Set authorizer.class.name=%s.", zkmigration.KRaftAuthorizer)
		}
		return fix
	}

	if c.IsSet(zkmigration.BrokerIDKey) && !c.IsSet(zkmigration.NodeIDKey) {
		fix = fix.Thenf("Rename broker.id to node.id (%s).", c.PlaceOf(zkmigration.BrokerIDKey))
	}
	const settingsPerStep = 10
	for obsolete := range slices.Chunk(listZooKeeperSettings(c), settingsPerStep) {
		fix = fix.Thenf("Remove %s.", strings.Join(obsolete, ", "))
	}
	if !c.HasQuorumAddresses() {
		fix = fix.Thenf("Add %s.", config.VotersKey)
	}
	if !c.IsSet(zkmigration.ListenerNamesKey) {
		fix = fix.Thenf("Add %s.", zkmigration.ListenerNamesKey)
	}
	if c.Value(zkmigration.AuthorizerKey) == zkmigration.ZooKeeperAuthorizer {
		fix = fix.Thenf("Set authorizer.class.name=%s (%s).",
			zkmigration.KRaftAuthorizer, c.PlaceOf(zkmigration.AuthorizerKey))
	}
	return fix
}

// listZooKeeperSettings returns the keys in c that apply only in ZooKeeper mode, each with
// its line number.
func listZooKeeperSettings(c *zkmigration.Config) []string {
	var settings []string
	for _, entry := range c.Settings().Props.EffectiveEntries() {
		if strings.HasPrefix(entry.Key, "zookeeper.") || entry.Key == zkmigration.IBPKey ||
			entry.Key == zkmigration.ControlPlaneKey {
			setting := entry.Key
			if !c.IsReported {
				setting += fmt.Sprintf(" (line %d)", entry.KeyPos.Line)
			}
			settings = append(settings, setting)
		}
	}
	return settings
}
