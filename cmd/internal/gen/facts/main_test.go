package main

import (
	"bytes"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/release"
)

const tableFile = "../../../../kraft/release/configkeys_table.go"

// TestTable checks that the generator reproduces the committed table if no release is replaced.
func TestTable(t *testing.T) {
	got, err := (&facts{release: -1}).generateTable()
	if err != nil {
		t.Fatal(err)
	}
	if have, err := os.ReadFile(tableFile); err != nil || !bytes.Equal(got, have) {
		t.Errorf("the generated table differs from the committed one (read error: %v)", err)
	}
}

// TestNewestRelease names every table that lacks a row for the newest release;
// docs/contributing/new-release.md explains what to do.
func TestNewestRelease(t *testing.T) {
	r := release.Newest()
	if len(release.ConfigKeys(r)) == 0 {
		t.Errorf("kraft/release/configkeys_table.go has no configuration keys of %s: run make facts KAFKA=%s",
			r, r.Observed())
	}
	if r.Commit() == "" {
		t.Errorf("kraft/release/release.go has no commit of %s", r.Observed())
	}
	if v := r.LatestStableMetadataVersion(); v.Line() != r.String() {
		t.Errorf("kraft/release/release.go has no stable metadata.version of %s, only %s", r, v.Name)
	}

	for file, text := range map[string]string{
		"README.md":                          "Kafka 3.3 to " + r.String(),
		"kraft/metadata/schema/README.md":    "Kafka 3.3 … " + r.String(),
		"kraft/coordinator/schema/README.md": "Kafka 3.8 … " + r.String(),
		"validate/explain/doc.go":            "Kafka 3.3 to " + r.String(),
		"inspect/preflight/releases.go":      r.Observed(),
	} {
		data, err := os.ReadFile(filepath.Join("..", "..", "..", "..", filepath.FromSlash(file)))
		if err != nil || !bytes.Contains(data, []byte(text)) {
			t.Errorf("%s does not say %q: compare it with %s, then say so (%v)", file, text, r, err)
		}
	}
}

const (
	newFacts = `{"version": "4.4.7",
	"keys": {"a": {"def_order": 1, "type": "INT", "default": "5", "dynamic_update_mode": "read-only",
	"validator": {"class": "org.apache.kafka.common.config.ConfigDef$Range", "text": "[1,...]", "min": "1"}}},
	"facts": ["feature new.version 1"]}`
	unknownValidator = `{"version": "4.4.7", "keys": {"a": {"type": "INT", "validator": {"class": "org.example.New"}}}}`
)

// TestMerge replaces the keys of one release and keeps those of the others.
func TestMerge(t *testing.T) {
	path := filepath.Join(t.TempDir(), "table.go")
	var out bytes.Buffer
	if err := run([]string{path}, strings.NewReader(newFacts), &out); err != nil {
		t.Fatal(err)
	}

	for _, line := range []string{
		"missing: feature new.version 1\n",
		"wrong:   metadata.version 34 4.5-IV0 unstable\n",
	} {
		if !strings.Contains(out.String(), line) {
			t.Errorf("no %q in\n%s", line, &out)
		}
	}

	table, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}

	for _, row := range []string{
		`{Name: "a", Range: Range{V4_4, V4_4}, Type: TypeInt, Default: "5", Check: CheckRange, Min: "1"}`,
		`{Name: "authorizer.class.name", Range: Range{V3_3, V4_3}, `,
		"\t11: {0}",
	} {
		if !strings.Contains(string(table), row) {
			t.Errorf("there is no row %s", row)
		}
	}
}

func TestRunRejectsInvalidInput(t *testing.T) {
	path := filepath.Join(t.TempDir(), "table.go")
	for _, c := range []struct {
		args []string
		in   string
	}{
		{args: nil, in: newFacts},
		{args: []string{path}, in: "not JSON"},
		{args: []string{path}, in: `{"version": "9.9.9"}`},
		{args: []string{path}, in: unknownValidator},
		{args: []string{"no/such/file"}, in: newFacts},
	} {
		if err := run(c.args, strings.NewReader(c.in), io.Discard); err == nil {
			t.Errorf("run(%q) with input %q succeeded, want an error", c.args, c.in)
		}
	}
}
