// This file lists the cases of TestEveryRule for the rules about the input and the cluster.
//
// The keys of each table are rule slugs. A rule must be reported in every situation under
// raised, and in none under notRaised. A configSpec is the path of a configuration file,
// followed by edits: "-key" removes a key, and "key=value" appends a line.

package migration_test

import (
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/metaprops"
)

// upgradeToKafka4 converts the last broker and upgrades metadata.version beyond Kafka 3.9.
func upgradeToKafka4(l *logBuilder) {
	l.kraftBroker(1).metadataVersion(level41)
}

// inputCases covers the rules about the logs and configuration files themselves.
var inputCases = map[string]ruleCases{
	"log-damaged": {
		raised: []situation{
			{name: "a corrupt batch", stages: anyStage, log: corruptBatch},
			{
				name:   "a partition of an unknown topic",
				stages: onceStarted,
				log:    func(l *logBuilder) { l.orphanPartition() },
			},
		},
		notRaised: []situation{
			{name: "an intact log", stages: onceStarted},
			{name: "a batch that is being written", stages: onceStarted, log: tearLastBatch},
			{
				name:   "a transaction that is still open",
				stages: atPreMigration,
				log:    func(l *logBuilder) { l.beginCopy().topic("b", 1) },
			},
		},
	},
	"copies-disagree": {
		raised: []situation{
			{name: "another record at the same offset", stages: onceStarted, copies: divergedCopies},
			{
				name:   "another record at the same offset",
				stages: atNone,
				log:    bootstrapInKRaft,
				copies: divergedCopies,
			},
		},
		notRaised: []situation{
			{name: "a copy that is behind", stages: onceStarted, copies: laggingCopies},
			{
				name:   "an identical copy",
				stages: onceStarted,
				copies: func(l *logBuilder) []*metalog.Log { return l.openAt("same") },
			},
		},
	},
	"configuration-refused": {
		raised: []situation{
			{
				name:    "a broker on ZooKeeper",
				stages:  atNone,
				configs: []configSpec{{zkBroker, "num.io.threads=0"}},
			},
			{
				name:    "a migrating broker",
				stages:  duringMigration,
				configs: []configSpec{{migratingBroker, "num.io.threads=0"}},
			},
			{
				name:    "a KRaft broker",
				stages:  atFinalised,
				log:     convertBroker,
				configs: []configSpec{{kraftBroker, "num.io.threads=0"}},
			},
			{
				name:    "a reference without a provider",
				stages:  atPreMigration,
				configs: []configSpec{{migratingBroker, "num.io.threads=${env:N}"}},
			},
		},
		notRaised: []situation{
			{
				name:    "the lowest valid value",
				stages:  duringMigration,
				configs: []configSpec{{migratingBroker, "num.io.threads=1"}},
			},
			{
				name:   "a value from a config provider",
				stages: duringMigration,
				configs: []configSpec{
					{migratingBroker, "num.io.threads=${env:N}", envProvider, envProviderClass},
				},
			},
			{
				name:    "a cluster that already runs Kafka 4",
				stages:  atFinalised,
				log:     upgradeToKafka4,
				configs: []configSpec{{kraftBroker, "num.io.threads=0"}},
			},
		},
	},
	"config-unresolved": {
		raised: []situation{
			{
				name:    "a reference in a numeric setting",
				stages:  atNone,
				configs: []configSpec{{zkBroker, "num.io.threads=${env:N}", envProvider, envProviderClass}},
			},
			{
				name:   "a reference in a numeric setting",
				stages: duringMigration,
				configs: []configSpec{
					{migratingBroker, "num.io.threads=${env:N}", envProvider, envProviderClass},
				},
			},
			{
				name:    "a reference in a numeric setting",
				stages:  atFinalised,
				log:     convertBroker,
				configs: []configSpec{{kraftBroker, "num.io.threads=${env:N}", envProvider, envProviderClass}},
			},
		},
		notRaised: []situation{
			{
				name:   "a reference in a setting that accepts any text",
				stages: duringMigration,
				configs: []configSpec{
					{migratingBroker, "client.quota.callback.x=${env:N}", envProvider, envProviderClass},
				},
			},
			{
				name:    "an invalid number in a file that declares a provider",
				stages:  atPreMigration,
				configs: []configSpec{{migratingBroker, "num.io.threads=0", envProvider, envProviderClass}},
			},
		},
	},
	"copy-given-up": {
		raised: []situation{
			{
				name:   "the only attempt was aborted",
				stages: atPreMigration,
				log:    func(l *logBuilder) { l.beginCopy().topic("b", 1).abort("no leader") },
			},
			{
				name:   "one of two attempts was aborted",
				stages: atDualWrite,
				log:    func(l *logBuilder) { l.beginCopy().topic("b", 1).abort("") },
			},
		},
		notRaised: []situation{
			{
				name:   "an unrelated transaction",
				stages: duringMigration,
				log:    func(l *logBuilder) { l.begin("Bootstrap records").topic("b", 1).abort("") },
			},
			{name: "abort without a transaction", stages: duringMigration, log: func(l *logBuilder) { l.abort("?") }},
		},
	},
}

// clusterCases covers the rules about the cluster as a whole.
var clusterCases = map[string]ruleCases{
	"release-cannot-migrate": {
		raised: []situation{
			{name: "Kafka 4.0", stages: atNone, configs: []configSpec{{zkBroker}}, release: release.V4_0},
			{name: "Kafka 4.0", stages: duringMigration, release: release.V4_0},
		},
		notRaised: []situation{
			{name: "the lowest supported version", stages: duringMigration, release: release.V3_4},
			{name: "the highest supported version", stages: atNone, configs: []configSpec{{zkBroker}}},
			{name: "created in KRaft mode", stages: atNone, log: bootstrapInKRaft, release: release.V4_0},
			{name: "already finalized", stages: atFinalised, release: release.V4_0},
		},
	},
	"born-in-kraft": {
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
	"metadata-version-too-low": {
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
				log:     func(*logBuilder) {}, // At stage None, a log exists only if this is set.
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
	"node-id-taken": {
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
				dirs:    []metaprops.Directory{zkDirectory(3000, corpusClusterID)},
			},
			{name: "in a registration", stages: duringMigration, log: func(l *logBuilder) { l.zkBroker(3000) }},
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
				dirs:   []metaprops.Directory{kraftDirectory(3000)},
			},
			{
				name:   "both roles in one node",
				stages: atPreMigration,
				log:    func(l *logBuilder) { l.kraftBroker(3000) },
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
	"zookeeper-differs": {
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
	"copy-unfinished": {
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
	"replicas-on-unknown-broker": {
		raised: []situation{
			{name: "an unregistered broker", stages: duringMigration, log: func(l *logBuilder) { l.topic("b", 9) }},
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
				log:    func(l *logBuilder) { l.beginCopy().topic("b", 9).abort("") },
			},
		},
	},
}
