package migration_test

import (
	"slices"
	"testing"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/metaprops"
	"github.com/kraftctl/kraftctl/rescue/migration"
)

// Before metadata.version 3.6-IV1 the copy is not a transaction. It consists of the records
// between the states PRE_MIGRATION and MIGRATION, except for those in transactions.
func TestCopyWithoutTransaction(t *testing.T) {
	const (
		unfinished   = -1 // the end offset of a copy that has not ended
		unknownState = 9
	)

	// Each log starts with three records, of which PRE_MIGRATION is at offset 2. A call of
	// topic appends two records, and every other call appends one.
	tests := []struct {
		name        string
		log         func(l *logBuilder) // continues a log in state PRE_MIGRATION
		wantRecords int                 // number of copied records
		wantBegin   int64               // offset at which the copy began
		wantEnd     int64               // offset at which the copy ended
	}{
		{
			name:        "records between the two states",
			log:         func(l *logBuilder) { l.topic("a", 1).state(stateMigration).topic("b", 1) },
			wantRecords: 2,
			wantBegin:   2,
			wantEnd:     5,
		},
		{
			name: "unrelated transaction during the copy",
			log: func(l *logBuilder) {
				l.begin("Other").topic("b", 1).end().topic("a", 1).state(stateMigration)
			},
			wantRecords: 2,
			wantBegin:   2,
			wantEnd:     9,
		},
		{
			name:        "unrelated transaction that is still open",
			log:         func(l *logBuilder) { l.topic("a", 1).begin("Other").topic("b", 1) },
			wantRecords: 2,
			wantBegin:   2,
			wantEnd:     unfinished,
		},
		{
			name:        "end record without a transaction",
			log:         func(l *logBuilder) { l.end().topic("a", 1).state(stateMigration) },
			wantRecords: 2,
			wantBegin:   2,
			wantEnd:     6,
		},
		{
			name: "repeated MIGRATION state",
			log: func(l *logBuilder) {
				l.topic("a", 1).state(stateMigration).topic("b", 1).state(stateMigration)
			},
			wantRecords: 2,
			wantBegin:   2,
			wantEnd:     5,
		},
		{
			name:        "registrations are not counted",
			log:         func(l *logBuilder) { l.zkBroker(1).topic("a", 1).state(stateMigration) },
			wantRecords: 2,
			wantBegin:   2,
			wantEnd:     6,
		},
		{
			name: "PRE_MIGRATION in an unrelated transaction",
			log: func(l *logBuilder) {
				l.topic("z", 1)
				l.begin("Bootstrap records").state(statePreMigration).end()
				l.topic("a", 1).state(stateMigration)
			},
			wantRecords: 2,
			wantBegin:   6,
			wantEnd:     10,
		},
		{
			name: "repeated PRE_MIGRATION restarts the copy",
			log: func(l *logBuilder) {
				l.topic("a", 1).state(statePreMigration).topic("b", 1).state(stateMigration)
			},
			wantRecords: 2,
			wantBegin:   5,
			wantEnd:     8,
		},
		{
			name: "unknown state is ignored",
			log: func(l *logBuilder) {
				l.topic("a", 1).state(unknownState).topic("b", 1).state(stateMigration)
			},
			wantRecords: 4,
			wantBegin:   2,
			wantEnd:     8,
		},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			l := newLog(t).metadataVersion(level35).state(statePreMigration)
			test.log(l)
			report := examine(t, migration.Input{Logs: l.logs(), Release: release.V3_5})
			assertOmits(t, report.Why, "not finished")

			transfer := requireTransfer(t, report)
			end := int64(unfinished)
			if transfer.End != nil {
				end = transfer.End.Offset
			}
			assertEqual(t, "transfer.Transaction", transfer.Transaction, false)
			assertEqual(t, "transfer.Records", transfer.Records, test.wantRecords)
			assertEqual(t, "transfer.Begin.Offset", transfer.Begin.Offset, test.wantBegin)
			assertEqual(t, "end offset", end, test.wantEnd)
		})
	}
}

// requireTransfer returns the copy from ZooKeeper, and ends the test if there is none.
func requireTransfer(t *testing.T, report *migration.Report) *migration.Transfer {
	t.Helper()
	if report.Transfer == nil {
		t.Fatalf("the report shows no copy from ZooKeeper:\n%s", textOf(t, report))
	}
	return report.Transfer
}

// TestOriginWithoutMigrationStage checks whether a cluster is reported as created in
// ZooKeeper or KRaft mode when its log shows no stage of a migration.
func TestOriginWithoutMigrationStage(t *testing.T) {
	snapshotOnly := func(level int16) []*metalog.Log {
		const name = partitionDir + "00000000000000000100-0000000001.checkpoint"
		return openLogs(t, fstest.MapFS{name: {Data: snapshotOf(metadataVersionRecord(level))}}, "node")
	}
	corrupted := func(l *logBuilder) []*metalog.Log {
		corruptBatch(l)
		return l.logs()
	}

	tests := []struct {
		name        string
		logs        []*metalog.Log
		configFiles []string
		dirs        []metaprops.Directory
		wantOrigin  migration.Origin
		wantDone    bool
		wantReason  string // a part of the explanation
	}{
		{
			name:        "formatted log and migrating controller",
			logs:        formattedLogs(t, level39),
			configFiles: []string{migratingController},
			wantOrigin:  migration.FromZooKeeper,
			wantReason:  "formatted but have never started",
		},
		{
			name:       "formatted log and directory of a ZooKeeper broker",
			logs:       formattedLogs(t, level39),
			dirs:       []metaprops.Directory{zkDirectory(1, "")},
			wantOrigin: migration.FromZooKeeper,
			wantReason: "formatted but have never started",
		},
		{
			name:       "only a formatted log",
			logs:       formattedLogs(t, level39),
			wantOrigin: migration.FromUnknown,
			wantReason: "has never started",
		},
		{
			name:        "only a KRaft broker configuration",
			configFiles: []string{kraftBroker},
			wantOrigin:  migration.FromKRaft,
			wantDone:    true,
			wantReason:  "no node is configured for ZooKeeper",
		},
		{
			name:        "only a ZooKeeper broker configuration",
			configFiles: []string{zkBroker},
			wantOrigin:  migration.FromZooKeeper,
			wantReason:  "no metadata log was specified",
		},
		{
			name:       "only the directory of a ZooKeeper broker",
			dirs:       []metaprops.Directory{zkDirectory(1, "")},
			wantOrigin: migration.FromZooKeeper,
			wantReason: "no metadata log was specified",
		},
		{
			name:       "corrupt Kafka 3.9 log",
			logs:       corrupted(newLog(t).metadataVersion(level39)),
			wantOrigin: migration.FromUnknown,
			wantReason: "part of the metadata log is unreadable",
		},
		{
			name:       "corrupt Kafka 4.1 log",
			logs:       corrupted(newLog(t).metadataVersion(level41)),
			wantOrigin: migration.FromKRaft,
			wantDone:   true,
			wantReason: "was created in KRaft mode",
		},
		{
			name:       "corrupt log with state NONE",
			logs:       corrupted(newLog(t).metadataVersion(level39).state(stateNone)),
			wantOrigin: migration.FromKRaft,
			wantDone:   true,
			wantReason: "not migrated from ZooKeeper",
		},
		{
			name:       "Kafka 3.9 snapshot, which would keep the state",
			logs:       snapshotOnly(level39),
			wantOrigin: migration.FromKRaft,
			wantDone:   true,
			wantReason: "shows no migration",
		},
		{
			name:       "Kafka 4.1 snapshot, which would omit the state",
			logs:       snapshotOnly(level41),
			wantOrigin: migration.FromUnknown,
			wantDone:   true,
			wantReason: "no longer shows",
		},
		{
			name:       "complete Kafka 4.1 log",
			logs:       newLog(t).metadataVersion(level41).logs(),
			wantOrigin: migration.FromKRaft,
			wantDone:   true,
			wantReason: "was created in KRaft mode",
		},
		{
			name:        "Kafka 4.1 log and ZooKeeper broker",
			logs:        newLog(t).metadataVersion(level41).logs(),
			configFiles: []string{zkBroker},
			wantOrigin:  migration.FromKRaft,
			wantReason:  "was created in KRaft mode",
		},
		{
			name:        "Kafka 3.9 log with state NONE and migrating controller",
			logs:        newLog(t).metadataVersion(level39).state(stateNone).logs(),
			configFiles: []string{migratingController},
			wantOrigin:  migration.FromKRaft,
			wantReason:  "not migrated from ZooKeeper",
		},
	}

	fsys := migrationCorpus(t)
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			in := migration.Input{Logs: test.logs, Directories: test.dirs}
			for _, file := range test.configFiles {
				in.Configs = append(in.Configs, readConfig(t, fsys, file, release.V3_9))
			}

			report := examine(t, in)
			assertEqual(t, "Stage", report.Stage, migration.None)
			assertEqual(t, "Origin", report.Origin, test.wantOrigin)
			assertEqual(t, "Done", report.Done, test.wantDone)
			assertContains(t, report.Why, test.wantReason)
		})
	}
}

func TestLastOffset(t *testing.T) {
	t.Run("empty log", func(t *testing.T) {
		empty := openLogs(t, fstest.MapFS{partitionDir + "00000000000000000000.log": {}}, "node")
		report := examine(t, migration.Input{Logs: empty})
		assertEqual(t, "Log.LastOffset", report.Log.LastOffset, -1)
		assertContains(t, textOf(t, report), "no records yet")
	})

	t.Run("log with three records", func(t *testing.T) {
		report := examineLog(t, newLog(t).metadataVersion(level39).state(stateNone))
		assertEqual(t, "Log.LastOffset", report.Log.LastOffset, 2)
		assertEqual(t, "Log.LastEpoch", report.Log.LastEpoch, 1)
	})
}

// TestMessageVariants checks messages whose wording depends on the stage or the input.
func TestMessageVariants(t *testing.T) {
	const unregisteredBroker = 9
	preMigration := atStage(t, migration.PreMigration)
	tests := []struct {
		name    string
		logs    []*metalog.Log
		configs []configSpec
		rule    string
		want    string // a part of the message
	}{
		{
			name:    "before the first start",
			configs: []configSpec{{zkBroker}, {plainController}},
			rule:    "controller-flag-missing",
			want:    "cannot be enabled after its first start",
		},
		{
			name:    "before the copy",
			logs:    preMigration.logs(),
			configs: []configSpec{{plainController}},
			rule:    "controller-flag-missing",
			want:    "so the metadata cannot be copied from ZooKeeper",
		},
		{
			name:    "no secret",
			logs:    preMigration.logs(),
			configs: []configSpec{{migratingBroker}, {migratingController, "-password.encoder.secret"}},
			rule:    "encoder-secret-missing",
			want:    "is not set on this controller but is set in",
		},
		{
			name:    "different secret",
			logs:    preMigration.logs(),
			configs: []configSpec{{migratingBroker}, {migratingController, "password.encoder.secret=x"}},
			rule:    "encoder-secret-missing",
			want:    "differs from",
		},
		{
			name: "one partition",
			logs: preMigration.clone().topic("b", unregisteredBroker).logs(),
			rule: "replicas-on-unknown-broker",
			want: "has replicas of 1 partition but",
		},
		{
			name: "two partitions",
			logs: preMigration.clone().topic("b", unregisteredBroker).topic("c", unregisteredBroker).logs(),
			rule: "replicas-on-unknown-broker",
			want: "has replicas of 2 partitions but",
		},
	}

	fsys := migrationCorpus(t)
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			report := examine(t, migration.Input{Logs: test.logs, Configs: readConfigs(t, fsys, test.configs...)})
			findings := slices.Concat(report.Blockers, report.Warnings)
			assertContains(t, requireFinding(t, findings, test.rule).Message, test.want)
		})
	}
}
