package metalog

// This file decides whether a replay begins with a complete state. The records of a segment are
// changes. Without the state that precedes them, they yield a fraction of the metadata, and valid
// records seem to be inconsistent.

import (
	"errors"
	"fmt"
)

// maxCompleteStart is the highest offset at which a log that needs no snapshot can start. Offset 0
// only records the first leader, and a running cluster may omit it.
const maxCompleteStart = 1

// NoBaseError reports that a replay has no complete state to begin with. It is a special case of
// an [UnknownError], in which no later offset is known to work.
type NoBaseError struct {
	Path string // name of the log or the file in messages

	// FirstOffset and LastOffset are the inclusive range of the missing records before the first
	// segment. They are not set if Damage is.
	FirstOffset, LastOffset int64

	// Damage is set if the replay would begin with a corrupt snapshot.
	Damage *Damage

	// IsSingleFile is true if Path is one segment instead of a log.
	IsSingleFile bool
}

// Error returns a message that names what is missing.
func (e *NoBaseError) Error() string {
	return fmt.Sprintf("cannot load the metadata from %s: %s", e.Path, e.Reason())
}

// Reason returns a clause that names what is missing.
func (e *NoBaseError) Reason() string {
	start := e.LastOffset + 1
	switch {
	case e.Damage != nil:
		return "no snapshot is usable, and " + e.Damage.Describe()
	case e.IsSingleFile:
		return fmt.Sprintf("the segment begins at offset %d, so it is not a complete metadata log", start)
	default:
		return fmt.Sprintf("the log begins at offset %d, and no usable snapshot covers offsets %d to %d",
			start, e.FirstOffset, e.LastOffset)
	}
}

// Unwrap returns an [*UnknownError], so that callers can treat all unknown states alike.
func (e *NoBaseError) Unwrap() error { return &UnknownError{Log: e.Path, Before: End} }

// RequireBase returns a [*NoBaseError] if f is any segment but the first of a log. A snapshot needs
// no earlier state. Any other error is an I/O error.
func (f *File) RequireBase() error {
	if f.Name.Kind == Snapshot || f.Name.Kind == Bootstrap {
		return nil
	}

	// A snapshot with another name passes too, because it numbers its records from 0.
	start, err := f.startOffset()
	if err != nil || start <= maxCompleteStart {
		return err
	}
	return &NoBaseError{Path: f.Path, LastOffset: start - 1, IsSingleFile: true}
}

// requireBase implements [Span.NeedsBase]. The files of r must be open.
func (r *Reader) requireBase() error {
	log := r.log
	path := log.LogDir().Path

	// A record that cannot be decoded may be valid in another distribution of Kafka.
	if d := r.base.damage; d != nil && d.Kind != Undecodable && !d.Intact {
		return &NoBaseError{Path: path, Damage: d}
	}

	// The base provides the state before this offset.
	covered := r.base.Offset
	if !r.base.HasSnapshot && !r.span.Known {
		covered = 0
	}
	if len(log.Segments) == 0 || covered >= r.span.To {
		return nil
	}

	start, err := r.logStart()
	if err != nil || start <= max(covered, maxCompleteStart) {
		return err
	}
	return &NoBaseError{Path: path, FirstOffset: covered, LastOffset: start - 1}
}

// logStart returns the offset at which the first segment begins. It trusts the name of that segment
// if r does not read it, or if nobody can have renamed it because a running controller provides it.
func (r *Reader) logStart() (int64, error) {
	first := r.log.Segments[0]
	if !r.log.isRemote() {
		for _, f := range r.files {
			if f.Name == first {
				return f.startOffset()
			}
		}
	}
	return first.Offset, nil
}

// startOffset returns the offset at which the records of f begin. The file may have been renamed or
// come from standard input, so its name decides only if the first batch is missing or corrupt.
func (f *File) startOffset() (int64, error) {
	var start int64
	if f.Name.Kind == Segment {
		start = f.Name.Offset
	}

	var readErr error
	f.newScanner(0, seekReadSize).items(func(item *Item, err error) bool {
		damage, isDamaged := errors.AsType[*Damage](err)
		switch {
		case err != nil && !isDamaged:
			readErr = err
		case isDamaged && damage.Kind == Gap:
			start = damage.LastOffset + 1
		case err == nil:
			start = item.First().BaseOffset
		}
		return false
	})
	return start, readErr
}
