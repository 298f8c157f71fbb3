package metalog

// This file reads a file in chunks that several goroutines process in parallel.

import (
	"errors"
	"slices"
	"sync"
)

// Chunk is a run of consecutive batches and damaged regions of a file.
type Chunk struct {
	File *File

	frames []frame
	data   []byte // the concatenated batches
}

// chunkPool holds processed chunks, whose memory is reused.
var chunkPool = sync.Pool{New: func() any { return new(Chunk) }}

// Entries calls visit for each entry in order until visit returns false. CRCs are verified
// here and not by the reader, so that the work is spread over the goroutines.
func (c *Chunk) Entries(visit func(e *Entry) bool) error {
	var entry Entry
	for i := range c.frames {
		fr := &c.frames[i]
		if err := entry.load(c.File, fr, c.data[fr.chunkPos:]); err != nil {
			return err
		}
		if !visit(&entry) {
			break
		}
	}
	return nil
}

// Backward reverses the order of the chunk's entries and then calls [Chunk.Entries].
func (c *Chunk) Backward(visit func(e *Entry) bool) error {
	slices.Reverse(c.frames)
	return c.Entries(visit)
}

// ChunkReader splits a file into chunks.
type ChunkReader struct {
	// Until stops the reader before the first batch at or after this byte position. The
	// reader still examines that batch, to detect damage that precedes it.
	Until int64
	// Follow stops the reader before an unfinished write at the end of an active segment,
	// so that it can continue there after a call to [ChunkReader.More].
	Follow bool

	scanner  *scanner
	lastSize int64 // file size at the last call to More
}

// ChunksBetween returns a reader for the byte range [pos, end), whose bounds must be batch
// boundaries. Each chunk covers about chunkSize bytes.
func (f *File) ChunksBetween(pos, end, chunkSize int64) *ChunkReader {
	s := f.newScanner(pos, chunkSize)
	s.end = end
	return &ChunkReader{Until: End, scanner: s}
}

// Next returns the next chunk, or nil at the end. [Work] reuses the memory of a chunk after
// it has been processed.
func (r *ChunkReader) Next() (*Chunk, error) {
	s := r.scanner
	c := chunkPool.Get().(*Chunk)
	*c = Chunk{File: s.file, frames: c.frames[:0], data: slices.Grow(c.data[:0], int(s.readSize))}

	var fr frame
	for start := s.pos; s.pos-start < s.readSize; {
		if !s.advance(&fr) || fr.isBatch && fr.pos >= r.Until {
			s.end = s.pos
			break
		}
		if r.Follow && fr.damage != nil && fr.damage.Tail {
			s.pos = fr.pos
			s.end = fr.pos
			break
		}

		if fr.isBatch {
			fr.chunkPos = len(c.data)
			c.data = s.appendTo(c.data, fr.pos, fr.size)
		}
		c.frames = append(c.frames, fr)
	}

	if len(c.frames) == 0 || s.err != nil {
		chunkPool.Put(c)
		return nil, s.err
	}
	return c, nil
}

// More reports whether the file has grown, in which case Next may return more chunks. If
// the node has truncated the file to follow a new leader, reading resumes at the new end.
func (r *ChunkReader) More() (bool, error) {
	s := r.scanner
	size, err := s.file.Size()
	if err != nil {
		return false, err
	}
	if size < s.pos {
		s.pos = size
		s.seq = sequence{}
	}

	// The buffer may end with a partial write.
	s.buf = s.buf[:0]
	s.bufPos = 0

	// A batch can remain unfinished, so unread bytes alone do not indicate progress.
	hasGrown := size > s.pos && size != r.lastSize
	s.end = size
	r.lastSize = size
	return hasGrown, nil
}

// NextOffset returns the offset at which the next batch is expected, and reports whether
// that offset is known.
func (r *ChunkReader) NextOffset() (int64, bool) {
	return r.scanner.seq.nextOffset, r.scanner.seq.started
}

// Worker processes one chunk at a time.
type Worker interface {
	// Work processes a chunk. It runs concurrently with the other workers.
	Work(c *Chunk) error

	// Deliver emits the result of the last call to Work. Calls are serialized across all
	// workers in chunk order. Returning false stops the processing.
	Deliver() (more bool, err error)
}

// Work distributes the chunks that next returns to the workers, each of which runs on its
// own goroutine, until next returns nil. Calls to next are serialized. The first error is
// returned after all earlier chunks have been delivered.
func Work[W Worker](workers []W, next func() (*Chunk, error)) error {
	queue := &chunkQueue{next: next, lastDone: make(chan error, 1)}
	queue.lastDone <- nil // The first chunk has no predecessor to wait for.

	var wg sync.WaitGroup
	for _, worker := range workers {
		wg.Go(func() { queue.run(worker) })
	}
	wg.Wait()

	if err := <-queue.lastDone; !errors.Is(err, errDone) {
		return err
	}
	return nil
}

// errDone stops the workers when no error has occurred.
var errDone = errors.New("done")

// chunkQueue hands out chunks and orders their delivery.
//
// Each chunk has a channel that receives one value once the chunk is finished: nil to
// continue, or the reason to stop. A worker waits for the channel of the previous chunk
// before it delivers its own.
type chunkQueue struct {
	mu       sync.Mutex
	next     func() (*Chunk, error)
	err      error      // why there are no more chunks
	lastDone chan error // channel of the most recent chunk
}

// take returns the next chunk, the channel of its predecessor, and its own channel. The
// channels are valid even if there is an error.
func (q *chunkQueue) take() (c *Chunk, previousDone, done chan error, err error) {
	q.mu.Lock()
	defer q.mu.Unlock()

	if q.err == nil {
		c, q.err = q.next()
		if c == nil && q.err == nil {
			q.err = errDone
		}
	}

	previousDone = q.lastDone
	q.lastDone = make(chan error, 1)
	return c, previousDone, q.lastDone, q.err
}

// run processes and delivers chunks until the queue ends or any worker stops.
func (q *chunkQueue) run(worker Worker) {
	for {
		c, previousDone, done, err := q.take()
		if err == nil {
			err = worker.Work(c)
			chunkPool.Put(c)
		}

		// The error of an earlier chunk takes precedence.
		if previousErr := <-previousDone; previousErr != nil {
			err = previousErr
		}
		if err != nil {
			done <- err
			return
		}

		more, err := worker.Deliver()
		if !more && err == nil {
			err = errDone
		}
		done <- err
		if !more {
			return
		}
	}
}
