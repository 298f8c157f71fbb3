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
	const unfinished = -1
	tests := []struct {
		name        string
		log         func(l *logBuilder) // continues a log in state PRE_MIGRATION
		wantRecords int
		wantBegin   int64
		wantEnd     int64
	}{
		{
			name:        "between the states",
			log:         func(l *logBuilder) { l.topic("a", 1).state(stateMigration).topic("b", 1) },
			wantRecords: 2,
			wantBegin:   2,
			wantEnd:     5,
		},
		{
			name: "another transaction in it",
			log: func(l *logBuilder) {
				l.begin("Other").topic("b", 1).end().topic("a", 1).state(stateMigration)
			},
			wantRecords: 2,
			wantBegin:   2,
			wantEnd:     9,
		},
		{
			name:        "another one that is still open",
			log:         func(l *logBuilder) { l.topic("a", 1).begin("Other").topic("b", 1) },
			wantRecords: 2,
			wantBegin:   2,
			wantEnd:     unfinished,
		},
		{
			name:        "an end without a transaction",
			log:         func(l *logBuilder) { l.end().topic("a", 1).state(stateMigration) },
			wantRecords: 2,
			wantBegin:   2,
			wantEnd:     6,
		},
		{
			name: "MIGRATION once more",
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
			name: "a state in another transaction",
			log: func(l *logBuilder) {
				l.topic("z", 1).begin("Bootstrap records").state(statePreMigration).end().topic("a", 1).state(
					stateMigration,
				)
			},
			wantRecords: 2,
			wantBegin:   6,
			wantEnd:     10,
		},
		{
			name: "PRE_MIGRATION starts again",
			log: func(l *logBuilder) {
				l.topic("a", 1).state(statePreMigration).topic("b", 1).state(stateMigration)
			},
			wantRecords: 2,
			wantBegin:   5,
			wantEnd:     8,
		},
		{
			name:        "an unknown state",
			log:         func(l *logBuilder) { l.topic("a", 1).state(9).topic("b", 1).state(stateMigration) },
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

// TestOriginWithoutMigrationStage checks whether a cluster is taken to have started on
// ZooKeeper or on KRaft when its log shows no stage of a migration.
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
			name:        "formatted, and a controller with the migration enabled",
			logs:        formattedLogs(t, level39),
			configFiles: []string{migratingController},
			wantOrigin:  migration.FromZooKeeper,
			wantReason:  "formatted but have never started",
		},
		{
			name:       "formatted, and a directory of ZooKeeper",
			logs:       formattedLogs(t, level39),
			dirs:       []metaprops.Directory{zkDirectory(1, "")},
			wantOrigin: migration.FromZooKeeper,
			wantReason: "formatted but have never started",
		},
		{
			name:       "formatted, and nothing else",
			logs:       formattedLogs(t, level39),
			wantOrigin: migration.FromUnknown,
			wantReason: "has never started",
		},
		{
			name:        "nothing but a KRaft broker",
			configFiles: []string{kraftBroker},
			wantOrigin:  migration.FromKRaft,
			wantDone:    true,
			wantReason:  "no node is configured for ZooKeeper",
		},
		{
			name:        "nothing but a broker on ZooKeeper",
			configFiles: []string{zkBroker},
			wantOrigin:  migration.FromZooKeeper,
			wantReason:  "no metadata log was specified",
		},
		{
			name:       "nothing but a directory of ZooKeeper",
			dirs:       []metaprops.Directory{zkDirectory(1, "")},
			wantOrigin: migration.FromZooKeeper,
			wantReason: "no metadata log was specified",
		},
		{
			name:       "damaged, of 3.9",
			logs:       corrupted(newLog(t).metadataVersion(level39)),
			wantOrigin: migration.FromUnknown,
			wantReason: "part of the metadata log is unreadable",
		},
		{
			name:       "damaged, of 4.1",
			logs:       corrupted(newLog(t).metadataVersion(level41)),
			wantOrigin: migration.FromKRaft,
			wantDone:   true,
			wantReason: "was created in KRaft mode",
		},
		{
			name:       "damaged, in state NONE",
			logs:       corrupted(newLog(t).metadataVersion(level39).state(stateNone)),
			wantOrigin: migration.FromKRaft,
			wantDone:   true,
			wantReason: "not migrated from ZooKeeper",
		},
		{
			name:       "a snapshot of 3.9, which keeps the state",
			logs:       snapshotOnly(level39),
			wantOrigin: migration.FromKRaft,
			wantDone:   true,
			wantReason: "shows no migration",
		},
		{
			name:       "a snapshot of 4.1, which omits the state",
			logs:       snapshotOnly(level41),
			wantOrigin: migration.FromUnknown,
			wantDone:   true,
			wantReason: "no longer shows",
		},
		{
			name:       "from the beginning, of 4.1",
			logs:       newLog(t).metadataVersion(level41).logs(),
			wantOrigin: migration.FromKRaft,
			wantDone:   true,
			wantReason: "was created in KRaft mode",
		},
		{
			name:        "of 4.1, and a broker on ZooKeeper",
			logs:        newLog(t).metadataVersion(level41).logs(),
			configFiles: []string{zkBroker},
			wantOrigin:  migration.FromKRaft,
			wantReason:  "was created in KRaft mode",
		},
		{
			name:        "of 3.9, and a controller with the migration enabled",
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
	empty := openLogs(t, fstest.MapFS{partitionDir + "00000000000000000000.log": {}}, "node")
	report := examine(t, migration.Input{Logs: empty})
	assertEqual(t, "Log.LastOffset", report.Log.LastOffset, -1)
	assertContains(t, textOf(t, report), "no records yet")

	report = examineLog(t, newLog(t).metadataVersion(level39).state(stateNone))
	assertEqual(t, "Log.LastOffset", report.Log.LastOffset, 2)
	assertEqual(t, "Log.LastEpoch", report.Log.LastEpoch, 1)
}

// TestMessageVariants checks messages whose wording depends on the stage or the input.
func TestMessageVariants(t *testing.T) {
	waiting := atStage(t, migration.PreMigration)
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
			logs:    waiting.logs(),
			configs: []configSpec{{plainController}},
			rule:    "controller-flag-missing",
			want:    "so the metadata cannot be copied from ZooKeeper",
		},
		{
			name:    "no secret",
			logs:    waiting.logs(),
			configs: []configSpec{{migratingBroker}, {migratingController, "-password.encoder.secret"}},
			rule:    "encoder-secret-missing",
			want:    "is not set on this controller but is set in",
		},
		{
			name:    "different secret",
			logs:    waiting.logs(),
			configs: []configSpec{{migratingBroker}, {migratingController, "password.encoder.secret=x"}},
			rule:    "encoder-secret-missing",
			want:    "differs from",
		},
		{
			name: "one partition",
			logs: waiting.clone().topic("b", 9).logs(),
			rule: "replicas-on-unknown-broker",
			want: "has replicas of 1 partition but",
		},
		{
			name: "two partitions",
			logs: waiting.clone().topic("b", 9).topic("c", 9).logs(),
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
