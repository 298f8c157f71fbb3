package dump

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"slices"
	"time"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// Follow prints the selected files of log like [Run], and then prints the records that a
// node appends, including those in new segments. It polls at the given interval until ctx
// is done or the limit is reached. Each file is closed once it has been printed, because
// the node may delete it.
func Follow(ctx context.Context, log *metalog.Log, opts Options, interval time.Duration, sink Sink) error {
	d := &dumper{opts: opts, Sink: sink}
	for _, name := range Files(log, &opts.Filter) {
		isActive := len(log.Segments) > 0 && name == log.Segments[len(log.Segments)-1]
		if isActive {
			break
		}

		f, err := log.Open(name)
		_, isUserFacing := errors.AsType[*fault.Error](err)
		if errors.Is(err, fs.ErrNotExist) && !isUserFacing {
			continue // the node has deleted the file; the next segment reports the gap
		}
		if err != nil {
			return err
		}
		if err := errors.Join(d.printFile(f), f.Close()); err != nil {
			return err
		}
	}

	var err error
	for log != nil && !d.reachedLimit() {
		log, err = d.followSegment(ctx, log, interval)
	}
	return cmp.Or(err, d.flushNoOps())
}

// followSegment prints the last segment of log until the node starts a new one, and returns
// a listing that ends with the new segment. The listing is nil if ctx is done, the limit is
// reached, or there is an error.
func (d *dumper) followSegment(ctx context.Context, log *metalog.Log, interval time.Duration) (*metalog.Log, error) {
	if len(log.Segments) == 0 { // the node has not created its log yet
		if !sleep(ctx, interval) {
			return nil, nil
		}
		return listThroughNextSegment(log, -1)
	}

	active := log.Segments[len(log.Segments)-1]
	f, err := log.Open(active)
	if errors.Is(err, fs.ErrNotExist) { // a fast node has already deleted the segment
		return listThroughNextSegment(log, active.Offset)
	}
	if err != nil {
		return nil, err
	}
	defer f.Close()
	f.Active = true

	start, err := d.startFile(f)
	if err != nil {
		return nil, err
	}
	// The range starts out empty. Each call of More extends it to the end of the file.
	chunks := f.ChunksBetween(start, start, chunkSize)
	chunks.Follow = true

	const backlogPass = 1 // the first pass after More has found the end
	for pass := 0; ; pass++ {
		if err := metalog.Work(d.preparePrinters(), chunks.Next); err != nil {
			return nil, err
		}
		// Show where the existing records end, but hold back later no-op records until another
		// record ends their run. An idle controller writes two every second.
		if pass == backlogPass {
			if err := d.flushNoOps(); err != nil {
				return nil, err
			}
		}
		if err := d.Flush(); err != nil || d.reachedLimit() {
			return nil, err
		}

		// Look for a new segment before looking for new records. Nothing is appended to a
		// segment that has a successor, so no record can be missed in this order.
		next, err := listThroughNextSegment(log, active.Offset)
		if err != nil {
			return nil, err
		}
		hasMore, err := chunks.More()
		if err != nil {
			return nil, err
		}
		if hasMore {
			continue
		}

		hasSuccessor := len(next.Segments) > 0 && next.Segments[len(next.Segments)-1].Offset > active.Offset
		if hasSuccessor {
			d.finishFile(f, chunks)
			return next, nil
		}
		if !sleep(ctx, interval) {
			return nil, nil
		}
	}
}

// listThroughNextSegment lists log again, up to the first segment that starts after offset.
func listThroughNextSegment(log *metalog.Log, offset int64) (*metalog.Log, error) {
	log, err := log.Reopen()
	if err != nil {
		return nil, err
	}
	if i := slices.IndexFunc(log.Segments, func(n metalog.Name) bool { return n.Offset > offset }); i >= 0 {
		log.Segments = log.Segments[:i+1]
	}
	return log, nil
}

// sleep waits for interval. It returns false if ctx is done first.
func sleep(ctx context.Context, interval time.Duration) bool {
	select {
	case <-ctx.Done():
		return false
	case <-time.After(interval):
		return true
	}
}
