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

	frames []frame
	data   []byte // the batches, one after the other
}

// spare has the chunks that were worked on, whose memory is used again.
var spare = sync.Pool{New: func() any { return new(Chunk) }}

// Entries calls do for every batch and every damage, in order, until it returns false. The batches' CRCs are checked here, so
// that several chunks can be worked on at once.
func (c *Chunk) Entries(do func(e *Entry) bool) error {
	var e Entry
	for i := range c.frames {
		fr := &c.frames[i]
		if err := e.complete(c.File, fr, c.data[fr.at:]); err != nil || !do(&e) {
			return err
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
	// Until makes the reader end before the batch at a position. It knows what comes there, so that it finds what is wrong up to it.
	Until int64
	// Follow makes the reader stop before what is being written at the end of an active segment, so that it can go on later with More.
	Follow bool

	scan *scanner
	seen int64 // the size of the file when More last looked
}

// ChunksBetween returns a reader of the chunks of about size bytes between two positions at which batches begin.
func (f *File) ChunksBetween(pos, end, size int64) *ChunkReader {
	r := &ChunkReader{Until: End, scan: f.scan(pos, size)}
	r.scan.end = end
	return r
}

// Next returns the next chunk, or nil at the end. [Work] uses its memory again once the chunk was worked on.
func (r *ChunkReader) Next() (*Chunk, error) {
	s, c := r.scan, spare.Get().(*Chunk)
	*c = Chunk{File: s.file, frames: c.frames[:0], data: slices.Grow(c.data[:0], int(s.size))}
	var fr frame
	for begin := s.pos; s.pos-begin < s.size; {
		if !s.advance(&fr) || fr.batch && fr.pos >= r.Until {
			s.end = s.pos
			break
		}
		if r.Follow && fr.damage != nil && fr.damage.Tail {
			s.pos, s.end = fr.pos, fr.pos
			break
		}
		if fr.batch {
			fr.at = len(c.data)
			c.data = s.appendTo(c.data, fr.pos, fr.size)
		}
		c.frames = append(c.frames, fr)
	}
	if len(c.frames) == 0 || s.err != nil {
		spare.Put(c)
		return nil, s.err
	}
	return c, nil
}

// More looks whether the file has become longer, so that Next may return more. When it has become shorter, because the node
// removed what a new leader does not have, reading goes on from its new end.
func (r *ChunkReader) More() (bool, error) {
	size, err := r.scan.file.Size()
	if err != nil {
		return false, err
	}
	s := r.scan
	if size < s.pos {
		s.pos, s.seq = size, sequence{}
	}
	// What was read up to the old end may have been half of a write.
	s.buf, s.at = s.buf[:0], 0
	more := size > s.pos && size != r.seen // a batch may stay unfinished
	s.end, r.seen = size, size
	return more, nil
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
					spare.Put(c)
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
