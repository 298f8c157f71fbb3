package loadrules_test

import (
	"strings"
	"testing"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/inspect/load/survey"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

func TestBadCRCIsDamage(t *testing.T) {
	const checksummedByte = 30 // position of a byte in the batch header that the CRC covers
	damaged := batch(2, noOp())
	damaged[checksummedByte] ^= 1

	report := check(t, newDirectory(nil, batch(1, metadataVersion(7)), damaged, batch(3, noOp())), "4.4")
	assertVerdict(t, report, survey.Damaged)
	if got := requireFinding(t, report, "metadata-file-corrupt").Type; got != "bad-crc" {
		t.Errorf("type of damage = %q, want bad-crc", got)
	}
	assertTextContains(t, report, "kraftctl doctor", "CRC mismatch",
		"warning: starting this node will delete metadata offsets 2 to 3 [metadata-file-corrupt]")
}

// Kafka rebuilds indexes and does not load superseded snapshots, so damage to those files
// does not prevent startup (observed on 4.2.1).
func TestEffectOfDamageDependsOnFile(t *testing.T) {
	const (
		missingFooterBytes = 20  // fewer bytes than the footer batch has
		keptBootstrapBytes = 180 // fewer bytes than the bootstrap snapshot has
		indexSize          = 24  // three entries
	)
	valid := snapshotOf(metadataVersion(21))
	truncated := valid[:len(valid)-missingFooterBytes]
	truncatedBootstrap := bootstrapSnapshotOf(1)[:keptBootstrapBytes]
	garbageIndex := strings.Repeat("\x7f", indexSize)
	index := strings.TrimSuffix(segment, ".log") + ".index"

	tests := []struct {
		name     string
		files    files
		want     survey.Verdict
		wantNote string // explanation of harmless damage
	}{
		{
			name:     "index",
			files:    files{index: garbageIndex},
			want:     survey.Loads,
			wantNote: "at startup, Kafka will rebuild the index",
		},
		{
			name:     "older snapshot",
			files:    files{snapshotPath(2): truncated, snapshotPath(3): valid},
			want:     survey.Loads,
			wantNote: "will skip this data because it loads the newer snapshot",
		},
		{
			name:  "newest snapshot",
			files: files{snapshotPath(2): valid, snapshotPath(3): truncated},
			want:  survey.Damaged,
		},
		{
			name:  "bootstrap snapshot",
			files: files{bootstrapSnapshot: truncatedBootstrap, snapshotPath(3): valid},
			want:  survey.Damaged,
		},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			fsys := newDirectory(test.files, batch(1, metadataVersion(21)), batch(2, noOp()), batch(3, noOp()))
			report := check(t, fsys, "4.2")
			assertVerdict(t, report, test.want)
			if test.wantNote != "" {
				assertEffect(t, report, "metadata-file-corrupt", survey.Note)
				assertTextContains(t, report, test.wantNote)
			}
		})
	}
}

// If the record that sets metadata.version is in the damaged part of the snapshot, its
// absence is no evidence that the log was created before Kafka 3.3.
func TestDamagedMetadataVersionIsReportedOnlyAsDamage(t *testing.T) {
	damaged := []byte(snapshotOf(metadataVersion(21)))
	const distanceFromEnd = 80 // reaches into the batch before the footer
	damaged[len(damaged)-distanceFromEnd] ^= 1
	fsys := newDirectory(
		files{snapshotPath(3): string(damaged)},
		batch(1, metadataVersion(21)),
		batch(2, noOp()),
		batch(3, noOp()),
	)

	report := check(t, fsys, "4.2")
	if len(report.Findings) != 1 {
		t.Errorf("findings = %q, want only the damage", summarizeFindings(report))
	}
	assertEffect(t, report, "metadata-file-corrupt", survey.Breaks)
}

// A snapshot that ends after its header has no corrupt batch, but later records refer to
// metadata that it lacks.
func TestSnapshotTruncatedAfterHeader(t *testing.T) {
	headerOnly := string(controlBatch(0, metadata.NewSnapshotHeaderRecord()))
	removeTopic := atVersion(&metadata.RemoveTopicRecord{}, 0)
	fsys := newDirectory(
		files{snapshotPath(3): headerOnly},
		batch(1, metadataVersion(21)),
		batch(2, noOp()),
		batch(3, removeTopic),
	)

	report := check(t, fsys, "4.2")
	assertVerdict(t, report, survey.Damaged)
	assertTextContains(t, report, "at startup, Kafka will fail to start: offset 3: ")
}

// Kafka recovers a segment at every start, even if a snapshot covers its records.
func TestDamageInCoveredSegment(t *testing.T) {
	fsys := rolledLog(0, 3, 5)
	corrupt(fsys[segment].Data)

	report := check(t, fsys, "4.4")
	assertEffect(t, report, "metadata-file-corrupt", survey.Breaks)
	if got := requireFinding(t, report, "metadata-file-corrupt").File; got != segment {
		t.Errorf("damaged file = %s, want %s", got, segment)
	}
}

// A quorum-state from a newer release is reported as unsupported, not as corrupt. The
// expected message was observed on 4.2.1.
func TestNewerQuorumStateIsNotDamage(t *testing.T) {
	state := strings.Replace(staticState, `"data_version":0`, `"data_version":2`, 1)
	report := check(t, newDirectory(files{quorumState: state}, batch(1, metadataVersion(21))), "4.2")
	assertFindings(t, report, "stops quorum-state-unsupported")
	assertFatalMessage(t, report, "data_version (2) is not within the min (0) and max (1) supported version")
}

func TestInvalidQuorumStateIsReportedOnce(t *testing.T) {
	tests := []struct {
		name    string
		content string
		want    string // "EFFECT RULE" of the only finding
	}{
		{name: "empty object", content: "{}", want: "damaged metadata-file-corrupt"},
		{name: "empty file", content: "", want: "damaged metadata-file-corrupt"},
		{name: "newer version", content: `{"data_version":9}`, want: "stops quorum-state-unsupported"},
		{
			name:    "missing field",
			content: strings.Replace(staticState, `"leaderEpoch":1,`, "", 1),
			want:    "damaged metadata-file-corrupt",
		},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			fsys := newDirectory(nil, batch(1, metadataVersion(7)))
			// Set the file directly, because newDirectory would omit an empty file.
			fsys[quorumState] = &fstest.MapFile{Data: []byte(test.content)}
			assertFindings(t, check(t, fsys, "4.4"), test.want)
		})
	}
}
