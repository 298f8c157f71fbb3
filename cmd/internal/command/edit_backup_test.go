package command_test

import (
	"bytes"
	"io/fs"
	"os"
	"time"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/kraftctl/kraftctl/internal/archive"
	"github.com/kraftctl/kraftctl/internal/inputfs"
)

// editBackup implements "editbackup IN OUT OLD NEW". It copies a backup with valid checksums, and replaces
// OLD with NEW in its facts, as if another version of kraftctl had written it.
func editBackup(ts *testscript.TestScript, _ bool, args []string) {
	if len(args) != 4 {
		ts.Fatalf("usage: editbackup IN OUT OLD NEW")
	}
	src, err := inputfs.Open(ts.MkAbs(args[0]), inputfs.Options{})
	ts.Check(err)
	opened, err := archive.FromSource(src)
	ts.Check(err)
	defer opened.Close()

	manifest := opened.Manifest
	created, err := time.Parse(time.RFC3339, manifest.Created)
	ts.Check(err)

	var files archive.Files
	for _, entry := range manifest.Files {
		data, err := fs.ReadFile(opened.FS, entry.Name)
		ts.Check(err)
		if entry.Name == archive.FactsName {
			data = bytes.ReplaceAll(data, []byte(args[2]), []byte(args[3]))
		}
		files = append(files, archive.File{Name: entry.Name, Mode: 0o600, Content: inputfs.Bytes(data, created)})
	}

	var edited bytes.Buffer
	_, err = archive.Write(&edited, manifest.Kind, manifest.Tool, created, files, manifest.Details)
	ts.Check(err)
	ts.Check(os.WriteFile(ts.MkAbs(args[1]), edited.Bytes(), 0o600))
}
