// This file lists the cases of TestEveryRule for the rules about controllers.
//
// The keys of the table are rule slugs. A rule must be reported in every situation under
// raised, and in none under notRaised. A configSpec is the path of a configuration file,
// followed by edits: "-key" removes a key, and "key=value" appends a line.

package progress_test

import "slices"

// controllerCases covers the rules about the settings and registrations of controllers.
var controllerCases = map[string]ruleCases{
	"migration-inconsistent": {
		raised: []situation{
			{name: "migration setting missing", stages: atNone, configs: []configSpec{{zkBroker}, {plainController}}},
			{
				name:    "migration explicitly disabled",
				stages:  atPreMigration,
				configs: []configSpec{{migratingController, disableMigration}},
			},
			{
				name:    "configured without the migration",
				stages:  atDualWrite,
				configs: []configSpec{{plainController}},
			},
			{
				name:   "registered without the migration",
				stages: atDualWrite,
				log:    func(l *logBuilder) { l.unreadyController(controllerID) },
			},
		},
		notRaised: []situation{
			{name: "migration enabled", stages: atPreMigration, configs: []configSpec{{migratingController}}},
			{
				name:    "migration enabled in uppercase",
				stages:  atPreMigration,
				configs: []configSpec{{migratingController, "zookeeper.metadata.migration.enable=TRUE"}},
			},
			{
				name:   "migration setting from a config provider",
				stages: atPreMigration,
				configs: []configSpec{
					{
						migratingController,
						"zookeeper.metadata.migration.enable=${env:FLAG}",
						envProvider,
						envProviderClass,
					},
				},
			},
			{
				name:    "a cluster created in KRaft mode",
				stages:  atNone,
				log:     bootstrapInKRaft,
				configs: []configSpec{{plainController}},
			},
			{name: "a broker", stages: atPreMigration, configs: []configSpec{{kraftBroker}}},
			{name: "migration enabled", stages: atDualWrite, configs: []configSpec{{migratingController}}},
			{
				name:    "an observer",
				stages:  atDualWrite,
				configs: []configSpec{{plainController, "node.id=3005"}},
			},
			{
				name:    "all brokers in KRaft mode",
				stages:  atDualWrite,
				log:     convertBroker,
				configs: []configSpec{{plainController}},
			},
			{
				name:   "migration setting from a config provider",
				stages: atDualWrite,
				configs: []configSpec{
					{
						migratingController,
						"zookeeper.metadata.migration.enable=${env:FLAG}",
						envProvider,
						envProviderClass,
					},
				},
			},
		},
	},
	"migration-broker-unreachable": {
		raised: []situation{
			{
				name:   "the brokers lack the controller's inter-broker listener",
				stages: slices.Concat(atNone, duringMigration),
				configs: []configSpec{{migratingBroker}, {
					migratingController, "inter.broker.listener.name=OTHER",
					"listener.security.protocol.map=CONTROLLER:PLAINTEXT,OTHER:PLAINTEXT",
				}},
			},
		},
		notRaised: []situation{
			{
				name:    "same listener",
				stages:  atPreMigration,
				configs: []configSpec{{migratingBroker}, {migratingController}},
			},
		},
	},
	"migration-controller-combined": {
		raised: []situation{
			{
				name:    "both roles",
				stages:  atNone,
				configs: []configSpec{{zkBroker}, {migratingController, "process.roles=broker,controller"}},
			},
			{
				name:    "both roles",
				stages:  atPreMigration,
				configs: []configSpec{{migratingController, "process.roles=controller , broker"}},
			},
		},
		notRaised: []situation{
			{
				name:    "one role",
				stages:  atPreMigration,
				configs: []configSpec{{migratingController}, {kraftBroker}, {migratingBroker}},
			},
			{
				name:    "a cluster created in KRaft mode",
				stages:  atNone,
				log:     bootstrapInKRaft,
				configs: []configSpec{{plainController, "process.roles=broker,controller"}},
			},
			{
				name:    "after the metadata is copied",
				stages:  atDualWrite,
				configs: []configSpec{{migratingController, "process.roles=broker,controller"}},
			},
		},
	},
	"migration-controller-not-registered": {
		raised: []situation{
			{
				name:   "two of three voters unregistered",
				stages: atPreMigration,
				configs: []configSpec{
					{migratingController, "controller.quorum.voters=3000@h:1,3001@h:1,3002@h:1"},
				},
			},
		},
		notRaised: []situation{
			{name: "the only voter registered", stages: atPreMigration, configs: []configSpec{{migratingController}}},
			{
				name:    "both voters registered",
				stages:  atPreMigration,
				log:     func(l *logBuilder) { l.readyController(3001) },
				configs: []configSpec{{migratingController, "controller.quorum.voters=3000@h:1,3001@h:1"}},
			},
			{
				name:    "metadata.version without controller registration",
				stages:  atPreMigration,
				log:     func(l *logBuilder) { l.metadataVersion(level36) },
				configs: []configSpec{{migratingController, "controller.quorum.voters=3000@h:1,3001@h:1"}},
			},
			{
				name:    "after the metadata is copied",
				stages:  atDualWrite,
				configs: []configSpec{{migratingController, "controller.quorum.voters=3000@h:1,3001@h:1"}},
			},
		},
	},
	"migration-controller-not-ready": {
		raised: []situation{
			{
				name:   "zkMigrationReady is false",
				stages: atPreMigration,
				log:    func(l *logBuilder) { l.unreadyController(controllerID) },
			},
		},
		notRaised: []situation{
			{name: "zkMigrationReady is true", stages: atPreMigration},
			{name: "an observer", stages: atPreMigration, log: func(l *logBuilder) { l.unreadyController(3005) }},
		},
	},
	"migration-finalizing": {
		raised: []situation{
			{
				name:    "configured without the migration",
				stages:  atDualWrite,
				log:     convertBroker,
				configs: []configSpec{{plainController}},
			},
			{
				name:   "registered without the migration",
				stages: atDualWrite,
				log:    func(l *logBuilder) { l.kraftBroker(1).unreadyController(controllerID) },
			},
		},
		notRaised: []situation{
			{
				name:    "migration enabled",
				stages:  atDualWrite,
				log:     convertBroker,
				configs: []configSpec{{migratingController}},
			},
			{name: "a broker is on ZooKeeper", stages: atDualWrite, configs: []configSpec{{plainController}}},
			{
				name:    "already finalized",
				stages:  atFinalised,
				log:     convertBroker,
				configs: []configSpec{{plainController}},
			},
		},
	},
	"migration-encoder-secret-missing": {
		raised: []situation{
			{
				name:    "not set on the controller",
				stages:  atNone,
				configs: []configSpec{{zkBroker}, {migratingController, "-password.encoder.secret"}},
			},
			{
				name:   "a different value",
				stages: atPreMigration,
				configs: []configSpec{
					{migratingBroker},
					{migratingController, "password.encoder.secret=other"},
				},
			},
		},
		notRaised: []situation{
			{
				name:    "the same secret",
				stages:  atPreMigration,
				configs: []configSpec{{migratingBroker}, {migratingController}},
			},
			{
				name:    "brokers have no secret",
				stages:  atPreMigration,
				configs: []configSpec{{migratingBroker, "-password.encoder.secret"}, {migratingController}},
			},
			{
				name:    "a controller without the migration",
				stages:  atPreMigration,
				configs: []configSpec{{migratingBroker}, {plainController}},
			},
			{
				name:   "a value from a config provider",
				stages: atPreMigration,
				configs: []configSpec{
					{migratingBroker},
					{migratingController, "password.encoder.secret=${env:SECRET}", envProvider, envProviderClass},
				},
			},
		},
	},
	"authorizer-differs": {
		raised: []situation{
			{
				name:    "not set on the controller",
				stages:  atNone,
				configs: []configSpec{{zkBroker}, {migratingController, "-authorizer.class.name"}},
			},
			{
				name:    "not set on the controller",
				stages:  duringMigration,
				configs: []configSpec{{migratingBroker}, {migratingController, "-authorizer.class.name"}},
			},
			{
				name:    "only a KRaft broker has an authorizer",
				stages:  afterCopy,
				configs: []configSpec{{kraftBroker}, {migratingController, "-authorizer.class.name"}},
			},
			{
				name:    "only a KRaft broker lacks an authorizer",
				stages:  afterCopy,
				configs: []configSpec{{migratingController}, {kraftBroker, "-authorizer.class.name"}},
			},
			{
				name:    "only the controller allows everyone",
				stages:  duringMigration,
				configs: []configSpec{{migratingBroker, "-" + allowEveryoneKey}, {migratingController, allowEveryone}},
			},
		},
		notRaised: []situation{
			{
				name:    "set on both",
				stages:  duringMigration,
				configs: []configSpec{{migratingBroker}, {migratingController}},
			},
			{
				name:   "brokers have no authorizer",
				stages: duringMigration,
				configs: []configSpec{
					{migratingBroker, "-authorizer.class.name"},
					{migratingController, "-authorizer.class.name"},
				},
			},
			{
				name:    "both allow everyone",
				stages:  duringMigration,
				configs: []configSpec{{migratingBroker, allowEveryone}, {migratingController, allowEveryone}},
			},
			{
				name:   "a KRaft broker with the ZooKeeper authorizer",
				stages: afterCopy,
				configs: []configSpec{
					{kraftBroker, "authorizer.class.name=kafka.security.authorizer.AclAuthorizer"},
					{migratingController},
				},
			},
		},
	},
	"zookeeper-leftover": {
		raised: []situation{
			{
				name:    "zookeeper.connect on a broker",
				stages:  afterCopy,
				configs: []configSpec{{kraftBroker, "zookeeper.connect=h:1"}},
			},
			{
				name:    "zookeeper.connect on a controller",
				stages:  atFinalised,
				configs: []configSpec{{plainController, "zookeeper.connect=h:1"}},
			},
			{
				name:    "the migration setting on a controller",
				stages:  atFinalised,
				configs: []configSpec{{plainController, disableMigration}},
			},
		},
		notRaised: []situation{
			{
				name:    "a controller with the migration enabled",
				stages:  atDualWrite,
				configs: []configSpec{{migratingController}},
			},
			{name: "a broker on ZooKeeper", stages: afterCopy, configs: []configSpec{{migratingBroker}}},
			{
				name:    "all ZooKeeper settings removed",
				stages:  atFinalised,
				configs: []configSpec{{kraftBroker}, {plainController}},
			},
		},
	},
}

const (
	allowEveryoneKey = "allow.everyone.if.no.acl.found"
	allowEveryone    = allowEveryoneKey + "=true"
)
