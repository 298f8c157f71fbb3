// This file lists the cases of TestEveryRule for the rules about the input files.
//
// The keys of the table are rule slugs. A rule must be reported in every situation under
// raised, and in none under notRaised. A configSpec is the path of a configuration file,
// followed by edits: "-key" removes a key, and "key=value" appends a line.

package progress_test

import "github.com/kraftctl/kraftctl/kraft/metalog"

// upgradeToKafka4 converts the last broker and upgrades metadata.version beyond Kafka 3.9.
func upgradeToKafka4(l *logBuilder) {
	l.kraftBroker(1).metadataVersion(level41)
}

// inputCases covers the rules about the logs and configuration files themselves.
var inputCases = map[string]ruleCases{
	"metadata-file-corrupt": {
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
	"migration-logs-disagree": {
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
	"kafka-rejects": {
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
	"migration-config-unresolved": {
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
	"migration-copy-aborted": {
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
