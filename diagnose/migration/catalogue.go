package migration

import (
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/risky"
)

// This file registers the descriptions of the rules that apply only to a migration. The
// checks are in the other files, which also report some rules of packages validate,
// start and load.

// Rules about the logs and configuration files in the input (input.go).

var copiesDisagreeRule = finding.Register(finding.Rule{
	Slug:     "migration-logs-disagree",
	Severity: finding.Error,
	What: "You passed the log directories of several nodes to 'kraftctl migration', and their metadata logs " +
		"have diverged.",
	Why: "The migration report is based on only one of the metadata logs, so it may not be true for the " +
		"other nodes.",
	Fix: "Before you continue the ZooKeeper migration, run 'kraftctl inspect compare' on the same log " +
		"directories to see which node differs and from which offset.",
})

var configUnresolvedRule = finding.Register(finding.Rule{
	Slug:     "migration-config-unresolved",
	Severity: finding.Warning,
	What: "A setting in a node's configuration file refers to a config provider, as in ${file:...}, and " +
		"'kraftctl migration' cannot resolve the reference on this machine.",
	Why: "The ZooKeeper migration checks that depend on the setting were skipped, so the report may miss " +
		"a problem.",
	Fix: "Run 'kraftctl migration' on the node that uses the configuration file. Alternatively, pass a copy " +
		"of the file in which you have replaced the reference with its value.",
})

var copyGivenUpRule = finding.Register(finding.Rule{
	Slug:     "migration-copy-aborted",
	Severity: finding.Warning,
	What: "During a ZooKeeper migration, the active controller started to copy the metadata from " +
		"ZooKeeper to the KRaft metadata log, but the attempt was aborted.",
	Why: "The records of an aborted attempt are discarded. The migration cannot continue until a later " +
		"attempt succeeds.",
	Fix: "The active controller retries automatically, so wait and then run 'kraftctl migration' again.\n" +
		"If the attempts keep failing, look for the cause in the active controller's server log.",
})

// Rules about whether the brokers can register with the controllers (brokers.go).

var brokerIDGeneratedRule = finding.Register(finding.Rule{
	Slug:     "migration-broker-id-generated",
	Severity: finding.Error,
	What: "A broker that you plan to migrate from ZooKeeper does not set broker.id, so it uses an " +
		"automatically generated ID.",
	Why: "The broker cannot be migrated until its configuration file sets broker.id.",
	Fix: "Look up broker.id in the meta.properties file in the broker's log directory, and set broker.id " +
		"to that value in the configuration file. Also set broker.id.generation.enable=false, because Kafka " +
		"otherwise rejects an ID above reserved.broker.max.id.",
})

var ibpDiffersRule = finding.Register(finding.Rule{
	Slug:     "migration-ibp-differs",
	Severity: finding.Error,
	What: "During a ZooKeeper migration, a broker's inter.broker.protocol.version differs from the " +
		"metadata.version of the KRaft controllers.",
	Why: "The controllers will reject the broker's registration, which blocks the migration.",
	Fix: "Set inter.broker.protocol.version on all brokers to the controllers' metadata.version. Apply " +
		"this change in its own rolling restart, before any other migration step.",
})

var jbodRule = finding.Register(finding.Rule{
	Slug:     "migration-jbod-unsupported",
	Severity: finding.Error,
	What: "A broker that you plan to migrate from ZooKeeper has multiple log directories (JBOD), but its " +
		"Kafka version or its inter.broker.protocol.version is below 3.7.",
	Why: "Migrating a broker with multiple log directories requires version 3.7 or later, so the broker " +
		"cannot register with the KRaft controllers.",
	Fix: "Before the migration, upgrade the broker to Kafka 3.9 and set inter.broker.protocol.version to " +
		"3.7 or later.",
})

var brokerNotPreparedRule = finding.Register(finding.Rule{
	Slug:     "migration-broker-not-prepared",
	Severity: finding.Error,
	What: "During a ZooKeeper migration, a broker in ZooKeeper mode does not have the migration enabled " +
		"in its configuration file.",
	Why: "The broker does not register with the KRaft controllers. The controllers do not start copying " +
		"the metadata from ZooKeeper until every broker has registered.",
	Fix: "Add zookeeper.metadata.migration.enable=true, controller.quorum.voters and " +
		"controller.listener.names, and add the controller listener to listener.security.protocol.map.\n" +
		"Then restart the broker.\nIf the metadata has already been copied from ZooKeeper, restart the " +
		"broker in KRaft mode instead.",
})

var brokerNotRegisteredRule = finding.Register(finding.Rule{
	Slug:     "migration-broker-not-registered",
	Severity: finding.Error,
	What:     "During a ZooKeeper migration, a broker has not registered with the KRaft controllers.",
	Why:      "The migration cannot continue until every broker has registered.",
	Fix: "Make sure that the broker's configuration file has the migration settings, and restart the " +
		"broker to apply them.\nIf the broker still does not register, look for connection or registration " +
		"errors in its server log.",
})

// Rules about switching the brokers to KRaft mode (broker_mode.go).

var brokerTooEarlyRule = finding.Register(finding.Rule{
	Slug:     "migration-broker-too-early",
	Severity: finding.Error,
	What: "During a ZooKeeper migration, a broker is configured for KRaft mode (process.roles=broker) " +
		"before the controllers have copied the metadata from ZooKeeper.",
	Why: "The broker cannot register, because the controllers reject KRaft brokers until they have copied " +
		"the metadata from ZooKeeper.",
	Fix: "Keep the broker in ZooKeeper mode with zookeeper.metadata.migration.enable=true.\nSwitch it to " +
		"KRaft mode only after 'kraftctl migration' reports the dual-write stage, which begins when the " +
		"metadata has been copied.",
})

var brokerOnZooKeeperRule = finding.Register(finding.Rule{
	Slug:     "migration-broker-on-zookeeper",
	Severity: finding.Error,
	What: "During a ZooKeeper migration, the metadata has been copied to the KRaft controllers (the " +
		"dual-write stage), but a broker is still running in ZooKeeper mode. This is expected until you " +
		"have restarted every broker in KRaft mode.",
	Why: "You must not finalize the migration until all brokers run in KRaft mode. A broker that is still " +
		"in ZooKeeper mode would stop receiving metadata.",
	Fix: "Restart the broker with a KRaft configuration. To convert the configuration, add " +
		"process.roles=broker, rename broker.id to node.id, and remove the zookeeper.* keys and " +
		"inter.broker.protocol.version.",
})

var brokerLeftBehindRule = finding.Register(finding.Rule{
	Slug:     "migration-broker-left-behind",
	Severity: finding.Error,
	What:     "A ZooKeeper migration was finalized while a broker was still running in ZooKeeper mode.",
	Why:      "The broker no longer receives metadata updates and cannot rejoin the cluster in ZooKeeper mode.",
	Fix: "Restart the broker with a KRaft configuration. To convert the configuration, add " +
		"process.roles=broker, rename broker.id to node.id, and remove the zookeeper.* keys and " +
		"inter.broker.protocol.version.",
})

var configOnZooKeeperRule = finding.Register(finding.Rule{
	Slug:     "migration-config-on-zookeeper",
	Severity: finding.Error,
	What: "A broker's configuration file is still set up for ZooKeeper mode, but the broker needs KRaft " +
		"mode. Either the broker already runs in KRaft mode, or the ZooKeeper migration is finalized.",
	Why: "If the broker restarts with this file during the migration, it will return to ZooKeeper mode. " +
		"After the migration is finalized, it cannot join the cluster.",
	Fix: "Convert the configuration file to KRaft mode: add process.roles=broker, rename broker.id to " +
		"node.id, and remove the zookeeper.* keys and inter.broker.protocol.version.",
})

var brokerFencedRule = finding.Register(finding.Rule{
	Slug:     "migration-broker-fenced",
	Severity: finding.Warning,
	What: "During or after a ZooKeeper migration, a broker is fenced because it is down or has not caught " +
		"up with the metadata log.",
	Why: "A fenced broker cannot lead partitions, so restarting another broker for the migration can make " +
		"partitions unavailable.",
	Fix: "Start the broker if it is down.\nIf it is running and stays fenced, look for errors in its " +
		"server log.\nContinue the migration after the broker is unfenced.",
})

// Rules about the cluster as a whole (cluster.go).

var metadataVersionTooLowRule = finding.Register(finding.Rule{
	Slug:     "migration-metadata-version-too-low",
	Severity: finding.Error,
	What:     "The KRaft controllers for a ZooKeeper migration have a metadata.version below 3.4.",
	Why:      "The migration cannot start, because it requires metadata.version 3.4-IV0 or later.",
	Fix: "Before the migration, reformat the controllers with a later metadata.version, for example with " +
		"'kraftctl format --kafka-version 3.9'.",
	Risky: risky.ReformatMigrationControllers,
})

var copyUnfinishedRule = finding.Register(finding.Rule{
	Slug:     "migration-copy-unfinished",
	Severity: finding.Warning,
	What: "During a ZooKeeper migration, the active controller has started to copy the metadata from " +
		"ZooKeeper to the KRaft metadata log, but has not finished.",
	Why: "The migration cannot continue until the controllers have all of the metadata from ZooKeeper.",
	Fix: "If the controllers are running, wait and then run 'kraftctl migration' again.\nIf there is no " +
		"active controller, start the controllers; copying then restarts automatically.",
})

var replicasOnUnknownBrokerRule = finding.Register(finding.Rule{
	Slug:     "migration-replicas-on-unknown-broker",
	Severity: finding.Warning,
	What: "During a ZooKeeper migration, partitions have replicas on a broker that is not registered with " +
		"the KRaft controllers.",
	Why: "The migration may be waiting for the broker to register. If the broker no longer exists, its " +
		"replicas stay offline.",
	Fix: "If the broker still exists, start it.\nOtherwise, reassign its partitions to other brokers with " +
		"kafka-reassign-partitions.sh.",
})

// Rules about the KRaft controllers (controllers.go).

var controllerCombinedRule = finding.Register(finding.Rule{
	Slug:     "migration-controller-combined",
	Severity: finding.Error,
	What: "A controller for a ZooKeeper migration also has the broker role " +
		"(process.roles=broker,controller).",
	Why: "The migration requires dedicated controllers, because a KRaft broker cannot register until the " +
		"metadata has been copied from ZooKeeper.",
	Fix: "Set process.roles=controller on the node.",
})

var controllerNotRegisteredRule = finding.Register(finding.Rule{
	Slug:     "migration-controller-not-registered",
	Severity: finding.Error,
	What: "During a ZooKeeper migration, a controller that is a voter in the quorum has not registered " +
		"with the active controller.",
	Why: "The metadata is not copied from ZooKeeper until all voters have registered.",
	Fix: "Set zookeeper.metadata.migration.enable=true and zookeeper.connect on the unregistered " +
		"controller, and start or restart it.\nIf it still does not register, look for errors in its " +
		"server log.",
})

var controllerNotReadyRule = finding.Register(finding.Rule{
	Slug:     "migration-controller-not-ready",
	Severity: finding.Error,
	What: "During a ZooKeeper migration, a controller that is a voter in the quorum was started without " +
		"the migration enabled. Its registration shows zkMigrationReady=false.",
	Why: "The metadata is not copied from ZooKeeper until all voters have the migration enabled.",
	Fix: "Set zookeeper.metadata.migration.enable=true and zookeeper.connect on the controller, and " +
		"restart it.",
})

var finalisingHasBegunRule = finding.Register(finding.Rule{
	Slug:     "migration-finalizing",
	Severity: finding.Warning,
	What: "In the last step of a ZooKeeper migration, all brokers run in KRaft mode and a controller no " +
		"longer has zookeeper.metadata.migration.enable=true. This is expected if you are finalizing the " +
		"migration.",
	Why: "If this controller becomes the active controller, it will finalize the migration. After that, " +
		"you cannot roll back to ZooKeeper.",
	Fix: "Unless you intend to finalize the migration now, set " +
		"zookeeper.metadata.migration.enable=true on the controller again, and restart the controller.",
})

var encoderSecretMissingRule = finding.Register(finding.Rule{
	Slug:     "migration-encoder-secret-missing",
	Severity: finding.Warning,
	What: "During a ZooKeeper migration, the brokers set password.encoder.secret, but a KRaft controller " +
		"does not set it or has a different value.",
	Why: "Brokers use this secret to encrypt the passwords in their dynamic configurations. The " +
		"controller cannot decrypt those passwords when it copies them from ZooKeeper.",
	Fix: "Before the migration, set password.encoder.secret on every controller to the same value as on " +
		"the brokers.",
})
