package simulate_test

import (
	"bytes"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"github.com/kraftctl/kraftctl/inspect/verify"
	"github.com/kraftctl/kraftctl/internal/testkit/simulate"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
)

func TestWriteProducesValidFiles(t *testing.T) {
	dir := t.TempDir()
	if err := simulate.Write(dir, simulate.Options{Size: 4 << 20, SegmentSize: 1 << 20, Seed: 7}); err != nil {
		t.Fatal(err)
	}
	log, err := metalog.OpenLog(os.DirFS(dir), metalog.PartitionDir, "log")
	if err != nil || len(log.Segments) != 5 {
		t.Fatalf("OpenLog() = %+v, %v, want 5 segments", log, err)
	}

	report := verify.Log(log)
	total := int64(0)
	for _, f := range report.Files {
		if f.Verdict != verify.Valid {
			t.Errorf("%s is %s, want valid; problems: %+v", f.Path, f.Verdict, f.Problems)
		}
		if f.Kind == metalog.Segment {
			total += int64(f.Size)
		}
	}

	const wantFiles = 5*3 + 4 // five segments with two indexes each, and four state files
	if len(report.Files) != wantFiles || total < 4<<20 || total > 5<<20 {
		t.Errorf("got %d files and %d bytes, want %d files and 4 to 5 MiB", len(report.Files), total, wantFiles)
	}
}

// TestSnapshotsMatchLog checks that replaying the log from the first snapshot yields the second.
func TestSnapshotsMatchLog(t *testing.T) {
	dir := t.TempDir()
	options := simulate.Options{Size: 4 << 20, SegmentSize: 1 << 20, Seed: 7, Partitions: 5000}
	if err := simulate.Write(dir, options); err != nil {
		t.Fatal(err)
	}
	log, err := metalog.OpenLog(os.DirFS(dir), metalog.PartitionDir, "log")
	if err != nil {
		t.Fatal(err)
	}

	opts := image.Options{Release: release.Newest()}
	opts.OnProblem = func(p image.Problem) { t.Error(&p) }
	opts.Damaged = func(d *metalog.Damage) { t.Error(d) }
	img, checked, err := image.CheckSnapshots(log, opts)
	if err != nil || len(checked) != 2 || !checked[1].Compared {
		t.Fatalf("CheckSnapshots() = %+v, %v, want 2 snapshots and the second compared", checked, err)
	}

	if n := img.Topics.Partitions(); n < 4000 || n > 6000 || len(img.Brokers) != 60 {
		t.Errorf("got %d partitions on %d brokers, want 4000 to 6000 on 60", n, len(img.Brokers))
	}
}

func TestSeedDeterminesOutput(t *testing.T) {
	write := func(seed uint64) []byte {
		path := filepath.Join(t.TempDir(), "00000000000000000000.log")
		if err := simulate.Write(path, simulate.Options{Size: 1 << 20, SegmentSize: 1 << 10, Seed: seed}); err != nil {
			t.Fatal(err)
		}
		data, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		return data
	}

	log := write(1)
	if !bytes.Equal(log, write(1)) {
		t.Error("two logs with seed 1 differ, want them equal")
	}
	if bytes.Equal(log, write(2)) {
		t.Error("the logs with seeds 1 and 2 are equal, want them different")
	}
	if len(log) < 1<<20 || len(log) > 1<<20+64<<10 {
		t.Errorf("the log has %d bytes, want 1 MiB plus at most 64 KiB", len(log))
	}
}

func TestRecordsReferToExistingTopics(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, "00000000000000000000.log")
	if err := simulate.Write(path, simulate.Options{Size: 3 << 20, SegmentSize: 1 << 30, Seed: 3}); err != nil {
		t.Fatal(err)
	}
	f, err := metalog.OpenFile(os.DirFS(dir), filepath.Base(path), path)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()

	type partition struct {
		topic metadata.UUID
		id    int32
	}
	topics := map[metadata.UUID]bool{}
	partitions := map[partition]bool{}
	for r, err := range f.Records(0) {
		if err != nil {
			t.Fatal(err)
		}
		switch rec := r.Record.(type) {
		case *metadata.TopicRecord:
			topics[rec.TopicId] = true
		case *metadata.RemoveTopicRecord:
			if !topics[rec.TopicId] {
				t.Fatalf("offset %d removes a topic that does not exist", r.Offset)
			}
			delete(topics, rec.TopicId)
		case *metadata.PartitionRecord:
			if !topics[rec.TopicId] || len(rec.Directories) != len(rec.Replicas) {
				t.Fatalf("offset %d: got %+v, want an existing topic and a directory per replica", r.Offset, rec)
			}
			partitions[partition{rec.TopicId, rec.PartitionId}] = true
		case *metadata.PartitionChangeRecord:
			if !topics[rec.TopicId] || !partitions[partition{rec.TopicId, rec.PartitionId}] {
				t.Fatalf("offset %d changes a partition that does not exist", r.Offset)
			}
		}
	}
	if len(topics) < 100 {
		t.Errorf("%d topics remain, want at least 100", len(topics))
	}
}

func TestWriteFailsIfOutputIsAFile(t *testing.T) {
	file := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(file, nil, 0o600); err != nil {
		t.Fatal(err)
	}

	err := simulate.Write(file, simulate.Options{Size: 1, SegmentSize: 1 << 20})
	if _, ok := err.(*fs.PathError); !ok { //nolint:errorlint // the error must not be wrapped
		t.Errorf("Write(%q) = %v, want an *fs.PathError", file, err)
	}
}
