package loadrules_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/inspect/load/survey"
	"github.com/kraftctl/kraftctl/testkit/corpus"
	"github.com/kraftctl/kraftctl/testkit/golden"
)

// TestText checks reports on directories that released servers ran on. The directory names
// are explained in testdata/ORIGIN.md.
func TestText(t *testing.T) {
	tests := []struct {
		name    string
		dir     string
		release string
	}{
		{name: "downgraded levels with a later snapshot", dir: "S1", release: "4.0"},
		{name: "downgraded levels with the old levels still in the log", dir: "F5", release: "4.0"},
		{name: "newer bootstrap.checkpoint", dir: "S2", release: "3.7"},
		{name: "ignored records in the bootstrap snapshot", dir: "4.4.0-fmt", release: "4.3"},
		{name: "unsupported share.version", dir: "F1", release: "4.3"},
		{name: "dynamic quorum", dir: "dyn-3.9.2", release: "3.8"},
		{name: "bootstrap records missing from the log", dir: "Z1", release: "4.2"},
	}
	directories := corpus.Load(t, "testdata", "directories")
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			report := checkAt(t, directories, test.dir, test.release)
			golden.Check(t, fmt.Sprintf("%s-on-%s.txt", test.dir, test.release),
				string(report.Verdict)+"\n"+findingsText(report))

			// The findings depend only on facts that can be stored.
			encoded, err := json.Marshal(report.Result)
			if err != nil {
				t.Fatal(err)
			}
			var decoded survey.Result
			if err := json.Unmarshal(encoded, &decoded); err != nil {
				t.Fatal(err)
			}
			if got, want := textOf(judge(t, &decoded)), textOf(report); got != want {
				t.Errorf("text of the decoded survey:\n%s\nwant:\n%s", got, want)
			}
		})
	}
}

// Records with the same fault share a line, which shows their number and offsets.
func TestFindingLocations(t *testing.T) {
	dataVersion7 := strings.Replace(dynamicState, `"data_version":1`, `"data_version":7`, 1)
	tests := []struct {
		name        string
		files       files
		want        string
		wantRecords string
	}{
		{
			name:        "one record in a segment",
			files:       files{segment: segmentWith(batch(2, unknownRecord))},
			want:        "00000000000000000000.log: error: Kafka 4.1 does not support type 77",
			wantRecords: "affects offset 2",
		},
		{
			name:        "several records in a segment",
			files:       files{segment: segmentWith(batch(2, unknownRecord, unknownRecord), batch(5, unknownRecord))},
			want:        "00000000000000000000.log: error: Kafka 4.1 does not support type 77",
			wantRecords: "affects 3 records at offsets 2 to 5",
		},
		{
			name:  "one record in a snapshot",
			files: files{snapshotPath(3): snapshotOf(metadataVersion(7), unknownRecord)},
			want:  "00000000000000000003-0000000001.checkpoint: error: Kafka 4.1 does not support type 77",
		},
		{
			name:        "several records in a snapshot",
			files:       files{snapshotPath(3): snapshotOf(metadataVersion(7), unknownRecord, unknownRecord)},
			want:        "00000000000000000003-0000000001.checkpoint: error: Kafka 4.1 does not support type 77",
			wantRecords: "affects 2 records",
		},
		{
			name:        "one record in bootstrap.checkpoint",
			files:       files{"bootstrap.checkpoint": snapshotOf(metadataVersion(7), unknownRecord)},
			want:        "bootstrap.checkpoint: error: Kafka 4.1 does not support type 77",
			wantRecords: "affects offset 2",
		},
		{
			name:        "several records in bootstrap.checkpoint",
			files:       files{"bootstrap.checkpoint": snapshotOf(unknownRecord, metadataVersion(7), unknownRecord)},
			want:        "bootstrap.checkpoint: error: Kafka 4.1 does not support type 77",
			wantRecords: "affects 2 records at offsets 1 to 3",
		},
		{
			name:  "missing file",
			files: files{"meta.properties": ""},
			want:  "meta.properties: error: meta.properties is missing",
		},
		{
			name:  "file without records",
			files: files{quorumState: dataVersion7},
			want: "quorum-state: error: quorum-state has data_version 7, " +
				"but Kafka 4.1 supports at most data_version 1",
		},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			assertTextContains(t, check(t, newDirectory(test.files), "4.1"), test.want, test.wantRecords)
		})
	}
}

func TestFindingsInSnapshotAndLogAreSeparate(t *testing.T) {
	fsys := newDirectory(files{snapshotPath(3): snapshotOf(metadataVersion(7), unknownRecord)},
		batch(1, metadataVersion(7), noOp()), batch(3, unknownRecord))
	assertFindings(t, check(t, fsys, "4.1"), "stops record-type-unsupported, stops record-type-unsupported @3")
}

// segmentWith returns a first segment that sets metadata.version at offset 1 and continues
// with batches.
func segmentWith(batches ...[]byte) string {
	return string(firstSegment(batch(1, metadataVersion(7)), slices.Concat(batches...)))
}

func TestLongDetailListIsTruncated(t *testing.T) {
	const userCount, maxDetails = 14, 12
	var records []versionedRecord
	var paths []string
	for i := range userCount {
		name := fmt.Sprintf("user%02d", i)
		records = append(records, scramUser(name))
		paths = append(paths, "/users/"+name+"/SCRAM-SHA-256")
	}
	records = append(records, metadataVersion(30))

	report := check(t, newDirectory(files{bootstrapSnapshot: snapshotOf(records...)}), "4.3")
	want := append(slices.Clone(paths[:maxDetails]), "... and 2 more")
	if got := requireFinding(t, report, "bootstrap-records-ignored").Details; !slices.Equal(got, want) {
		t.Errorf("details = %q, want %q", got, want)
	}
}

// If a kind of finding is fatal only for some nodes, the report names those nodes once.
func TestAffectedRolesAreNamedOnce(t *testing.T) {
	const (
		controllerNote = "A controller or combined node will exit"
		bootstrapNote  = "A controller that bootstraps a cluster will exit"
	)
	tests := []struct {
		name                string
		release             string
		files               files
		wantControllerNotes int
		wantBootstrapNotes  int
	}{
		{
			name:    "levels in the log",
			release: "4.0",
			files: files{
				segment: segmentWith(batch(2, metadataVersion(29), featureLevel("share.version", 1))),
			},
			wantControllerNotes: 1,
			wantBootstrapNotes:  0,
		},
		{
			name:    "levels in bootstrap.checkpoint",
			release: "4.0",
			files: files{
				"bootstrap.checkpoint": snapshotOf(metadataVersion(29), featureLevel("share.version", 1)),
			},
			wantControllerNotes: 0,
			wantBootstrapNotes:  1,
		},
		{
			name:                "a level in bootstrap.checkpoint that stops every node of 3.7",
			release:             "3.7",
			files:               files{segment: segmentWith(), "bootstrap.checkpoint": snapshotOf(metadataVersion(21))},
			wantControllerNotes: 0,
			wantBootstrapNotes:  0,
		},
		{
			name:                "an unknown record",
			release:             "4.0",
			files:               files{segment: segmentWith(batch(2, unknownRecord))},
			wantControllerNotes: 0,
			wantBootstrapNotes:  0,
		},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			report := check(t, newDirectory(test.files), test.release)
			assertVerdict(t, report, survey.Fails)

			text := textOf(report)
			if got := strings.Count(text, controllerNote); got != test.wantControllerNotes {
				t.Errorf("%q occurs %d times, want %d:\n%s", controllerNote, got, test.wantControllerNotes, text)
			}
			if got := strings.Count(text, bootstrapNote); got != test.wantBootstrapNotes {
				t.Errorf("%q occurs %d times, want %d:\n%s", bootstrapNote, got, test.wantBootstrapNotes, text)
			}
		})
	}
}
