package loadrules_test

import (
	"slices"
	"testing"

	"github.com/kraftctl/kraftctl/inspect/load/survey"
	"github.com/kraftctl/kraftctl/testkit/corpus"
)

// corpusDir holds log directories that were recorded from real clusters.
const corpusDir = "../../../testdata/corpus"

// TestVerdictsMatchRealStarts compares verdicts with the results of starting released
// servers on directories of the corpus.
func TestVerdictsMatchRealStarts(t *testing.T) {
	// Each directory is a stage of an upgrade or of a migration from ZooKeeper. An upgrade
	// stage is named after the last release that ran on it.
	const (
		upgraded = "upgrade/3.3.2-to-4.3.1/"
		migrated = "zk-migration/3.9.2/controller3000-"
	)
	tests := []struct {
		dir         string
		release     string
		want        survey.Verdict
		wantMessage string // the fatal message in the server's log, if it was recorded
	}{
		{dir: upgraded + "stage1-3.3.2", release: "3.3.2", want: survey.Loads},
		{dir: upgraded + "stage1-3.3.2", release: "3.5.2", want: survey.Loads},
		{dir: upgraded + "stage1-3.3.2", release: "3.6.2", want: survey.Loads},
		{dir: upgraded + "stage1-3.3.2", release: "3.9.2", want: survey.Loads},
		{dir: upgraded + "stage1-3.3.2", release: "4.0.2", want: survey.Loads},
		{dir: upgraded + "stage1-3.3.2", release: "4.4.0", want: survey.Loads},
		{
			dir:     upgraded + "stage2-3.5.2",
			release: "3.3.2",
			want:    survey.Fails,
			wantMessage: "Tried to apply FeatureLevelRecord FeatureLevelRecord(name='metadata.version', " +
				"featureLevel=11), but this controller only supports versions 1-7",
		},
		{dir: upgraded + "stage2-3.5.2", release: "3.5.2", want: survey.Loads},
		{dir: upgraded + "stage2-3.5.2", release: "3.6.2", want: survey.Loads},
		{dir: upgraded + "stage2-3.5.2", release: "4.4.0", want: survey.Loads},
		{dir: upgraded + "stage3-3.7.2", release: "3.5.2", want: survey.Fails},
		{dir: upgraded + "stage3-3.7.2", release: "3.6.2", want: survey.Fails},
		{dir: upgraded + "stage3-3.7.2", release: "3.9.2", want: survey.Loads},
		{dir: upgraded + "stage4-3.9.2", release: "3.6.2", want: survey.Fails},
		{dir: upgraded + "stage4-3.9.2", release: "3.9.2", want: survey.Loads},
		{dir: upgraded + "stage4-3.9.2", release: "4.0.2", want: survey.Loads},
		{dir: upgraded + "stage4-3.9.2", release: "4.4.0", want: survey.Loads},
		{
			dir:         upgraded + "stage5-4.3.1",
			release:     "3.9.2",
			want:        survey.Fails,
			wantMessage: "No MetadataVersion with feature level 30",
		},
		{
			dir:         upgraded + "stage5-4.3.1",
			release:     "4.0.2",
			want:        survey.Fails,
			wantMessage: "No MetadataVersion with feature level 30. Valid feature levels are from 7 to 26.",
		},
		{dir: upgraded + "stage5-4.3.1", release: "4.4.0", want: survey.Loads},
		{dir: migrated + "stage0-formatted", release: "4.4.0", want: survey.Loads},
		{dir: migrated + "stage1-pre-migration", release: "3.9.2", want: survey.Loads},
		{dir: migrated + "stage1-pre-migration", release: "4.0.2", want: survey.LoadsIgnoring},
		{dir: migrated + "stage2-dual-write", release: "4.4.0", want: survey.LoadsIgnoring},
		{dir: migrated + "stage4-finalised", release: "4.0.2", want: survey.Loads},
		{dir: migrated + "stage4-finalised", release: "4.4.0", want: survey.Loads},
	}

	fsys := corpus.Load(t, corpusDir, "upgrade", "zk-migration")
	for _, test := range tests {
		t.Run(test.dir+" on "+test.release, func(t *testing.T) {
			report := checkAt(t, fsys, test.dir, test.release)
			assertVerdict(t, report, test.want)
			if test.wantMessage == "" {
				return
			}

			fatal := requireFatal(t, report)
			if !slices.Contains(fatal.Log, test.wantMessage) {
				t.Errorf("predicted messages = %q, want them to include %q", fatal.Log, test.wantMessage)
			}
		})
	}
}
