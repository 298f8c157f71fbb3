package image_test

import (
	"io"
	"io/fs"
	"os"
	"path"
	"sync/atomic"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/testkit/simulate"
)

// TestLoadReadsLittleOfAnAgedLog checks that the cost of loading the current state does not depend on
// the part of the segment that precedes the newest snapshot.
func TestLoadReadsLittleOfAnAgedLog(t *testing.T) {
	dir := t.TempDir()
	if err := simulate.WriteAged(dir, simulate.AgedOptions{Partitions: 100, Hours: 48, Seed: 1}); err != nil {
		t.Fatal(err)
	}
	files := &countingFS{FS: os.DirFS(dir)}
	log, err := metalog.OpenLog(files, metalog.PartitionDir, dir)
	if err != nil {
		t.Fatal(err)
	}

	state := load(t, log, image.End)
	bytesRead := files.bytesRead.Load()

	end, err := log.End()
	if err != nil {
		t.Fatal(err)
	}
	if got := state.Provenance.Offset + 1; got != end.Offset || state.Topics.Len() == 0 {
		t.Fatalf("loaded %d topics up to offset %d, want topics up to offset %d", state.Topics.Len(), got, end.Offset)
	}

	// The state needs the newest snapshot and the half hour of records after it. The limit leaves
	// room for the search in the segment, and for the comparison of the snapshot with the log.
	const limit = 2 * mib
	segment, err := fs.Stat(files.FS, path.Join(metalog.PartitionDir, log.Segments[0].Base))
	if err != nil {
		t.Fatal(err)
	}
	if segment.Size() < 10*limit {
		t.Fatalf("the segment has %d bytes, want at least %d for a meaningful test", segment.Size(), 10*limit)
	}
	t.Logf("read %d bytes; the segment has %d", bytesRead, segment.Size())
	if bytesRead == 0 || bytesRead > limit {
		t.Errorf("read %d bytes of a log whose segment has %d, want 1 to %d", bytesRead, segment.Size(), limit)
	}
}

// countingFS counts the bytes that are read from its files.
type countingFS struct {
	fs.FS
	bytesRead atomic.Int64
}

func (c *countingFS) ReadDir(name string) ([]fs.DirEntry, error) { return fs.ReadDir(c.FS, name) }

func (c *countingFS) Open(name string) (fs.File, error) {
	f, err := c.FS.Open(name)
	if err != nil {
		return nil, err
	}
	return &countingFile{File: f, bytesRead: &c.bytesRead}, nil
}

type countingFile struct {
	fs.File
	bytesRead *atomic.Int64
}

func (f *countingFile) Read(p []byte) (int, error) {
	n, err := f.File.Read(p)
	f.bytesRead.Add(int64(n))
	return n, err
}

func (f *countingFile) ReadAt(p []byte, pos int64) (int, error) {
	n, err := f.File.(io.ReaderAt).ReadAt(p, pos)
	f.bytesRead.Add(int64(n))
	return n, err
}
