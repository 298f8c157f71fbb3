package metalog

import (
	"cmp"
	"errors"
	"slices"
	"sync"
)

// Chunk is a run of batches and damage that lie together in a file.
type Chunk struct {
	File *File // where they lie

	at     int64
	buf    []byte
	frames []frame
	pool   *sync.Pool
}

// Entries calls do for every batch and every damage, in order, until it returns false. The batches' CRCs are checked here, so
// that several chunks can be worked on at once.
func (c *Chunk) Entries(do func(e *Entry) bool) error {
	var e Entry
	for i := range c.frames {
		fr := &c.frames[i]
		var data []byte
		if fr.batch {
			data = c.buf[fr.pos-c.at:]
		}
		if err := e.complete(c.File, fr, data); err != nil {
			return err
		}
		if !do(&e) {
			return nil
		}
	}
	return nil
}

// Backward is Entries in the opposite order.
func (c *Chunk) Backward(do func(e *Entry) bool) error {
	slices.Reverse(c.frames)
	return c.Entries(do)
}

// ChunkReader cuts a file into chunks.
type ChunkReader struct {
	file   *File
	scan   *scanner
	pool   *sync.Pool
	follow bool
}

// Chunks returns a reader of the file's chunks of about size bytes, from position pos on, where a batch must begin.
func (f *File) Chunks(pos, size int64) (*ChunkReader, error) {
	end, err := f.Size()
	if err != nil {
		return nil, err
	}
	return f.ChunksBetween(pos, end, size), nil
}

// ChunksBetween returns a reader of the chunks between two positions at which batches begin.
func (f *File) ChunksBetween(pos, end, size int64) *ChunkReader {
	r := &ChunkReader{file: f, scan: newScanner(f, pos, end)}
	r.pool = &sync.Pool{New: func() any { return new(Chunk) }}
	r.scan.size = size
	return r
}

// Next returns the next chunk, or nil at the end. [Work] uses its memory again once the chunk was worked on.
func (r *ChunkReader) Next() (*Chunk, error) {
	c := r.pool.Get().(*Chunk)
	c.File, c.frames, c.pool = r.file, c.frames[:0], r.pool
	spare := c.buf
	c.buf = nil
	s := r.scan
	s.fresh = func() []byte { b := spare; spare = nil; return b[:0] }
	for {
		if len(s.queue) == 0 {
			c.frames = s.plain(c.frames)
			s.held = s.held || len(c.frames) > 0
		}
		fr, ok, err := s.advance()
		if err != nil {
			return nil, err
		}
		if ok && fr.batch && s.until > 0 && fr.pos >= s.until {
			s.back(fr)
			ok = false
		}
		if ok && fr.batch && s.old == nil {
			if _, err := s.view(fr.pos, fr.size); err != nil {
				return nil, err
			}
		}
		if s.old != nil {
			// The scanner moved on to other memory: what the chunk has is complete, and the frame begins the next one.
			if ok {
				s.back(fr)
			}
			c.buf, c.at, s.old = s.old, s.oldAt, nil
			break
		}
		if ok && r.follow && fr.damage != nil && fr.damage.Tail {
			s.pos, ok = fr.pos, false
		}
		if !ok {
			c.buf, c.at = s.buf, s.at
			s.buf, s.held = nil, false
			break
		}
		c.frames = append(c.frames, fr)
		s.held = s.held || fr.batch
	}
	if len(c.frames) == 0 {
		return nil, nil
	}
	return c, nil
}

// Until makes the reader end before the batch at a position. It knows what comes there, so that it finds what is wrong up to it.
func (r *ChunkReader) Until(pos int64) { r.scan.until = pos }

// Follow makes the reader stop before what is being written at the end of an active segment, so that it can go on later with
// More.
func (r *ChunkReader) Follow() { r.follow = true }

// More looks whether the file has become longer, so that Next may return more. When it has become shorter, because the node
// removed what a new leader does not have, reading goes on from its new end.
func (r *ChunkReader) More() (bool, error) {
	size, err := r.file.Size()
	if err != nil {
		return false, err
	}
	s := r.scan
	if size < s.pos {
		s.pos, s.seq = size, sequence{}
	}
	// What was read up to the old end may have been half of a write.
	s.buf, s.at = s.buf[:0], 0
	s.end = size
	return size > s.pos, nil
}

// NextOffset returns the offset after the last batch that was read; false before the first.
func (r *ChunkReader) NextOffset() (int64, bool) { return r.scan.seq.next, r.scan.seq.started }

// Worker works on chunks, one at a time.
type Worker interface {
	// Work is called on the worker's own goroutine, while other workers do theirs.
	Work(c *Chunk) error
	// Deliver hands on what Work made. Calls come one at a time, over all workers, in the order of the chunks; false ends
	// the work early.
	Deliver() (more bool, err error)
}

// Work runs the workers over all chunks that next returns, until it returns nil, each on a goroutine of its own. Calls of next
// come one at a time. The first error ends the work, once what was read before it is delivered.
func Work[W Worker](workers []W, next func() (*Chunk, error)) error {
	var mu sync.Mutex // guards next, ended and last
	var ended error
	// Each chunk has a channel, which says after its delivery whether the work goes on.
	last := make(chan error, 1)
	last <- nil
	take := func() (c *Chunk, before, own chan error, err error) {
		mu.Lock()
		defer mu.Unlock()
		if ended == nil {
			if c, ended = next(); c == nil {
				ended = cmp.Or(ended, errDone)
			}
		}
		before, last = last, make(chan error, 1)
		return c, before, last, ended
	}
	var wg sync.WaitGroup
	for _, w := range workers {
		wg.Go(func() {
			for more := true; more; {
				c, before, own, err := take()
				if err == nil {
					err = w.Work(c)
					c.pool.Put(c)
				}
				if err = cmp.Or(<-before, err); err != nil {
					more = false
				} else if more, err = w.Deliver(); !more {
					err = cmp.Or(err, errDone)
				}
				own <- err
			}
		})
	}
	wg.Wait()
	if err := <-last; !errors.Is(err, errDone) {
		return err
	}
	return nil
}

// errDone ends the work when nothing is wrong.
var errDone = errors.New("done")
