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

const (
	recordsPerBatch = 500
	brokerCount     = 100
)

// logWriter writes a segment of metadata records.
type logWriter struct {
	segment    []byte          // the batches written so far
	records    []record.Record // the records of the next batch
	nextOffset int64           // base offset of the next batch
}

// add appends a record in the given version, and writes the batch when it is full.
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

	const leaderEpoch = 1
	timestamp := 1000 + w.nextOffset // any increasing time will do
	header := record.NewBatch(w.nextOffset, leaderEpoch, timestamp)
	w.segment = record.AppendBatch(w.segment, header, w.records)
	w.nextOffset += int64(len(w.records))
	w.records = w.records[:0]
}

// numberedID returns a UUID that is distinct for each n and is never the zero ID.
func numberedID(n int) metadata.UUID {
	var id metadata.UUID
	binary.BigEndian.PutUint64(id[:], uint64(n)+1)
	return id
}

// spreadPartition returns the record that creates a partition of the topic
// numberedID(topic). It has three replicas, each in the only log directory of its broker.
func spreadPartition(topic, partitionID int) *metadata.PartitionRecord {
	// The multipliers vary the replica sets between partitions.
	replicas := []int32{
		int32((topic + partitionID) % brokerCount),
		int32((topic + 3*partitionID + 1) % brokerCount),
		int32((7*topic + partitionID + 2) % brokerCount),
	}

	rec := metadata.NewPartitionRecord()
	rec.PartitionId = int32(partitionID)
	rec.TopicId = numberedID(topic)
	rec.Replicas = replicas
	rec.Isr = replicas
	rec.Leader = replicas[0]
	rec.LeaderEpoch = 0
	rec.PartitionEpoch = 0
	for _, brokerID := range replicas {
		rec.Directories = append(rec.Directories, numberedID(int(brokerID)))
	}
	return rec
}

// writeLargeLog writes a metadata log that creates the given number of topics, and
// returns its directory.
func writeLargeLog(tb testing.TB, topics, partitionsPerTopic int) string {
	tb.Helper()
	const metadataVersionLevel = 25

	// The versions in which records are encoded.
	const (
		firstVersion           = 0
		versionWithDirectories = 1
	)

	w := &logWriter{}
	w.add(&metadata.FeatureLevelRecord{Name: "metadata.version", FeatureLevel: metadataVersionLevel}, firstVersion)
	for topic := range topics {
		w.add(&metadata.TopicRecord{Name: "topic-" + strconv.Itoa(topic), TopicId: numberedID(topic)}, firstVersion)
		for partitionID := range partitionsPerTopic {
			w.add(spreadPartition(topic, partitionID), versionWithDirectories)
		}
	}
	w.flush()

	dir := filepath.Join(tb.TempDir(), metalog.PartitionDir)
	if err := os.MkdirAll(dir, 0o755); err != nil {
		tb.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, metalog.SegmentName(0)), w.segment, 0o600); err != nil {
		tb.Fatal(err)
	}
	return dir
}

// BenchmarkMillionPartitions measures loading a million partitions. The goal is at most 4
// seconds and 1.5 GiB.
func BenchmarkMillionPartitions(b *testing.B) {
	const (
		topics             = 1000
		partitionsPerTopic = 1000
		mib                = 1 << 20
	)
	dir := writeLargeLog(b, topics, partitionsPerTopic)
	log, err := metalog.OpenLog(os.DirFS(dir), ".", dir)
	if err != nil {
		b.Fatal(err)
	}

	var img *image.Image
	for b.Loop() {
		img, err = image.Load(log, image.End)
		if err != nil {
			b.Fatal(err)
		}
	}
	const want = topics * partitionsPerTopic
	if got := img.Topics.Partitions(); got != want {
		b.Fatalf("got %d partitions, want %d", got, want)
	}

	// Measure the memory while the image is still reachable.
	runtime.GC()
	var stats runtime.MemStats
	runtime.ReadMemStats(&stats)
	b.ReportMetric(float64(stats.HeapAlloc)/mib, "MiB-live")
	b.ReportMetric(float64(stats.Sys)/mib, "MiB-system")
	runtime.KeepAlive(img)
}
