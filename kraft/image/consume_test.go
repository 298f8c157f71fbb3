package image_test

import (
	"fmt"
	"math/rand/v2"
	"os"
	"runtime"
	"slices"
	"testing"

	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/testkit/simulate"
)

// recordingBuilder is a builder that keeps the messages of its problems.
type recordingBuilder struct {
	*image.Builder
	problems []string
}

func newRecordingBuilder() *recordingBuilder {
	b := &recordingBuilder{}
	b.Builder = image.NewBuilder(image.Options{
		OnProblem: func(p image.Problem) { b.problems = append(b.problems, p.Message) },
	})
	return b
}

// applyAll applies the valid records of log that consume does not take, and returns their number.
func (b *recordingBuilder) applyAll(log *metalog.Log, consume metalog.Consumer) int {
	count := 0
	span := metalog.Span{To: metalog.End, AsKafka: true, Consume: consume}
	for r, err := range log.Records(span, metalog.AllNoOps()) {
		if err == nil {
			b.Apply(r)
			count++
		}
	}
	return count
}

// checkSameResult finishes both builders, and stops the test unless they have the same image
// and the same problems in any order.
func checkSameResult(t *testing.T, label string, got, want *recordingBuilder) {
	t.Helper()
	got.Finish()
	want.Finish()

	slices.Sort(got.problems)
	slices.Sort(want.problems)
	if !slices.Equal(got.problems, want.problems) {
		t.Fatalf("%s: problems = %q, want %q", label, got.problems, want.problems)
	}
	checkSameState(t, label, got.Image(), want.Image())
	if t.Failed() {
		t.FailNow() // one seed is enough to reproduce a failure
	}
}

func TestConsumeEqualsApplyOnDamagedLogs(t *testing.T) {
	for seed := range uint64(1000) {
		node, _ := randomLog(rand.New(rand.NewPCG(seed, 2)))
		log := node.Log(t)

		want := newRecordingBuilder()
		want.applyAll(log, nil)
		got := newRecordingBuilder()
		got.applyAll(log, got.Consume)
		checkSameResult(t, fmt.Sprint("seed ", seed), got, want)
	}
}

// TestConsumeEqualsApplyOnRandomRecords encodes records at their highest versions, which have
// the directories and the eligible leader replicas. It also reads the image between records.
func TestConsumeEqualsApplyOnRandomRecords(t *testing.T) {
	for seed := range uint64(1000) {
		r := rand.New(rand.NewPCG(seed, 3))
		want := newRecordingBuilder()
		got := newRecordingBuilder()

		inTransaction := false
		for offset := range int64(100) {
			rec := randomRecord(r, inTransaction)
			inTransaction = isInTransactionAfter(rec, inTransaction)
			recordType, _ := metadata.TypeOf(rec.APIKey())
			version := recordType.Highest()

			record := &metalog.Record{Offset: offset, Record: rec, Version: version}
			want.Apply(record)
			if !got.Consume(&metalog.Record{Offset: offset}, metadata.AppendFramed(nil, rec, version)) {
				got.Apply(record)
			}

			if oneIn(r, 20) {
				checkSameState(t, fmt.Sprintf("seed %d, offset %d", seed, offset), got.Image(), want.Image())
			}
		}
		checkSameResult(t, fmt.Sprint("seed ", seed), got, want)
	}
}

// TestConsumeTakesMostRecordsOfABusyCluster uses a log that is long enough to fill groups of
// pending changes.
func TestConsumeTakesMostRecordsOfABusyCluster(t *testing.T) {
	dir := t.TempDir()
	opts := simulate.Options{Size: 1 << 20, SegmentSize: 1 << 30, Seed: 1, Partitions: 2000}
	if err := simulate.Write(dir, opts); err != nil {
		t.Fatal(err)
	}
	log, err := metalog.OpenLog(os.DirFS(dir), metalog.PartitionDir, dir)
	if err != nil {
		t.Fatal(err)
	}

	want := newRecordingBuilder()
	total := want.applyAll(log, nil)
	got := newRecordingBuilder()
	remaining := got.applyAll(log, got.Consume)

	checkSameResult(t, "generated log", got, want)
	if remaining > total/3 {
		t.Errorf("Consume left %d of %d records, want at most a third", remaining, total)
	}
}

func TestConsumeLeavesUndecodableRecords(t *testing.T) {
	const recordVersion = 0
	topic := metadata.UUID{0: 9}
	b := image.NewBuilder(image.Options{})
	b.Apply(&metalog.Record{Record: &metadata.TopicRecord{Name: "t", TopicId: topic}})

	change := metadata.NewPartitionChangeRecord()
	change.TopicId = topic
	for _, record := range []metadata.Record{partitionRecord(topic, 0, 1), change} {
		value := metadata.AppendFramed(nil, record, recordVersion)
		if b.Consume(&metalog.Record{}, value[:len(value)-1]) {
			t.Errorf("Consume(truncated %T) = true, want false", record)
		}
		if !b.Consume(&metalog.Record{}, value) {
			t.Errorf("Consume(valid %T) = false, want true", record)
		}
	}
}

// TestConsumeDoesNotAllocateForRepeatedChanges guards both the cache of changes and the limit on
// the number of pending changes.
func TestConsumeDoesNotAllocateForRepeatedChanges(t *testing.T) {
	const recordVersion = 0
	topic := metadata.UUID{0: 9}
	b := image.NewBuilder(image.Options{})
	b.Apply(&metalog.Record{Record: &metadata.TopicRecord{Name: "t", TopicId: topic}})
	b.Apply(&metalog.Record{Record: partitionRecord(topic, 0, 1)})

	change := metadata.NewPartitionChangeRecord()
	change.TopicId = topic
	change.PartitionId = 0
	change.Isr = []int32{1}
	value := metadata.AppendFramed(nil, change, recordVersion)

	record := &metalog.Record{}

	// AllocsPerRun also counts the runtime's own allocations, but rounds the average down.
	const runs = 10_000
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	allocations := testing.AllocsPerRun(runs, func() { b.Consume(record, value) })
	runtime.ReadMemStats(&after)
	if allocations > 0 {
		t.Errorf("a repeated change made %v allocations, want 0", allocations)
	}

	// A list that kept every change would grow rarely, but by at least a topic ID for each.
	if got, limit := after.TotalAlloc-before.TotalAlloc, uint64(runs*len(topic)); got >= limit {
		t.Errorf("%d repeated changes allocated %d bytes, want less than %d", runs, got, limit)
	}
}

// TestTransitionsMatchTheImage compares each transition with the states of the partition in a
// builder that applies one record at a time.
func TestTransitionsMatchTheImage(t *testing.T) {
	describe := func(offset int64, p image.Partition, exists bool) string {
		p.Directories = nil // most transitions omit them
		if !exists {
			p = image.Partition{}
		}
		return fmt.Sprintf("offset %d: %+v", offset, p)
	}

	total := 0
	for seed := range uint64(300) {
		var got, want []string
		observed := image.NewBuilder(image.Options{OnTransition: func(t *image.Transition) {
			if t.Topic == nil {
				got = append(got, fmt.Sprintf("offset %d: no effect", t.Record.Offset))
				return
			}
			got = append(got, describe(t.Record.Offset, t.Before, !t.IsNew), describe(t.Record.Offset, t.After, true))
		}})
		reference := image.NewBuilder(image.Options{})

		r := rand.New(rand.NewPCG(seed, 4))
		inTransaction := false
		for offset := range int64(100) {
			rec := randomRecord(r, inTransaction)
			inTransaction = isInTransactionAfter(rec, inTransaction)
			recordType, _ := metadata.TypeOf(rec.APIKey())
			record := &metalog.Record{Offset: offset, Record: rec, Version: recordType.Highest()}
			value := metadata.AppendFramed(nil, rec, record.Version)

			topicID, number, _ := metadata.PartitionOf(value)
			before, existed := reference.Image().Topics.ByID(topicID).Partition(number)
			reference.Apply(record)
			after, exists := reference.Image().Topics.ByID(topicID).Partition(number)

			if !observed.ConsumeObserved(&metalog.Record{Offset: offset}, value) {
				observed.Apply(record)
			} else if exists {
				want = append(want, describe(offset, before, existed), describe(offset, after, exists))
			} else {
				want = append(want, fmt.Sprintf("offset %d: no effect", offset))
			}
		}

		observed.Finish()
		if !slices.Equal(got, want) {
			t.Fatalf("seed %d: got states\n%q\nwant\n%q", seed, got, want)
		}
		total += len(got)
	}
	if total == 0 {
		t.Error("the random records caused no transition")
	}
}
