// This file lists the cases of TestEveryRule for the rules about the whole cluster.
//
// The keys of the table are rule slugs. A rule must be reported in every situation under
// raised, and in none under notRaised. A configSpec is the path of a configuration file,
// followed by edits: "-key" removes a key, and "key=value" appends a line.

package progress_test

import (
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/metaprops"
)

// clusterCases covers the rules about the cluster as a whole.
var clusterCases = map[string]ruleCases{
	"zookeeper-mode-unsupported": {
		raised: []situation{
			{name: "Kafka 4.0", stages: atNone, configs: []configSpec{{zkBroker}}, release: release.V4_0},
			{name: "Kafka 4.0", stages: duringMigration, release: release.V4_0},
			{
				name:    "a broker on ZooKeeper next to a KRaft cluster",
				stages:  atNone,
				log:     bootstrapInKRaft,
				configs: []configSpec{{zkBroker}},
				release: release.V4_0,
			},
		},
		notRaised: []situation{
			{name: "the lowest supported version", stages: duringMigration, release: release.V3_4},
			{name: "the highest supported version", stages: atNone, configs: []configSpec{{zkBroker}}},
			{name: "created in KRaft mode", stages: atNone, log: bootstrapInKRaft, release: release.V4_0},
			{name: "already finalized", stages: atFinalised, release: release.V4_0},
		},
	},
	"migration-unsupported": {
		raised: []situation{
			{name: "Kafka 3.3", stages: atNone, configs: []configSpec{{zkBroker}}, isKafka33: true},
			{name: "Kafka 3.3", stages: duringMigration, isKafka33: true},
		},
		notRaised: []situation{
			{name: "the lowest supported version", stages: duringMigration, release: release.V3_4},
			{name: "Kafka 4.0", stages: atNone, configs: []configSpec{{zkBroker}}, release: release.V4_0},
		},
	},
	"migration-not-enabled-at-bootstrap": {
		raised: []situation{
			{
				name:    "a controller with the migration enabled",
				stages:  atNone,
				log:     bootstrapInKRaft,
				configs: []configSpec{{migratingController}},
			},
			{
				name:    "a broker on ZooKeeper",
				stages:  atNone,
				log:     bootstrapInKRaft,
				configs: []configSpec{{zkBroker}},
			},
		},
		notRaised: []situation{
			{
				name:    "a controller without the migration",
				stages:  atNone,
				log:     bootstrapInKRaft,
				configs: []configSpec{{plainController}, {kraftBroker}},
			},
			{name: "no log was given", stages: atNone, configs: []configSpec{{migratingController}}},
			{
				name:           "formatted but never started",
				stages:         atNone,
				formattedLevel: level39,
				configs:        []configSpec{{migratingController}, {zkBroker}},
			},
		},
	},
	"migration-metadata-version-too-low": {
		raised: []situation{
			{
				name:           "formatted with 3.3",
				stages:         atNone,
				formattedLevel: level33,
				configs:        []configSpec{{migratingController}, {zkBroker}},
			},
			{
				name:   "started with 3.3",
				stages: atPreMigration,
				log:    func(l *logBuilder) { l.metadataVersion(level33) },
			},
		},
		notRaised: []situation{
			{
				name:           "the lowest supported version",
				stages:         atNone,
				formattedLevel: level34,
				configs:        []configSpec{{migratingController}, {zkBroker}},
			},
			{
				name:   "the lowest supported version",
				stages: atPreMigration,
				log:    func(l *logBuilder) { l.metadataVersion(level34) },
			},
			{
				name:           "no migration",
				stages:         atNone,
				formattedLevel: level33,
				configs:        []configSpec{{kraftBroker}},
			},
			{
				name:    "unknown metadata.version",
				stages:  atNone,
				configs: []configSpec{{migratingController}, {zkBroker}},
			},
		},
	},
	"cluster-id-differs": {
		raised: []situation{
			{
				name:    "a broker of another cluster",
				stages:  atNone,
				log:     keepLog,
				configs: []configSpec{{zkBroker}},
				dirs:    []metaprops.Directory{zkDirectory(1, corpusClusterID)},
			},
			{
				name:   "a broker of another cluster",
				stages: duringMigration,
				dirs:   []metaprops.Directory{zkDirectory(1, corpusClusterID)},
			},
			{
				name:    "two brokers, and no log",
				stages:  atNone,
				configs: []configSpec{{zkBroker}},
				dirs:    []metaprops.Directory{zkDirectory(1, corpusClusterID), zkDirectory(2, builtClusterID)},
			},
		},
		notRaised: []situation{
			{
				name:   "the same cluster",
				stages: duringMigration,
				dirs:   []metaprops.Directory{zkDirectory(1, builtClusterID)},
			},
			{
				name:   "a directory without an ID",
				stages: duringMigration,
				dirs:   []metaprops.Directory{zkDirectory(1, "")},
			},
			{
				name:   "another cluster ID after finalization",
				stages: atFinalised,
				dirs:   []metaprops.Directory{zkDirectory(1, corpusClusterID)},
			},
		},
	},
	"duplicate-node-id": {
		raised: []situation{
			{
				name:    "in a configuration",
				stages:  atNone,
				configs: []configSpec{{zkBroker, "-broker.id", "broker.id=3000"}, {migratingController}},
			},
			{
				name:    "in a directory",
				stages:  atNone,
				configs: []configSpec{{zkBroker}, {migratingController}},
				dirs:    []metaprops.Directory{zkDirectory(controllerID, corpusClusterID)},
			},
			{name: "in a registration", stages: duringMigration, log: func(l *logBuilder) { l.zkBroker(controllerID) }},
			{
				name:   "the ID of a controller that is not a voter",
				stages: atPreMigration,
				configs: []configSpec{
					{zkBroker, "-broker.id", "broker.id=7"},
					{
						migratingController,
						"-node.id",
						"node.id=7",
						"-controller.quorum.voters",
						"controller.quorum.bootstrap.servers=h:1",
					},
				},
			},
		},
		notRaised: []situation{
			{
				name:    "distinct IDs",
				stages:  atNone,
				configs: []configSpec{{zkBroker}, {migratingController}},
				dirs:    []metaprops.Directory{zkDirectory(1, corpusClusterID)},
			},
			{
				name:    "a broker without an ID",
				stages:  atNone,
				configs: []configSpec{{zkBroker, "-broker.id"}, {migratingController}},
			},
			{
				name:   "the controller's own directory",
				stages: duringMigration,
				dirs:   []metaprops.Directory{kraftDirectory(controllerID)},
			},
			{
				name:   "both roles in one node",
				stages: atPreMigration,
				log:    func(l *logBuilder) { l.kraftBroker(controllerID) },
			},
			{
				name:   "the ID of a KRaft broker",
				stages: atNone,
				configs: []configSpec{
					{zkBroker, "-broker.id", "broker.id=5"},
					{kraftBroker, "-node.id", "node.id=5"},
				},
			},
		},
	},
	"migration-zookeeper-differs": {
		raised: []situation{
			{
				name:   "another server",
				stages: atNone,
				configs: []configSpec{
					{zkBroker},
					{migratingController, "-zookeeper.connect", "zookeeper.connect=other:2181"},
				},
			},
			{
				name:   "another chroot path",
				stages: duringMigration,
				configs: []configSpec{
					{migratingBroker},
					{migratingController, "zookeeper.connect=127.0.0.1:19800/kafka"},
				},
			},
			{
				name:   "one server missing",
				stages: duringMigration,
				configs: []configSpec{
					{migratingBroker, "zookeeper.connect=a:1,b:2"},
					{migratingController, "zookeeper.connect=a:1"},
				},
			},
		},
		notRaised: []situation{
			{
				name:   "the same servers in another order",
				stages: duringMigration,
				configs: []configSpec{
					{migratingBroker, "zookeeper.connect=a:1, b:2/k"},
					{migratingController, "zookeeper.connect=b:2,a:1/k"},
				},
			},
			{
				name:    "left over on a KRaft broker",
				stages:  atDualWrite,
				configs: []configSpec{{kraftBroker, "zookeeper.connect=other:2181"}, {migratingController}},
			},
			{
				name:    "a value from a config provider",
				stages:  atNone,
				configs: []configSpec{{zkBroker, "zookeeper.connect=${env:ZK}"}, {migratingController}},
			},
		},
	},
	"migration-copy-unfinished": {
		raised: []situation{
			{
				name:   "an open copy transaction",
				stages: atPreMigration,
				log:    func(l *logBuilder) { l.beginCopy().topic("b", 1) },
			},
		},
		notRaised: []situation{
			{
				name:   "an unrelated transaction",
				stages: atPreMigration,
				log:    func(l *logBuilder) { l.begin("Bootstrap records").topic("b", 1) },
			},
			{
				name:   "an aborted copy",
				stages: atPreMigration,
				log:    func(l *logBuilder) { l.beginCopy().topic("b", 1).abort("") },
			},
			{
				name:   "records outside a transaction",
				stages: atPreMigration,
				log:    func(l *logBuilder) { l.topic("b", 1) },
			},
		},
	},
	"migration-replicas-on-unknown-broker": {
		raised: []situation{
			{
				name:   "an unregistered broker",
				stages: duringMigration,
				log:    func(l *logBuilder) { l.topic("b", unregisteredBroker) },
			},
		},
		notRaised: []situation{
			{
				name:   "a registered broker",
				stages: duringMigration,
				log:    func(l *logBuilder) { l.zkBroker(9).topic("b", 9) },
			},
			{
				name:   "a replica in an aborted copy",
				stages: duringMigration,
				log:    func(l *logBuilder) { l.beginCopy().topic("b", unregisteredBroker).abort("") },
			},
		},
	},
}
