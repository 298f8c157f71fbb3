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
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/testkit/corpus"
)

// Each case deletes files from a real metadata log. A missing segment must be reported
// exactly when the remaining files prove that records are lost.
func TestMissingSegmentIsReportedOnlyIfRecordsAreLost(t *testing.T) {
	const dir = "node/" + metalog.PartitionDir
	original := corpus.Load(t, "testdata", "startup-damage")

	// Keep the directory even if all of its files are deleted, and mark the log directory as
	// one that a broker has used.
	original[dir] = &fstest.MapFile{Mode: fs.ModeDir}
	original["node/recovery-point-offset-checkpoint"] = &fstest.MapFile{}

	// The directory has files like these:
	//
	//	00000000000000011277.log, .index, .timeindex  a segment and its indexes
	//	00000000000000011277.snapshot                 a producer snapshot
	//	OFFSET-EPOCH.checkpoint                       a metadata snapshot
	//	leader-epoch-checkpoint, quorum-state
	tests := []struct {
		name        string
		deleted     string // regular expression for the base names of the files to delete
		emptied     string // likewise for the files to truncate; optional
		wantMissing bool
	}{
		{name: "all segments", deleted: `\.log$`, wantMissing: true},
		{name: "active segment, which starts at offset 11277", deleted: `11277\.log$`, wantMissing: true},
		{name: "all segments and snapshots", deleted: `\.(log|checkpoint)$`, wantMissing: true},
		{name: "all segments and indexes", deleted: `(log|index)$`, wantMissing: true},
		{name: "all numbered files", deleted: `^0`, wantMissing: true},
		{name: "all but quorum-state", deleted: `^[^q]`, wantMissing: true},
		{name: "all files", deleted: `.`, wantMissing: true},
		{
			// Only the segment at offset 0 remains, and it is empty.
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
			for _, name := range matchingFiles(files, dir, test.deleted) {
				delete(files, name)
			}
			if test.emptied != "" {
				for _, name := range matchingFiles(files, dir, test.emptied) {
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

// matchingFiles returns the paths of the files in dir whose base names match pattern.
func matchingFiles(files fstest.MapFS, dir, pattern string) []string {
	re := regexp.MustCompile(pattern)
	var names []string
	for name := range files {
		if path.Dir(name) == dir && re.MatchString(path.Base(name)) {
			names = append(names, name)
		}
	}
	return names
}
