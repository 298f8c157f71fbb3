package metalog_test

import (
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// positionWorker is a Worker that delivers the byte position of each chunk.
type positionWorker struct {
	active    *atomic.Int32 // number of running deliveries, shared by all workers
	delivered *[]int64      // delivered positions, shared by all workers
	limit     int           // if positive, stop after this many deliveries
	failAt    int64         // if positive, fail at this position
	position  int64         // position of the current chunk
}

var errTest = errors.New("test")

func (w *positionWorker) Work(c *metalog.Chunk) error {
	err := c.Entries(func(first *metalog.Entry) bool {
		w.position = first.Batch.Position
		return false
	})
	if err != nil {
		return err
	}

	// Make the workers finish delivered of order.
	time.Sleep(time.Duration(w.position%7) * 100 * time.Microsecond)
	if w.failAt > 0 && w.position >= w.failAt {
		return errTest
	}
	return nil
}

func (w *positionWorker) Deliver() (bool, error) {
	if w.active.Add(1) != 1 {
		panic("two deliveries at once")
	}

	*w.delivered = append(*w.delivered, w.position)
	w.active.Add(-1)
	return w.limit == 0 || len(*w.delivered) < w.limit, nil
}

// runWorkers runs five workers and returns the delivered positions, after verifying that
// they are in file order. See positionWorker for limit and failAt.
func runWorkers(t *testing.T, limit int, failAt int64) ([]int64, error) {
	t.Helper()
	chunks := newChunkReader(t, openSegment(t, encodeBatches(400, 5)), 500)
	var delivered []int64
	var active atomic.Int32
	workers := make([]*positionWorker, 5)
	for i := range workers {
		workers[i] = &positionWorker{active: &active, delivered: &delivered, limit: limit, failAt: failAt}
	}

	err := metalog.Work(workers, chunks.Next)
	for i := 1; i < len(delivered); i++ {
		if delivered[i] <= delivered[i-1] {
			t.Fatalf("got the chunk at byte %d after the chunk at byte %d, want file order",
				delivered[i], delivered[i-1])
		}
	}
	return delivered, err
}

func TestWorkDeliversAllChunks(t *testing.T) {
	delivered, err := runWorkers(t, 0, 0)
	if err != nil || len(delivered) < 50 {
		t.Errorf("got %d chunks, %v; want at least 50", len(delivered), err)
	}
}

func TestWorkStopsOnRequest(t *testing.T) {
	const limit = 3
	delivered, err := runWorkers(t, limit, 0)
	if err != nil || len(delivered) != limit {
		t.Errorf("got %d chunks, %v; want %d", len(delivered), err, limit)
	}
}

func TestWorkReturnsWorkerError(t *testing.T) {
	const failAt = 5000
	delivered, err := runWorkers(t, 0, failAt)
	if !errors.Is(err, errTest) || len(delivered) == 0 {
		t.Errorf("got %d chunks, %v; want the chunks before byte %d and %v", len(delivered), err, failAt, errTest)
	}
}

// TestWorkReadFailure verifies that the chunks before a read error are delivered.
func TestWorkReadFailure(t *testing.T) {
	chunks := newChunkReader(t, openSegment(t, encodeBatches(400, 5)), 500)
	var delivered []int64
	var active atomic.Int32
	n := 0
	workers := []*positionWorker{{active: &active, delivered: &delivered}, {active: &active, delivered: &delivered}}
	err := metalog.Work(workers, func() (*metalog.Chunk, error) {
		n++
		if n > 4 {
			return nil, errTest
		}
		return chunks.Next()
	})
	if !errors.Is(err, errTest) || len(delivered) != 4 {
		t.Errorf("got %d chunks, %v; want 4 chunks and errTest", len(delivered), err)
	}
}
