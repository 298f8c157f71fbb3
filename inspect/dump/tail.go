package dump

import (
	"io"
	"iter"

	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// FindTail returns the offset from which a dump with opts prints only its last count records, or 0
// if it has fewer. newestFirst must yield the segments of one log in reverse order, or one snapshot.
// No-op records count only as described for [Filter.WithoutNoOps].
func FindTail(newestFirst iter.Seq2[*metalog.File, error], opts Options, count int64) (int64, error) {
	opts.Reverse = true
	opts.Limit = count
	opts.Filter = opts.Filter.WithoutNoOps()

	d := &dumper{opts: opts, Sink: Sink{Out: io.Discard}}
	if err := d.printFiles(newestFirst); err != nil || !d.reachedLimit() {
		return 0, err
	}
	return d.lastOffset, nil
}

// WithoutNoOps returns a copy of f that rejects no-op records, of which an idle controller writes two
// every second. A filter with types, a regular expression or a query is returned unchanged, because
// those decide whether the user wants no-op records.
func (f *Filter) WithoutNoOps() Filter {
	filter := *f
	if f.Types == nil && f.Grep == nil && f.Query == nil {
		filter.Types = &TypeSet{isAllButNoOps: true}
	}
	return filter
}
