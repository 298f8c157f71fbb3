// This file tests how the copying of the metadata from ZooKeeper is found in a log.

package progress_test

import (
	"maps"
	"testing"

	"github.com/kraftctl/kraftctl/diagnose/migration/progress"
	"github.com/kraftctl/kraftctl/inspect/zkmigration"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// An aborted attempt to copy the metadata from ZooKeeper is reported but has no effect.
func TestAbortedCopyHasNoEffect(t *testing.T) {
	const reason = "Controller failover"
	abortedLog := func(t *testing.T) *logBuilder {
		return atStage(t, zkmigration.PreMigration).zkBroker(1).beginCopy().topic("half", 1).abort(reason)
	}

	t.Run("before the next attempt", func(t *testing.T) {
		report := examineLog(t, abortedLog(t))
		assertEqual(t, "Stage", report.Stage, zkmigration.PreMigration)
		assertEqual(t, "Transfer", report.Transfer, nil)
		assertRules(t, report.Warnings(), "migration-copy-aborted")
		if len(report.Aborted) != 1 {
			t.Fatalf("aborted copies = %+v, want one", report.Aborted)
		}
		assertEqual(t, "reason for the abort", report.Aborted[0].Reason, reason)
	})

	t.Run("only the next attempt is counted", func(t *testing.T) {
		l := abortedLog(t).beginCopy().topic("whole", 1).topic("other", 1).state(stateMigration).end()
		report := examineLog(t, l)
		assertEqual(t, "Stage", report.Stage, zkmigration.DualWrite)
		assertEqual(t, "Hybrid", report.Hybrid, true)
		assertEqual(t, "Transfer.Records", requireTransfer(t, report).Records, 2*recordsPerTopic)
	})
}

// A copy in progress is reported, but is not a stage of its own.
func TestUnfinishedCopyIsNotAStage(t *testing.T) {
	report := examineLog(t, atStage(t, zkmigration.PreMigration).zkBroker(1).beginCopy().topic("a", 1))
	transfer := requireTransfer(t, report)
	assertEqual(t, "Stage", report.Stage, zkmigration.PreMigration)
	assertEqual(t, "transfer.End", transfer.End, nil)
	assertEqual(t, "transfer.Records", transfer.Records, recordsPerTopic)
	assertContains(t, report.Why, "not finished")
	assertRules(t, report.Warnings(), "migration-copy-unfinished")
}

func TestOtherTransactionIsNotACopy(t *testing.T) {
	l := newLog(t).metadataVersion(level39).state(stateNone)
	report := examineLog(t, l.begin("Bootstrap records").topic("a", 1).end())
	assertEqual(t, "Stage", report.Stage, zkmigration.None)
	assertEqual(t, "Transfer", report.Transfer, nil)
}

// In Kafka 3.5 the copy is not a transaction, and controllers do not register.
func TestMigrationOnKafka35(t *testing.T) {
	copyingLog := func(t *testing.T) *logBuilder {
		return newLog(t).metadataVersion(level35).state(statePreMigration).zkBroker(1).topic("a", 1)
	}

	t.Run("during the copy", func(t *testing.T) {
		report := examine(t, zkmigration.Input{Logs: copyingLog(t).logs(), Release: release.V3_5})
		transfer := requireTransfer(t, report)
		assertEqual(t, "Stage", report.Stage, zkmigration.PreMigration)
		assertEqual(t, "transfer.Transaction", transfer.Transaction, false)
		assertEqual(t, "transfer.End", transfer.End, nil)
		assertRules(t, report.Blockers())
	})

	t.Run("after the copy", func(t *testing.T) {
		l := copyingLog(t).state(stateMigration).topic("later", 1)
		report := examine(t, zkmigration.Input{Logs: l.logs(), Release: release.V3_5})
		transfer := requireTransfer(t, report)
		assertEqual(t, "Stage", report.Stage, zkmigration.DualWrite)
		assertEqual(t, "transfer.Transaction", transfer.Transaction, false)
		assertEqual(t, "transfer.Records", transfer.Records, recordsPerTopic)
	})
}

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
			report := examine(t, zkmigration.Input{Logs: l.logs(), Release: release.V3_5})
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

// The counts, offsets and time are those in the recorded log of the dual-write stage.
func TestTransferOfRealMigration(t *testing.T) {
	report := examine(t, zkmigration.Input{Logs: openLogs(t, migrationCorpus(t), stage2)})
	transfer := requireTransfer(t, report)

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

// requireTransfer returns the copy from ZooKeeper, and ends the test if there is none.
func requireTransfer(t *testing.T, report *progress.Report) *zkmigration.Transfer {
	t.Helper()
	if report.Transfer == nil {
		t.Fatalf("the report shows no copy from ZooKeeper:\n%s", textOf(t, report))
	}
	return report.Transfer
}
