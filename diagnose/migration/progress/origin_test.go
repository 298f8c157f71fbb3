package progress_test

import (
	"testing"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/inspect/zkmigration"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/metaprops"
)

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
		wantOrigin  zkmigration.Origin
		wantDone    bool
		wantReason  string // a part of the explanation
	}{
		{
			name:        "formatted log and migrating controller",
			logs:        formattedLogs(t, level39),
			configFiles: []string{migratingController},
			wantOrigin:  zkmigration.FromZooKeeper,
			wantReason:  "formatted but have never started",
		},
		{
			name:       "formatted log and directory of a ZooKeeper broker",
			logs:       formattedLogs(t, level39),
			dirs:       []metaprops.Directory{zkDirectory(1, "")},
			wantOrigin: zkmigration.FromZooKeeper,
			wantReason: "formatted but have never started",
		},
		{
			name:       "only a formatted log",
			logs:       formattedLogs(t, level39),
			wantOrigin: zkmigration.FromUnknown,
			wantReason: "has never started",
		},
		{
			name:        "only a KRaft broker configuration",
			configFiles: []string{kraftBroker},
			wantOrigin:  zkmigration.FromKRaft,
			wantDone:    true,
			wantReason:  "no node is configured for ZooKeeper",
		},
		{
			name:        "only a ZooKeeper broker configuration",
			configFiles: []string{zkBroker},
			wantOrigin:  zkmigration.FromZooKeeper,
			wantReason:  "no metadata log was specified",
		},
		{
			name:       "only the directory of a ZooKeeper broker",
			dirs:       []metaprops.Directory{zkDirectory(1, "")},
			wantOrigin: zkmigration.FromZooKeeper,
			wantReason: "no metadata log was specified",
		},
		{
			name:       "corrupt Kafka 3.9 log",
			logs:       corrupted(newLog(t).metadataVersion(level39)),
			wantOrigin: zkmigration.FromUnknown,
			wantReason: "part of the metadata log is unreadable",
		},
		{
			name:       "corrupt Kafka 4.1 log",
			logs:       corrupted(newLog(t).metadataVersion(level41)),
			wantOrigin: zkmigration.FromKRaft,
			wantDone:   true,
			wantReason: "was created in KRaft mode",
		},
		{
			name:       "corrupt log with state NONE",
			logs:       corrupted(newLog(t).metadataVersion(level39).state(stateNone)),
			wantOrigin: zkmigration.FromKRaft,
			wantDone:   true,
			wantReason: "not migrated from ZooKeeper",
		},
		{
			name:       "Kafka 3.9 snapshot, which would keep the state",
			logs:       snapshotOnly(level39),
			wantOrigin: zkmigration.FromKRaft,
			wantDone:   true,
			wantReason: "shows no migration",
		},
		{
			name:       "Kafka 4.1 snapshot, which would omit the state",
			logs:       snapshotOnly(level41),
			wantOrigin: zkmigration.FromUnknown,
			wantDone:   true,
			wantReason: "no longer shows",
		},
		{
			name:       "complete Kafka 4.1 log",
			logs:       newLog(t).metadataVersion(level41).logs(),
			wantOrigin: zkmigration.FromKRaft,
			wantDone:   true,
			wantReason: "was created in KRaft mode",
		},
		{
			name:        "Kafka 4.1 log and ZooKeeper broker",
			logs:        newLog(t).metadataVersion(level41).logs(),
			configFiles: []string{zkBroker},
			wantOrigin:  zkmigration.FromKRaft,
			wantReason:  "was created in KRaft mode",
		},
		{
			name:        "Kafka 3.9 log with state NONE and migrating controller",
			logs:        newLog(t).metadataVersion(level39).state(stateNone).logs(),
			configFiles: []string{migratingController},
			wantOrigin:  zkmigration.FromKRaft,
			wantReason:  "not migrated from ZooKeeper",
		},
	}

	fsys := migrationCorpus(t)
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			in := zkmigration.Input{Logs: test.logs, Directories: test.dirs}
			for _, file := range test.configFiles {
				in.Configs = append(in.Configs, readConfig(t, fsys, file, release.V3_9))
			}

			report := examine(t, in)
			assertEqual(t, "Stage", report.Stage, zkmigration.None)
			assertEqual(t, "Origin", report.Origin, test.wantOrigin)
			assertEqual(t, "Done", report.Done, test.wantDone)
			assertContains(t, report.Why, test.wantReason)
		})
	}
}

// The first active controller decides whether a cluster can migrate. Until it has written its
// records, the log must not be reported as that of a cluster that was created in KRaft mode.
func TestOriginBeforeFirstActiveController(t *testing.T) {
	const segment = partitionDir + "00000000000000000000.log"
	const snapshot = partitionDir + "00000000000000000000-0000000000.checkpoint"
	initial := snapshotOf(metadataVersionRecord(level39))
	tests := map[string]fstest.MapFS{
		"no leader":                {segment: {}},
		"formatted as standalone":  {snapshot: {Data: initial}},
		"only an election":         {segment: {Data: newLog(t).segment}},
		"unfinished first records": {segment: {Data: newLog(t).begin("Bootstrap").metadataVersion(level39).segment}},
	}

	configs := readConfigs(t, migrationCorpus(t), configSpec{migratingController}, configSpec{zkBroker})
	for name, fsys := range tests {
		t.Run(name, func(t *testing.T) {
			fsys["node/bootstrap.checkpoint"] = &fstest.MapFile{Data: initial}
			fsys["node/meta.properties"] = metaProperties(controllerID)

			alone := examine(t, zkmigration.Input{Logs: openLogs(t, fsys, "node")})
			assertEqual(t, "Origin without files", alone.Origin, zkmigration.FromUnknown)
			assertContains(t, textOf(t, alone), "also pass the brokers' configuration files")

			report := examine(t, zkmigration.Input{Logs: openLogs(t, fsys, "node"), Configs: configs})
			assertEqual(t, "Origin", report.Origin, zkmigration.FromZooKeeper)
			assertOmits(t, textOf(t, report), "migration-not-enabled-at-bootstrap")
		})
	}
}

// Kafka 4 omits the migration state from snapshots, so only a log that starts at offset 0
// proves that there was no migration.
func TestOriginOnKafka4(t *testing.T) {
	fsys := loadCorpus(t, "upgrade", "snapshots")

	complete := examine(t, zkmigration.Input{Logs: openLogs(t, fsys, "upgrade/3.3.2-to-4.3.1/stage5-4.3.1")})
	assertEqual(t, "complete.Stage", complete.Stage, zkmigration.None)
	assertEqual(t, "complete.Origin", complete.Origin, zkmigration.FromKRaft)

	truncated := examine(t, zkmigration.Input{Logs: openLogs(t, fsys, "snapshots/4.3.1")})
	assertEqual(t, "truncated.Stage", truncated.Stage, zkmigration.None)
	assertEqual(t, "truncated.Origin", truncated.Origin, zkmigration.FromUnknown)
	assertEqual(t, "truncated.Valid()", truncated.Valid(), true)
}

// A damaged log without a migration state does not prove that the cluster started on KRaft.
func TestOriginOfDamagedLogIsUnknown(t *testing.T) {
	l := newLog(t).metadataVersion(level39).topic("a", 1).topic("b", 1)
	const distanceFromEnd = 100 // inside one of the batches that create the topics
	l.corruptAt(len(l.segment) - distanceFromEnd)

	report := examineLog(t, l)
	assertEqual(t, "Origin", report.Origin, zkmigration.FromUnknown)
	assertEqual(t, "Done", report.Done, false)
	assertEqual(t, "Valid()", report.Valid(), false)
	assertEqual(t, "len(Blockers)", len(report.Blockers()), 1)
	assertContains(t, textOf(t, report), "TO FIX FIRST")
	assertOmits(t, textOf(t, report), "nothing to migrate")
}

// A quorum that has run once with the migration disabled can never migrate.
func TestClusterCreatedInKRaftMode(t *testing.T) {
	l := newLog(t).metadataVersion(level39).state(stateNone)

	t.Run("no configurations", func(t *testing.T) {
		report := examineLog(t, l)
		assertEqual(t, "Stage", report.Stage, zkmigration.None)
		assertEqual(t, "Origin", report.Origin, zkmigration.FromKRaft)
		assertEqual(t, "Valid()", report.Valid(), true)
		assertEqual(t, "Next.Possible", report.Next.Possible, false)
		assertEqual(t, "Back.Possible", report.Back.Possible, false)
	})

	t.Run("configurations that expect a migration", func(t *testing.T) {
		report := examineLog(t, l, configSpec{migratingController}, configSpec{zkBroker})
		assertRules(t, report.Blockers(), "migration-not-enabled-at-bootstrap")
		assertEqual(t, "len(Blockers)", len(report.Blockers()), 2) // one for each configuration
	})
}

// A cluster that runs Kafka 4 has nothing left to migrate, so its configurations are not
// checked against Kafka 3.9.
func TestClusterOnKafka4IsDone(t *testing.T) {
	rejectedBy39 := configSpec{
		kraftBroker,
		"group.coordinator.rebalance.protocols=classic,consumer,streams",
		"log.segment.bytes=1",
	}
	tests := []struct {
		log       *logBuilder
		wantStage string // the JSON value
		wantLabel string // in the text
	}{
		{log: newLog(t).metadataVersion(level41), wantStage: "none", wantLabel: "none"},
		{
			log: newLog(t).metadataVersion(level39).state(statePreMigration).
				state(stateMigration).state(statePostMigration).metadataVersion(level41),
			wantStage: "finalised",
			wantLabel: "finalized",
		},
	}

	for _, test := range tests {
		t.Run(test.wantStage, func(t *testing.T) {
			report := examineLog(t, test.log, rejectedBy39)
			assertEqual(t, "string(Stage)", string(report.Stage), test.wantStage)
			assertEqual(t, "Done", report.Done, true)
			assertEqual(t, "Valid()", report.Valid(), true)
			assertEqual(t, "Next.Possible", report.Next.Possible, false)
			assertRules(t, report.Warnings())
			assertContains(t, textOf(t, report),
				"Migration stage: "+test.wantLabel+" (",
			)
		})
	}
}

// A metadata.version of Kafka 4 is not enough while a node is configured for ZooKeeper.
func TestNotDoneWithZooKeeperBroker(t *testing.T) {
	assertEqual(t, "Done", examineLog(t, newLog(t).metadataVersion(level41), configSpec{zkBroker}).Done, false)
}
