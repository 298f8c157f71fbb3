package image

import (
	"errors"
	"iter"
	"runtime"

	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// End is the offset to pass to load a log up to its last record.
const End = metalog.End

// States loads the states of one log at several offsets. It continues from the previous
// state if that is less work than starting from a snapshot.
type States struct {
	Options
	Log *metalog.Log

	// Skip, if not nil, selects encoded records that need not be replayed. An example is
	// [metadata.IsValidPartitionRecord].
	Skip func(value []byte) bool

	last *Builder // the builder of the previous state, or nil
	end  int64    // the offset at which last continues
}

// Before returns the state before offset end, replayed from the newest valid snapshot at
// or before that offset. A directory that has only been formatted yields the state in its
// bootstrap snapshot. The error is a [*metalog.UnknownError] or an I/O error.
func (s *States) Before(end int64) (*Image, error) {
	span := metalog.Until(end)
	b := NewBuilder(s.Options)
	newest, _ := s.Log.SnapshotBefore(end)
	canContinue := s.last != nil && s.end <= end && newest.Offset <= s.end
	if canContinue {
		span = metalog.Span{From: s.end, To: end, Known: true}
		b = s.last
	}
	s.last = nil
	s.end = end

	if !b.inTransaction {
		ok, err := s.loadOptimistically(b, span)
		if err != nil {
			return nil, err
		}
		if ok {
			// If the log ended before the requested offset, a running node may still append
			// the records in between. The next state must not skip them.
			s.end = min(end, b.img.Provenance.Offset+1)
			s.last = b
			return b.img, nil
		}
	}

	r, err := s.Log.Read(span)
	if err != nil {
		return nil, err
	}
	defer r.Close()

	// The caller may still hold the previous image, so replay into a copy.
	b.img = b.img.clone(func(metadata.UUID) bool { return true })
	img, err := b.load(r.Records(s.Skip, nil), end)
	if err == nil {
		s.last = b
	}
	return img, err
}

// loadOptimistically replays span on the assumption that the log is valid: it does not
// verify the snapshot first, and replays a long log in parallel. If the assumption is
// wrong, it returns false and leaves b unchanged.
func (s *States) loadOptimistically(b *Builder, span metalog.Span) (bool, error) {
	span.Unchecked = true
	r, err := s.Log.Read(span)
	if err != nil {
		return false, err
	}
	defer r.Close()

	shares := make([]share, 1)
	if s.Skip == nil && r.IsLong() {
		shares = make([]share, min(runtime.GOMAXPROCS(0), maxShares))

		// A running node may keep appending, but all shares must stop at the same offset.
		logEnd, err := s.Log.End()
		if err != nil {
			return false, err
		}
		r.Until(logEnd.Offset)
	}

	return b.replayInShares(r, shares, s.Skip), nil
}

// Load returns the state of a log before an offset; see [States.Before].
func Load(log *metalog.Log, end int64, damaged func(*metalog.Damage)) (*Image, error) {
	s := States{Log: log, Options: Options{Damaged: damaged}}
	return s.Before(end)
}

// LoadFile replays one file of records up to offset end, exclusive; a snapshot is
// replayed as a whole.
func LoadFile(f *metalog.File, end int64, opts Options) (*Image, error) {
	return NewBuilder(opts).load(f.Records(0), end)
}

// load applies the records before offset end and returns the resulting image.
func (b *Builder) load(records iter.Seq2[*metalog.Record, error], end int64) (*Image, error) {
	for r, err := range records {
		if err != nil {
			if err := b.reportDamage(err); err != nil {
				return nil, err
			}
			continue
		}
		if b.failed || (!r.InSnapshot() && r.Offset >= end) {
			break
		}
		b.Apply(r)
	}

	b.Finish()
	return b.Image(), nil
}

// reportDamage passes err to the Damaged callback if it is a [*metalog.Damage], and
// returns any other error.
func (b *Builder) reportDamage(err error) error {
	damage, ok := errors.AsType[*metalog.Damage](err)
	if !ok {
		return err
	}
	if b.opts.Damaged != nil {
		b.opts.Damaged(damage)
	}
	return nil
}
