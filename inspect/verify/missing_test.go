package verify_test

import (
	"io/fs"
	"maps"
	"path"
	"regexp"
	"slices"
	"testing"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/inspect/verify"
	"github.com/kraftctl/kraftctl/internal/testkit/corpus"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// Each case deletes files from a real metadata log. A missing segment must be reported
// exactly when the remaining files prove that records are lost.
func TestMissingSegmentIsReportedOnlyIfRecordsAreLost(t *testing.T) {
	const dir = "node/" + metalog.PartitionDir
	original := corpus.Load(t, "testdata", "startup-damage")
	original[dir] = &fstest.MapFile{Mode: fs.ModeDir}
	original["node/recovery-point-offset-checkpoint"] = &fstest.MapFile{}

	tests := []struct {
		name        string
		deleted     string // matches the names of the files to delete
		emptied     string // matches the names of the files to truncate
		wantMissing bool
	}{
		{name: "all segments", deleted: `\.log$`, wantMissing: true},
		{name: "active segment", deleted: `11277\.log$`, wantMissing: true},
		{name: "all segments and snapshots", deleted: `\.(log|checkpoint)$`, wantMissing: true},
		{name: "all segments and indexes", deleted: `(log|index)$`, wantMissing: true},
		{name: "all numbered files", deleted: `^0`, wantMissing: true},
		{name: "all but quorum-state", deleted: `^[^q]`, wantMissing: true},
		{name: "all files", deleted: `.`, wantMissing: true},
		{
			name:        "contents of the only segment",
			deleted:     `([1-9]\d*\.log|index|checkpoint)$`,
			emptied:     `\.log$`,
			wantMissing: true,
		},
		{name: "oldest segment, which a snapshot covers", deleted: `^0+\.log$`},
		{name: "indexes", deleted: `index$`},
		{name: "all but snapshots and quorum-state", deleted: `(log|index|snapshot|-checkpoint)$`},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			files := maps.Clone(original)
			for name := range files {
				if path.Dir(name) != dir {
					continue
				}
				base := path.Base(name)
				switch {
				case regexp.MustCompile(test.deleted).MatchString(base):
					delete(files, name)
				case test.emptied != "" && regexp.MustCompile(test.emptied).MatchString(base):
					files[name] = &fstest.MapFile{}
				}
			}

			report := verifyDir(t, files, dir)
			kinds := problemKinds(report)
			if got := slices.Contains(kinds, verify.MissingSegment); got != test.wantMissing {
				t.Errorf("missing segment reported = %t, want %t; problems: %v", got, test.wantMissing, kinds)
			}
			if wantValid := !test.wantMissing; report.Valid != wantValid {
				t.Errorf("Valid = %t, want %t; problems: %v", report.Valid, wantValid, kinds)
			}
		})
	}
}
