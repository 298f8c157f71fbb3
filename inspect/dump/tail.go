package dump

import (
	"io"
	"iter"

	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// FindTail returns the offset from which a dump with opts prints only its last opts.Tail records, or 0
// if it has fewer. newestFirst must yield the segments of one log in reverse order, or one snapshot.
func FindTail(newestFirst iter.Seq2[*metalog.File, error], opts Options) (int64, error) {
	opts.Reverse = true
	opts.Limit = opts.Tail

	d := &dumper{opts: opts, Sink: Sink{Out: io.Discard}}
	if err := d.printFiles(newestFirst); err != nil || !d.reachedLimit() {
		return 0, err
	}
	return d.lastOffset, nil
}
