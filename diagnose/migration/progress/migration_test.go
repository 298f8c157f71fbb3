package progress_test

import (
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/diagnose/migration/progress"
	"github.com/kraftctl/kraftctl/inspect/zkmigration"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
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

		stage         zkmigration.Stage
		isHybrid      bool
		stageOffsets  []int64 // where each stage so far began
		copiedRecords int
		broker1Mode   zkmigration.Mode // empty if broker 1 has not registered
		isValid       bool
		canRollBack   bool
		nextIsFinal   bool // the next step cannot be undone
	}{
		{dir: stage0, stage: zkmigration.None, isValid: true},
		{
			dir:          stage1,
			stage:        zkmigration.PreMigration,
			stageOffsets: []int64{preMigrationOffset},
			isValid:      true,
			canRollBack:  true,
		},
		{
			dir:           stage2,
			stage:         zkmigration.DualWrite,
			isHybrid:      true,
			stageOffsets:  []int64{preMigrationOffset, dualWriteOffset},
			copiedRecords: recordsInZooKeeper,
			broker1Mode:   zkmigration.ZooKeeperMigrating,
			canRollBack:   true,
			nextIsFinal:   true,
		},
		{
			dir:           stage3,
			stage:         zkmigration.DualWrite,
			stageOffsets:  []int64{preMigrationOffset, dualWriteOffset},
			copiedRecords: recordsInZooKeeper,
			broker1Mode:   zkmigration.KRaft,
			isValid:       true,
			canRollBack:   true,
			nextIsFinal:   true,
		},
		{
			dir:           stage4,
			stage:         zkmigration.Finalised,
			stageOffsets:  []int64{preMigrationOffset, dualWriteOffset, finalizedOffset},
			copiedRecords: recordsInZooKeeper,
			broker1Mode:   zkmigration.KRaft,
			isValid:       true,
		},
		{
			dir:           corpusRoot + "broker1-stage4-finalised",
			stage:         zkmigration.Finalised,
			stageOffsets:  []int64{preMigrationOffset, dualWriteOffset, finalizedOffset},
			copiedRecords: recordsInZooKeeper,
			broker1Mode:   zkmigration.KRaft,
			isValid:       true,
		},
	}

	fsys := migrationCorpus(t)
	for _, test := range tests {
		t.Run(path.Base(test.dir), func(t *testing.T) {
			report := examine(t, zkmigration.Input{Logs: openLogs(t, fsys, test.dir)})
			assertEqual(t, "Stage", report.Stage, test.stage)
			assertEqual(t, "Hybrid", report.Hybrid, test.isHybrid)
			assertEqual(t, "Valid()", report.Valid(), test.isValid)
			assertEqual(t, "Back.Possible", report.Back.Possible, test.canRollBack)
			assertEqual(t, "Next.Final", report.Next.Final, test.nextIsFinal)
			if report.Next.Final {
				assertContains(t, strings.Join(report.Next.Notes, " "), "cannot be undone")
			}

			if got := stageOffsets(report); !slices.Equal(got, test.stageOffsets) {
				t.Errorf("stages began at offsets %v, want %v", got, test.stageOffsets)
			}
			assertEqual(t, "copied records", copiedRecords(report), test.copiedRecords)
			assertEqual(t, "mode of broker 1", runningMode(report, 1), test.broker1Mode)
		})
	}
}

// stageOffsets returns the offset at which each stage in the report began.
func stageOffsets(report *progress.Report) []int64 {
	return sliceutil.Map(report.Stages, func(stage zkmigration.Transition) int64 { return stage.Offset })
}

// copiedRecords returns the number of records that were copied from ZooKeeper so far.
func copiedRecords(report *progress.Report) int {
	if report.Transfer == nil {
		return 0
	}
	return report.Transfer.Records
}

// runningMode returns the mode in which a node last registered, or "" if it never did.
func runningMode(report *progress.Report, nodeID int32) zkmigration.Mode {
	for _, node := range report.Nodes {
		if node.ID == nodeID {
			return node.Runs
		}
	}
	return ""
}
