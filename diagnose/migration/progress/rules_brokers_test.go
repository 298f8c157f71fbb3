// This file lists the cases of TestEveryRule for the rules about brokers.
//
// The keys of each table are rule slugs. A rule must be reported in every situation under
// raised, and in none under notRaised. A configSpec is the path of a configuration file,
// followed by edits: "-key" removes a key, and "key=value" appends a line.

package progress_test

import (
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/metaprops"
)

// brokerCases covers the rules about the settings and the health of brokers.
var brokerCases = map[string]ruleCases{
	"migration-broker-id-generated": {
		raised: []situation{
			{name: "no broker.id", stages: atNone, configs: []configSpec{{zkBroker, "-broker.id"}}},
			{name: "no broker.id", stages: atPreMigration, configs: []configSpec{{zkBroker, "-broker.id"}}},
		},
		notRaised: []situation{
			{name: "broker 0", stages: atNone, configs: []configSpec{{zkBroker, "-broker.id", "broker.id=0"}}},
			{
				name:    "node.id instead of broker.id",
				stages:  atPreMigration,
				configs: []configSpec{{zkBroker, "-broker.id", "node.id=4"}},
			},
			{
				name:    "a value from a config provider",
				stages:  atNone,
				configs: []configSpec{{zkBroker, "broker.id=${env:ID}", envProvider, envProviderClass}},
			},
		},
	},
	"migration-ibp-too-low": {
		raised: []situation{
			{name: "protocol 3.3", stages: atNone, configs: []configSpec{{zkBroker, ibpIs + "3.3"}}},
			{
				name:    "protocol 3.3 during pre-migration",
				stages:  atPreMigration,
				configs: []configSpec{{zkBroker, ibpIs + "3.3"}},
			},
		},
		notRaised: []situation{
			{
				name:    "the lowest supported version",
				stages:  atNone,
				configs: []configSpec{{zkBroker, ibpIs + "3.4"}},
			},
			{
				name:    "the default version",
				stages:  atNone,
				configs: []configSpec{{zkBroker, "-inter.broker.protocol.version"}},
			},
			{name: "an invalid version", stages: atNone, configs: []configSpec{{zkBroker, ibpIs + "x"}}},
			{
				name:    "a KRaft broker ignores the setting",
				stages:  atNone,
				configs: []configSpec{{kraftBroker, ibpIs + "3.3"}},
			},
		},
	},
	"migration-ibp-differs": {
		raised: []situation{
			{
				name:    "a migrating broker",
				stages:  duringMigration,
				configs: []configSpec{{migratingBroker, ibpIs + "3.8"}},
			},
			{
				name:    "a broker that is not prepared yet",
				stages:  atPreMigration,
				configs: []configSpec{{zkBroker, ibpIs + "3.4"}},
			},
			{
				name:    "the default version",
				stages:  atPreMigration,
				log:     func(l *logBuilder) { l.metadataVersion(level38) },
				configs: []configSpec{{migratingBroker, "-inter.broker.protocol.version"}},
			},
		},
		notRaised: []situation{
			{
				name:    "matching versions",
				stages:  duringMigration,
				configs: []configSpec{{migratingBroker, ibpIs + "3.9"}},
			},
			{
				name:    "the default version",
				stages:  duringMigration,
				configs: []configSpec{{migratingBroker, "-inter.broker.protocol.version"}},
			},
			{
				name:    "a broker without migration settings",
				stages:  atDualWrite,
				configs: []configSpec{{zkBroker, "broker.id=5", ibpIs + "3.8"}},
			},
			{
				name:    "a broker that already runs in KRaft mode",
				stages:  atDualWrite,
				log:     convertBroker,
				configs: []configSpec{{migratingBroker, ibpIs + "3.8"}},
			},
			{
				name:    "a version that migration-ibp-too-low reports",
				stages:  atPreMigration,
				configs: []configSpec{{zkBroker, ibpIs + "3.3"}},
			},
			{name: "a KRaft broker", stages: atDualWrite, configs: []configSpec{{kraftBroker, ibpIs + "3.8"}}},
		},
	},
	"migration-jbod-unsupported": {
		raised: []situation{
			{
				name:    "an old protocol",
				stages:  atNone,
				configs: []configSpec{{zkBroker, "log.dirs=/a,/b", ibpIs + "3.7-IV1"}},
			},
			{
				name:    "an old protocol during pre-migration",
				stages:  atPreMigration,
				configs: []configSpec{{zkBroker, "log.dirs=/a,/b", ibpIs + "3.6"}},
			},
			{
				name:    "an old release",
				stages:  atNone,
				configs: []configSpec{{zkBroker, "log.dirs=/a,/b", ibpIs + "3.6"}},
				release: release.V3_6,
			},
		},
		notRaised: []situation{
			{
				name:    "the lowest supported version",
				stages:  atNone,
				configs: []configSpec{{zkBroker, "log.dirs=/a,/b", ibpIs + "3.7-IV2"}},
			},
			{
				name:    "the first release that can migrate JBOD",
				stages:  atNone,
				configs: []configSpec{{zkBroker, "log.dirs=/a,/b", ibpIs + "3.7-IV2"}},
				release: release.V3_7,
			},
			{
				name:    "one directory with a trailing comma",
				stages:  atNone,
				configs: []configSpec{{zkBroker, "log.dirs=/a, ", ibpIs + "3.6"}},
			},
			{
				name:    "a KRaft broker",
				stages:  atNone,
				configs: []configSpec{{kraftBroker, "log.dirs=/a,/b", ibpIs + "3.6"}},
			},
		},
	},
	"listener-unmapped": {
		raised: []situation{
			{
				name:    "not in the map",
				stages:  duringMigration,
				configs: []configSpec{{migratingBroker, "listener.security.protocol.map=PLAINTEXT:PLAINTEXT"}},
			},
			{
				name:    "no map",
				stages:  duringMigration,
				configs: []configSpec{{migratingBroker, "-listener.security.protocol.map"}},
			},
		},
		notRaised: []situation{
			{name: "in the map", stages: duringMigration, configs: []configSpec{{migratingBroker}}},
			{
				name:    "an unused second listener is not in the map",
				stages:  duringMigration,
				configs: []configSpec{{migratingBroker, "controller.listener.names=CONTROLLER,SECOND"}},
			},
			{
				name:   "in the map, in lowercase",
				stages: duringMigration,
				configs: []configSpec{
					{migratingBroker, "listener.security.protocol.map=PLAINTEXT:PLAINTEXT , controller : PLAINTEXT"},
				},
			},
			{
				name:   "a listener named after a protocol",
				stages: duringMigration,
				configs: []configSpec{
					{migratingBroker, "-listener.security.protocol.map", "controller.listener.names=sasl_ssl"},
				},
			},
			{
				name:    "a KRaft broker, for which Kafka adds the entry",
				stages:  duringMigration,
				configs: []configSpec{{kraftBroker, "-listener.security.protocol.map"}},
			},
		},
	},
	"zookeeper-authorizer": {
		raised: []situation{
			{name: "a KRaft broker", stages: onceStarted, configs: []configSpec{{kraftBroker, zkAuthorizer}}},
			{
				name:    "a controller",
				stages:  duringMigration,
				configs: []configSpec{{migratingController, zkAuthorizer}},
			},
		},
		notRaised: []situation{
			{
				name:    "a broker on ZooKeeper",
				stages:  onceStarted,
				configs: []configSpec{{migratingBroker, zkAuthorizer}},
			},
			{
				name:    "the KRaft authorizer",
				stages:  onceStarted,
				configs: []configSpec{{kraftBroker, kraftAuthorizer}},
			},
			{
				name:    "a custom authorizer",
				stages:  onceStarted,
				configs: []configSpec{{kraftBroker, "authorizer.class.name=com.example.AclAuthorizer"}},
			},
		},
	},
	"migration-broker-fenced": {
		raised: []situation{{name: "fenced", stages: afterCopy, log: func(l *logBuilder) { l.fencedBroker(1) }}},
		notRaised: []situation{
			{name: "never fenced", stages: afterCopy},
			{
				name:   "registered again after fencing",
				stages: atDualWrite,
				log:    func(l *logBuilder) { l.fencedBroker(1).zkBroker(1) },
			},
			{
				name:   "fenced before the metadata is copied",
				stages: atPreMigration,
				log:    func(l *logBuilder) { l.fencedBroker(1) },
			},
		},
	},
}

// brokerModeCases covers the rules about whether a broker runs in ZooKeeper or KRaft mode.
var brokerModeCases = map[string]ruleCases{
	"migration-broker-not-prepared": {
		raised: []situation{
			{name: "no migration settings", stages: atPreMigration, configs: []configSpec{{zkBroker}}},
			{
				name:    "migration explicitly disabled",
				stages:  atPreMigration,
				configs: []configSpec{{migratingBroker, disableMigration}},
			},
			{
				name:    "an unregistered broker",
				stages:  atDualWrite,
				configs: []configSpec{{zkBroker, "broker.id=5"}},
			},
		},
		notRaised: []situation{
			{name: "all migration settings", stages: duringMigration, configs: []configSpec{{migratingBroker}}},
			{
				name:    "a KRaft broker",
				stages:  duringMigration,
				configs: []configSpec{{kraftBroker, "-node.id", "node.id=5"}},
			},
			{name: "a registered broker", stages: atDualWrite, configs: []configSpec{{zkBroker}}},
			{
				name:    "an ID from a config provider",
				stages:  atDualWrite,
				configs: []configSpec{{zkBroker, "broker.id=${env:ID}", envProvider, envProviderClass}},
			},
			{
				name:   "migration setting from a config provider",
				stages: atPreMigration,
				configs: []configSpec{
					{
						migratingBroker,
						"zookeeper.metadata.migration.enable=${env:FLAG}",
						envProvider,
						envProviderClass,
					},
				},
			},
		},
	},
	"migration-broker-not-registered": {
		raised: []situation{
			{
				name:    "a migrating broker",
				stages:  duringMigration,
				configs: []configSpec{{migratingBroker, "broker.id=5"}},
			},
			{
				name:    "in KRaft mode",
				stages:  atDualWrite,
				configs: []configSpec{{kraftBroker, "-node.id", "node.id=5"}},
			},
			{
				name:   "the directory of a ZooKeeper broker",
				stages: duringMigration,
				dirs:   []metaprops.Directory{zkDirectory(7, "")},
			},
		},
		notRaised: []situation{
			{
				name:    "registered",
				stages:  duringMigration,
				log:     func(l *logBuilder) { l.zkBroker(1).zkBroker(5) },
				configs: []configSpec{{migratingBroker}, {migratingBroker, "broker.id=5"}},
			},
			{
				name:    "a KRaft broker before the metadata is copied",
				stages:  atPreMigration,
				configs: []configSpec{{kraftBroker}},
			},
			{
				name:   "the directory of a KRaft node",
				stages: duringMigration,
				dirs:   []metaprops.Directory{kraftDirectory(7)},
			},
			{
				name:    "a directory whose broker has no migration settings",
				stages:  atPreMigration,
				configs: []configSpec{{zkBroker, "broker.id=7"}},
				dirs:    []metaprops.Directory{zkDirectory(7, "")},
			},
			{name: "no ID", stages: duringMigration, configs: []configSpec{{migratingBroker, "-broker.id"}}},
			{
				name:    "a controller",
				stages:  duringMigration,
				configs: []configSpec{{migratingController, "node.id=3005"}},
			},
		},
	},
	"migration-broker-too-early": {
		raised: []situation{
			{name: "in KRaft mode", stages: atPreMigration, configs: []configSpec{{kraftBroker}}},
		},
		notRaised: []situation{
			{name: "on ZooKeeper", stages: atPreMigration, configs: []configSpec{{migratingBroker}}},
			{name: "after the metadata is copied", stages: atDualWrite, configs: []configSpec{{kraftBroker}}},
			{name: "a controller", stages: atPreMigration, configs: []configSpec{{plainController}}},
			{
				name:    "a combined node, which migration-controller-combined reports",
				stages:  atPreMigration,
				configs: []configSpec{{plainController, "process.roles=broker,controller"}},
			},
		},
	},
	"migration-broker-on-zookeeper": {
		raised: []situation{
			{name: "no configuration file", stages: atDualWrite},
			{
				name:    "configured for KRaft but not restarted",
				stages:  atDualWrite,
				configs: []configSpec{{kraftBroker}},
			},
			{
				name:   "one of two brokers",
				stages: atDualWrite,
				log:    func(l *logBuilder) { l.kraftBroker(1).zkBroker(2) },
			},
		},
		notRaised: []situation{
			{
				name:    "restarted in KRaft mode",
				stages:  atDualWrite,
				log:     convertBroker,
				configs: []configSpec{{kraftBroker}},
			},
			{name: "unregistered", stages: atDualWrite, log: func(l *logBuilder) { l.zkBroker(1).unregister(1) }},
			{
				name:   "before the metadata is copied",
				stages: atPreMigration,
				log:    func(l *logBuilder) { l.zkBroker(1) },
			},
		},
	},
	"migration-broker-left-behind": {
		raised: []situation{{name: "on ZooKeeper", stages: atFinalised}},
		notRaised: []situation{
			{name: "restarted in KRaft mode", stages: atFinalised, log: convertBroker},
			{name: "not finalized yet", stages: atDualWrite},
		},
	},
	"migration-config-on-zookeeper": {
		raised: []situation{
			{
				name:    "a converted broker with its old configuration",
				stages:  atDualWrite,
				log:     convertBroker,
				configs: []configSpec{{migratingBroker}},
			},
			{
				name:    "a converted broker with its old configuration",
				stages:  atFinalised,
				log:     convertBroker,
				configs: []configSpec{{zkBroker}},
			},
			{
				name:    "an unregistered broker",
				stages:  atFinalised,
				configs: []configSpec{{zkBroker, "broker.id=5"}},
			},
		},
		notRaised: []situation{
			{
				name:    "in KRaft mode",
				stages:  afterCopy,
				log:     convertBroker,
				configs: []configSpec{{kraftBroker}},
			},
			{
				name:    "a broker that still runs in ZooKeeper mode",
				stages:  afterCopy,
				configs: []configSpec{{migratingBroker}},
			},
			{
				name:    "an unregistered broker that can still register",
				stages:  atDualWrite,
				configs: []configSpec{{migratingBroker, "broker.id=5"}},
			},
		},
	},
}
