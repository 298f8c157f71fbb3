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
// node appends, including those in new segments. It polls at the given interval, or less
// often while the log is idle, until ctx is done or the limit is reached. Each file is closed
// once it has been printed, because the node may delete it.
func Follow(ctx context.Context, log *metalog.Log, opts Options, interval time.Duration, sink Sink) error {
	d := &dumper{opts: opts, Sink: sink}

	// New topics and ACLs must be learned before the records that refer to them, by one printer.
	if opts.Filter.NeedsLearning() {
		d.opts.Workers = 1
		d.opts.Filter.keepsLearning = true
	}

	if err := d.printInactiveFiles(log); err != nil {
		return err
	}

	var err error
	for log != nil && err == nil && !d.reachedLimit() {
		log, err = d.followSegment(ctx, log, interval)
	}
	return cmp.Or(err, d.flushNoOps()) // the pending records are printed even after an error
}

// printInactiveFiles prints the selected files of log that precede its last segment.
func (d *dumper) printInactiveFiles(log *metalog.Log) error {
	for _, name := range Files(log, &d.opts.Filter) {
		if active, ok := lastSegment(log); ok && name == active {
			break
		}

		f, err := log.Open(name)
		if isDeletedByNode(err) {
			continue // the gap is reported with the next segment
		}
		if err != nil {
			return err
		}
		printErr := d.printFile(f)
		if err := errors.Join(printErr, f.Close()); err != nil {
			return err
		}
	}
	return nil
}

// isDeletedByNode reports whether err means that a listed file no longer exists. A
// [fault.Error] does not count, because it carries a diagnosis that the user must see.
func isDeletedByNode(err error) bool {
	_, hasDiagnosis := errors.AsType[*fault.Error](err)
	return errors.Is(err, fs.ErrNotExist) && !hasDiagnosis
}

// followSegment prints the last segment of log until the node starts a new one. It returns
// a new listing of the log's files whose last segment is the one to follow next, or nil if
// ctx is done or the limit is reached.
func (d *dumper) followSegment(ctx context.Context, log *metalog.Log, interval time.Duration) (*metalog.Log, error) {
	active, ok := lastSegment(log)
	if !ok { // the node has not created its log yet
		if isCanceled := sleep(ctx, interval); isCanceled {
			return nil, nil
		}
		const beforeFirstOffset = -1
		return listThroughNextSegment(log, beforeFirstOffset)
	}

	f, err := log.Open(active)
	if errors.Is(err, fs.ErrNotExist) { // a fast node has already deleted the segment
		return listThroughNextSegment(log, active.Offset)
	}
	if err != nil {
		return nil, err
	}
	defer f.Close()
	f.Active = true
	return d.pollSegment(ctx, log, f, interval)
}

// pollSegment prints f, the open last segment of log, as it grows. Its results are those of
// followSegment.
func (d *dumper) pollSegment(
	ctx context.Context, log *metalog.Log, f *metalog.File, interval time.Duration,
) (*metalog.Log, error) {
	start, err := d.startFile(f)
	if err != nil {
		return nil, err
	}
	// The range starts out empty. Each call of More extends it to the end of the file.
	chunks := f.ChunksBetween(start, start, chunkSize)
	chunks.Follow = true

	// The first pass only flushes the heading, because the range is still empty. The second
	// pass prints the backlog, which is the records that the segment already contains.
	const backlogPass = 2
	idlePolls := 0
	for pass := 1; ; pass++ {
		if err := metalog.Print(d.preparePrinters(), chunks.Next); err != nil {
			return nil, err
		}

		// Show where the existing records end, but hold back later no-op records until another
		// record ends their run. An idle controller writes two every second.
		if pass == backlogPass {
			// New records cannot refer to a deleted topic, and the node may delete the older files.
			d.opts.TopicNames.dropFallback()
			if err := d.flushNoOps(); err != nil {
				return nil, err
			}
		}
		if err := d.Flush(); err != nil || d.reachedLimit() {
			return nil, err
		}

		// Look for a new segment before looking for new records. Nothing is appended to a
		// segment that has a successor, so no record can be missed in this order.
		listing, err := listThroughNextSegment(log, f.Name.Offset)
		if err != nil {
			return nil, err
		}
		hasMore, err := chunks.More()
		if err != nil {
			return nil, err
		}
		if hasMore {
			idlePolls = 0
			continue
		}

		if newest, ok := lastSegment(listing); ok && newest.Offset > f.Name.Offset {
			d.finishFile(f, chunks)
			return listing, nil
		}
		if isCanceled := sleep(ctx, pauseAfter(idlePolls, interval)); isCanceled {
			return nil, nil
		}
		idlePolls++
	}
}

// pauseAfter returns the pause that follows a number of consecutive polls without a new record. Each
// poll lists the directory, which adds up while a node is stopped for hours.
func pauseAfter(idlePolls int, interval time.Duration) time.Duration {
	const pollsPerStep, maxFactor = 10, 5
	return interval * time.Duration(min(1+idlePolls/pollsPerStep, maxFactor))
}

// lastSegment returns the last segment of log, or false if log has no segments.
func lastSegment(log *metalog.Log) (metalog.Name, bool) {
	if len(log.Segments) == 0 {
		return metalog.Name{}, false
	}
	return log.Segments[len(log.Segments)-1], true
}

// listThroughNextSegment lists log again, up to the first segment that starts after offset.
func listThroughNextSegment(log *metalog.Log, offset int64) (*metalog.Log, error) {
	listing, err := log.Reopen()
	if err != nil {
		return nil, err
	}
	next := slices.IndexFunc(listing.Segments, func(n metalog.Name) bool { return n.Offset > offset })
	if next >= 0 {
		listing.Segments = listing.Segments[:next+1]
	}
	return listing, nil
}

// sleep waits for interval, and reports whether ctx was done first.
func sleep(ctx context.Context, interval time.Duration) (isCanceled bool) {
	select {
	case <-ctx.Done():
		return true
	case <-time.After(interval):
		return false
	}
}
