package metalog

import (
	"errors"
	"sync"
)

// Worker processes one chunk at a time.
type Worker interface {
	// Work processes a chunk. It runs concurrently with the other workers. It must not
	// retain c or the bytes of its entries, not even for Deliver: the chunk's memory is
	// reused as soon as Work returns.
	Work(c *Chunk) error

	// Deliver emits the result of the last call to Work. Calls are serialized across all
	// workers in chunk order. Returning false or an error stops the processing.
	Deliver() (more bool, err error)
}

// Work distributes the chunks that next returns to the workers, which run
// concurrently, until next returns nil. Calls to next are serialized. The first error is
// returned after all earlier chunks have been delivered. There must be at least one worker.
func Work[W Worker](workers []W, next func() (*Chunk, error)) error {
	return distribute(workers, len(workers), next)
}

// A snapshot's batch can have 8 MiB, and its text is five times as large.
const (
	largeChunkSize   = 1 << 20
	maxLargePrinters = 2
)

// Print is like [Work] for workers that keep the text of a whole chunk until they deliver it. Only the
// first of them receive large chunks, so that the memory does not grow with the number of cores.
func Print[W Worker](workers []W, next func() (*Chunk, error)) error {
	return distribute(workers, maxLargePrinters, next)
}

// distribute implements [Work]. Only the first largeCount workers receive large chunks.
func distribute[W Worker](workers []W, largeCount int, next func() (*Chunk, error)) error {
	queue := &chunkQueue{
		next:         next,
		lastDone:     make(chan error, 1),
		idleForAny:   make(chan Worker, len(workers)),
		idleForSmall: make(chan Worker, len(workers)),
	}
	queue.lastDone <- nil // The first chunk has no predecessor to wait for.

	var wg sync.WaitGroup
	for i, worker := range workers {
		if i < largeCount {
			queue.idleForAny <- worker
		} else {
			queue.idleForSmall <- worker
		}
		wg.Go(queue.run)
	}
	wg.Wait()

	// Each task passes on the outcome of its predecessor, so the last one has the first error.
	err := <-queue.lastDone
	if errors.Is(err, errDone) {
		return nil
	}
	return err
}

// errDone stops the workers when no error has occurred.
var errDone = errors.New("done")

// chunkQueue hands out chunks and orders their delivery.
//
// Each chunk has a channel that receives one value once the chunk is finished: nil to
// continue, or the reason to stop. A worker waits for the channel of the previous chunk
// before it delivers its own.
type chunkQueue struct {
	mu       sync.Mutex // guards the other fields and serializes the calls to next
	next     func() (*Chunk, error)
	err      error      // why there are no more chunks
	lastDone chan error // channel of the most recent chunk

	// The workers that have no chunk, by the size of the chunks that they may receive.
	idleForAny, idleForSmall chan Worker
}

// task is a chunk and its place in the order of delivery. The channels are set even if there
// is no chunk.
type task struct {
	chunk        *Chunk
	previousDone <-chan error // outcome of the previous task
	done         chan<- error // outcome of this task

	worker Worker        // nil if there is no chunk
	idle   chan<- Worker // where worker returns afterwards
}

// take returns the next task. If there are no more chunks, it also returns errDone or the
// read error, which the caller must pass on through the task's channels.
func (q *chunkQueue) take() (task, error) {
	q.mu.Lock()
	defer q.mu.Unlock()

	var chunk *Chunk
	if q.err == nil {
		chunk, q.err = q.next()
		if chunk == nil && q.err == nil {
			q.err = errDone
		}
	}

	done := make(chan error, 1)
	t := task{chunk: chunk, previousDone: q.lastDone, done: done}
	q.lastDone = done
	if q.err == nil {
		// The lock makes the chunks get their workers in order, so no worker waits for a chunk that has none.
		t.worker, t.idle = q.waitForWorker(chunk)
	}
	return t, q.err
}

// waitForWorker takes a worker that may receive chunk, and returns it with the channel that it came from.
func (q *chunkQueue) waitForWorker(chunk *Chunk) (Worker, chan<- Worker) {
	if len(chunk.data) >= largeChunkSize {
		return <-q.idleForAny, q.idleForAny
	}
	select {
	case worker := <-q.idleForAny:
		return worker, q.idleForAny
	case worker := <-q.idleForSmall:
		return worker, q.idleForSmall
	}
}

// run processes and delivers chunks until the queue ends or any worker stops.
func (q *chunkQueue) run() {
	for {
		t, err := q.take()
		if err == nil {
			err = t.worker.Work(t.chunk)
			chunkPool.Put(t.chunk)
		}

		// Wait until the previous chunk has been delivered. Its error takes precedence.
		if previousErr := <-t.previousDone; previousErr != nil {
			err = previousErr
		}
		if err == nil {
			err = deliver(t.worker)
		}

		t.done <- err
		if t.worker != nil {
			t.idle <- t.worker
		}
		if err != nil {
			return
		}
	}
}

// deliver calls [Worker.Deliver]. It returns errDone if the worker wants no more chunks.
func deliver(worker Worker) error {
	more, err := worker.Deliver()
	if err == nil && !more {
		return errDone
	}
	return err
}
