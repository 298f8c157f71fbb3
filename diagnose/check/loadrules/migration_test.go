package loadrules_test

import (
	"testing"
)

// Only the last state of a migration from ZooKeeper matters.
func TestOnlyLastMigrationStateIsReported(t *testing.T) {
	tests := []struct {
		name    string
		release string
		records []versionedRecord
		want    string // "EFFECT RULE @OFFSET" for each finding
	}{
		{name: "none", release: "4.0", records: []versionedRecord{migrationState(noMigration)}, want: ""},
		{
			name:    "pre-migration",
			release: "4.0",
			records: []versionedRecord{migrationState(preMigration)},
			want:    "ignored migration-unfinished @2",
		},
		{
			name:    "dual write",
			release: "4.0",
			records: []versionedRecord{migrationState(preMigration), migrationState(dualWrite)},
			want:    "ignored migration-unfinished @3",
		},
		{
			name:    "finished",
			release: "4.0",
			records: []versionedRecord{
				migrationState(preMigration),
				migrationState(dualWrite),
				migrationState(postMigration),
			},
			want: "",
		},
		{
			name:    "dual write on a release that migrates",
			release: "3.9",
			records: []versionedRecord{migrationState(dualWrite)},
			want:    "",
		},
		{
			name:    "a broker in ZooKeeper mode",
			release: "4.0",
			records: []versionedRecord{zkBroker()},
			want:    "note zookeeper-broker-registered @2",
		},
		{
			name:    "two brokers in ZooKeeper mode",
			release: "4.0",
			records: []versionedRecord{zkBroker(), zkBroker()},
			want:    "note zookeeper-broker-registered @2",
		},
		{
			name:    "a broker in ZooKeeper mode on a release that supports it",
			release: "3.9",
			records: []versionedRecord{zkBroker()},
			want:    "",
		},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			fsys := newDirectory(nil, batch(1, metadataVersion(11)), batch(2, test.records...))
			assertFindings(t, check(t, fsys, test.release), test.want)
		})
	}
}

func TestMigrationStateInSnapshot(t *testing.T) {
	fsys := newDirectory(files{snapshotPath(3): snapshotOf(metadataVersion(11), migrationState(preMigration))})
	report := check(t, fsys, "4.0")

	f := requireFinding(t, report, "migration-unfinished")
	if f.Offset != nil {
		t.Errorf("Offset = %d, want none for a snapshot", *f.Offset)
	}
	if want := snapshotPath(3); f.File != want {
		t.Errorf("File = %s, want %s", f.File, want)
	}
	assertTextContains(t, report,
		"the ZooKeeper migration is not finished (state PRE_MIGRATION)",
		"Kafka 4.0 will ignore the migration")
}
