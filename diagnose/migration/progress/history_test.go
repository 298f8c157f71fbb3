package progress_test

import (
	"errors"
	"maps"
	"slices"
	"testing"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/inspect/zkmigration"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/record"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// Kafka 3.4 writes state MIGRATION when its controllers begin to wait, and does not record
// the end of the copy. Only the presence of topics distinguishes the stages.
func TestMigrationOnKafka34(t *testing.T) {
	t.Run("without topics", func(t *testing.T) {
		l := newLog(t).metadataVersion(level34).state(stateMigration)
		report := examine(t, zkmigration.Input{Logs: l.logs(), Release: release.V3_4})
		assertEqual(t, "Stage", report.Stage, zkmigration.PreMigration)
	})

	t.Run("with a topic", func(t *testing.T) {
		l := newLog(t).metadataVersion(level34).state(stateMigration).zkBroker(1).topic("a", 1)
		report := examine(t, zkmigration.Input{Logs: l.logs(), Release: release.V3_4})
		assertEqual(t, "Stage", report.Stage, zkmigration.DualWrite)
		assertEqual(t, "Hybrid", report.Hybrid, true)
	})
}

// The blockers depend on the last registration of the only voter.
func TestVotersMustRegisterWithMigrationEnabled(t *testing.T) {
	tests := []struct {
		name         string
		log          func(l *logBuilder) // continues a log in state PRE_MIGRATION
		wantBlockers []string
	}{
		{name: "not registered", log: keepLog, wantBlockers: []string{"migration-controller-not-registered"}},
		{
			name:         "migration disabled",
			log:          func(l *logBuilder) { l.unreadyController(controllerID) },
			wantBlockers: []string{"migration-controller-not-ready"},
		},
		{
			name: "restarted with the migration enabled",
			log:  func(l *logBuilder) { l.unreadyController(controllerID).readyController(controllerID) },
		},
		{
			name: "migration disabled again during dual-write",
			log: func(l *logBuilder) {
				l.unreadyController(controllerID).readyController(controllerID)
				l.zkBroker(1).state(stateMigration).unreadyController(controllerID)
			},
			wantBlockers: []string{"migration-broker-on-zookeeper", "migration-inconsistent"},
		},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			l := newLog(t).metadataVersion(level39).state(statePreMigration)
			test.log(l)
			assertRules(t, examineLog(t, l).Blockers(), test.wantBlockers...)
		})
	}
}

// A migration requires metadata.version 3.4-IV0 or later.
func TestLowMetadataVersionBlocksMigration(t *testing.T) {
	t.Run("without a migration state", func(t *testing.T) {
		report := examineLog(t, newLog(t).metadataVersion(level33), configSpec{zkBroker})
		assertEqual(t, "Origin", report.Origin, zkmigration.FromKRaft)
		assertRules(t, report.Blockers(), "migration-not-enabled-at-bootstrap")
	})

	t.Run("in pre-migration", func(t *testing.T) {
		l := newLog(t).metadataVersion(level33).state(statePreMigration).readyController(controllerID)
		assertRules(t, examineLog(t, l).Blockers(), "migration-metadata-version-too-low")
	})
}

// A stage that only a snapshot shows began at or before the snapshot's last offset.
func TestStageFromSnapshot(t *testing.T) {
	snapshot := snapshotOf(
		metadataVersionRecord(level39),
		&metadata.ZkMigrationStateRecord{ZkMigrationState: stateMigration},
		&metadata.RegisterBrokerRecord{BrokerId: 1, BrokerEpoch: 5},
	)

	// The snapshot covers the offsets before snapshotEnd, and the segment has one more record.
	const (
		snapshotEnd   = 200
		snapshotEpoch = 3
	)
	header := record.NewBatch(snapshotEnd, snapshotEpoch, startTimeMs)
	segment := record.AppendBatch(nil, header, encodeRecords(&metadata.NoOpRecord{}))
	fsys := fstest.MapFS{
		partitionDir + "00000000000000000200-0000000003.checkpoint": {Data: snapshot},
		partitionDir + "00000000000000000200.log":                   {Data: segment},
	}

	report := examine(t, zkmigration.Input{Logs: openLogs(t, fsys, "node")})
	assertEqual(t, "Stage", report.Stage, zkmigration.DualWrite)
	assertEqual(t, "Hybrid", report.Hybrid, false)
	assertEqual(t, "Log.LastOffset", report.Log.LastOffset, snapshotEnd)
	assertEqual(t, "Transfer", report.Transfer, nil)
	if len(report.Stages) != 1 {
		t.Fatalf("stages = %+v, want one", report.Stages)
	}
	assertEqual(t, "Stages[0].AtOrBefore", report.Stages[0].AtOrBefore, true)
	assertEqual(t, "Stages[0].Offset", report.Stages[0].Offset, snapshotEnd-1)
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
			report := examine(t, zkmigration.Input{Logs: openLogs(t, fsys, "node")})
			assertEqual(t, "Stage", report.Stage, zkmigration.DualWrite)
			assertEqual(t, "Hybrid", report.Hybrid, false)
			assertEqual(t, "len(Stages)", len(report.Stages), 2)
			assertRules(t, report.Blockers())
			assertContains(t, textOf(t, report),
				"pre-migration  at or before  offset 99 ",
				"dual-write     since         offset 103 ",
			)

			transfer := requireTransfer(t, report)
			assertEqual(t, "transfer.Records", transfer.Records, recordsPerTopic)
			assertEqual(t, "transfer.Begin.Offset", transfer.Begin.Offset, 100)
			assertEqual(t, "transfer.End.Offset", transfer.End.Offset, 104)
		})
	}

	// The missing records may contain any stage of a migration.
	t.Run("no snapshot", func(t *testing.T) {
		l := &logBuilder{t: t, nextOffset: 100}
		fsys := fstest.MapFS{segment100: {Data: l.topic("a", 1).segment}}
		_, err := tryExamine(zkmigration.Input{Logs: openLogs(t, fsys, "node"), Release: release.V3_9})
		if _, ok := errors.AsType[*metalog.NoBaseError](err); !ok {
			t.Errorf("got error %v, want a *metalog.NoBaseError", err)
		}
	})

	t.Run("only a snapshot, as in a backup", func(t *testing.T) {
		report := examine(t, zkmigration.Input{Logs: openLogs(t, fstest.MapFS{snapshot100: snapshot}, "node")})
		assertEqual(t, "Stage", report.Stage, zkmigration.PreMigration)
		assertEqual(t, "Log.LastOffset", report.Log.LastOffset, 99)
		assertEqual(t, "len(Stages)", len(report.Stages), 1)
	})
}

func TestLastOffset(t *testing.T) {
	t.Run("empty log", func(t *testing.T) {
		empty := openLogs(t, fstest.MapFS{partitionDir + "00000000000000000000.log": {}}, "node")
		report := examine(t, zkmigration.Input{Logs: empty})
		assertEqual(t, "Log.LastOffset", report.Log.LastOffset, -1)
		assertContains(t, textOf(t, report), "no records yet")
	})

	t.Run("log with three records", func(t *testing.T) {
		report := examineLog(t, newLog(t).metadataVersion(level39).state(stateNone))
		assertEqual(t, "Log.LastOffset", report.Log.LastOffset, 2)
		assertEqual(t, "Log.LastEpoch", report.Log.LastEpoch, leaderEpoch)
	})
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
		return examine(t, zkmigration.Input{Logs: openLogs(t, modified, stage3)}).Blockers()
	}

	t.Run("flipped bit", func(t *testing.T) {
		const positionInsideBatch = 5000
		corrupt := slices.Clone(original)
		corrupt[positionInsideBatch] ^= 1
		requireFinding(t, blockersWithSegment(t, corrupt), "metadata-file-corrupt")
	})

	t.Run("incomplete last batch", func(t *testing.T) {
		const missingBytes = 10
		assertRules(t, blockersWithSegment(t, original[:len(original)-missingBytes]))
	})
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
		textOf(t, examine(t, zkmigration.Input{Logs: []*metalog.Log{log}}))
	})
}
