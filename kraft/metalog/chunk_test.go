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
	active *atomic.Int32 // number of running deliveries, shared by all workers
	out    *[]int64      // delivered positions, shared by all workers
	limit  int           // if positive, stop after this many deliveries
	fail   int64         // if positive, fail at this position
	at     int64         // position of the current chunk
}

var errTest = errors.New("test")

func (e *positionWorker) Work(c *metalog.Chunk) error {
	err := c.Entries(func(first *metalog.Entry) bool {
		e.at = first.Batch.Position
		return false
	})
	if err != nil {
		return err
	}

	// Make the workers finish out of order.
	time.Sleep(time.Duration(e.at%7) * 100 * time.Microsecond)
	if e.fail > 0 && e.at >= e.fail {
		return errTest
	}
	return nil
}

func (e *positionWorker) Deliver() (bool, error) {
	if e.active.Add(1) != 1 {
		panic("two deliveries at once")
	}

	*e.out = append(*e.out, e.at)
	e.active.Add(-1)
	return e.limit == 0 || len(*e.out) < e.limit, nil
}

// runWorkers runs five workers and verifies that they deliver in file order.
func runWorkers(t *testing.T, limit int, fail int64) ([]int64, error) {
	t.Helper()
	chunks := newChunkReader(t, openSegment(t, encodeBatches(400, 5)), 500)
	var out []int64
	var active atomic.Int32
	workers := make([]*positionWorker, 5)
	for i := range workers {
		workers[i] = &positionWorker{active: &active, out: &out, limit: limit, fail: fail}
	}

	err := metalog.Work(workers, chunks.Next)
	for i := 1; i < len(out); i++ {
		if out[i] <= out[i-1] {
			t.Fatalf("chunk at %d after the one at %d", out[i], out[i-1])
		}
	}
	return out, err
}

func TestWork(t *testing.T) {
	if out, err := runWorkers(t, 0, 0); err != nil || len(out) < 50 {
		t.Errorf("full run: got %d chunks, %v; want at least 50", len(out), err)
	}
	if out, err := runWorkers(t, 3, 0); err != nil || len(out) != 3 {
		t.Errorf("limit of 3: got %d chunks, %v; want 3", len(out), err)
	}
	if out, err := runWorkers(t, 0, 5000); !errors.Is(err, errTest) || len(out) == 0 {
		t.Errorf("failing worker: got %d chunks, %v; want some chunks and errTest", len(out), err)
	}
}

// TestWorkReadFailure verifies that the chunks before a read error are delivered.
func TestWorkReadFailure(t *testing.T) {
	chunks := newChunkReader(t, openSegment(t, encodeBatches(400, 5)), 500)
	var out []int64
	var active atomic.Int32
	n := 0
	workers := []*positionWorker{{active: &active, out: &out}, {active: &active, out: &out}}
	err := metalog.Work(workers, func() (*metalog.Chunk, error) {
		n++
		if n > 4 {
			return nil, errTest
		}
		return chunks.Next()
	})
	if !errors.Is(err, errTest) || len(out) != 4 {
		t.Errorf("got %d chunks, %v; want 4 chunks and errTest", len(out), err)
	}
}
