package metalog

import (
	"errors"
	"fmt"
	"io/fs"
	"iter"
	"math"
	"os"
	"slices"
	"sort"

	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// End is the end of a log, as an offset to replay up to.
const End = math.MaxInt64

// Span is a part of a log.
type Span struct {
	// From is the first offset of which every record is wanted. What was before it comes as the records of a snapshot, if there is
	// one, so that the state is known.
	From    int64
	To      int64 // the offset to stop before
	Known   bool  // the state before From is known: no snapshot is read
	AsKafka bool  // begins with the newest snapshot even when it is damaged, as a node does
	// Unchecked takes snapshots for valid, which are else read twice. Who reads the records has to begin again without it when there is damage.
	Unchecked bool
	// Skip passes over records of metadata by their value, before it is decoded; nil passes over none. Of the last one in a batch offset and
	// time are still there, so that it is known how far a state goes.
	Skip func(value []byte) bool
	// LeaveEncoded selects metadata records that are yielded without being decoded; see
	// [Record.Encoded]. It must select only values that are known to be valid, and it must
	// not have side effects. If it is nil, all records are decoded.
	LeaveEncoded func(value []byte) bool
}

// Until returns what leads to the state before an offset, and no more.
func Until(offset int64) Span { return Span{From: offset, To: offset} }

// Since is everything from an offset on.
func Since(offset int64) Span { return Span{From: offset, To: End} }

// Base is where replaying a log begins: the state is known from Offset on.
type Base struct {
	Offset      int64 // the first offset of the log that is replayed
	Snapshot    Name  // holds the state before it, if HasSnapshot; else the log begins there
	HasSnapshot bool
	Unknown     bool      // the log does not begin at offset 0, and no snapshot has what was before
	Passed      []*Damage // what is wrong with newer snapshots that would have been used
}

func (b Base) String() string {
	if b.HasSnapshot {
		return "snapshot " + b.Snapshot.Base
	}
	return fmt.Sprintf("the log starting at offset %d", b.Offset)
}

// UnknownError reports that a state cannot be known, as neither the log nor a snapshot reaches back to it.
type UnknownError struct {
	// Log is how messages call the log; Before is the offset from which on the state is known.
	Log    string
	Before int64
}

func (e *UnknownError) Error() string {
	return fmt.Sprintf("%s: the metadata before offset %d is unavailable because older log segments and snapshots no longer exist",
		e.Log, e.Before)
}

// Start returns where replaying a span begins: the newest valid snapshot at or before its first offset that the log goes on from, or the
// beginning of the log. When nothing reaches back so far, it is the first offset from which on the state is known. What a node has that
// was formatted and did not run is its bootstrap snapshot, and the voters in that of offset 0. The error is one of reading.
func (l *Log) Start(s Span) (Base, error) {
	switch {
	case s.Known:
		return Base{Offset: s.From}, nil
	case s.AsKafka:
		return l.startAsKafka(s.From), nil
	}
	if n := len(l.Snapshots); len(l.Segments) == 0 && (n == 0 || l.Snapshots[n-1].Offset == 0) && l.Bootstrap.Kind == Bootstrap {
		return Base{Snapshot: l.Bootstrap, HasSnapshot: true}, nil
	}
	first := int64(0)
	if len(l.Segments) > 0 {
		first = l.Segments[0].Offset
	}
	// The choices in their order: the snapshots up to the span, newest first; the beginning of the log; the later snapshots.
	choices := slices.Clone(l.Snapshots)
	earlier := sort.Search(len(choices), func(i int) bool { return choices[i].Offset > s.From })
	slices.Reverse(choices[:earlier])
	if first <= 1 && len(l.Segments) > 0 { // offset 0 only says who led first, and a running cluster may leave it out
		choices = slices.Insert(choices, earlier, l.Segments[0])
	}
	var passed []*Damage
	for _, n := range choices {
		if n.Kind == Segment {
			return Base{Offset: first, Passed: passed}, nil
		}
		if n.Offset < first {
			continue // the log does not go on from it
		}
		damage, err := l.checkSnapshot(n, s)
		if damage == nil {
			return Base{Offset: n.Offset, Snapshot: n, HasSnapshot: true, Passed: passed}, err
		}
		passed = append(passed, damage)
	}
	// Nothing valid is left: what can be read of a snapshot is better than nothing.
	b := l.startAsKafka(s.From)
	if !b.HasSnapshot && len(l.Snapshots) > 0 {
		b = Base{Offset: l.Snapshots[0].Offset, Snapshot: l.Snapshots[0], HasSnapshot: true}
	}
	b.Passed = slices.DeleteFunc(passed, func(d *Damage) bool { return d.File == l.Path(b.Snapshot.Base) }) // reading it reports that
	return b, nil
}

// startAsKafka begins with the newest snapshot, whatever it is like.
func (l *Log) startAsKafka(from int64) Base {
	if n, ok := l.SnapshotBefore(from); ok {
		return Base{Offset: n.Offset, Snapshot: n, HasSnapshot: true}
	}
	if len(l.Segments) > 0 {
		return Base{Offset: l.Segments[0].Offset, Unknown: l.Segments[0].Offset > 0}
	}
	return Base{}
}

// checkSnapshot returns what is wrong with a snapshot; nil when all of it can be read, or the span takes it for valid.
func (l *Log) checkSnapshot(n Name, s Span) (*Damage, error) {
	if s.Unchecked {
		return nil, nil
	}
	f, err := l.Open(n)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	var damage *Damage
	d := recordDecoder{skip: metadata.Plain, yield: func(_ *Record, e error) bool {
		if !errors.As(e, &damage) {
			err = e
		}
		return e == nil
	}}
	d.file(f, 0)
	return damage, err
}

// Records iterates over the records of a span in the order in which they were written: those of the snapshot that it begins with, then
// those of the log. The error is a [*Damage], after which the iteration goes on, or an [*UnknownError], or one of reading. Damaged batches and snapshots that are
// passed over are damage, and so are offsets that are missing. Files that a running node removes meanwhile do no harm.
func (l *Log) Records(s Span) iter.Seq2[*Record, error] {
	return func(yield func(*Record, error) bool) {
		r, err := l.Read(s)
		if err != nil {
			yield(&Record{}, err)
			return
		}
		defer r.Close()
		r.Records(s.Skip, s.LeaveEncoded)(yield)
	}
}

// Replay iterates over the records of a span in the order in which they take effect; see [Log.Records] and [Transactions].
func (l *Log) Replay(s Span) iter.Seq2[*Step, error] {
	return func(yield func(*Step, error) bool) {
		var t Transactions
		do := func(s *Step) bool { return yield(s, nil) }
		for r, err := range l.Records(s) {
			if err != nil {
				if !yield(&Step{Record: r}, err) {
					return
				}
				continue
			}
			if !t.Take(r, do) {
				return
			}
		}
	}
}

// Reader reads a span of a log, whose files are open.
type Reader struct {
	log  *Log
	span Span
	base Base
	// names are the snapshots and segments to read. files are the first of them, which are the first that a node removes.
	names []Name
	files []*File
}

// openFiles is how many segments are opened before the first is read.
const openFiles = 64

// Read opens what a span needs. A running node may remove files between their listing and their opening, so that it looks again.
func (l *Log) Read(s Span) (*Reader, error) {
	for attempt := 1; ; attempt++ {
		r := &Reader{log: l, span: s}
		err := r.open()
		if err == nil {
			return r, nil
		}
		r.Close()
		if !errors.Is(err, fs.ErrNotExist) || attempt == 10 {
			return nil, err
		}
		if l, err = l.Again(); err != nil {
			return nil, err
		}
	}
}

func (r *Reader) open() (err error) {
	if r.base, err = r.log.Start(r.span); err != nil {
		return err
	}
	if r.base.Offset > r.span.To && !r.base.Unknown {
		return &UnknownError{Log: r.log.LogDir().Path, Before: r.base.Offset}
	}
	if r.base.HasSnapshot && r.base.Snapshot.Kind == Bootstrap {
		r.names = append(r.names, r.log.Snapshots...)
	}
	if r.base.HasSnapshot {
		r.names = append(r.names, r.base.Snapshot)
	}
	for i, n := range r.log.Segments {
		behind := i+1 < len(r.log.Segments) && r.log.Segments[i+1].Offset <= r.base.Offset
		if !behind && n.Offset < r.span.To {
			r.names = append(r.names, n)
		}
	}
	for _, n := range r.names[:min(len(r.names), openFiles)] {
		f, err := r.log.Open(n)
		if err != nil {
			return err
		}
		r.files = append(r.files, f)
	}
	return nil
}

// Until makes the reader stop before an offset, if that is sooner than it would.
func (r *Reader) Until(offset int64) { r.span.To = min(r.span.To, offset) }

// Close closes the files.
func (r *Reader) Close() {
	for _, f := range r.files {
		_ = f.Close() // it was only read
	}
	r.files = nil
}

// Long reports whether the part of the log behind the snapshot is so long that several goroutines read it sooner, each with an iterator of its
// own. As each of them reads the snapshot, too, it has to be longer than that. It is never long when it does not lie on a disk of this machine.
func (r *Reader) Long() bool {
	size := int64(0)
	for _, f := range r.files {
		n, err := f.Size()
		if _, ok := f.file.(*os.File); !ok || err != nil {
			return false
		}
		if f.Name.Kind != Segment {
			n = -n
		}
		size += n
	}
	return size >= long
}

// long is how many bytes take some hundredths of a second.
const long = 16 << 20

// Records iterates over the records as [Log.Records] does. The arguments replace
// [Span.Skip] and [Span.LeaveEncoded], so that concurrent iterations can each have their own.
func (r *Reader) Records(skip, leaveEncoded func(value []byte) bool) iter.Seq2[*Record, error] {
	return func(yield func(*Record, error) bool) {
		for _, d := range r.base.Passed {
			passed := *d
			passed.Err = fmt.Errorf("%w; loading the metadata from %v instead", d.Err, r.base)
			if !yield(&Record{}, &passed) {
				return
			}
		}
		decoder := recordDecoder{skip: skip, leaveEncoded: leaveEncoded, yield: yield}
		p := &pass{Reader: r, recordDecoder: decoder, next: r.base.Offset}
		if r.base.Unknown {
			p.next = 0
		}
		for i := range r.names {
			if !p.read(i) {
				return
			}
		}
		if d := r.hole(max(r.base.Offset, p.seq.next)); d != nil {
			yield(&Record{}, d)
		}
	}
}

// hole returns the damage when records are missing between the end of what was read and that of the span, as what comes later proves; nil when there are
// none.
func (r *Reader) hole(end int64) *Damage {
	for _, n := range slices.Concat(r.log.Segments, r.log.Snapshots) {
		if end < r.span.To && n.Offset > end && !r.log.OfTopic {
			return gap(r.log.Path(n.Base), 0, end, min(n.Offset, r.span.To)-1)
		}
	}
	return nil
}

// pass is one way through the files of a reader.
type pass struct {
	*Reader
	recordDecoder
	seq  sequence
	next int64 // the offset at which the first batch of the log has to begin, until that came; then End
}

// read yields the records of one of the files that belong to the span; false when no more are wanted.
func (p *pass) read(i int) bool {
	if i < len(p.files) {
		return p.records(p.files[i])
	}
	f, err := p.log.Open(p.names[i])
	if errors.Is(err, fs.ErrNotExist) {
		return true // the next one reports what is missing
	}
	if err != nil {
		return p.batch(&Batch{}, err)
	}
	defer f.Close()
	return p.records(f)
}

func (p *pass) records(f *File) bool {
	if f.Name.Kind != Segment {
		return p.file(f, 0)
	}
	p.from, p.end = p.base.Offset, p.span.To
	return f.batchesOf(p.from, &p.seq, func(b Batch, err error) bool {
		if b.Data == nil {
			return p.next != End && before(err, p.from) || p.batch(&b, err)
		}
		return b.BaseOffset < p.end && p.begins(&b) && p.batch(&b, err)
	})
}

// begins yields the damage when the first batch comes later than it has to; false when no more is wanted.
func (p *pass) begins(b *Batch) bool {
	next := p.next
	p.next = End
	if b.BaseOffset <= next {
		return true
	}
	d := gap(b.File.Path, b.Position, next, b.BaseOffset-1)
	if p.log.Segments[0].Offset == b.BaseOffset {
		d.Err = fmt.Errorf("the log starts at offset %d, but no snapshot covers the earlier offsets", b.BaseOffset)
	}
	return p.yield(&Record{File: b.File}, d)
}

// before reports whether damage lies before an offset, or is a gap that [pass.begins] reports.
func before(err error, offset int64) bool {
	d, ok := err.(*Damage) //nolint:errorlint // the iterators yield it bare
	return ok && (d.Kind == Gap || d.LastOffset >= 0 && d.LastOffset < offset)
}
