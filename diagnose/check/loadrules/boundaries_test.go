package loadrules_test

import (
	"strings"
	"testing"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// TestFindingsAtRuleBoundaries checks all findings for directories that only just meet, or
// only just miss, the condition of a rule. The highest stable metadata.version is 21 for
// Kafka 3.9, 25 for 4.0 and 29 for 4.2. Level 7 is supported by all releases.
func TestFindingsAtRuleBoundaries(t *testing.T) {
	const laterEpoch = 5 // only the snapshot at epoch 0 is the bootstrap snapshot
	laterEpochSnapshot := metalog.PartitionDir + "/" + metalog.SnapshotName(0, laterEpoch)
	twoVoters := strings.Replace(staticState, `[{"voterId":1}]`, `[{"voterId":1},{"voterId":2}]`, 1)
	noVoters := strings.Replace(staticState, `[{"voterId":1}]`, `[]`, 1)

	tests := []struct {
		name    string
		release string
		fsys    fstest.MapFS
		option  option
		want    string // "EFFECT RULE @OFFSET" for each finding
	}{
		{
			name:    "a snapshot at offset 0 of a later epoch",
			release: "4.3",
			fsys:    newDirectory(files{laterEpochSnapshot: snapshotOf(metadataVersion(7))}),
			want:    "",
		},
		{
			name:    "bootstrap records are in a newer snapshot",
			release: "4.2",
			fsys: newDirectory(
				files{
					bootstrapSnapshot: snapshotOf(metadataVersion(29)),
					snapshotPath(2):   snapshotOf(metadataVersion(29)),
				},
				batch(1, noOp()),
			),
			want: "",
		},
		{
			name:    "bootstrap records are only in the bootstrap snapshot",
			release: "4.2",
			fsys:    newDirectory(files{bootstrapSnapshot: snapshotOf(metadataVersion(29))}, batch(1, noOp())),
			want:    "note bootstrap-records-not-in-log",
		},
		{
			name:    "two voters in a bootstrap snapshot",
			release: "4.1",
			fsys:    newDirectory(files{bootstrapSnapshot: bootstrapSnapshotOf(2, metadataVersion(21))}),
			want:    "ignored bootstrap-records-not-in-log",
		},
		{
			name:    "two voters in quorum-state",
			release: "4.1",
			fsys: newDirectory(
				files{bootstrapSnapshot: snapshotOf(metadataVersion(21)), quorumState: twoVoters},
			),
			want: "ignored bootstrap-records-not-in-log",
		},
		{
			name:    "one voter in quorum-state",
			release: "4.1",
			fsys: newDirectory(
				files{bootstrapSnapshot: snapshotOf(metadataVersion(21)), quorumState: staticState},
			),
			want: "note bootstrap-records-not-in-log",
		},
		{
			name:    "a quorum-state without voters",
			release: "3.7",
			fsys:    newDirectory(files{quorumState: noVoters}, batch(1, metadataVersion(7))),
			option:  withVoters(1, 2),
			want:    "",
		},
		{
			name:    "a quorum-state with only a data_version",
			release: "4.4",
			fsys:    newDirectory(files{quorumState: `{"data_version":1}`}, batch(1, metadataVersion(7))),
			want:    "damaged metadata-file-corrupt",
		},
		{
			name:    "a broken meta.properties is reported once",
			release: "4.4",
			fsys:    newDirectory(files{"meta.properties": "version=1\n"}, batch(1, metadataVersion(7))),
			want:    "stops meta-properties-invalid",
		},
		{
			name:    "Kafka 3.9 checks the bootstrap level before quorum-state",
			release: "3.9",
			fsys: newDirectory(
				files{"bootstrap.checkpoint": snapshotOf(metadataVersion(22)), quorumState: futureState},
			),
			want: "stops bootstrap-level-unsupported @1, stops quorum-state-unsupported",
		},
		{
			name:    "Kafka 4.0 checks the bootstrap level after quorum-state",
			release: "4.0",
			fsys: newDirectory(
				files{"bootstrap.checkpoint": snapshotOf(metadataVersion(26)), quorumState: futureState},
			),
			want: "stops quorum-state-unsupported, stops bootstrap-level-unsupported @1",
		},
		{
			name:    "an ignored field does not end the scan",
			release: "4.2",
			fsys: newDirectory(
				nil,
				batch(1, metadataVersion(30), atVersion(metadata.NewRegisterBrokerRecord(), 0)),
				batch(3, atVersion(metadata.NewBrokerRegistrationChangeRecord(), 3)),
			),
			want: "stops feature-level-unsupported @1, ignored record-version-unsupported @3",
		},
		{
			name:    "the records of bootstrap.checkpoint and the bootstrap snapshot are the same",
			release: "4.3",
			fsys: newDirectory(files{
				"bootstrap.checkpoint": snapshotOf(metadataVersion(29), scramUser("alice")),
				bootstrapSnapshot:      snapshotOf(metadataVersion(29), scramUser("alice")),
			}),
			want: "",
		},
		{
			name:    "the bootstrap snapshot has an additional record",
			release: "4.3",
			fsys: newDirectory(files{
				"bootstrap.checkpoint": snapshotOf(metadataVersion(29)),
				bootstrapSnapshot:      snapshotOf(metadataVersion(29), scramUser("alice")),
			}),
			want: "ignored bootstrap-records-ignored",
		},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			assertFindings(t, check(t, test.fsys, test.release, test.option), test.want)
		})
	}
}

// Kafka 4.0 requires metadata.version 7 or higher.
func TestLowestSupportedLevel(t *testing.T) {
	atLowest := check(t, newDirectory(nil, batch(1, metadataVersion(7))), "4.0")
	assertFindings(t, atLowest, "")

	belowLowest := check(t, newDirectory(nil, batch(1, metadataVersion(6))), "4.0")
	assertTextContains(t, belowLowest,
		"4.0 supports levels 7 to 25",
		"No MetadataVersion with feature level 6. Valid feature levels are from 7 to 26.")
	if belowLowest.Upgrade != nil {
		t.Errorf("upgrade from an unsupported level = %v, want none", belowLowest.Upgrade)
	}
}

// An upgrade is reversible unless it changes the record format, as level 23 does. This was
// observed with validateOnly requests to each release.
func TestUpgradeReversibility(t *testing.T) {
	const highest = 29 // the highest stable metadata.version of Kafka 4.2
	tests := []struct {
		name           string
		from           int16
		wantReversible bool
	}{
		{name: "from below the format change", from: 22, wantReversible: false},
		{name: "from the format change", from: 23, wantReversible: true},
		{name: "from above the format change", from: 24, wantReversible: true},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			got := check(t, newDirectory(nil, batch(1, metadataVersion(test.from))), "4.2").Upgrade
			if got == nil {
				t.Fatalf("no upgrade from level %d, want one to level %d", test.from, highest)
			}

			if got.From != test.from {
				t.Errorf("upgrade starts at level %d, want %d", got.From, test.from)
			}
			if got.To != highest {
				t.Errorf("upgrade ends at level %d, want %d", got.To, highest)
			}
			if got.Reversible != test.wantReversible {
				t.Errorf("upgrade is reversible = %t, want %t", got.Reversible, test.wantReversible)
			}
		})
	}

	t.Run("from the highest level", func(t *testing.T) {
		report := check(t, newDirectory(nil, batch(1, metadataVersion(highest))), "4.2")
		if report.Upgrade != nil {
			t.Errorf("upgrade from level %d = %v, want none", highest, report.Upgrade)
		}
	})
}
