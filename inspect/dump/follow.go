package dump

import (
	"cmp"
	"context"
	"errors"
	"io"
	"io/fs"
	"slices"
	"time"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// Files returns the names of the files of a log that are printed for it: the bootstrap snapshot, the snapshots, the segments. With
// a filter by offset, time or epoch, which mean the log, there are only the segments that can have what is selected.
func Files(log *metalog.Log, filter *Filter) []metalog.Name {
	var names []metalog.Name
	if filter.Range == nil && filter.Epoch == nil {
		if log.Bootstrap.Kind == metalog.Bootstrap {
			names = append(names, log.Bootstrap)
		}
		return append(append(names, log.Snapshots...), log.Segments...)
	}
	for i, n := range log.Segments {
		if r := filter.Range; r != nil {
			last := i == len(log.Segments)-1
			if n.Offset > r.To || !last && log.Segments[i+1].Offset <= r.From {
				continue
			}
		}
		names = append(names, n)
	}
	return names
}

// Follow prints the files of a log that can have what is selected, as Run does, and then what a node appends to it, also to segments that
// come after the last, until ctx is done. It looks for more every so often. No file that was printed is kept open: a node may remove it.
func Follow(ctx context.Context, log *metalog.Log, opts Options, every time.Duration, sink Sink) error {
	r := &run{opts: opts, Sink: sink}
	for _, n := range Files(log, &opts.Filter) {
		if len(log.Segments) > 0 && n == log.Segments[len(log.Segments)-1] {
			break
		}
		f, err := log.Open(n)
		if _, explained := errors.AsType[*fault.Error](err); !explained && errors.Is(err, fs.ErrNotExist) {
			continue // the next one reports what is missing
		}
		if err == nil {
			err = errors.Join(r.file(f), f.Close())
		}
		if err != nil {
			return err
		}
	}
	var err error
	for log != nil && !r.done() {
		log, err = r.follow(ctx, log, every)
	}
	return cmp.Or(err, r.flushNoOps())
}

// Sink is where output goes.
type Sink struct {
	Out     io.Writer             // gets what is printed
	Flush   func() error          // called whenever all there is so far is printed
	Damaged func(*metalog.Damage) // gets all damage, in order
}

// follow prints the active segment until there is another one, and returns the log as it is then; nil when it is over, and with an error.
func (r *run) follow(ctx context.Context, log *metalog.Log, every time.Duration) (*metalog.Log, error) {
	if len(log.Segments) == 0 { // the node has not begun its log
		if !pause(ctx, every) {
			return nil, nil
		}
		return after(log, -1)
	}
	active := log.Segments[len(log.Segments)-1]
	f, err := log.Open(active)
	if errors.Is(err, fs.ErrNotExist) { // a node that goes on quickly has removed it
		return after(log, active.Offset)
	}
	if err != nil {
		return nil, err
	}
	defer f.Close()
	f.Active = true
	pos, err := r.begin(f)
	if err != nil {
		return nil, err
	}
	chunks := f.ChunksBetween(pos, pos, chunkSize) // More finds the end
	chunks.Follow = true
	for pass := 0; ; pass++ {
		if err := metalog.Work(r.printers(), chunks.Next); err != nil {
			return nil, err
		}
		// Show where the existing records end, but hold back later no-op records until another
		// record ends their run. An idle controller writes two every second.
		if hasReadBacklog := pass == 1; hasReadBacklog { // the first pass ends before More has found the end
			if err := r.flushNoOps(); err != nil {
				return nil, err
			}
		}
		if err := r.Flush(); err != nil || r.done() {
			return nil, err
		}
		next, err := after(log, active.Offset)
		if err != nil {
			return nil, err
		}
		// Look for more after looking for a new segment: nothing is appended to a segment that has a successor.
		switch more, err := chunks.More(); {
		case err != nil:
			return nil, err
		case more:
		case len(next.Segments) > 0 && next.Segments[len(next.Segments)-1].Offset > active.Offset:
			r.ended(f, chunks)
			return next, nil
		case !pause(ctx, every):
			return nil, nil
		}
	}
}

// after lists the log again, up to the first segment behind offset, which is the next one to be followed.
func after(log *metalog.Log, offset int64) (*metalog.Log, error) {
	log, err := log.Again()
	if err != nil {
		return nil, err
	}
	if i := slices.IndexFunc(log.Segments, func(n metalog.Name) bool { return n.Offset > offset }); i >= 0 {
		log.Segments = log.Segments[:i+1]
	}
	return log, nil
}

// pause waits; false when ctx is done.
func pause(ctx context.Context, every time.Duration) bool {
	select {
	case <-ctx.Done():
		return false
	case <-time.After(every):
		return true
	}
}
