package metalog

import (
	"errors"
	"math"

	"github.com/kraftctl/kraftctl/kraft/record"
)

// A search reads probe bytes at a time, and comes nearby before batch headers are read one by one.
const probe, nearby = 16 << 10, 4 << 10

// SeekOffset returns the position of a batch at or before the one with the given offset, and not far from it.
func (f *File) SeekOffset(offset int64) (int64, error) {
	return f.seek(func(p place) bool { return p.base < offset })
}

// SeekEpoch returns the position of a batch at or before the first one of a leader epoch, or of a later epoch, and not far from it.
func (f *File) SeekEpoch(epoch int32) (int64, error) {
	return f.seek(func(p place) bool { return p.epoch < epoch })
}

// seek returns the position of a batch that is before what is wanted, not far from its end, or 0. It halves the file again and again, which is
// as fast as asking an index, and needs none that can be believed; nothing is decoded.
func (f *File) seek(before func(place) bool) (int64, error) {
	s := f.scan(0, probe)
	if s.end <= nearby {
		return 0, s.err // every batch is near the start, so nothing has to be read
	}
	if first := s.right(0); first == nil || !before(*first) {
		return 0, s.err
	}
	low, least := int64(0), int64(0) // an offset further on that is less than least is a spoiled one
	for high := s.end; high-low > nearby; {
		middle := low + (high-low)/2
		pos := s.resync(middle, high)
		if at := s.right(pos); pos < high && at != nil && before(*at) && at.base >= least && s.confirms(pos, at, before) {
			low, least = pos, at.base
		} else {
			high = middle
		}
	}
	return low, s.err
}

// confirms reports whether the batch after the one at pos goes on from it, and is before what is wanted, too: no CRC covers offsets and epochs.
func (s *scanner) confirms(pos int64, at *place, before func(place) bool) bool {
	head := s.peek(pos + possible(s.peek(pos)))
	return possible(head) > 0 && before(placeOf(head)) && (placeOf(head).base == at.last+1 || s.file.OfTopic)
}

// SeekBack returns the position of a batch about size bytes before the one at end, or 0.
func (f *File) SeekBack(end, size int64) (int64, error) {
	s := f.scan(0, probe)
	for s.end = end; size < end; size *= 2 { // what is damaged may be longer
		if pos := s.resync(end-size, end); pos < end {
			return pos, s.err
		}
	}
	return 0, s.err
}

// SeekTime returns the position of a batch before which no record is as young as the given time in ms. It asks the time index, and
// is 0 when that does not agree with the segment: times may go back, so that a file cannot be halved by them.
func (f *File) SeekTime(ms int64) (int64, error) {
	index, err := f.beside(".timeindex")
	if err != nil || f.Name.Kind != Segment {
		return 0, nil //nolint:nilerr // without an index the file is read from its beginning
	}
	defer index.Close()
	last := IndexEntry{Timestamp: -1, Offset: f.Name.Offset}
	for e, err := range ReadIndex(index, TimeIndex, f.Name.Offset) {
		if err != nil || e.Timestamp < last.Timestamp || e.Offset < last.Offset {
			return 0, nil //nolint:nilerr // an index that is not sane is as good as none
		}
		if e.Timestamp >= ms {
			break
		}
		last = e
	}
	if last.Timestamp < 0 {
		return 0, nil
	}
	return f.SeekOffset(last.Offset)
}

// sampled is how far apart, in bytes, the batches lie that [File.Sample] looks at.
const sampled = 32 << 10

// Sample returns the position of a batch from pos on whose header fits, or -1. It looks at a few of those that the offset index names, and at none
// without an index.
func (f *File) Sample(pos int64, fits func(*Batch) bool) int64 {
	index, err := f.beside(".index")
	if err != nil {
		return -1
	}
	defer index.Close()
	var head [record.HeaderSize]byte
	for e, err := range ReadIndex(index, OffsetIndex, f.Name.Offset) {
		if err != nil {
			break
		}
		if e.Position < pos {
			continue
		}
		if _, err := f.ReadAt(head[:], e.Position); err != nil {
			break // the index goes further than the segment
		}
		b, err := record.ParseHeader(head[:])
		if err == nil && b.BaseOffset <= e.Offset && e.Offset <= b.LastOffset() && fits(&Batch{Batch: b}) {
			return e.Position
		}
		pos = e.Position + sampled
	}
	return -1
}

// Range is a part of a log: offsets, and times in ms since 1970, both with their ends.
type Range struct{ From, To, FromTime, ToTime int64 }

// Whole returns the range of all records.
func Whole() Range { return Range{To: End, FromTime: math.MinInt64, ToTime: math.MaxInt64} }

// HasOffset reports whether an offset is in the range; each is in a nil one.
func (r *Range) HasOffset(offset int64) bool { return r == nil || offset >= r.From && offset <= r.To }

// Contains reports whether an offset and a time are in the range.
func (r *Range) Contains(offset, ms int64) bool {
	return r == nil || r.HasOffset(offset) && ms >= r.FromTime && ms <= r.ToTime
}

// Span returns what has to be replayed of a log for the records in the range.
func (r *Range) Span(log *Log) (Span, error) {
	s := Since(r.From)
	if r.FromTime > math.MinInt64 {
		at, err := log.EndAt(r.FromTime - 1)
		if err != nil && !errors.Is(err, ErrTooEarly) {
			return s, err
		}
		s.From = max(s.From, at)
	}
	if r.ToTime < math.MaxInt64 {
		at, err := log.EndAt(r.ToTime)
		if err != nil && !errors.Is(err, ErrTooEarly) {
			return s, err
		}
		s.To = max(s.From, at)
	}
	if r.To < s.To {
		s.To = max(s.From, r.To+1)
	}
	return s, nil
}

// ErrTooEarly means that neither log nor snapshots reach back to a time.
var ErrTooEarly = errors.New("the requested time is before the oldest available record or snapshot")

// EndAt returns the offset of the first record that is younger than a time in ms since 1970, or End: what to load for the state at that time. Times are believed to rise, as they do in a metadata log unless clocks were set back.
func (l *Log) EndAt(ms int64) (int64, error) {
	for i := len(l.Segments) - 1; i >= 0; i-- {
		end, earlier, err := l.endIn(l.Segments[i], ms)
		switch {
		case err != nil:
			return 0, err
		case earlier:
			continue
		case end == End && i+1 < len(l.Segments):
			return l.Segments[i+1].Offset, nil
		}
		return end, nil
	}
	for i := len(l.Snapshots) - 1; i >= 0; i-- {
		written, err := l.SnapshotTime(l.Snapshots[i])
		if err != nil {
			return 0, err
		}
		if written >= 0 && written <= ms {
			return l.Snapshots[i].Offset, nil
		}
	}
	return 0, ErrTooEarly
}

// endIn searches one segment; earlier means that all of it is younger.
func (l *Log) endIn(n Name, ms int64) (end int64, earlier bool, err error) {
	f, err := l.Open(n)
	if err != nil {
		return 0, false, err
	}
	defer f.Close()
	pos, err := f.SeekTime(ms)
	if err != nil {
		return 0, false, err
	}
	for r, err := range f.Records(pos) {
		if err != nil && !errors.As(err, new(*Damage)) {
			return 0, false, err
		}
		if err == nil && r.Timestamp > ms {
			return r.Offset, r.Offset == n.Offset && pos == 0, nil
		}
	}
	return End, false, nil
}
