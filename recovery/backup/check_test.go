package backup_test

import (
	"bytes"
	"encoding/json"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/internal/archive"
	"github.com/kraftctl/kraftctl/recovery/backup"
)

// compactJSON returns data without insignificant white space.
func compactJSON(t *testing.T, data []byte) string {
	t.Helper()
	var b bytes.Buffer
	if err := json.Compact(&b, data); err != nil {
		t.Fatal(err)
	}
	return b.String()
}

func TestDetailsLines(t *testing.T) {
	fsys, dir := loadNode(t)
	got, err := takeBackup(t, fsys, dir, backup.Options{})
	if err != nil {
		t.Fatal(err)
	}

	lines := strings.Join(got.details.Lines(), "\n")

	// The values are those of the broker that loadNode reads.
	wantPhrases := []string{
		"node 2 of cluster",
		"metadata.version 4.3",
		"offsets 1625 to 1779, leader epoch 1",
		"131 topics, 389 partitions",
		"1 controller,",
		"voters: node 1",
	}

	for _, want := range wantPhrases {
		if !strings.Contains(lines, want) {
			t.Errorf("Lines() lacks %q:\n%s", want, lines)
		}
	}
}

func TestCheckDetectsWrongManifest(t *testing.T) {
	fsys, dir := loadNode(t)
	got, err := takeBackup(t, fsys, dir, backup.Options{})
	if err != nil {
		t.Fatal(err)
	}

	details := compactJSON(t, got.Manifest.Details)

	tests := []struct {
		name     string
		old, new string // a replacement in the JSON encoding of the details
	}{
		{name: "wrong end offset", old: `"endOffset":1780`, new: `"endOffset":1781`},
		{name: "wrong node ID", old: `"nodeId":2`, new: `"nodeId":3`},
		{name: "malformed JSON", old: `{"nodeId"`, new: `[{"nodeId"`},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			modified := *got.Archive
			modified.Manifest.Details = []byte(strings.Replace(details, test.old, test.new, 1))

			findings, err := backup.Check(&modified)
			if err != nil {
				t.Fatalf("Check: %v", err)
			}
			if len(findings.Problems) != 1 {
				t.Errorf("problems = %q, want exactly one", findings.Problems)
			}
			if findings.Logs != 1 {
				t.Errorf("number of logs = %d, want 1", findings.Logs)
			}
		})
	}
}

func TestParseDetailsRejectsCollection(t *testing.T) {
	collection := archive.Manifest{Kind: archive.Collection, Details: []byte(`{"nodeId":2}`)}
	if _, err := backup.ParseDetails(&collection); err == nil {
		t.Error("ParseDetails succeeded for a collection, want an error")
	}
}
