package image_test

import (
	"encoding/binary"
	"os"
	"path/filepath"
	"runtime"
	"strconv"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/record"
)

const recordsPerBatch = 500

// logWriter writes a segment of metadata records.
type logWriter struct {
	segment []byte          // the batches written so far
	records []record.Record // the records of the next batch
	next    int64           // base offset of the next batch
}

// add appends a record, and writes the batch when it is full.
func (w *logWriter) add(rec metadata.Record, version int16) {
	value := metadata.AppendFramed(nil, rec, version)
	w.records = append(w.records, record.Record{OffsetDelta: int64(len(w.records)), Value: value})
	if len(w.records) == recordsPerBatch {
		w.flush()
	}
}

// flush writes the pending records as one batch.
func (w *logWriter) flush() {
	if len(w.records) == 0 {
		return
	}
	w.segment = record.AppendBatch(w.segment, record.NewBatch(w.next, 1, 1000+w.next), w.records)
	w.next += int64(len(w.records))
	w.records = w.records[:0]
}

// writeLargeLog returns a directory with the log of a cluster of 100 brokers, with
// replication factor 3 and a log directory for each replica.
func writeLargeLog(tb testing.TB, topics, partitions int) string {
	tb.Helper()
	w := &logWriter{}
	w.add(&metadata.FeatureLevelRecord{Name: "metadata.version", FeatureLevel: 25}, 0)

	for t := range topics {
		var id, dir metadata.UUID
		binary.BigEndian.PutUint64(id[:], uint64(t)+1)
		w.add(&metadata.TopicRecord{Name: "topic-" + strconv.Itoa(t), TopicId: id}, 0)
		for p := range partitions {
			// The multipliers vary the replica sets between partitions.
			replicas := []int32{int32((t + p) % 100), int32((t + 3*p + 1) % 100), int32((t*7 + p + 2) % 100)}
			dirs := make([]metadata.UUID, len(replicas))
			for i, r := range replicas {
				binary.BigEndian.PutUint64(dir[:], uint64(r)+1)
				dirs[i] = dir
			}

			rec := metadata.NewPartitionRecord()
			rec.PartitionId = int32(p)
			rec.TopicId = id
			rec.Replicas = replicas
			rec.Isr = replicas
			rec.Leader = replicas[0]
			rec.LeaderEpoch = 0
			rec.PartitionEpoch = 0
			rec.Directories = dirs
			w.add(rec, 1)
		}
	}

	w.flush()
	dir := filepath.Join(tb.TempDir(), metalog.PartitionDir)
	if err := os.MkdirAll(dir, 0o755); err != nil {
		tb.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, "00000000000000000000.log"), w.segment, 0o600); err != nil {
		tb.Fatal(err)
	}
	return dir
}

// BenchmarkMillionPartitions measures loading a million partitions. The goal is at most 4
// seconds and 1.5 GiB.
func BenchmarkMillionPartitions(b *testing.B) {
	dir := writeLargeLog(b, 1000, 1000)
	log, err := metalog.OpenLog(os.DirFS(dir), ".", dir)
	if err != nil {
		b.Fatal(err)
	}

	var img *image.Image
	for b.Loop() {
		img, err = image.Load(log, image.End, nil)
		if err != nil {
			b.Fatal(err)
		}
	}
	if n := img.Topics.Partitions(); n != 1_000_000 {
		b.Fatalf("got %d partitions, want 1000000", n)
	}

	runtime.GC()
	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	b.ReportMetric(float64(stats.HeapAlloc)/(1<<20), "MiB-live")
	b.ReportMetric(float64(stats.Sys)/(1<<20), "MiB-system")
	runtime.KeepAlive(img)
}
