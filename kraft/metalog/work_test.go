package metalog_test

import (
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// deliveryRecorder collects the deliveries of all workers of a test.
type deliveryRecorder struct {
	limit  int   // if positive, stop after this many deliveries
	failAt int64 // if positive, fail for chunks at or after this byte position

	active     atomic.Int32 // number of running deliveries
	overlapped atomic.Bool  // two deliveries ran at the same time
	positions  []int64      // byte position of each delivered chunk
}

// positionWorker is a Worker that delivers the byte position of each chunk.
type positionWorker struct {
	recorder *deliveryRecorder
	position int64 // position of the current chunk
}

// errTest is the error that the tests inject.
var errTest = errors.New("test")

func (w *positionWorker) Work(c *metalog.Chunk) error {
	err := c.Entries(func(first *metalog.Entry) bool {
		w.position = first.Batch.Position
		return false
	})
	if err != nil {
		return err
	}

	// Sleep for different times, so that the workers finish out of order.
	const (
		delaySteps = 7
		delayStep  = 100 * time.Microsecond
	)
	time.Sleep(time.Duration(w.position%delaySteps) * delayStep)

	if failAt := w.recorder.failAt; failAt > 0 && w.position >= failAt {
		return errTest
	}
	return nil
}

func (w *positionWorker) Deliver() (bool, error) {
	r := w.recorder
	running := r.active.Add(1)
	defer r.active.Add(-1)
	if running != 1 {
		r.overlapped.Store(true)
	}

	r.positions = append(r.positions, w.position)
	reachedLimit := r.limit > 0 && len(r.positions) >= r.limit
	return !reachedLimit, nil
}

// run processes the chunks from next with workerCount workers and returns the error of
// [metalog.Work]. It fails the test unless the chunks are delivered one at a time and in
// file order.
func (r *deliveryRecorder) run(t *testing.T, workerCount int, next func() (*metalog.Chunk, error)) error {
	t.Helper()
	workers := make([]*positionWorker, workerCount)
	for i := range workers {
		workers[i] = &positionWorker{recorder: r}
	}

	// In the bubble, the workers sleep on a fake clock.
	var err error
	synctest.Test(t, func(*testing.T) { err = metalog.Work(workers, next) })
	if r.overlapped.Load() {
		t.Fatal("two deliveries ran at the same time, want one at a time")
	}
	for i := 1; i < len(r.positions); i++ {
		if r.positions[i] <= r.positions[i-1] {
			t.Fatalf("got the chunk at byte %d after the chunk at byte %d, want file order",
				r.positions[i], r.positions[i-1])
		}
	}
	return err
}

// minChunks is a lower bound for the number of chunks that newSmallChunks returns.
const minChunks = 50

// newSmallChunks returns a reader for a valid segment with a few batches per chunk.
func newSmallChunks(t *testing.T) *metalog.ChunkReader {
	t.Helper()
	const (
		batchCount   = 400
		batchRecords = 5
		chunkSize    = 500
	)
	return newChunkReader(t, openSegment(t, encodeBatches(batchCount, batchRecords)), chunkSize)
}

// defaultWorkers is enough workers for chunks to finish out of order.
const defaultWorkers = 5

func TestWorkDeliversAllChunks(t *testing.T) {
	var recorder deliveryRecorder
	if err := recorder.run(t, defaultWorkers, newSmallChunks(t).Next); err != nil {
		t.Fatalf("Work: %v", err)
	}
	if got := len(recorder.positions); got < minChunks {
		t.Errorf("Work delivered %d chunks, want at least %d", got, minChunks)
	}
}

func TestWorkStopsOnRequest(t *testing.T) {
	recorder := deliveryRecorder{limit: 3}
	if err := recorder.run(t, defaultWorkers, newSmallChunks(t).Next); err != nil {
		t.Fatalf("Work: %v", err)
	}
	if got := len(recorder.positions); got != recorder.limit {
		t.Errorf("Work delivered %d chunks, want %d", got, recorder.limit)
	}
}

func TestWorkReturnsWorkerError(t *testing.T) {
	recorder := deliveryRecorder{failAt: 5000}
	if err := recorder.run(t, defaultWorkers, newSmallChunks(t).Next); !errors.Is(err, errTest) {
		t.Errorf("Work: error = %v, want %v", err, errTest)
	}
	if len(recorder.positions) == 0 {
		t.Errorf("Work delivered no chunks, want those before byte %d", recorder.failAt)
	}
}

// TestWorkReadFailure verifies that the chunks before a read error are delivered.
func TestWorkReadFailure(t *testing.T) {
	const (
		workerCount    = 2
		readableChunks = 4
	)
	chunks := newSmallChunks(t)
	reads := 0
	failingNext := func() (*metalog.Chunk, error) {
		if reads == readableChunks {
			return nil, errTest
		}
		reads++
		return chunks.Next()
	}

	var recorder deliveryRecorder
	if err := recorder.run(t, workerCount, failingNext); !errors.Is(err, errTest) {
		t.Errorf("Work: error = %v, want %v", err, errTest)
	}
	if got := len(recorder.positions); got != readableChunks {
		t.Errorf("Work delivered %d chunks, want %d", got, readableChunks)
	}
}

// countingWorker is a Worker that counts its chunks.
type countingWorker struct{ chunks int }

func (w *countingWorker) Work(*metalog.Chunk) error {
	w.chunks++
	return nil
}

func (w *countingWorker) Deliver() (bool, error) { return true, nil }

func TestPrintGivesLargeChunksToFewWorkers(t *testing.T) {
	const large, small = 1 << 20, 1 << 16
	segment := encodeBatches(40_000, 40)
	if len(segment) < 2*defaultWorkers*large {
		t.Fatalf("the segment has %d bytes, want two large chunks for each worker", len(segment))
	}

	for chunkSize, wantsOthers := range map[int64]bool{large: false, small: true} {
		workers := make([]*countingWorker, defaultWorkers)
		for i := range workers {
			workers[i] = new(countingWorker)
		}
		chunks := newChunkReader(t, openSegment(t, segment), chunkSize)
		if err := metalog.Print(workers, chunks.Next); err != nil {
			t.Fatal(err)
		}

		// The scheduler decides how the eligible workers share the chunks. The last chunk can be small.
		others := 0
		for _, w := range workers[2:] {
			others += w.chunks
		}
		if usesOthers := others > 1; usesOthers != wantsOthers {
			t.Errorf("chunks of %d bytes: the workers after the second got %d chunks, want more than one: %t",
				chunkSize, others, wantsOthers)
		}
	}
}
