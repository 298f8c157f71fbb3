package progress

import (
	"github.com/kraftctl/kraftctl/inspect/zkmigration"
	"github.com/kraftctl/kraftctl/internal/risky"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
)

// Step holds the instructions for moving the cluster to another stage. Steps and Notes are
// never nil.
type Step struct {
	// To is the target: a [zkmigration.Stage], "kafka 4" or "zookeeper". It is empty if there is
	// nothing to move to.
	To       string   `json:"stage"`
	Possible bool     `json:"possible"`     // To can be reached from the current stage
	Final    bool     `json:"irreversible"` // the move cannot be undone
	Steps    []string `json:"actions"`      // what the operator does, in order
	Notes    []string `json:"notes"`        // what the operator should know first

	// Risky is the procedure that Steps describe, if following them can lose data.
	Risky *risky.Procedure `json:"riskyProcedure,omitempty"`
}

// The values of Step.To that are not stages.
const (
	targetKafka4    = "kafka 4"
	targetZooKeeper = "zookeeper"
)

// nextStep returns the instructions for continuing the migration.
func nextStep(s *zkmigration.State) Step {
	switch {
	case s.Stage == zkmigration.Unknown:
		return noStep()
	case s.IsNotStarted():
		return startControllersStep(s.ClusterID)
	case s.Stage == zkmigration.PreMigration:
		return registerBrokersStep()
	case s.IsHybrid():
		return convertBrokersStep(s.ZooKeeperBrokers())
	case s.Stage == zkmigration.DualWrite:
		return finalizeStep()
	case s.IsDone():
		return noStep()
	case s.Stage == zkmigration.Finalised:
		return upgradeStep()
	default:
		return noStep(explainNoStep(s))
	}
}

// explainNoStep returns the note for a cluster that is not known to need a migration or to
// be done with it.
func explainNoStep(s *zkmigration.State) string {
	isLogIntact := len(s.Problems) == 0
	isUndecided := s.Origin == zkmigration.FromUnknown && !s.HasBootstrapped()
	switch {
	case isLogIntact && isUndecided:
		return "also pass the brokers' configuration files to check whether they use ZooKeeper. " +
			"A controller that first starts without " + zkmigration.MigrationKey + "=true can never migrate"
	case isLogIntact && s.Origin == zkmigration.FromKRaft:
		return "this cluster was created in KRaft mode, so there is nothing to migrate"
	default:
		return "run this command again with the log directory of a node whose metadata log is not corrupt"
	}
}

// noStep returns a Step without a target or actions. Its lists are empty instead of nil, so
// that they are not null in JSON.
func noStep(notes ...string) Step {
	return Step{Steps: []string{}, Notes: append([]string{}, notes...)}
}

// startControllersStep leads to the pre-migration stage. clusterID may be empty.
func startControllersStep(clusterID string) Step {
	clusterIDHint := ""
	if clusterID != "" {
		clusterIDHint = " (" + clusterID + ")"
	}
	return Step{
		To:       string(zkmigration.PreMigration),
		Possible: true,
		Steps: []string{
			"upgrade all brokers to Kafka 3.9 with inter.broker.protocol.version=3.9, and start all of them",
			"give the controllers the brokers' " + config.InterBrokerKey + ", and the same protocol for that " +
				"listener in " + zkmigration.ProtocolMapKey + "; for SASL, also copy " + config.BrokerMechanismKey +
				" and the listener's " + config.EnabledMechanismsKey + " and sasl.jaas.config; for TLS, add a " +
				"truststore, and a keystore if the brokers require client certificates",
			"if the brokers use ACLs, set " + zkmigration.AuthorizerKey + "=" + zkmigration.KRaftAuthorizer +
				" on the controllers, and list the principals of all brokers and controllers in super.users on " +
				"every node",
			"before you start the controllers for the first time, set " + zkmigration.MigrationKey + "=true on " +
				"them, and copy zookeeper.connect and the brokers' other zookeeper.* settings, such as zookeeper.ssl.*",
			"copy the topic defaults, such as default.replication.factor and num.partitions, to the controllers",
			"format the controllers with the cluster ID of the brokers" + clusterIDHint +
				" and with node IDs that no broker uses, and start the controllers",
		},
		Notes: []string{
			"if an earlier attempt was rolled back, run 'zookeeper-shell.sh ZOOKEEPER_CONNECT delete /migration' " +
				"before you start the controllers, with the brokers' zookeeper.connect including its chroot. " +
				"If that znode remains, the controllers skip the copy and can delete the topics from ZooKeeper",
			"do not use SCRAM on the controllers' own listener; the SCRAM users in ZooKeeper are copied only after " +
				"the brokers have connected to that listener",
			"do not change inter.broker.protocol.version or metadata.version until the migration is finalized",
		},
	}
}

// registerBrokersStep leads from the pre-migration stage to the dual-write stage.
func registerBrokersStep() Step {
	return Step{
		To:       string(zkmigration.DualWrite),
		Possible: true,
		Steps: []string{
			"on each broker, set " + zkmigration.MigrationKey + "=true, " + config.VotersKey + " and " +
				zkmigration.ListenerNamesKey +
				", and add the controllers' listener to " + zkmigration.ProtocolMapKey +
				"; if that listener uses SASL, also set " + config.ControllerMechanismKey + " and the listener's " +
				"sasl.jaas.config; for TLS, add a truststore, and a keystore if the controllers require client " +
				"certificates; with ACLs, add the controllers' principals to super.users; " +
				"then restart the brokers one at a time",
			"wait until the active controller logs \"Completed migration of metadata from ZooKeeper to KRaft\"; " +
				"the metadata is copied after every broker has registered",
			"take a backup with 'kraftctl backup', so that 'kraftctl migration --compare' can later show whether any " +
				"metadata is missing",
		},
		Notes: []string{
			"if a broker has a failed log directory, repair it first; " +
				"a broker shuts down if a log directory fails during the migration",
		},
	}
}

// convertBrokersStep leads toward finalization while the given brokers still run in
// ZooKeeper mode. They must be switched to KRaft mode first.
func convertBrokersStep(brokers []int32) Step {
	return Step{
		To:       string(zkmigration.Finalised),
		Possible: true,
		Final:    true,
		Steps: []string{
			"restart " + describeRollingRestart(brokers) +
				" in KRaft mode, with the configuration changes listed under BLOCKERS",
			"keep " + zkmigration.MigrationKey + "=true on the controllers until all brokers run in KRaft mode",
		},
		Notes: []string{
			"DO NOT remove " + zkmigration.MigrationKey +
				" from the controllers yet. Removing it finalizes the migration, which " +
				"cannot be undone, and the brokers still in ZooKeeper mode would stop receiving metadata",
			"you can roll back to ZooKeeper until the migration is finalized (see ROLLBACK)",
		},
	}
}

// finalizeStep ends the dual-write stage once all brokers run in KRaft mode.
func finalizeStep() Step {
	return Step{
		To:       string(zkmigration.Finalised),
		Possible: true,
		Final:    true,
		Risky:    risky.FinalizeMigration,
		Steps: []string{
			"take a backup with 'kraftctl backup'; to check that no metadata is missing, run 'kraftctl migration " +
				"--compare' with the backup from the start of dual-write",
			"remove " + zkmigration.MigrationKey +
				", zookeeper.connect and the other zookeeper.* settings from the controllers, " +
				"and restart them one at a time",
		},
		Notes: []string{
			"POINT OF NO RETURN: step 2 finalizes the migration and cannot be undone. " +
				"The migration is finalized as soon as a controller without " + zkmigration.MigrationKey + "=true " +
				"becomes active, even if other controllers still have the setting. " +
				"Until then, you can roll back to ZooKeeper (see ROLLBACK)",
			"keep ZooKeeper running until the migration is finalized; many teams wait a week or two at this stage",
		},
	}
}

// upgradeStep leads from a finalized migration to Kafka 4.
func upgradeStep() Step {
	return Step{
		To:       targetKafka4,
		Possible: true,
		Steps: []string{
			"shut down ZooKeeper, unless something else uses it",
			"on each node, run 'kraftctl preflight CONFIG --kafka-version VERSION' with the version that you " +
				"will upgrade to, and fix the problems that it reports",
			"upgrade to Kafka 4; see 'kraftctl help upgrade'",
		},
		Notes: []string{},
	}
}

// describeRollingRestart names the brokers, and adds "(one at a time)" if there are several.
func describeRollingRestart(brokers []int32) string {
	names := text.Nodes("broker", brokers)
	if len(brokers) > 1 {
		names += " (one at a time)"
	}
	return names
}
