package migration

import (
	"fmt"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/validate"
)

// levelControllerRegistration is metadata.version 3.7-IV0, the first that has
// RegisterControllerRecord (MetadataVersion.isControllerRegistrationSupported).
const levelControllerRegistration int16 = 15

// controllerRules returns the rules for the KRaft controllers.
func controllerRules() []rule {
	preMigration := []Stage{PreMigration}
	dualWrite := []Stage{DualWrite}
	return []rule{
		{newFinding: controllerFlagMissingRule.At, check: checkMigrationEnabled, stages: beforeTransfer, blocks: true},
		{newFinding: controllerCombinedRule.At, check: checkCombinedRoles, stages: beforeTransfer, blocks: true},
		{newFinding: controllerNotRegisteredRule.At, check: checkVotersRegistered, stages: preMigration, blocks: true},
		{newFinding: controllerNotReadyRule.At, check: checkVotersReady, stages: preMigration, blocks: true},
		{newFinding: controllerWouldFinaliseRule.At, check: checkEarlyFinalization, stages: dualWrite, blocks: true},
		{newFinding: finalisingHasBegunRule.At, check: checkPendingFinalization, stages: dualWrite},
		{newFinding: encoderSecretMissingRule.At, check: checkEncoderSecret, stages: beforeTransfer},
		{newFinding: controllerAuthorizerMissingRule.At, check: checkControllerAuthorizer, stages: untilFinalised},
		{newFinding: validate.ZooKeeperLeftover.Finding, check: checkLeftoverSettings, stages: afterTransfer},
	}
}

// checkMigrationEnabled reports controllers whose files do not enable the migration.
func checkMigrationEnabled(f *facts) []violation {
	if f.origin != FromZooKeeper {
		return nil
	}

	message := "the migration is not enabled on this controller, and cannot be enabled after its first start"
	if f.stage == PreMigration {
		message = "the migration is not enabled on this controller, so the metadata cannot be copied from ZooKeeper"
	}

	var found []violation
	for _, c := range f.controllerConfigs() {
		if c.isMigrationDisabled() {
			found = append(found, violation{
				nodeID:  c.ID,
				place:   c.placeOf(migrationKey),
				message: message,
				fix:     "add " + migrationKey + "=true and zookeeper.connect before you start the controller",
			})
		}
	}
	return found
}

// checkCombinedRoles reports controllers that also have the broker role.
func checkCombinedRoles(f *facts) []violation {
	if f.origin != FromZooKeeper {
		return nil
	}

	var found []violation
	for _, c := range f.controllerConfigs() {
		if c.Broker {
			found = append(found, violation{
				nodeID: c.ID,
				place:  c.placeOf(rolesKey),
				message: "the node has both the broker and controller roles, " +
					"but the migration requires dedicated controllers",
				fix: "set process.roles=controller",
			})
		}
	}
	return found
}

// checkVotersRegistered reports voters that have not registered with the active controller.
func checkVotersRegistered(f *facts) []violation {
	// With an older metadata.version, the log has no registrations of controllers.
	if f.metadataVersion < levelControllerRegistration {
		return nil
	}

	// Point at the line that lists the voters, if any file has one.
	place := f.logPlace()
	if c, ok := sliceutil.Find(f.input.Configs, func(c *Config) bool { return c.isSet(votersKey) }); ok {
		place = c.placeOf(votersKey)
	}

	var found []violation
	for _, id := range f.voters {
		if f.img.Controllers[id] == nil {
			found = append(found, violation{
				nodeID:  id,
				place:   place,
				message: "this controller has not registered, so the metadata cannot be copied from ZooKeeper",
				fix:     describeVoterRestart(f.controllerConfig(id)),
			})
		}
	}
	return found
}

// checkVotersReady reports voters that registered without the migration enabled.
func checkVotersReady(f *facts) []violation {
	var found []violation
	for _, id := range f.voters {
		if f.runsWithoutMigration(id) {
			found = append(found, violation{
				nodeID:  id,
				place:   f.controllerRegistrations[id].place(),
				message: "this controller is running without the migration enabled (zkMigrationReady=false)",
				fix:     describeVoterRestart(f.controllerConfig(id)),
			})
		}
	}
	return found
}

// runsWithoutMigration reports whether a controller registered with zkMigrationReady=false.
func (f *facts) runsWithoutMigration(id int32) bool {
	controller := f.img.Controllers[id]
	return controller != nil && !controller.MigrationReady
}

// describeVoterRestart explains how to restart a voter with the migration enabled. c is
// the voter's configuration, or nil if it was not given.
func describeVoterRestart(c *Config) string {
	switch {
	case c == nil:
		return "set " + migrationKey + "=true and zookeeper.connect on the controller, and restart it"
	case c.isMigrationDisabled():
		return fmt.Sprintf("add %s=true and zookeeper.connect to %s, and restart the controller", migrationKey, c.File)
	default:
		return fmt.Sprintf("restart the controller, because %s already enables the migration; if the problem "+
			"remains, look for errors in its server log", c.File)
	}
}

// checkEarlyFinalization reports voters that could finalize the migration while brokers
// still depend on ZooKeeper. Unlike the findings of checkPendingFinalization, these are
// blockers.
func checkEarlyFinalization(f *facts) []violation {
	if !f.isHybrid() {
		return nil
	}
	return findFinalizingVoters(f)
}

// checkPendingFinalization reports voters that could finalize the migration now that all
// brokers run in KRaft mode. That may be intended, so the findings are only warnings.
func checkPendingFinalization(f *facts) []violation {
	if f.isHybrid() {
		return nil
	}
	return findFinalizingVoters(f)
}

// findFinalizingVoters reports voters that have the migration disabled. When such a voter
// becomes active, it writes POST_MIGRATION regardless of the mode of the brokers
// (org.apache.kafka.controller.ActivationRecordsGenerator).
func findFinalizingVoters(f *facts) []violation {
	const fix = "set " + migrationKey + "=true again and restart the controller, " +
		"unless you intend to finalize the migration now (this cannot be undone)"

	var found []violation
	for _, id := range f.voters {
		// If both the file and the registration disable the migration, only the file is
		// reported, because the fix has to be made there.
		c := f.controllerConfig(id)
		switch {
		case c != nil && c.isMigrationDisabled():
			found = append(found, violation{
				nodeID: id,
				place:  c.placeOf(migrationKey),
				message: "the migration is disabled on this controller, " +
					"so it will finalize the migration if it becomes active",
				fix: fix,
			})
		case f.runsWithoutMigration(id):
			found = append(found, violation{
				nodeID: id,
				place:  f.controllerRegistrations[id].place(),
				message: "this controller is running with the migration disabled " +
					"and will finalize it if it becomes active",
				fix: fix,
			})
		}
	}
	return found
}

// checkEncoderSecret reports controllers that cannot decrypt the sensitive dynamic broker
// configurations in ZooKeeper. The messages must never contain the secret.
func checkEncoderSecret(f *facts) []violation {
	broker, ok := sliceutil.Find(f.zooKeeperBrokerConfigs(), func(c *Config) bool { return c.isSet(encoderSecretKey) })
	if !ok {
		return nil
	}
	brokerPlace := broker.placeOf(encoderSecretKey)

	var found []violation
	for _, c := range f.configsInMode(KRaftMigrating) {
		var message string
		switch {
		case !c.isSet(encoderSecretKey):
			message = fmt.Sprintf("password.encoder.secret is not set on this controller but is set in %s", brokerPlace)
		case areKnownToDiffer(c.value(encoderSecretKey), broker.value(encoderSecretKey)):
			message = fmt.Sprintf("password.encoder.secret differs from the broker's value in %s", brokerPlace)
		default:
			continue
		}

		found = append(found, violation{
			nodeID:   c.ID,
			place:    c.placeOf(encoderSecretKey),
			message:  message,
			evidence: "the controller cannot decrypt sensitive dynamic configurations",
			fix:      "set password.encoder.secret to the brokers' value before the migration",
		})
	}
	return found
}

// areKnownToDiffer reports whether two configuration values are certainly different. A
// value with an unresolved config provider reference could be anything.
func areKnownToDiffer(a, b string) bool {
	if hasReference(a) || hasReference(b) {
		return false
	}
	return a != b
}

// checkControllerAuthorizer reports controllers without an authorizer if a broker has one.
func checkControllerAuthorizer(f *facts) []violation {
	hasAuthorizer := func(c *Config) bool { return c.value(authorizerKey) != "" }
	broker, ok := sliceutil.Find(f.zooKeeperBrokerConfigs(), hasAuthorizer)
	if !ok {
		return nil
	}

	var found []violation
	for _, c := range sliceutil.Reject(f.controllerConfigs(), hasAuthorizer) {
		found = append(found, violation{
			nodeID: c.ID,
			place:  c.placeOf(authorizerKey),
			message: fmt.Sprintf("the controller has no authorizer, but brokers do (%s)",
				broker.placeOf(authorizerKey)),
			fix: "set authorizer.class.name=" + kraftAuthorizer + " and copy super.users from the brokers",
		})
	}
	return found
}

// checkLeftoverSettings reports ZooKeeper settings that a KRaft node no longer needs.
func checkLeftoverSettings(f *facts) []violation {
	var found []violation
	for _, c := range f.configsInMode(KRaft, KRaftMigrating) {
		// Controllers write to ZooKeeper until the migration is finalized.
		needsZooKeeper := c.Controller && f.stage != Finalised
		if c.isSet(connectKey) && !needsZooKeeper {
			found = append(found, violation{
				nodeID:  c.ID,
				place:   c.placeOf(connectKey),
				message: "zookeeper.connect is no longer needed",
				fix:     "remove zookeeper.connect",
			})
		}

		if c.isSet(migrationKey) && f.stage == Finalised {
			found = append(found, violation{
				nodeID:  c.ID,
				place:   c.placeOf(migrationKey),
				message: migrationKey + " is ignored because the migration is finalized",
				fix:     "remove " + migrationKey,
			})
		}
	}
	return found
}
