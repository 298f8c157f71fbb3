// This file lists the cases of TestEveryRule for the rules about the input and the cluster.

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

// evidenceCases covers the rules about the logs and configuration files themselves.
var evidenceCases = map[string]ruleCases{
	"log-damaged": {
		raised: []situation{
			{name: "a broken batch", stages: anyStage, log: corruptBatch},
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
				name:   "a copy that is the same",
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
				name:    "a broker that migrates",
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
				name:    "the lowest value that is taken",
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
				name:    "a cluster that has left the release",
				stages:  atFinalised,
				log:     upgradeToKafka4,
				configs: []configSpec{{kraftBroker, "num.io.threads=0"}},
			},
		},
	},
	"config-unresolved": {
		raised: []situation{
			{
				name:    "a number",
				stages:  atNone,
				configs: []configSpec{{zkBroker, "num.io.threads=${env:N}", envProvider, envProviderClass}},
			},
			{
				name:   "a number",
				stages: duringMigration,
				configs: []configSpec{
					{migratingBroker, "num.io.threads=${env:N}", envProvider, envProviderClass},
				},
			},
			{
				name:    "a number",
				stages:  atFinalised,
				log:     convertBroker,
				configs: []configSpec{{kraftBroker, "num.io.threads=${env:N}", envProvider, envProviderClass}},
			},
		},
		notRaised: []situation{
			{
				name:   "a text, which any reference could be",
				stages: duringMigration,
				configs: []configSpec{
					{migratingBroker, "client.quota.callback.x=${env:N}", envProvider, envProviderClass},
				},
			},
			{
				name:    "a wrong number beside a provider",
				stages:  atPreMigration,
				configs: []configSpec{{migratingBroker, "num.io.threads=0", envProvider, envProviderClass}},
			},
		},
	},
	"copy-given-up": {
		raised: []situation{
			{
				name:   "the only one",
				stages: atPreMigration,
				log:    func(l *logBuilder) { l.beginCopy().topic("b", 1).abort("no leader") },
			},
			{
				name:   "the first of two",
				stages: atDualWrite,
				log:    func(l *logBuilder) { l.beginCopy().topic("b", 1).abort("") },
			},
		},
		notRaised: []situation{
			{
				name:   "another transaction",
				stages: duringMigration,
				log:    func(l *logBuilder) { l.begin("Bootstrap records").topic("b", 1).abort("") },
			},
			{name: "an abort of nothing", stages: duringMigration, log: func(l *logBuilder) { l.abort("?") }},
		},
	},
}

// clusterCases covers the rules about the cluster as a whole.
var clusterCases = map[string]ruleCases{
	"release-cannot-migrate": {
		raised: []situation{
			{name: "4.0", stages: atNone, configs: []configSpec{{zkBroker}}, release: release.V4_0},
			{name: "4.0", stages: duringMigration, release: release.V4_0},
		},
		notRaised: []situation{
			{name: "the lowest supported version", stages: duringMigration, release: release.V3_4},
			{name: "the highest supported version", stages: atNone, configs: []configSpec{{zkBroker}}},
			{name: "born in KRaft", stages: atNone, log: bootstrapInKRaft, release: release.V4_0},
			{name: "already finalized", stages: atFinalised, release: release.V4_0},
		},
	},
	"born-in-kraft": {
		raised: []situation{
			{
				name:    "a controller with the flag",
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
				name:    "a controller without it",
				stages:  atNone,
				log:     bootstrapInKRaft,
				configs: []configSpec{{plainController}, {kraftBroker}},
			},
			{name: "no log was given", stages: atNone, configs: []configSpec{{migratingController}}},
			{
				name:           "formatted only",
				stages:         atNone,
				formattedLevel: level39,
				configs:        []configSpec{{migratingController}, {zkBroker}},
			},
		},
	},
	"metadata-version-too-low": {
		raised: []situation{
			{
				name:           "formatted",
				stages:         atNone,
				formattedLevel: level33,
				configs:        []configSpec{{migratingController}, {zkBroker}},
			},
			{
				name:   "the controllers wait",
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
				name:    "nothing shows the level",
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
				log:     func(*logBuilder) {},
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
				name:   "the other is too late to matter",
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
				name:   "of a controller that is no voter yet",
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
				name:    "IDs of their own",
				stages:  atNone,
				configs: []configSpec{{zkBroker}, {migratingController}},
				dirs:    []metaprops.Directory{zkDirectory(1, corpusClusterID)},
			},
			{
				name:    "no ID at all",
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
				name:   "a KRaft broker with both roles",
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
				name:   "another path",
				stages: duringMigration,
				configs: []configSpec{
					{migratingBroker},
					{migratingController, "zookeeper.connect=127.0.0.1:19800/kafka"},
				},
			},
			{
				name:   "one server less",
				stages: duringMigration,
				configs: []configSpec{
					{migratingBroker, "zookeeper.connect=a:1,b:2"},
					{migratingController, "zookeeper.connect=a:1"},
				},
			},
		},
		notRaised: []situation{
			{
				name:   "another order",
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
				name:   "records so far",
				stages: atPreMigration,
				log:    func(l *logBuilder) { l.beginCopy().topic("b", 1) },
			},
		},
		notRaised: []situation{
			{
				name:   "another transaction",
				stages: atPreMigration,
				log:    func(l *logBuilder) { l.begin("Bootstrap records").topic("b", 1) },
			},
			{
				name:   "given up",
				stages: atPreMigration,
				log:    func(l *logBuilder) { l.beginCopy().topic("b", 1).abort("") },
			},
			{name: "no transaction", stages: atPreMigration, log: func(l *logBuilder) { l.topic("b", 1) }},
		},
	},
	"replicas-on-unknown-broker": {
		raised: []situation{
			{name: "broker 9", stages: duringMigration, log: func(l *logBuilder) { l.topic("b", 9) }},
		},
		notRaised: []situation{
			{
				name:   "a broker that is there",
				stages: duringMigration,
				log:    func(l *logBuilder) { l.zkBroker(9).topic("b", 9) },
			},
			{
				name:   "a copy that was given up",
				stages: duringMigration,
				log:    func(l *logBuilder) { l.beginCopy().topic("b", 9).abort("") },
			},
		},
	},
}
