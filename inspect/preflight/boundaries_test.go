package preflight_test

import (
	"strings"
	"testing"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// TestFindingsAtRuleBoundaries checks all findings for directories that only just meet, or
// only just miss, the condition of a rule.
func TestFindingsAtRuleBoundaries(t *testing.T) {
	laterEpochSnapshot := metalog.PartitionDir + "/" + metalog.SnapshotName(0, 5)
	twoVoters := strings.Replace(staticState, `[{"voterId":1}]`, `[{"voterId":1},{"voterId":2}]`, 1)
	noVoters := strings.Replace(staticState, `[{"voterId":1}]`, `[]`, 1)

	tests := []struct {
		name    string
		release string
		fsys    fstest.MapFS
		option  option
		want    string // the effect, rule and offset of each finding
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
			want:    "note records-not-in-log",
		},
		{
			name:    "two voters in a 0-0 snapshot",
			release: "4.1",
			fsys:    newDirectory(files{bootstrapSnapshot: bootstrapSnapshotOf(2, metadataVersion(21))}),
			want:    "ignored records-not-in-log",
		},
		{
			name:    "two voters in quorum-state",
			release: "4.1",
			fsys: newDirectory(
				files{bootstrapSnapshot: snapshotOf(metadataVersion(21)), quorumState: twoVoters},
			),
			want: "ignored records-not-in-log",
		},
		{
			name:    "one voter in quorum-state",
			release: "4.1",
			fsys: newDirectory(
				files{bootstrapSnapshot: snapshotOf(metadataVersion(21)), quorumState: staticState},
			),
			want: "note records-not-in-log",
		},
		{
			name:    "a quorum-state without voters",
			release: "3.7",
			fsys:    newDirectory(files{quorumState: noVoters}, batch(1, metadataVersion(7))),
			option:  withVoters(1, 2),
			want:    "",
		},
		{
			name:    "a quorum-state of version 1 that lacks the rest",
			release: "4.4",
			fsys:    newDirectory(files{quorumState: `{"data_version":1}`}, batch(1, metadataVersion(7))),
			want:    "damaged damage",
		},
		{
			name:    "a broken meta.properties is reported once",
			release: "4.4",
			fsys:    newDirectory(files{"meta.properties": "version=1\n"}, batch(1, metadataVersion(7))),
			want:    "stops meta-properties",
		},
		{
			name:    "Kafka 3.9 checks the bootstrap level before quorum-state",
			release: "3.9",
			fsys: newDirectory(
				files{"bootstrap.checkpoint": snapshotOf(metadataVersion(22)), quorumState: futureState},
			),
			want: "stops bootstrap-level @1, stops quorum-state",
		},
		{
			name:    "Kafka 4.0 checks the bootstrap level after quorum-state",
			release: "4.0",
			fsys: newDirectory(
				files{"bootstrap.checkpoint": snapshotOf(metadataVersion(26)), quorumState: futureState},
			),
			want: "stops quorum-state, stops bootstrap-level @1",
		},
		{
			name:    "an ignored field does not end the scan",
			release: "4.2",
			fsys: newDirectory(
				nil,
				batch(1, metadataVersion(30)),
				batch(2, atVersion(metadata.NewBrokerRegistrationChangeRecord(), 3)),
			),
			want: "stops feature-level @1, ignored record-version @2",
		},
		{
			name:    "the records of bootstrap.checkpoint and the 0-0 snapshot are the same",
			release: "4.3",
			fsys: newDirectory(
				files{
					"bootstrap.checkpoint": snapshotOf(metadataVersion(29), scramUser("alice")),
					bootstrapSnapshot:      snapshotOf(metadataVersion(29), scramUser("alice")),
				},
			),
			want: "",
		},
		{
			name:    "the bootstrap snapshot has an additional record",
			release: "4.3",
			fsys: newDirectory(
				files{
					"bootstrap.checkpoint": snapshotOf(metadataVersion(29)),
					bootstrapSnapshot:      snapshotOf(metadataVersion(29), scramUser("alice")),
				},
			),
			want: "ignored records-ignored",
		},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			assertFindings(t, check(t, test.fsys, test.release, test.option), test.want)
		})
	}
}

func TestLowestSupportedLevel(t *testing.T) {
	atLowest := check(t, newDirectory(nil, batch(1, metadataVersion(7))), "4.0")
	assertTextOmits(t, atLowest, "too low")

	belowLowest := check(t, newDirectory(nil, batch(1, metadataVersion(6))), "4.0")
	assertTextContains(t, belowLowest,
		"4.0 supports levels 7 to 25 too low",
		"or: No MetadataVersion with feature level 6. Valid feature levels are from 7 to 26.")
	if len(belowLowest.Raises) > 0 {
		t.Errorf("upgrades from an unsupported level = %v, want none", belowLowest.Raises)
	}
}

// An upgrade is reversible unless it changes the record format, as level 23 does. This was
// observed with validateOnly requests to each release.
func TestUpgradeReversibility(t *testing.T) {
	const highest = 29 // of Kafka 4.2
	for from, wantReversible := range map[int16]bool{22: false, 23: true, 24: true} {
		upgrades := check(t, newDirectory(nil, batch(1, metadataVersion(from))), "4.2").Raises
		if len(upgrades) == 0 {
			t.Fatalf("no upgrade from level %d, want one to level %d", from, highest)
		}
		if got := upgrades[0]; got.From != from || got.To != highest || got.Back != wantReversible {
			t.Errorf("upgrade = %+v, want from %d to %d with Back = %t", got, from, highest, wantReversible)
		}
	}

	report := check(t, newDirectory(nil, batch(1, metadataVersion(highest))), "4.2")
	if hasUpgrade(report, "metadata.version") {
		t.Errorf("upgrades from level %d = %v, want none of metadata.version", highest, report.Raises)
	}
}
