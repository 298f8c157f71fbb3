package backup_test

import (
	"bytes"
	"encoding/json"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/rescue/archive"
	"github.com/kraftctl/kraftctl/rescue/backup"
)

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
			t.Errorf("%q is not in\n%s", want, lines)
		}
	}
}

func TestCheckDetectsWrongManifest(t *testing.T) {
	fsys, dir := loadNode(t)
	got, err := takeBackup(t, fsys, dir, backup.Options{})
	if err != nil {
		t.Fatal(err)
	}

	replacements := map[string]string{
		`"endOffset":1780`: `"endOffset":1781`,
		`"nodeId":2`:       `"nodeId":3`,
		`{"nodeId"`:        `[{"nodeId"`,
	}

	for from, to := range replacements {
		wrong := *got.Archive
		wrong.Manifest.Details = []byte(strings.Replace(compactJSON(t, got.Manifest.Details), from, to, 1))
		findings, err := backup.Check(&wrong)
		if err != nil || len(findings.Problems) != 1 || findings.Logs != 1 {
			t.Errorf("manifest with %s: Check = %+v, %v; want one log and one problem", to, findings, err)
		}
	}

	bundle := got.Manifest
	bundle.Kind = archive.Bundle
	if _, err := backup.ParseDetails(&bundle); err == nil {
		t.Error("ParseDetails succeeded for a bundle, want an error")
	}
}
