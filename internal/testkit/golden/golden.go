// Package golden holds outputs against files that people have read and found right. It is for tests only: importing it adds the
// flag -update to a test binary, which rewrites the files.
package golden

import (
	"flag"
	"os"
	"path/filepath"
	"testing"
)

var update = flag.Bool("update", false, "rewrite the golden files with what is printed now; read what changed")

// Updating reports whether -update was passed. It is for tests whose expected output is
// only a part of a file.
func Updating() bool { return *update }

// Check compares got with the file called name in testdata.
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
		tb.Errorf("%s differs; it is now\n%s", file, got)
	}
}
