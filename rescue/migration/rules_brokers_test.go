// This file lists the cases of TestEveryRule for the rules about brokers.

package migration_test

import (
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/metaprops"
)

// brokerCases covers the rules about the settings and the health of brokers.
var brokerCases = map[string]ruleCases{
	"broker-id-generated": {
		raised: []situation{
			{name: "no broker.id", stages: atNone, configs: []configSpec{{zkBroker, "-broker.id"}}},
			{name: "no broker.id", stages: atPreMigration, configs: []configSpec{{zkBroker, "-broker.id"}}},
		},
		notRaised: []situation{
			{name: "broker 0", stages: atNone, configs: []configSpec{{zkBroker, "-broker.id", "broker.id=0"}}},
			{
				name:    "node.id in its place",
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
	"ibp-too-low": {
		raised: []situation{
			{name: "3.3", stages: atNone, configs: []configSpec{{zkBroker, ibpIs + "3.3"}}},
			{
				name:    "3.3, while the controllers wait",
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
			{name: "no version at all", stages: atNone, configs: []configSpec{{zkBroker, ibpIs + "x"}}},
			{
				name:    "a KRaft broker, which ignores it",
				stages:  atNone,
				configs: []configSpec{{kraftBroker, ibpIs + "3.3"}},
			},
		},
	},
	"ibp-differs": {
		raised: []situation{
			{
				name:    "a broker that migrates",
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
				name:    "the same",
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
				name:    "a broker that has left ZooKeeper",
				stages:  atDualWrite,
				log:     convertBroker,
				configs: []configSpec{{migratingBroker, ibpIs + "3.8"}},
			},
			{name: "too low anyway", stages: atPreMigration, configs: []configSpec{{zkBroker, ibpIs + "3.3"}}},
			{name: "a KRaft broker", stages: atDualWrite, configs: []configSpec{{kraftBroker, ibpIs + "3.8"}}},
		},
	},
	"jbod": {
		raised: []situation{
			{
				name:    "an old protocol",
				stages:  atNone,
				configs: []configSpec{{zkBroker, "log.dirs=/a,/b", ibpIs + "3.7-IV1"}},
			},
			{
				name:    "an old protocol, while the controllers wait",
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
				name:    "the first release that supports it",
				stages:  atNone,
				configs: []configSpec{{zkBroker, "log.dirs=/a,/b", ibpIs + "3.7-IV2"}},
				release: release.V3_7,
			},
			{
				name:    "one directory, with a comma",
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
			{
				name:    "the second name",
				stages:  atPreMigration,
				configs: []configSpec{{migratingBroker, "controller.listener.names=CONTROLLER,SECOND"}},
			},
		},
		notRaised: []situation{
			{name: "in the map", stages: duringMigration, configs: []configSpec{{migratingBroker}}},
			{
				name:   "in the map, in lowercase",
				stages: duringMigration,
				configs: []configSpec{
					{
						migratingBroker,
						"listener.security.protocol.map=PLAINTEXT:PLAINTEXT , controller : PLAINTEXT",
					},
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
				name:    "a KRaft broker, to whose map Kafka adds it",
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
	"broker-fenced": {
		raised: []situation{{name: "not up", stages: afterCopy, log: func(l *logBuilder) { l.fencedBroker(1) }}},
		notRaised: []situation{
			{name: "up", stages: afterCopy},
			{name: "up again", stages: atDualWrite, log: func(l *logBuilder) { l.fencedBroker(1).zkBroker(1) }},
			{
				name:   "before brokers serve",
				stages: atPreMigration,
				log:    func(l *logBuilder) { l.fencedBroker(1) },
			},
		},
	},
}

// brokerModeCases covers the rules about whether a broker runs in ZooKeeper or KRaft mode.
var brokerModeCases = map[string]ruleCases{
	"broker-not-prepared": {
		raised: []situation{
			{name: "as it was on ZooKeeper", stages: atPreMigration, configs: []configSpec{{zkBroker}}},
			{
				name:    "the flag is off",
				stages:  atPreMigration,
				configs: []configSpec{{migratingBroker, "zookeeper.metadata.migration.enable=false"}},
			},
			{
				name:    "the controllers do not know it",
				stages:  atDualWrite,
				configs: []configSpec{{zkBroker, "broker.id=5"}},
			},
		},
		notRaised: []situation{
			{name: "prepared", stages: duringMigration, configs: []configSpec{{migratingBroker}}},
			{
				name:    "a KRaft broker",
				stages:  duringMigration,
				configs: []configSpec{{kraftBroker, "-node.id", "node.id=5"}},
			},
			{name: "one that is known", stages: atDualWrite, configs: []configSpec{{zkBroker}}},
			{
				name:    "an ID from a config provider",
				stages:  atDualWrite,
				configs: []configSpec{{zkBroker, "broker.id=${env:ID}", envProvider, envProviderClass}},
			},
			{
				name:   "a flag from a config provider",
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
	"broker-not-registered": {
		raised: []situation{
			{name: "ready", stages: duringMigration, configs: []configSpec{{migratingBroker, "broker.id=5"}}},
			{
				name:    "in KRaft mode",
				stages:  atDualWrite,
				configs: []configSpec{{kraftBroker, "-node.id", "node.id=5"}},
			},
			{
				name:   "a directory of ZooKeeper",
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
			{name: "not to register yet", stages: atPreMigration, configs: []configSpec{{kraftBroker}}},
			{
				name:   "a directory of KRaft",
				stages: duringMigration,
				dirs:   []metaprops.Directory{kraftDirectory(7)},
			},
			{
				name:    "known by its configuration",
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
	"broker-too-early": {
		raised: []situation{
			{name: "in KRaft mode", stages: atPreMigration, configs: []configSpec{{kraftBroker}}},
		},
		notRaised: []situation{
			{name: "on ZooKeeper", stages: atPreMigration, configs: []configSpec{{migratingBroker}}},
			{name: "the copy is done", stages: atDualWrite, configs: []configSpec{{kraftBroker}}},
			{name: "a controller", stages: atPreMigration, configs: []configSpec{{plainController}}},
			{
				name:    "both, which has a rule of its own",
				stages:  atPreMigration,
				configs: []configSpec{{plainController, "process.roles=broker,controller"}},
			},
		},
	},
	"broker-on-zookeeper": {
		raised: []situation{
			{name: "nothing is known of its configuration", stages: atDualWrite},
			{
				name:    "it is converted, and not restarted",
				stages:  atDualWrite,
				configs: []configSpec{{kraftBroker}},
			},
			{name: "one of two", stages: atDualWrite, log: func(l *logBuilder) { l.kraftBroker(1).zkBroker(2) }},
		},
		notRaised: []situation{
			{name: "restarted", stages: atDualWrite, log: convertBroker, configs: []configSpec{{kraftBroker}}},
			{name: "unregistered", stages: atDualWrite, log: func(l *logBuilder) { l.zkBroker(1).unregister(1) }},
			{
				name:   "expected before the copy",
				stages: atPreMigration,
				log:    func(l *logBuilder) { l.zkBroker(1) },
			},
		},
	},
	"broker-left-behind": {
		raised: []situation{{name: "on ZooKeeper", stages: atFinalised}},
		notRaised: []situation{
			{name: "restarted", stages: atFinalised, log: convertBroker},
			{name: "not finalized yet", stages: atDualWrite},
		},
	},
	"config-on-zookeeper": {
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
			{name: "known by its registration", stages: afterCopy, configs: []configSpec{{migratingBroker}}},
			{
				name:    "an unregistered broker, and it may still come",
				stages:  atDualWrite,
				configs: []configSpec{{migratingBroker, "broker.id=5"}},
			},
		},
	},
}
