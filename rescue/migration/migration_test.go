package migration_test

import (
	"errors"
	"maps"
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/rescue/migration"
)

// TestStagesOfRealMigration uses the offsets that kafka-dump-log shows for each directory.
func TestStagesOfRealMigration(t *testing.T) {
	const (
		preMigrationOffset = 3
		dualWriteOffset    = 67
		finalizedOffset    = 157

		recordsInZooKeeper = 34 // the number of records that the migration copied
	)
	tests := []struct {
		dir string // the log directory to examine; the other fields are expected values

		stage          migration.Stage
		isHybrid       bool
		stageOffsets   []int64 // where each stage so far began
		copiedRecords  int
		broker1Mode    migration.Mode // empty if broker 1 has not registered
		isValid        bool
		readyForKafka4 bool
		canRollBack    bool
		nextIsFinal    bool // the next step cannot be undone
	}{
		{dir: stage0, stage: migration.None, isValid: true, readyForKafka4: true},
		{
			dir:          stage1,
			stage:        migration.PreMigration,
			stageOffsets: []int64{preMigrationOffset},
			isValid:      true,
			canRollBack:  true,
		},
		{
			dir:           stage2,
			stage:         migration.DualWrite,
			isHybrid:      true,
			stageOffsets:  []int64{preMigrationOffset, dualWriteOffset},
			copiedRecords: recordsInZooKeeper,
			broker1Mode:   migration.ZooKeeperMigrating,
			canRollBack:   true,
			nextIsFinal:   true,
		},
		{
			dir:           corpusRoot + "broker1-stage2-dual-write",
			stage:         migration.DualWrite,
			isHybrid:      true,
			stageOffsets:  []int64{preMigrationOffset, dualWriteOffset},
			copiedRecords: recordsInZooKeeper,
			broker1Mode:   migration.ZooKeeperMigrating,
			canRollBack:   true,
			nextIsFinal:   true,
		},
		{
			dir:           stage3,
			stage:         migration.DualWrite,
			stageOffsets:  []int64{preMigrationOffset, dualWriteOffset},
			copiedRecords: recordsInZooKeeper,
			broker1Mode:   migration.KRaft,
			isValid:       true,
			canRollBack:   true,
			nextIsFinal:   true,
		},
		{
			dir:            stage4,
			stage:          migration.Finalised,
			stageOffsets:   []int64{preMigrationOffset, dualWriteOffset, finalizedOffset},
			copiedRecords:  recordsInZooKeeper,
			broker1Mode:    migration.KRaft,
			isValid:        true,
			readyForKafka4: true,
		},
		{
			dir:            corpusRoot + "broker1-stage4-finalised",
			stage:          migration.Finalised,
			stageOffsets:   []int64{preMigrationOffset, dualWriteOffset, finalizedOffset},
			copiedRecords:  recordsInZooKeeper,
			broker1Mode:    migration.KRaft,
			isValid:        true,
			readyForKafka4: true,
		},
	}

	fsys := migrationCorpus(t)
	for _, test := range tests {
		t.Run(path.Base(test.dir), func(t *testing.T) {
			report := examine(t, migration.Input{Logs: openLogs(t, fsys, test.dir)})
			assertEqual(t, "Stage", report.Stage, test.stage)
			assertEqual(t, "Hybrid", report.Hybrid, test.isHybrid)
			assertEqual(t, "Valid()", report.Valid(), test.isValid)
			assertEqual(t, "Kafka4.Ready", report.Kafka4.Ready, test.readyForKafka4)
			assertEqual(t, "Back.Possible", report.Back.Possible, test.canRollBack)
			assertEqual(t, "Next.Final", report.Next.Final, test.nextIsFinal)
			if report.Next.Final {
				assertContains(t, strings.Join(report.Next.Notes, " "), "cannot be undone")
			}

			var offsets []int64
			for _, stage := range report.Stages {
				offsets = append(offsets, stage.Offset)
			}
			if !slices.Equal(offsets, test.stageOffsets) {
				t.Errorf("stages began at offsets %v, want %v", offsets, test.stageOffsets)
			}

			copied := 0
			if report.Transfer != nil {
				copied = report.Transfer.Records
			}
			assertEqual(t, "copied records", copied, test.copiedRecords)

			var mode migration.Mode
			for _, node := range report.Nodes {
				if node.ID == 1 {
					mode = node.Runs
				}
			}
			assertEqual(t, "mode of broker 1", mode, test.broker1Mode)
		})
	}
}

// The counts, offsets and time are those in the recorded log of the dual-write stage.
func TestTransferOfRealMigration(t *testing.T) {
	transfer := examine(t, migration.Input{Logs: openLogs(t, migrationCorpus(t), stage2)}).Transfer

	wantTypes := map[string]int{
		"TOPIC_RECORD":                 4,
		"PARTITION_RECORD":             11,
		"CONFIG_RECORD":                10,
		"ACCESS_CONTROL_ENTRY_RECORD":  3,
		"CLIENT_QUOTA_RECORD":          4,
		"USER_SCRAM_CREDENTIAL_RECORD": 1,
		"PRODUCER_IDS_RECORD":          1,
	}
	if !maps.Equal(transfer.Types, wantTypes) {
		t.Errorf("record types = %v, want %v", transfer.Types, wantTypes)
	}
	assertEqual(t, "transfer.Transaction", transfer.Transaction, true)
	assertEqual(t, "transfer.Begin.Offset", transfer.Begin.Offset, 31)
	assertEqual(t, "transfer.End.Offset", transfer.End.Offset, 68)
	assertEqual(t, "transfer.End.Time", transfer.End.Time, "2026-11-21T06:41:51.161Z")
}

// Each node has its own copy of the metadata log. The report is based on the most recent
// copy, even if it belongs to an observer.
func TestMostRecentCopyIsUsed(t *testing.T) {
	fsys := migrationCorpus(t)

	t.Run("logs of different stages", func(t *testing.T) {
		report := examine(t, migration.Input{Logs: openLogs(t, fsys, stage1, stage4, stage2)})
		assertSuffix(t, report.Log.Name, "4-finalised")
		assertEqual(t, "Stage", report.Stage, migration.Finalised)
		assertEqual(t, "len(Copies)", len(report.Copies), 3)
	})

	t.Run("observer ahead of the controller", func(t *testing.T) {
		report := examine(t, migration.Input{Logs: openLogs(t, fsys, stage2, corpusRoot+"broker1-stage2-dual-write")})
		assertSuffix(t, report.Log.Name, "broker1-stage2-dual-write")
		assertEqual(t, "Log.LastOffset", report.Log.LastOffset, 94)
	})
}

func TestLogsOfDifferentClustersAreRejected(t *testing.T) {
	own := openLogs(t, migrationCorpus(t), stage1)
	foreign := openLogs(t, blockedCorpus(t), "stage1-ibp38")
	inputs := map[string]migration.Input{
		"foreign copy":   {Logs: slices.Concat(own, foreign), Release: release.V3_9},
		"foreign backup": {Logs: own, Backup: foreign, Release: release.V3_9},
	}
	for name, in := range inputs {
		t.Run(name, func(t *testing.T) {
			if _, err := migration.Examine(in); !errors.Is(err, copies.ErrDifferentClusters) {
				t.Errorf("Examine() error = %v, want %v", err, copies.ErrDifferentClusters)
			}
		})
	}
}

// assertRelations checks how each copy, by name, relates to the copy that the report uses.
func assertRelations(t *testing.T, report *migration.Report, want map[string]string) {
	t.Helper()
	got := map[string]string{}
	for _, c := range report.Copies {
		got[c.Name] = string(c.Relation)
	}
	if !maps.Equal(got, want) {
		t.Errorf("relations = %v, want %v", got, want)
	}
}

func TestObserverAheadOfVoters(t *testing.T) {
	l := atStage(t, migration.DualWrite)
	late := l.openAt("late")

	l.topic("b", 1)
	voter := l.openAt("voter")
	same := l.openAt("same")

	// Nodes 1 and 2 are observers, and each has more records than the logs above.
	observer := l.topic("c", 1).openAs("observer", 1)
	furthest := l.kraftBroker(1).openAs("furthest", 2)

	report := examine(t, migration.Input{Logs: slices.Concat(late, voter, same, observer, furthest)})
	assertEqual(t, "Log.Name", report.Log.Name, "furthest")
	assertEqual(t, "Hybrid", report.Hybrid, false)
	assertRules(t, report.Blockers)
	assertRelations(t, report, map[string]string{
		"late":     "behind",
		"voter":    "behind",
		"same":     "behind",
		"observer": "behind",
		"furthest": "reference",
	})
}

func TestIntactCopyIsPreferredToDamagedCopy(t *testing.T) {
	good := atStage(t, migration.DualWrite)
	position := good.topic("b", 1).lastBatchByte()
	good.topic("c", 1).topic("d", 1)
	bad := good.clone()
	bad.segment[position] ^= 1

	report := examine(t, migration.Input{Logs: slices.Concat(bad.openAt("bad"), good.openAt("good"))})
	blocker := requireFinding(t, report.Blockers, "copies-disagree")
	assertEqual(t, "Log.Name", report.Log.Name, "good")
	assertEqual(t, "blocker.File", blocker.File, "bad")
	assertEqual(t, "Message", blocker.Message, "this metadata log is corrupt")
	assertRelations(t, report, map[string]string{"bad": "damaged", "good": "reference"})
}

// Records after the damage do not make a copy more recent.
func TestDamagedCopyEndsAtItsDamage(t *testing.T) {
	bad := atStage(t, migration.DualWrite)
	position := bad.topic("b", 1).lastBatchByte()
	short := bad.clone()
	bad.topic("c", 1).kraftBroker(1)
	bad.segment[position] ^= 1

	report := examine(t, migration.Input{Logs: slices.Concat(bad.openAt("bad"), short.openAt("short"))})
	assertEqual(t, "Log.Name", report.Log.Name, "short")
	requireFinding(t, report.Blockers, "copies-disagree")
}

func TestDivergedCopyIsReported(t *testing.T) {
	l := atStage(t, migration.DualWrite).topic("b", 1).topic("c", 1).topic("d", 1)
	report := examine(t, migration.Input{Logs: append(l.logs(), divergedCopies(l)...)})
	assertPrefix(t, requireFinding(t, report.Blockers, "copies-disagree").Message,
		"this metadata log differs from the log that this report is based on (")
}
