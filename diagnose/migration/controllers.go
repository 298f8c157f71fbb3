package migration

import (
	"fmt"

	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/inspect/zkmigration"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate/rules"
)

// controllerChecks are the checks for the KRaft controllers.
var controllerChecks = []ruleCheck{
	{beforeTransfer, &rules.MigrationInconsistent.Rule, checkMigrationEnabled},
	{beforeTransfer, controllerCombinedRule, checkCombinedRoles},
	{only(zkmigration.PreMigration), controllerNotRegisteredRule, checkVotersRegistered},
	{only(zkmigration.PreMigration), controllerNotReadyRule, checkVotersReady},
	{only(zkmigration.DualWrite), &rules.MigrationInconsistent.Rule, checkEarlyFinalization},
	{only(zkmigration.DualWrite), finalisingHasBegunRule, checkPendingFinalization},
	{beforeTransfer, encoderSecretMissingRule, checkEncoderSecret},
	{zkmigration.Stages, &rules.AuthorizerDiffers.Rule, checkAuthorizers},
	{untilFinalised, &rules.MigrationBrokerUnreachable.Rule, checkBrokersReachable},
	{afterTransfer, &rules.ZooKeeperLeftover.Rule, checkLeftoverSettings},
}

// checkMigrationEnabled reports controllers whose files do not enable the migration.
func checkMigrationEnabled(p *check.Pass, s *zkmigration.State) {
	if s.Origin != zkmigration.FromZooKeeper {
		return
	}

	message := "the migration is not enabled, and cannot be enabled after the controller's first start"
	if s.Stage == zkmigration.PreMigration {
		message = "the migration is not enabled on this controller, so the metadata cannot be copied from ZooKeeper"
	}

	for _, c := range s.ControllerConfigs() {
		if c.IsMigrationDisabled() {
			f := rules.MigrationInconsistent.Finding(c.PlaceOf(zkmigration.MigrationKey), "%s", message)
			f.Fix = finding.Advice("Add " + zkmigration.MigrationKey +
				"=true and zookeeper.connect before you start the controller.")
			reportForNode(p, c.ID, f)
		}
	}
}

// checkCombinedRoles reports controllers that also have the broker role.
func checkCombinedRoles(p *check.Pass, s *zkmigration.State) {
	if s.Origin != zkmigration.FromZooKeeper {
		return
	}

	for _, c := range s.ControllerConfigs() {
		if c.Broker {
			f := controllerCombinedRule.At(c.PlaceOf(zkmigration.RolesKey),
				"the node has both the broker and controller roles, "+
					"but the migration requires dedicated controllers")
			f.Fix = finding.Advice("Set process.roles=controller.")
			reportForNode(p, c.ID, f)
		}
	}
}

// checkVotersRegistered reports voters that have not registered with the active controller.
func checkVotersRegistered(p *check.Pass, s *zkmigration.State) {
	// With an older metadata.version, the log has no registrations of controllers.
	if s.MetadataVersion < release.LevelControllers {
		return
	}

	// Point at the line that lists the voters, if any file has one.
	place := s.LogPlace()
	listsVoters := func(c *zkmigration.Config) bool { return c.IsSet(config.VotersKey) }
	if c, ok := sliceutil.Find(s.Input.Configs, listsVoters); ok {
		place = c.PlaceOf(config.VotersKey)
	}

	for _, id := range s.Voters {
		if s.Image.Controllers[id] == nil {
			f := controllerNotRegisteredRule.At(place,
				"this controller has not registered, so the metadata cannot be copied from ZooKeeper")
			f.Fix = voterRestartFix(s.ControllerConfig(id)).Does(finding.Restart(id))
			reportForNode(p, id, f)
		}
	}
}

// checkVotersReady reports voters that registered without the migration enabled.
func checkVotersReady(p *check.Pass, s *zkmigration.State) {
	for _, id := range s.Voters {
		if runsWithoutMigration(s, id) {
			f := controllerNotReadyRule.At(s.ControllerRegistrations[id].Place(),
				"this controller is running without the migration enabled (zkMigrationReady=false)")
			f.Fix = voterRestartFix(s.ControllerConfig(id)).Does(finding.Restart(id))
			reportForNode(p, id, f)
		}
	}
}

// runsWithoutMigration reports whether a controller registered with zkMigrationReady=false.
func runsWithoutMigration(s *zkmigration.State, id int32) bool {
	controller := s.Image.Controllers[id]
	return controller != nil && !controller.MigrationReady
}

// voterRestartFix explains how to restart a voter with the migration enabled. c is
// the voter's configuration, or nil if it was not given.
func voterRestartFix(c *zkmigration.Config) finding.Fix {
	switch {
	case c == nil:
		return finding.Fixf("Set %s=true and zookeeper.connect on the controller.", zkmigration.MigrationKey).
			Thenf("Restart the controller.")
	case c.IsMigrationDisabled():
		return finding.Fixf("Add %s=true and zookeeper.connect to %s.", zkmigration.MigrationKey, c.File).
			Thenf("Restart the controller.")
	default:
		return finding.Fixf("Restart the controller, because %s already enables the migration. If the problem "+
			"remains, look for errors in its server log.", c.File)
	}
}

// checkEarlyFinalization reports voters that could finalize the migration while brokers
// still depend on ZooKeeper. Unlike the findings of checkPendingFinalization, these are
// blockers.
func checkEarlyFinalization(p *check.Pass, s *zkmigration.State) {
	if s.IsHybrid() {
		rules.MigrationInconsistent.Complete() // loads the explanation from the rule's page
		reportFinalizingVoters(p, s, &rules.MigrationInconsistent.Rule)
	}
}

// checkPendingFinalization reports voters that could finalize the migration now that all
// brokers run in KRaft mode. That may be intended, so the findings are only warnings.
func checkPendingFinalization(p *check.Pass, s *zkmigration.State) {
	if !s.IsHybrid() {
		reportFinalizingVoters(p, s, finalisingHasBegunRule)
	}
}

// reportFinalizingVoters reports voters that have the migration disabled. When such a voter
// becomes active, it writes POST_MIGRATION regardless of the mode of the brokers
// (org.apache.kafka.controller.ActivationRecordsGenerator).
func reportFinalizingVoters(p *check.Pass, s *zkmigration.State, rule *finding.Rule) {
	fix := finding.Casef("Unless you intend to finalize the migration now (this cannot be undone)").
		Thenf("Set %s=true again.", zkmigration.MigrationKey).
		Thenf("Restart the controller.")

	for _, id := range s.Voters {
		// If both the file and the registration disable the migration, only the file is
		// reported, because the fix has to be made there.
		c := s.ControllerConfig(id)
		switch {
		case c != nil && c.IsMigrationDisabled():
			f := rule.At(c.PlaceOf(zkmigration.MigrationKey),
				"the migration is disabled on this controller, "+
					"so it will finalize the migration if it becomes active")
			f.Fix = fix.Does(finding.Restart(id))
			reportForNode(p, id, f)
		case runsWithoutMigration(s, id):
			f := rule.At(s.ControllerRegistrations[id].Place(),
				"this controller is running with the migration disabled "+
					"and will finalize it if it becomes active")
			f.Fix = fix.Does(finding.Restart(id))
			reportForNode(p, id, f)
		}
	}
}

// checkEncoderSecret reports controllers that cannot decrypt the sensitive dynamic broker
// configurations in ZooKeeper. The messages must never contain the secret.
func checkEncoderSecret(p *check.Pass, s *zkmigration.State) {
	broker, ok := sliceutil.Find(s.ZooKeeperBrokerConfigs(), func(c *zkmigration.Config) bool {
		return c.IsSet(zkmigration.EncoderSecretKey)
	})
	if !ok {
		return
	}
	brokerPlace := broker.PlaceOf(zkmigration.EncoderSecretKey)

	for _, c := range s.ConfigsInMode(zkmigration.KRaftMigrating) {
		var message string
		switch {
		case !c.IsSet(zkmigration.EncoderSecretKey):
			message = fmt.Sprintf("password.encoder.secret is not set on this controller but is set in %s", brokerPlace)
		case areKnownToDiffer(c.Value(zkmigration.EncoderSecretKey), broker.Value(zkmigration.EncoderSecretKey)):
			message = fmt.Sprintf("password.encoder.secret differs from the broker's value in %s", brokerPlace)
		default:
			continue
		}

		f := encoderSecretMissingRule.At(c.PlaceOf(zkmigration.EncoderSecretKey), "%s", message)
		f = f.WithEvidence("the controller cannot decrypt sensitive dynamic configurations")
		f.Fix = finding.Advice("Set password.encoder.secret to the brokers' value before the migration.")
		reportForNode(p, c.ID, f)
	}
}

// areKnownToDiffer reports whether two configuration values are certainly different. A
// value with an unresolved config provider reference could be anything.
func areKnownToDiffer(a, b string) bool {
	if zkmigration.HasReference(a) || zkmigration.HasReference(b) {
		return false
	}
	return a != b
}

// checkAuthorizers reports nodes that do not enforce ACLs as the other nodes do.
func checkAuthorizers(p *check.Pass, s *zkmigration.State) {
	var settings []*config.Node
	configOf := map[*config.Node]*zkmigration.Config{}
	for _, c := range s.Input.Configs {
		if !c.IsZooKeeperBroker() && c.Value(zkmigration.AuthorizerKey) == zkmigration.ZooKeeperAuthorizer {
			continue // reported by checkZooKeeperAuthorizer
		}
		settings = append(settings, c.Settings())
		configOf[c.Settings()] = c
	}

	for _, draft := range rules.FindAuthorizerDifferences(settings) {
		c := configOf[draft.Node.Node]
		other := configOf[draft.Compared[0].Node]
		if draft.Key != zkmigration.AuthorizerKey && other.IsReported {
			continue // a running broker hides the values of its authorizer's settings
		}

		f := draft.Finding
		f.Place = c.PlaceOf(f.Key)
		f.Related = nil
		reportForNode(p, c.ID, f.WithEvidence("compared with "+other.PlaceOf(f.Key).String()))
	}
}

// checkBrokersReachable reports controllers that cannot connect to the ZooKeeper brokers.
func checkBrokersReachable(p *check.Pass, s *zkmigration.State) {
	// A running broker does not report its secrets, so only its file can be compared.
	files := sliceutil.Reject(s.ZooKeeperBrokerConfigs(), func(c *zkmigration.Config) bool { return c.IsReported })
	brokers := sliceutil.Map(files, (*zkmigration.Config).Settings)

	for _, c := range s.ControllerConfigs() {
		f, found := rules.FindUnreachableBroker(rules.ConnectByFiles(c.Settings(), brokers))
		if found {
			f.Place = c.PlaceOf(f.Key)
			reportForNode(p, c.ID, f)
		}
	}
}

// checkLeftoverSettings reports ZooKeeper settings that a KRaft node no longer needs.
func checkLeftoverSettings(p *check.Pass, s *zkmigration.State) {
	for _, c := range s.ConfigsInMode(zkmigration.KRaft, zkmigration.KRaftMigrating) {
		// Controllers write to ZooKeeper until the migration is finalized.
		needsZooKeeper := c.Controller && s.Stage != zkmigration.Finalised
		if c.IsSet(zkmigration.ConnectKey) && !needsZooKeeper {
			f := rules.ZooKeeperLeftover.Finding(c.PlaceOf(zkmigration.ConnectKey),
				"zookeeper.connect is no longer needed")
			f.Fix = finding.Advice("Remove zookeeper.connect.")
			reportForNode(p, c.ID, f)
		}

		if c.IsSet(zkmigration.MigrationKey) && s.Stage == zkmigration.Finalised {
			f := rules.ZooKeeperLeftover.Finding(c.PlaceOf(zkmigration.MigrationKey),
				zkmigration.MigrationKey+" is ignored because the migration is finalized")
			f.Fix = finding.Fixf("Remove %s.", zkmigration.MigrationKey)
			reportForNode(p, c.ID, f)
		}
	}
}
