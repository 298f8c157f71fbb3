package metalog

import (
	"cmp"
	"fmt"
	"iter"
	"slices"

	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/record"
)

// Batches iterates over the batches of the log's segments from the one that has the given offset, or the next one there is, as
// if they were one file. A gap, an overlap, or an epoch going back between segments is damage of the later one.
func (l *Log) Batches(from int64) iter.Seq2[Batch, error] {
	return func(yield func(Batch, error) bool) {
		var seq sequence
		for _, n := range l.Segments[l.segmentOf(from):] {
			f, err := l.Open(n)
			if err != nil {
				yield(Batch{}, err)
				return
			}
			more := f.batchesOf(from, &seq, yield)
			if _ = f.Close(); !more { // it was only read
				return
			}
		}
	}
}

// segmentOf returns the index of the segment an offset lies in; of the first one when it lies before.
func (l *Log) segmentOf(offset int64) int {
	i, found := slices.BinarySearchFunc(l.Segments, offset, func(n Name, offset int64) int { return cmp.Compare(n.Offset, offset) })
	if !found && i > 0 {
		i--
	}
	return i
}

// batchesOf yields the batches of a segment of a log from the one that has the given offset, and the damage before it that lies nearby; false after
// an error of reading, and when yield did not want more.
func (f *File) batchesOf(from int64, seq *sequence, yield func(Batch, error) bool) bool {
	s := f.sought(f.SeekOffset(from))
	if seq.started {
		s.seq = *seq
	}
	for b, err := range s.each {
		if (b.Data == nil || b.LastOffset() >= from) && !yield(b, err) {
			return false
		}
	}
	*seq = s.seq
	return s.err == nil
}

// Record is a decoded record of a log or snapshot. Its slices and strings alias memory that the next step overwrites.
type Record struct {
	// File is where it was read, Position where its batch begins there.
	File      *File
	Position  int64
	Offset    int64 // the record's offset in the log; for a record of a snapshot the last offset that the snapshot covers
	Epoch     int32 // the leader epoch it was written in; for a record of a snapshot the snapshot's
	Timestamp int64
	Record    metadata.Record // the metadata record, at version Version; nil for a control record
	Version   int16
	Control   metadata.Control // the body of a control record; nil for a metadata record

	// Value is the encoded metadata record. It is set only if the span has a
	// [Span.LeaveEncoded] function.
	Value []byte
	// Encoded reports that [Span.LeaveEncoded] selected the record. Record is then nil.
	Encoded bool
}

// InSnapshot reports whether the record was read from a snapshot.
func (r *Record) InSnapshot() bool { return r.File.Name.Kind != Segment }

// Records iterates over the decoded records of one file. Besides the damage of [File.Batches] there is that of records that
// cannot be decoded. Batches that do not check out are left out.
func (f *File) Records(pos int64) iter.Seq2[*Record, error] {
	return func(yield func(*Record, error) bool) { (&recordDecoder{yield: yield}).file(f, pos) }
}

// SnapshotBefore returns the newest snapshot that ends at or before an offset.
func (l *Log) SnapshotBefore(end int64) (Name, bool) {
	for _, n := range slices.Backward(l.Snapshots) {
		if n.Offset <= end {
			return n, true
		}
	}
	return Name{}, false
}

type recordDecoder struct {
	it  record.Iterator
	dec metadata.Decoder
	rec Record
	// from and end bound the offsets, unless end is 0.
	from, end    int64
	skip         func(value []byte) bool // that of [Span], or nil
	leaveEncoded func(value []byte) bool // that of [Span], or nil
	yield        func(*Record, error) bool
}

// file yields the records of a file from a position on; false when no more are wanted.
func (d *recordDecoder) file(f *File, pos int64) bool {
	for b, err := range f.Batches(pos) {
		if !d.batch(&b, err) {
			return false
		}
	}
	unfinished, err := f.Unfinished()
	if unfinished != nil {
		err = unfinished
	}
	return err == nil || d.yield(&Record{File: f}, err)
}

// batch yields the records of a batch, or its damage; false when no more are wanted.
func (d *recordDecoder) batch(b *Batch, err error) bool {
	if err != nil {
		damage, ok := err.(*Damage) //nolint:errorlint // the iterators yield it bare
		if !d.yield(&Record{File: b.File}, err) || !ok {
			return false
		}
		if damage.Kind == BadCRC || b.Data == nil {
			return true
		}
	}
	d.it.Start(&b.Batch, b.Data)
	r, inSnapshot := &d.rec, b.File.Name.Kind == Snapshot
	*r = Record{File: b.File, Position: b.Position, Epoch: b.LeaderEpoch}
	done, last := int64(0), b.LastOffset()
	if d.end > 0 {
		last = min(last, d.end-1)
	}
	for d.it.Next() {
		done++
		rec := d.it.Record()
		offset := b.Offset(rec)
		if d.end > 0 && (offset < d.from || offset >= d.end) {
			continue
		}
		skipped := d.skip != nil && !b.Control() && d.skip(rec.Value)
		if skipped && offset != last {
			continue
		}
		r.Offset, r.Timestamp = offset, b.Timestamp(rec)
		if inSnapshot {
			r.Offset, r.Epoch = b.File.Name.Offset-1, b.File.Name.Epoch
		}
		r.Value, r.Encoded = nil, false
		if d.leaveEncoded != nil && !skipped && !b.Control() {
			r.Value = rec.Value
			r.Encoded = d.leaveEncoded(rec.Value)
		}

		var err error
		if skipped || r.Encoded {
			r.Record, r.Control = nil, nil
		} else if err = r.Decode(&d.dec, b, rec); err != nil {
			err = b.Undecodable(offset, offset, err)
		}
		if !d.yield(r, err) {
			return false
		}
	}
	if err := d.it.Err(); err != nil {
		return d.yield(&Record{File: b.File}, b.Undecodable(b.BaseOffset+done, b.LastOffset(), err))
	}
	return true
}

// Decode sets Record and Version, or Control, to what a record of a batch holds, in the memory of dec.
func (r *Record) Decode(dec *metadata.Decoder, b *Batch, rec *record.Record) (err error) {
	r.Record, r.Version, r.Control = nil, 0, nil
	switch {
	case !b.Control():
		r.Record, r.Version, err = dec.Decode(rec.Value)
	case len(rec.Key) < 4:
		err = fmt.Errorf("the control record key is too short (%d bytes; expected at least 4)", len(rec.Key))
	default:
		r.Control, err = dec.DecodeControl(rec.ControlType(), rec.Value)
	}
	return err
}

// RecordType is the type of a record.
type RecordType struct {
	Control bool
	Number  int16 // that of a control record, or the API key of a metadata record; -1 when the record has none
}

// TypeOf returns the type of a record of the batch without decoding it.
func (b *Batch) TypeOf(rec *record.Record) RecordType {
	if b.Control() {
		return RecordType{Control: true, Number: rec.ControlType()}
	}
	if v := rec.Value; len(v) >= 3 && v[0]|v[1] < 0x80 { // a frame version and an API key of one byte each are all there is so far
		return RecordType{Number: int16(v[1])}
	}
	return RecordType{Number: -1}
}

// String returns the name that kafka-dump-log has for the type.
func (t RecordType) String() string {
	if !t.Control {
		return metadata.DumpName(t.Number)
	}
	if known, ok := metadata.ControlTypeOf(t.Number); ok {
		return known.DumpName
	}
	return "UNKNOWN_CONTROL"
}

// Undecodable returns the damage of records of the batch, by their offsets.
func (b *Batch) Undecodable(first, last int64, err error) *Damage {
	return &Damage{
		File: b.File.Path, Position: b.Position, Length: int64(len(b.Data)), FirstOffset: first, LastOffset: last,
		Kind: Undecodable, Err: fmt.Errorf("cannot decode the batch: %w", err),
	}
}

// Step is a record that takes effect. Its slices and strings alias memory that the next step overwrites.
type Step struct {
	*Record
	Committed int64 // the offset at which it takes effect: its own, or that of the end of its transaction
	// Dropped is, for an AbortTransaction, how many records never take effect.
	Dropped   int
	Misplaced error // says what is wrong with a record that begins or ends a transaction where it cannot; nil for all others
}

// Transactions puts records into the order in which they take effect (KIP-868): those between BeginTransaction and EndTransaction
// at its end, those of an aborted transaction never. The zero value is ready for the first record.
type Transactions struct {
	open  bool
	began int64
	held  []Record // copies of the records since
	step  Step
}

// Take takes the next record as it was written, and calls do for all that takes effect now; false when do wants no more.
func (t *Transactions) Take(r *Record, do func(*Step) bool) bool {
	s := &t.step
	*s = Step{Record: r, Committed: r.Offset}
	switch r.Record.(type) {
	case *metadata.BeginTransactionRecord:
		if t.open {
			s.Misplaced = fmt.Errorf("unexpected BeginTransaction inside the transaction that began at offset %d", t.began)
			break
		}
		t.open, t.began = true, r.Offset
	case *metadata.EndTransactionRecord:
		if !t.open {
			s.Misplaced = fmt.Errorf("EndTransaction without a preceding BeginTransaction")
			break
		}
		if !t.commit(r.Offset, do) {
			return false
		}
		*s = Step{Record: r, Committed: r.Offset}
	case *metadata.AbortTransactionRecord:
		if !t.open {
			s.Misplaced = fmt.Errorf("AbortTransaction without a preceding BeginTransaction")
			break
		}
		s.Dropped = len(t.held)
		t.open, t.held = false, nil
	default:
		if t.open && (r.Record != nil || r.Encoded) {
			t.held = append(t.held, r.detach())
			return true
		}
	}
	return do(s)
}

// detach returns a decoded copy of a metadata record that does not alias the reader's memory.
func (r *Record) detach() Record {
	var value []byte
	if r.Encoded {
		value = slices.Clone(r.Value)
	} else {
		value = metadata.AppendFramed(nil, r.Record, r.Version)
	}

	own := *r
	own.Value = nil
	own.Encoded = false
	own.Record, own.Version, _ = metadata.Decode(value) //nolint:errcheck // the value is known to be valid
	return own
}

// commit hands on the records of a transaction that ends at an offset.
func (t *Transactions) commit(at int64, do func(*Step) bool) bool {
	list := t.held
	t.open, t.held = false, nil
	for i := range list {
		t.step = Step{Record: &list[i], Committed: at}
		if !do(&t.step) {
			return false
		}
	}
	return true
}
