package main

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"
)

const packageDir = "../../../../kraft/metadata"

// TestFresh checks that the committed files match the output of the generator.
func TestFresh(t *testing.T) {
	schemas, err := loadSchemas(os.DirFS(filepath.Join(packageDir, "schema")))
	if err != nil {
		t.Fatal(err)
	}

	files, err := generate(schemas)
	if err != nil {
		t.Fatal(err)
	}

	for name, want := range files {
		got, err := os.ReadFile(filepath.Join(packageDir, name))
		if err != nil {
			t.Error(err)
		} else if !bytes.Equal(got, want) {
			t.Errorf("%s is out of date: run go generate ./kraft/metadata", name)
		}
	}

	checkedIn, err := filepath.Glob(filepath.Join(packageDir, "*"+generatedSuffix))
	if err != nil {
		t.Fatal(err)
	}

	for _, path := range checkedIn {
		if files[filepath.Base(path)] == nil {
			t.Errorf("%s no longer has a schema: run go generate ./kraft/metadata", path)
		}
	}
}

func TestRunRemovesFileOfDeletedSchema(t *testing.T) {
	dir := t.TempDir()
	if err := os.CopyFS(filepath.Join(dir, "schema"), os.DirFS(filepath.Join(packageDir, "schema"))); err != nil {
		t.Fatal(err)
	}
	if err := run(dir); err != nil {
		t.Fatal(err)
	}

	if err := os.Remove(filepath.Join(dir, "schema", "no_op_record.json")); err != nil {
		t.Fatal(err)
	}
	if err := run(dir); err != nil {
		t.Fatal(err)
	}

	if _, err := os.Stat(filepath.Join(dir, "no_op_record.gen.go")); !os.IsNotExist(err) {
		t.Errorf("Stat(no_op_record.gen.go) = %v, want the file to be removed with its schema", err)
	}
	if _, err := os.Stat(filepath.Join(dir, "topic_record.gen.go")); err != nil {
		t.Errorf("Stat(topic_record.gen.go) = %v, want the file to exist", err)
	}
}

func TestSchemaErrors(t *testing.T) {
	// head is the start of a valid schema.
	const head = `{"name":"R","about":"a","releases":["3.3"],"apiKey":1,`
	tests := []struct {
		name string
		text string
		want string // a part of the error message
	}{
		{
			name: "not JSON",
			text: `{`,
			want: "schema/r.json",
		},
		{
			name: "misspelled key",
			text: head + `"feilds":[]}`,
			want: "unknown field",
		},
		{
			name: "neither apiKey nor controlType",
			text: `{"name":"R","about":"a","releases":["3.3"]}`,
			want: "exactly one",
		},
		{
			name: "both apiKey and controlType",
			text: head + `"controlType":2}`,
			want: "exactly one",
		},
		{
			name: "no releases",
			text: `{"name":"R","about":"a","apiKey":1}`,
			want: "releases",
		},
		{
			name: "unknown type",
			text: head + `"fields":[{"name":"A","type":"int128"}]}`,
			want: "R.A: unknown type int128",
		},
		{
			name: "nullable int",
			text: head + `"fields":[{"name":"A","type":"int8","nullable":true}]}`,
			want: "unknown type",
		},
		{
			name: "nullable array",
			text: head + `"fields":[{"name":"A","type":"[]uuid","nullable":true}]}`,
			want: "must be tagged",
		},
		{
			name: "tagged struct",
			text: head + `"fields":[{"name":"A","type":"S","tag":1,"fields":[{"name":"B","type":"int8"}]}]}`,
			want: "not supported",
		},
		{
			name: "lower-case struct name",
			text: head + `"fields":[{"name":"A","type":"s","fields":[{"name":"B","type":"int8"}]}]}`,
			want: "capital",
		},
		{
			name: "unknown type in a struct",
			text: head + `"fields":[{"name":"A","type":"S","fields":[{"name":"B","type":"T"}]}]}`,
			want: "R.A.B: unknown type T",
		},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			_, err := loadSchemas(fstest.MapFS{"r.json": {Data: []byte(test.text)}})
			if err == nil || !strings.Contains(err.Error(), test.want) {
				t.Errorf("loadSchemas(%s) = %v, want an error that contains %q", test.text, err, test.want)
			}
		})
	}
}

func TestLoadSchemasRejectsEmptyDirectory(t *testing.T) {
	if _, err := loadSchemas(fstest.MapFS{}); err == nil {
		t.Error("loadSchemas succeeded on an empty directory, want an error")
	}
}

func TestDumpName(t *testing.T) {
	tests := []struct{ name, want string }{
		{name: "NoOpRecord", want: "NO_OP_RECORD"},
		{name: "ZkMigrationStateRecord", want: "ZK_MIGRATION_STATE_RECORD"},
		{name: "TopicRecord", want: "TOPIC_RECORD"},
	}
	for _, test := range tests {
		if got := dumpName(test.name); got != test.want {
			t.Errorf("dumpName(%q) = %q, want %q", test.name, got, test.want)
		}
	}
}
