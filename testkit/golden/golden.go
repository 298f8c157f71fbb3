// Package golden compares the output of a test with a reviewed file in testdata.
//
// Import it only from tests. It defines the flag -update, which rewrites the files.
// "make update" passes that flag to every package whose tests import this one.
package golden

import (
	"flag"
	"os"
	"path/filepath"
	"testing"
)

var update = flag.Bool("update", false, "rewrite the golden files with the current output")

// Updating reports whether -update was passed. It is for tests whose expected output is
// only a part of a file.
func Updating() bool { return *update }

// Check compares got with the file called name in testdata, and fails the test if they
// differ. With -update, it first writes got to the file.
func Check(tb testing.TB, name, got string) {
	tb.Helper()
	file := filepath.Join("testdata", name)
	if *update {
		if err := os.WriteFile(file, []byte(got), 0o600); err != nil {
			tb.Fatal(err)
		}
	}

	want, err := os.ReadFile(file)
	if err != nil {
		tb.Fatal(err)
	}
	if got != string(want) {
		tb.Errorf("output differs from %s; to accept it, run: make update\ngot:\n%s\nwant:\n%s", file, got, want)
	}
}
