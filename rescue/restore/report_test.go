package restore_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"io/fs"
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/internal/testkit/golden"
	"github.com/kraftctl/kraftctl/metaprops"
	"github.com/kraftctl/kraftctl/rescue/restore"
)

func TestJSONReport(t *testing.T) {
	plan := newPlan(t, dynamicQuorum, nil, asNode(2, restore.NewDirectoryID))
	golden.Check(t, "as-node-2.json", restoreFiles(t, plan)["/data.report.json"])
}

// TestWorkDoesNotModifyPlan checks that the generated directory ID and the completion of the
// restore appear only in the report that Work returns.
func TestWorkDoesNotModifyPlan(t *testing.T) {
	plan := newPlan(t, dynamicQuorum, nil, asNode(2, restore.NewDirectoryID))
	_, report, err := plan.Work()
	if err != nil {
		t.Fatal(err)
	}
	if report.DirectoryID == "" {
		t.Fatal("Work returned no directory ID, want a generated ID")
	}

	planJSON, err := json.Marshal(plan)
	if err != nil {
		t.Fatal(err)
	}
	if bytes.Contains(planJSON, []byte(`"directoryId":"`+report.DirectoryID)) {
		t.Errorf("plan after Work = %s, want it without the new ID %q", planJSON, report.DirectoryID)
	}
	if want := `"restored":false`; !bytes.Contains(planJSON, []byte(want)) {
		t.Errorf("plan after Work = %s, want it to contain %s", planJSON, want)
	}
}

// TestReportPaths checks that the reports are next to the directory unless Options.Report
// is set.
func TestReportPaths(t *testing.T) {
	tests := []struct {
		name       string
		report     string
		wantPrefix string
	}{
		{name: "default", wantPrefix: "/data"},
		{name: "explicit", report: "/elsewhere/r", wantPrefix: "/elsewhere/r"},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			plan := newPlan(t, dynamicQuorum, nil, func(o *restore.Options) {
				o.Dir = "/data/"
				o.Report = test.report
			})

			work, _, err := plan.Work()
			if err != nil {
				t.Fatalf("Work: %v", err)
			}

			var got []string
			for _, report := range work.Reports {
				got = append(got, report.Path)
			}
			want := []string{test.wantPrefix + ".report.txt", test.wantPrefix + ".report.json"}
			if !slices.Equal(got, want) {
				t.Errorf("report paths = %q, want %q", got, want)
			}
		})
	}
}

// TestFileModes checks that files keep their permissions, but are always readable by
// their owner.
func TestFileModes(t *testing.T) {
	work, _, err := newPlan(t, dynamicQuorum, nil, nil).Work()
	if err != nil {
		t.Fatal(err)
	}

	specialModes := map[string]fs.FileMode{
		snapshotPath:           0o400, // as in the backup
		metaprops.Name:         0o666, // generated
		"bootstrap.checkpoint": 0o444, // 0o044 in the backup
	}
	for _, f := range work.Files {
		want, ok := specialModes[f.Path]
		if !ok {
			want = 0o644
		}
		if f.Mode != want {
			t.Errorf("mode of %s = %o, want %o", f.Path, f.Mode, want)
		}
	}
}

// TestMetaPropertiesIsWrittenLast checks that the directory does not count as formatted
// until all other files are written.
func TestMetaPropertiesIsWrittenLast(t *testing.T) {
	work, _, err := newPlan(t, dynamicQuorum, nil, nil).Work()
	if err != nil {
		t.Fatal(err)
	}
	if last := work.Files[len(work.Files)-1].Path; last != metaprops.Name {
		t.Errorf("last file = %s, want %s", last, metaprops.Name)
	}
}

// failingReader is a source of randomness that always fails.
type failingReader struct{}

func (failingReader) Read([]byte) (int, error) { return 0, errors.New("no entropy") }

func TestWorkFailsWithoutRandomness(t *testing.T) {
	plan := newPlan(t, dynamicQuorum, nil, func(o *restore.Options) {
		o.DirectoryID = restore.NewDirectoryID
		o.Rand = failingReader{}
	})

	_, _, err := plan.Work()
	if err == nil {
		t.Fatal("Work succeeded, want an error")
	}
	if want := "cannot generate a directory ID: "; !strings.HasPrefix(err.Error(), want) {
		t.Errorf("Work error = %q, want prefix %q", err, want)
	}
	if want := "no entropy"; !strings.HasSuffix(err.Error(), want) {
		t.Errorf("Work error = %q, want suffix %q", err, want)
	}
}
