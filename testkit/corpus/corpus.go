// Package corpus gives tests access to files that real Kafka clusters wrote.
//
// The files are stored as one archive per scenario, mostly in testdata/corpus, where
// ORIGIN.md describes the Kafka version and the history of each. [Load] unpacks archives
// into memory. [Corruptions] lists ways to corrupt one such directory, together
// with the observed reaction of Kafka.
package corpus

import (
	"archive/tar"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"
)

const archiveSuffix = ".tar.gz"

// Load unpacks the archives of the given scenarios from dir into memory, or all archives
// in dir if no scenario is given. Each path starts with its scenario, as in
// "upgrade/stage1-3.3.2/node1/__cluster_metadata-0/00000000000000000000.log".
func Load(tb testing.TB, dir string, scenarios ...string) fstest.MapFS {
	tb.Helper()
	files := fstest.MapFS{}
	for _, archive := range archivePaths(tb, dir, scenarios) {
		if err := unpack(files, archive); err != nil {
			tb.Fatal(err)
		}
	}
	return files
}

// archivePaths returns the archive of each scenario, or all archives in dir if there are no
// scenarios.
func archivePaths(tb testing.TB, dir string, scenarios []string) []string {
	tb.Helper()
	if len(scenarios) > 0 {
		var paths []string
		for _, scenario := range scenarios {
			paths = append(paths, filepath.Join(dir, scenario+archiveSuffix))
		}
		return paths
	}

	paths, err := filepath.Glob(filepath.Join(dir, "*"+archiveSuffix))
	if err != nil || len(paths) == 0 {
		tb.Fatalf("no archives in %s (%v)", dir, err)
	}
	return paths
}

// unpack adds the regular files in the archive at path to files.
func unpack(files fstest.MapFS, path string) error {
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()

	decompressed, err := gzip.NewReader(file)
	if err != nil {
		return fmt.Errorf("%s: %w", path, err)
	}

	archive := tar.NewReader(decompressed)
	for {
		header, err := archive.Next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return fmt.Errorf("%s: %w", path, err)
		}
		if header.Typeflag != tar.TypeReg {
			continue
		}

		data, err := io.ReadAll(archive)
		if err != nil {
			return fmt.Errorf("%s: %s: %w", path, header.Name, err)
		}
		files[header.Name] = &fstest.MapFile{Data: data, Mode: header.FileInfo().Mode(), ModTime: header.ModTime}
	}
}

// IsRecords reports whether path names a file of record batches: a segment or a snapshot,
// including one that is incomplete or marked for deletion.
func IsRecords(path string) bool {
	path = strings.TrimSuffix(path, ".deleted")
	path = strings.TrimSuffix(path, ".part")
	return strings.HasSuffix(path, ".log") || strings.HasSuffix(path, ".checkpoint")
}
