package command_test

import (
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/kraftctl/kraftctl/cmd/internal/command"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/testkit/simulate"
)

// readTolerance allows for the searches for an offset, a header or a footer, which read a small part
// of a file again.
const readTolerance = 0.35

// TestReadsOfIntactLog counts the bytes that commands read from each segment and snapshot. On an old
// log, every additional pass takes about as long as the whole command should.
func TestReadsOfIntactLog(t *testing.T) {
	nodes := writeAgedCopies(t, 3)
	log, err := metalog.OpenLog(os.DirFS(nodes[0]), metalog.PartitionDir, metalog.PartitionDir)
	if err != nil {
		t.Fatal(err)
	}
	newest, _ := log.SnapshotBefore(metalog.End)

	tests := []struct {
		command string
		copies  int

		// These fields are the number of times that each file of one copy is read.
		segments, oldSnapshots, newestSnapshot float64

		// replayBase is added for the oldest snapshot, from which a replay of the whole log starts.
		replayBase float64
	}{
		// One pass checks the files, and another replays them.
		{command: "inspect verify", copies: 1, segments: 2, oldSnapshots: 2, newestSnapshot: 2, replayBase: 1},
		{command: "inspect ls", copies: 1, segments: 1, oldSnapshots: 1, newestSnapshot: 1},
		{command: "inspect compare", copies: 3, segments: 1, oldSnapshots: 1, newestSnapshot: 1},
		{command: "info", copies: 1, newestSnapshot: 1},
		{command: "preflight", copies: 1, segments: 1, oldSnapshots: 1, newestSnapshot: 1},
	}
	for _, test := range tests {
		t.Run(test.command, func(t *testing.T) {
			counts := countReads(t, test.command, nodes[:test.copies])
			for _, name := range log.Files {
				var want float64
				switch {
				case name == newest:
					want = test.newestSnapshot
				case name == log.Snapshots[0]:
					want = test.oldSnapshots + test.replayBase
				case name.Kind == metalog.Snapshot:
					want = test.oldSnapshots
				case name.Kind == metalog.Segment:
					want = test.segments
				default:
					continue
				}
				assertReads(t, counts, log, name, want)
			}
		})
	}

	// The records after the newest snapshot are too few to show a second pass over them.
	t.Run("preflight with only the oldest snapshot", func(t *testing.T) {
		for _, name := range log.Snapshots[1:] {
			if err := os.Remove(filepath.Join(nodes[0], metalog.PartitionDir, name.Base)); err != nil {
				t.Fatal(err)
			}
		}
		counts := countReads(t, "preflight", nodes[:1])
		for _, name := range log.Segments {
			assertReads(t, counts, log, name, 1)
		}
	})
}

// countReads runs a command on the given copies of a log.
func countReads(t *testing.T, commandLine string, dirs []string) *readCounts {
	t.Helper()
	counts := &readCounts{copies: len(dirs), bytes: map[string]int{}}
	app, _, stderr := newCapturingApp()
	app.WrapFiles = func(fsys fs.FS) fs.FS { return countingFS{FS: fsys, counts: counts} }
	if code := command.Main(append(strings.Fields("kraftctl "+commandLine), dirs...), app); code > 1 {
		t.Fatalf("exit code %d: %s", code, stderr)
	}
	return counts
}

// assertReads checks that each copy of a file of log was read want times.
func assertReads(t *testing.T, counts *readCounts, log *metalog.Log, name metalog.Name, want float64) {
	t.Helper()
	info, err := log.Stat(name.Base)
	if err != nil {
		t.Fatal(err)
	}
	got := float64(counts.bytes[name.Base]) / float64(info.Size()) / float64(counts.copies)
	if got < want || got > want+readTolerance {
		t.Errorf("%s was read %.2f times, want %v", name.Base, got, want)
	}
}

// writeAgedCopies returns the log directories of count nodes that have the same, mostly idle log.
func writeAgedCopies(t *testing.T, count int) []string {
	t.Helper()
	var dirs []string
	for id := range count {
		dir := t.TempDir()
		if err := simulate.WriteAged(dir, simulate.AgedOptions{Partitions: 1000, Hours: 6, Seed: 1}); err != nil {
			t.Fatal(err)
		}
		properties := fmt.Sprintf("version=1\nnode.id=%d\ncluster.id=M4QTWXbiO2LJkvmtXxmtsA\n", id)
		writeFile(t, filepath.Join(dir, "meta.properties"), []byte(properties))
		dirs = append(dirs, dir)
	}
	return dirs
}

// readCounts holds the number of bytes read, by the base name of the file.
type readCounts struct {
	copies int // number of copies of each file

	mu    sync.Mutex
	bytes map[string]int
}

// A countingFS counts the bytes that are read from segments and snapshots.
type countingFS struct {
	fs.FS
	counts *readCounts
}

func (c countingFS) Open(name string) (fs.File, error) {
	f, err := c.FS.Open(name)
	parsed := metalog.ParseName(name)
	if err != nil || (parsed.Kind != metalog.Segment && parsed.Kind != metalog.Snapshot) {
		return f, err
	}
	return countingFile{File: f, base: parsed.Base, counts: c.counts}, nil
}

type countingFile struct {
	fs.File
	base   string
	counts *readCounts
}

func (f countingFile) ReadAt(b []byte, pos int64) (int, error) {
	n, err := f.File.(io.ReaderAt).ReadAt(b, pos)

	f.counts.mu.Lock()
	defer f.counts.mu.Unlock()
	f.counts.bytes[f.base] += n
	return n, err
}
