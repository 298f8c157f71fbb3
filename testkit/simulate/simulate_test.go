package simulate_test

import (
	"bytes"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"github.com/kraftctl/kraftctl/inspect/verify"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/testkit/simulate"
)

const (
	kib = 1 << 10
	mib = 1 << 20
	gib = 1 << 30
)

// writeLog generates a log directory and opens its metadata log.
func writeLog(t *testing.T, options simulate.Options) *metalog.Log {
	t.Helper()
	dir := t.TempDir()
	if err := simulate.Write(dir, options); err != nil {
		t.Fatal(err)
	}
	log, err := metalog.OpenLog(os.DirFS(dir), metalog.PartitionDir, "log")
	if err != nil {
		t.Fatal(err)
	}
	return log
}

func TestWriteProducesValidFiles(t *testing.T) {
	// Each segment stays just below 1 MiB, so 4 MiB need a fifth.
	const wantSegments = 5
	log := writeLog(t, simulate.Options{Size: 4 * mib, SegmentSize: mib, Seed: 7})
	if len(log.Segments) != wantSegments {
		t.Fatalf("got %d segments, want %d", len(log.Segments), wantSegments)
	}

	report := verify.Log(log)
	segmentBytes := int64(0)
	for _, f := range report.Files {
		if f.Verdict != verify.Valid {
			t.Errorf("%s is %s, want valid; problems: %+v", f.Path, f.Verdict, f.Problems)
		}
		if f.Kind == metalog.Segment {
			segmentBytes += int64(f.Size)
		}
	}

	const wantFiles = wantSegments*3 + 4 // two indexes for each segment, and four state files
	if len(report.Files) != wantFiles {
		t.Errorf("got %d files, want %d", len(report.Files), wantFiles)
	}
	if segmentBytes < 4*mib || segmentBytes > 5*mib {
		t.Errorf("the segments have %d bytes, want 4 to 5 MiB", segmentBytes)
	}
}

// TestSnapshotsMatchLog checks that replaying the log from the first snapshot yields the second.
func TestSnapshotsMatchLog(t *testing.T) {
	log := writeLog(t, simulate.Options{Size: 4 * mib, SegmentSize: mib, Seed: 7, Partitions: 5000})

	state, snapshots, err := verify.CheckSnapshots(log, image.Options{
		Release:   release.Newest(),
		OnProblem: func(problem image.Problem) { t.Errorf("problem during replay: %v", &problem) },
		Damaged:   func(damage *metalog.Damage) { t.Errorf("damage during replay: %v", damage) },
	})
	if err != nil {
		t.Fatal(err)
	}
	if len(snapshots) != 2 {
		t.Fatalf("CheckSnapshots() returned %+v, want 2 snapshots", snapshots)
	}
	if second := snapshots[1]; !second.Compared {
		t.Fatalf("second snapshot = %+v, want it compared with the log", second)
	}

	// Topics are created and deleted at random, so the 5000 partitions are only approximate.
	if got := state.Topics.Partitions(); got < 4000 || got > 6000 {
		t.Errorf("got %d partitions, want 4000 to 6000", got)
	}
	const defaultBrokers = 60
	if got := len(state.Brokers); got != defaultBrokers {
		t.Errorf("got %d brokers, want %d", got, defaultBrokers)
	}
}

func TestSeedDeterminesOutput(t *testing.T) {
	// A path that ends in .log gets the whole log, whatever the segment size.
	write := func(seed uint64) []byte {
		path := filepath.Join(t.TempDir(), "00000000000000000000.log")
		if err := simulate.Write(path, simulate.Options{Size: mib, SegmentSize: kib, Seed: seed}); err != nil {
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
	if len(log) < mib || len(log) > mib+64*kib {
		t.Errorf("the log has %d bytes, want 1 MiB plus at most 64 KiB", len(log))
	}
}

func TestRecordsReferToExistingTopics(t *testing.T) {
	dir := t.TempDir()
	path := filepath.Join(dir, "00000000000000000000.log")
	if err := simulate.Write(path, simulate.Options{Size: 3 * mib, SegmentSize: gib, Seed: 3}); err != nil {
		t.Fatal(err)
	}
	segment, err := metalog.OpenFile(os.DirFS(dir), filepath.Base(path), path)
	if err != nil {
		t.Fatal(err)
	}
	defer segment.Close()

	type partition struct {
		topic metadata.UUID
		id    int32
	}
	topics := map[metadata.UUID]bool{}
	partitions := map[partition]bool{}
	for entry, err := range segment.Records(0) {
		if err != nil {
			t.Fatal(err)
		}
		switch rec := entry.Record.(type) {
		case *metadata.TopicRecord:
			topics[rec.TopicId] = true
		case *metadata.RemoveTopicRecord:
			if !topics[rec.TopicId] {
				t.Fatalf("offset %d removes a topic that does not exist", entry.Offset)
			}
			delete(topics, rec.TopicId)
		case *metadata.PartitionRecord:
			if !topics[rec.TopicId] {
				t.Fatalf("offset %d adds a partition to a topic that does not exist", entry.Offset)
			}
			if len(rec.Directories) != len(rec.Replicas) {
				t.Fatalf("offset %d: got %+v, want a directory per replica", entry.Offset, rec)
			}
			partitions[partition{topic: rec.TopicId, id: rec.PartitionId}] = true
		case *metadata.PartitionChangeRecord:
			exists := topics[rec.TopicId] && partitions[partition{topic: rec.TopicId, id: rec.PartitionId}]
			if !exists {
				t.Fatalf("offset %d changes a partition that does not exist", entry.Offset)
			}
		}
	}

	// The checks above prove little unless the log has many topics.
	const minTopics = 100
	if len(topics) < minTopics {
		t.Errorf("%d topics remain, want at least %d", len(topics), minTopics)
	}
}

func TestWriteFailsIfOutputIsAFile(t *testing.T) {
	file := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(file, nil, 0o600); err != nil {
		t.Fatal(err)
	}

	err := simulate.Write(file, simulate.Options{Size: 1, SegmentSize: mib})
	if _, ok := err.(*fs.PathError); !ok { //nolint:errorlint // the error must not be wrapped
		t.Errorf("Write(%q) = %v, want an *fs.PathError", file, err)
	}
}
