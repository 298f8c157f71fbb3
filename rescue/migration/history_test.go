package migration_test

import (
	"maps"
	"slices"
	"testing"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/record"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/rescue/migration"
)

// An aborted attempt to copy the metadata from ZooKeeper is reported but has no effect.
// Only the records of the next attempt are counted.
func TestAbortedCopyHasNoEffect(t *testing.T) {
	l := atStage(t, migration.PreMigration).zkBroker(1)
	l.beginCopy().topic("half", 1).abort("Controller failover")

	report := examineLog(t, l)
	assertEqual(t, "Stage", report.Stage, migration.PreMigration)
	assertEqual(t, "Transfer", report.Transfer, nil)
	assertRules(t, report.Warnings, "copy-given-up")
	if len(report.Aborted) != 1 {
		t.Fatalf("aborted copies = %+v, want one", report.Aborted)
	}
	assertEqual(t, "reason for the abort", report.Aborted[0].Reason, "Controller failover")

	l.beginCopy().topic("whole", 1).topic("other", 1).state(stateMigration).end()
	report = examineLog(t, l)
	assertEqual(t, "Stage", report.Stage, migration.DualWrite)
	assertEqual(t, "Hybrid", report.Hybrid, true)
	assertEqual(t, "Transfer.Records", report.Transfer.Records, 4) // two topics with one partition each
}

// A copy in progress is reported, but is not a stage of its own.
func TestUnfinishedCopyIsNotAStage(t *testing.T) {
	report := examineLog(t, atStage(t, migration.PreMigration).zkBroker(1).beginCopy().topic("a", 1))
	transfer := requireTransfer(t, report)
	assertEqual(t, "Stage", report.Stage, migration.PreMigration)
	assertEqual(t, "transfer.End", transfer.End, nil)
	assertEqual(t, "transfer.Records", transfer.Records, 2)
	assertContains(t, report.Why, "not finished")
	assertRules(t, report.Warnings, "copy-unfinished")
}

func TestOtherTransactionIsNotACopy(t *testing.T) {
	l := newLog(t).metadataVersion(level39).state(stateNone)
	report := examineLog(t, l.begin("Bootstrap records").topic("a", 1).end())
	assertEqual(t, "Stage", report.Stage, migration.None)
	assertEqual(t, "Transfer", report.Transfer, nil)
}

// In Kafka 3.5 the copy is not a transaction, and controllers do not register.
func TestMigrationOnKafka35(t *testing.T) {
	l := newLog(t).metadataVersion(level35).state(statePreMigration).zkBroker(1).topic("a", 1)
	report := examine(t, migration.Input{Logs: l.logs(), Release: release.V3_5})
	transfer := requireTransfer(t, report)
	assertEqual(t, "Stage", report.Stage, migration.PreMigration)
	assertEqual(t, "transfer.Transaction", transfer.Transaction, false)
	assertEqual(t, "transfer.End", transfer.End, nil)
	assertRules(t, report.Blockers)

	l.state(stateMigration).topic("later", 1)
	report = examine(t, migration.Input{Logs: l.logs(), Release: release.V3_5})
	transfer = requireTransfer(t, report)
	assertEqual(t, "Stage", report.Stage, migration.DualWrite)
	assertEqual(t, "transfer.Transaction", transfer.Transaction, false)
	assertEqual(t, "transfer.Records", transfer.Records, 2)
}

// Kafka 3.4 writes state 1 when its controllers begin to wait, and does not record the end
// of the copy. Only the presence of topics distinguishes the stages.
func TestMigrationOnKafka34(t *testing.T) {
	l := newLog(t).metadataVersion(level34).state(stateMigration)
	report := examine(t, migration.Input{Logs: l.logs(), Release: release.V3_4})
	assertEqual(t, "Stage", report.Stage, migration.PreMigration)

	l.zkBroker(1).topic("a", 1)
	report = examine(t, migration.Input{Logs: l.logs(), Release: release.V3_4})
	assertEqual(t, "Stage", report.Stage, migration.DualWrite)
	assertEqual(t, "Hybrid", report.Hybrid, true)
}

// The blockers change as the only voter registers with and without the migration enabled.
func TestVotersMustRegisterWithMigrationEnabled(t *testing.T) {
	l := newLog(t).metadataVersion(level39).state(statePreMigration)
	assertRules(t, examineLog(t, l).Blockers, "controller-not-registered")

	l.unreadyController(controllerID)
	assertRules(t, examineLog(t, l).Blockers, "controller-not-ready")

	l.readyController(controllerID)
	assertRules(t, examineLog(t, l).Blockers)

	l.zkBroker(1).state(stateMigration).unreadyController(controllerID)
	assertRules(t, examineLog(t, l).Blockers, "broker-on-zookeeper", "controller-would-finalise")
}

// A migration requires metadata.version 3.4-IV0 or later.
func TestLowMetadataVersionBlocksMigration(t *testing.T) {
	l := newLog(t).metadataVersion(level33)
	report := examineLog(t, l, configSpec{zkBroker})
	assertEqual(t, "Origin", report.Origin, migration.FromKRaft)
	assertRules(t, report.Blockers, "born-in-kraft")

	l.state(statePreMigration).readyController(controllerID)
	assertRules(t, examineLog(t, l).Blockers, "metadata-version-too-low")
}

func TestReplicasOnUnregisteredBrokerCauseWarning(t *testing.T) {
	l := atStage(t, migration.PreMigration).kraftBroker(1).state(stateMigration)
	const unregisteredBroker = 9
	report := examineLog(t, l.topic("a", 1).topic("b", unregisteredBroker))
	assertRules(t, report.Warnings, "replicas-on-unknown-broker")
	assertNodeIDs(t, report.Warnings, unregisteredBroker)
}

// A stage that only a snapshot shows began at or before the snapshot's last offset.
func TestStageFromSnapshot(t *testing.T) {
	snapshot := snapshotOf(
		metadataVersionRecord(level39),
		&metadata.ZkMigrationStateRecord{ZkMigrationState: stateMigration},
		&metadata.RegisterBrokerRecord{BrokerId: 1, BrokerEpoch: 5},
	)

	// The snapshot covers offsets 0 to 199, and the segment has one record at offset 200.
	segment := record.AppendBatch(nil, record.NewBatch(200, 3, startTimeMs), encodeRecords(&metadata.NoOpRecord{}))
	fsys := fstest.MapFS{
		partitionDir + "00000000000000000200-0000000003.checkpoint": {Data: snapshot},
		partitionDir + "00000000000000000200.log":                   {Data: segment},
	}

	report := examine(t, migration.Input{Logs: openLogs(t, fsys, "node")})
	assertEqual(t, "Stage", report.Stage, migration.DualWrite)
	assertEqual(t, "Hybrid", report.Hybrid, false)
	assertEqual(t, "Log.LastOffset", report.Log.LastOffset, 200)
	assertEqual(t, "Transfer", report.Transfer, nil)
	if len(report.Stages) != 1 {
		t.Fatalf("stages = %+v, want one", report.Stages)
	}
	assertEqual(t, "Stages[0].AtOrBefore", report.Stages[0].AtOrBefore, true)
	assertEqual(t, "Stages[0].Offset", report.Stages[0].Offset, 199)
}

// If the start of the log was deleted, the history combines the snapshot before the first
// segment with the segments.
func TestLogWithDeletedStart(t *testing.T) {
	const (
		snapshot50  = partitionDir + "00000000000000000050-0000000001.checkpoint"
		snapshot100 = partitionDir + "00000000000000000100-0000000001.checkpoint"
		segment100  = partitionDir + "00000000000000000100.log"
	)
	records := []metadata.Record{
		metadataVersionRecord(level39),
		&metadata.ZkMigrationStateRecord{ZkMigrationState: statePreMigration},
		&metadata.RegisterControllerRecord{ControllerId: controllerID, ZkMigrationReady: true},
		&metadata.RegisterBrokerRecord{BrokerId: 1, BrokerEpoch: 5, IsMigratingZkBroker: true},
	}
	snapshot := &fstest.MapFile{Data: snapshotOf(records...)}

	// The copy begins at offset 100, sets MIGRATION at 103 and is committed at 104.
	tail := &logBuilder{t: t, nextOffset: 100}
	tail.beginCopy().topic("a", 1).state(stateMigration).end().kraftBroker(1)
	segment := &fstest.MapFile{Data: tail.segment}

	olderSnapshot := &fstest.MapFile{Data: snapshotOf(records[:2]...)} // without the registrations
	directories := map[string]fstest.MapFS{
		"one snapshot":  {snapshot100: snapshot, segment100: segment},
		"two snapshots": {snapshot50: olderSnapshot, snapshot100: snapshot, segment100: segment},
	}
	for name, fsys := range directories {
		t.Run(name, func(t *testing.T) {
			report := examine(t, migration.Input{Logs: openLogs(t, fsys, "node")})
			assertEqual(t, "Stage", report.Stage, migration.DualWrite)
			assertEqual(t, "Hybrid", report.Hybrid, false)
			assertEqual(t, "len(Stages)", len(report.Stages), 2)
			assertRules(t, report.Blockers)
			assertContains(t, textOf(t, report),
				"pre-migration  at or before  offset 99 ",
				"dual-write     since         offset 103 ",
			)

			transfer := requireTransfer(t, report)
			assertEqual(t, "transfer.Records", transfer.Records, 2)
			assertEqual(t, "transfer.Begin.Offset", transfer.Begin.Offset, 100)
			assertEqual(t, "transfer.End.Offset", transfer.End.Offset, 104)
		})
	}

	// Missing records are reported, and do not prove that the cluster started in KRaft mode.
	t.Run("no snapshot", func(t *testing.T) {
		l := &logBuilder{t: t, nextOffset: 100}
		fsys := fstest.MapFS{segment100: {Data: l.topic("a", 1).segment}}
		report := examine(t, migration.Input{Logs: openLogs(t, fsys, "node")})
		assertEqual(t, "Stage", report.Stage, migration.None)
		assertEqual(t, "Origin", report.Origin, migration.FromUnknown)
		assertEqual(t, "Done", report.Done, false)
		assertEqual(t, "Valid()", report.Valid(), false)
	})

	t.Run("only a snapshot, as in a backup", func(t *testing.T) {
		report := examine(t, migration.Input{Logs: openLogs(t, fstest.MapFS{snapshot100: snapshot}, "node")})
		assertEqual(t, "Stage", report.Stage, migration.PreMigration)
		assertEqual(t, "Log.LastOffset", report.Log.LastOffset, 99)
		assertEqual(t, "len(Stages)", len(report.Stages), 1)
	})
}

// Kafka 4 omits the migration state from snapshots, so only a log that starts at offset 0
// proves that there was no migration.
func TestOriginOnKafka4(t *testing.T) {
	fsys := loadCorpus(t, "upgrade", "snapshots")

	complete := examine(t, migration.Input{Logs: openLogs(t, fsys, "upgrade/3.3.2-to-4.3.1/stage5-4.3.1")})
	assertEqual(t, "complete.Stage", complete.Stage, migration.None)
	assertEqual(t, "complete.Origin", complete.Origin, migration.FromKRaft)
	assertEqual(t, "complete.Kafka4.Ready", complete.Kafka4.Ready, true)

	truncated := examine(t, migration.Input{Logs: openLogs(t, fsys, "snapshots/4.3.1")})
	assertEqual(t, "truncated.Stage", truncated.Stage, migration.None)
	assertEqual(t, "truncated.Origin", truncated.Origin, migration.FromUnknown)
	assertEqual(t, "truncated.Valid()", truncated.Valid(), true)
}

// Corruption is a blocker, but an incomplete last batch may just be a write in progress.
func TestDamageInRealLog(t *testing.T) {
	const segment = stage3 + "/__cluster_metadata-0/00000000000000000000.log"
	fsys := migrationCorpus(t)
	original := fsys[segment].Data

	blockersWithSegment := func(t *testing.T, data []byte) []finding.Finding {
		t.Helper()
		modified := maps.Clone(fsys)
		modified[segment] = &fstest.MapFile{Data: data}
		return examine(t, migration.Input{Logs: openLogs(t, modified, stage3)}).Blockers
	}

	t.Run("flipped bit", func(t *testing.T) {
		const positionInsideBatch = 5000
		corrupt := slices.Clone(original)
		corrupt[positionInsideBatch] ^= 1
		requireFinding(t, blockersWithSegment(t, corrupt), "log-damaged")
	})

	t.Run("incomplete last batch", func(t *testing.T) {
		const missingBytes = 10
		assertRules(t, blockersWithSegment(t, original[:len(original)-missingBytes]))
	})
}

// A damaged log without a migration state does not prove that the cluster started on KRaft.
func TestOriginOfDamagedLogIsUnknown(t *testing.T) {
	l := newLog(t).metadataVersion(level39).topic("a", 1).topic("b", 1)
	const distanceFromEnd = 100 // inside one of the batches that create the topics
	l.segment[len(l.segment)-distanceFromEnd] ^= 1

	report := examineLog(t, l)
	assertEqual(t, "Origin", report.Origin, migration.FromUnknown)
	assertEqual(t, "Done", report.Done, false)
	assertEqual(t, "Valid()", report.Valid(), false)
	assertEqual(t, "Kafka4.Ready", report.Kafka4.Ready, false)
	assertEqual(t, "len(Blockers)", len(report.Blockers), 1)
	assertContains(t, textOf(t, report), "TO FIX FIRST")
	assertOmits(t, textOf(t, report), "nothing to migrate")
}

// FuzzLog verifies that any segment results in a report that can be printed.
func FuzzLog(f *testing.F) {
	fsys := migrationCorpus(f)
	for _, dir := range []string{stage1, stage2, stage4} {
		f.Add(fsys[dir+"/__cluster_metadata-0/00000000000000000000.log"].Data)
	}
	retried := newLog(f).metadataVersion(level39).state(statePreMigration)
	f.Add(retried.beginCopy().topic("a", 1).abort("").beginCopy().segment)

	f.Fuzz(func(t *testing.T, data []byte) {
		log, err := metalog.OpenLog(fstest.MapFS{"00000000000000000000.log": {Data: data}}, ".", "node")
		if err != nil {
			t.Skip("the segment cannot be opened:", err)
		}
		textOf(t, examine(t, migration.Input{Logs: []*metalog.Log{log}}))
	})
}
