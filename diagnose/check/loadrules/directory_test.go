package loadrules_test

import (
	"io/fs"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/inspect/load/survey"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// Kafka 3.5 replays the log as long as it starts at offset 0, whereas 3.6 starts from the
// snapshot (observed on both).
func TestOldReleasesIgnoreSnapshot(t *testing.T) {
	fsys := newDirectory(
		files{snapshotPath(3): snapshotOf(metadataVersion(7))},
		batch(1, metadataVersion(7), unknownRecord),
		batch(3, noOp()),
	)

	report := check(t, fsys, "3.5")
	assertVerdict(t, report, survey.Fails)
	assertTextContains(t, report,
		"Unknown metadata id 77",
		"Kafka 3.5 replays the log from offset 0",
		"the older segments are deleted")

	for _, version := range []string{"3.6", "3.9", "4.4"} {
		assertVerdict(t, check(t, fsys, version), survey.Loads)
	}
}

// If only the metadata partition is available, the files next to it cannot be checked.
func TestPartitionWithoutLogDirectory(t *testing.T) {
	partition, err := fs.Sub(newDirectory(nil, batch(1, metadataVersion(7))), metalog.PartitionDir)
	if err != nil {
		t.Fatal(err)
	}

	report := check(t, partition, "4.4")
	assertVerdict(t, report, survey.Loads)
	assertTextContains(t, report, "meta.properties and bootstrap.checkpoint were not checked")
}

func TestDynamicQuorumRequiresKafka39(t *testing.T) {
	fsys := newDirectory(
		files{quorumState: dynamicState, bootstrapSnapshot: bootstrapSnapshotOf(1)},
		batch(1, metadataVersion(19)),
	)

	failures := []struct {
		release     string
		wantMessage string
	}{
		{
			release:     "3.6",
			wantMessage: "QuorumStateData: unable to locate field 'clusterId', which is mandatory in version 1",
		},
		{release: "3.7", wantMessage: "Unknown data version of 1"},
		{release: "3.8", wantMessage: "Next offset -1 must be greater than or equal to 0"},
	}
	for _, test := range failures {
		t.Run("fails on "+test.release, func(t *testing.T) {
			report := check(t, fsys, test.release)
			assertFatalMessage(t, report, test.wantMessage)
			assertTextContains(t, report, "Do not try to downgrade kraft.version", "Stay on Kafka 3.9 or later")
		})
	}

	for _, version := range []string{"3.9", "4.3", "4.4"} {
		t.Run("starts on "+version, func(t *testing.T) {
			const noFatalFinding = ""
			assertFatalMessage(t, check(t, fsys, version), noFatalFinding)
		})
	}
}

// Kafka 3.7 requires the configured voters to match those in quorum-state, whereas 3.8
// does not compare them (observed on both).
func TestChangedVoters(t *testing.T) {
	fsys := newDirectory(files{quorumState: staticState}, batch(1, metadataVersion(7)))
	tests := []struct {
		name     string
		release  string
		voters   []int32
		wantRule string // of the first fatal finding, if any
	}{
		{name: "replaced voter", release: "3.7", voters: []int32{9}, wantRule: "voters-changed"},
		{name: "added voter", release: "3.3", voters: []int32{1, 2}, wantRule: "voters-changed"},
		{name: "same voter", release: "3.7", voters: []int32{1}},
		{name: "no configured voters", release: "3.7"},
		{name: "replaced voter", release: "3.8", voters: []int32{9}},
	}

	for _, test := range tests {
		t.Run(test.name+" on "+test.release, func(t *testing.T) {
			report := check(t, fsys, test.release, withVoters(test.voters...))
			got := ""
			if fatal := firstWithEffect(report, survey.Stops); fatal != nil {
				got = fatal.Rule
			}
			if got != test.wantRule {
				t.Errorf("fatal rule = %q, want %q:\n%s", got, test.wantRule, textOf(report))
			}
		})
	}
}

func TestMetaProperties(t *testing.T) {
	const missing = "" // makes newDirectory omit the file
	version0 := strings.NewReplacer("version=1", "version=0", "node.id", "broker.id").Replace(metaProperties)
	tests := []struct {
		name        string
		content     string
		release     string
		want        survey.Verdict
		wantMessage string // in Kafka's log; not checked if empty
	}{
		{
			name:        "version 0",
			content:     version0,
			release:     "3.3",
			want:        survey.Fails,
			wantMessage: "Expected version 1, but got version 0",
		},
		{name: "version 0", content: version0, release: "3.6", want: survey.Loads},
		{name: "version 0", content: version0, release: "4.4", want: survey.Loads},
		{
			name:        "missing",
			content:     missing,
			release:     "3.5",
			want:        survey.Fails,
			wantMessage: "No `meta.properties` found in",
		},
		{
			name:        "missing",
			content:     missing,
			release:     "4.3",
			want:        survey.Fails,
			wantMessage: "No readable meta.properties files found.",
		},
		{name: "invalid node ID", content: "node.id=x\nversion=1\n", release: "4.3", want: survey.Fails},
	}

	for _, test := range tests {
		t.Run(test.name+" on "+test.release, func(t *testing.T) {
			fsys := newDirectory(files{"meta.properties": test.content}, batch(1, metadataVersion(7)))
			report := check(t, fsys, test.release)
			assertVerdict(t, report, test.want)
			if test.wantMessage != "" {
				assertFatalMessage(t, report, test.wantMessage)
			}
		})
	}
}
