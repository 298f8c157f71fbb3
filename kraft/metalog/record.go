package metalog

// This file decodes batches into metadata records and control records.

import (
	"fmt"
	"iter"

	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/record"
)

// controlKeySize is the size in bytes of a control record's key: a version and a type.
const controlKeySize = 4

// Record is a decoded record of a segment or snapshot. Its slices and strings alias memory
// that the next iteration overwrites.
type Record struct {
	File      *File
	Position  int64 // byte position of the record's batch in File
	Offset    int64 // log offset; in a snapshot, the last offset that the snapshot covers
	Epoch     int32 // leader epoch; in a snapshot, the epoch of the snapshot
	Timestamp int64 // Unix milliseconds

	Record  metadata.Record  // nil for a control record
	Version int16            // version of Record
	Control metadata.Control // nil for a metadata record

	// Value is the encoded metadata record. It is set only if the span has a
	// [Span.LeaveEncoded] function.
	Value []byte
	// Encoded reports that [Span.LeaveEncoded] selected the record. Record is then nil.
	Encoded bool
}

// InSnapshot reports whether the record was read from a snapshot.
func (r *Record) InSnapshot() bool { return r.File.Name.Kind != Segment }

// Decode decodes rec, a record of the batch b, into r.Record and r.Version or into
// r.Control. The result aliases the memory of dec.
func (r *Record) Decode(dec *metadata.Decoder, b *Batch, rec *record.Record) (err error) {
	r.Record = nil
	r.Version = 0
	r.Control = nil

	switch {
	case !b.Control():
		r.Record, r.Version, err = dec.Decode(rec.Value)
	case len(rec.Key) < controlKeySize:
		err = fmt.Errorf("the control record key is too short (%d bytes; expected at least 4)", len(rec.Key))
	default:
		r.Control, err = dec.DecodeControl(rec.ControlType(), rec.Value)
	}
	return err
}

// Records iterates over the decoded records of the file, starting with the batch at the
// byte position pos. It reports the same damage as [File.Batches], and also undecodable
// records. The records of a batch with a wrong CRC are omitted.
func (f *File) Records(pos int64) iter.Seq2[*Record, error] {
	return func(yield func(*Record, error) bool) {
		decoder := recordDecoder{yield: yield}
		decoder.yieldFile(f, pos)
	}
}

// recordDecoder decodes batches and passes their records to yield, reusing its memory. Its
// methods return false if the iteration must stop.
type recordDecoder struct {
	records record.Iterator
	decoder metadata.Decoder
	current Record

	// Only offsets in [fromOffset, endOffset) are yielded, unless endOffset is 0.
	fromOffset, endOffset int64

	skip         func(value []byte) bool // see [Span.Skip]
	leaveEncoded func(value []byte) bool // see [Span.LeaveEncoded]
	yield        func(*Record, error) bool
}

// yieldFile yields the records of f from the byte position pos, followed by damage if f is
// a snapshot without a footer.
func (d *recordDecoder) yieldFile(f *File, pos int64) bool {
	for b, err := range f.Batches(pos) {
		if !d.yieldBatch(&b, err) {
			return false
		}
	}

	damage, err := f.CheckFooter()
	if damage != nil {
		err = damage
	}
	return err == nil || d.yield(&Record{File: f}, err)
}

// yieldBatch yields the error that came with a batch, if any, and then the records of the
// batch if they can be trusted.
func (d *recordDecoder) yieldBatch(b *Batch, err error) bool {
	if err != nil {
		damage, ok := err.(*Damage) //nolint:errorlint // the iterators do not wrap damage
		if !d.yield(&Record{File: b.File}, err) || !ok {
			return false
		}
		if damage.Kind == BadCRC || b.Data == nil {
			return true
		}
	}
	return d.yieldRecords(b)
}

// yieldRecords decodes and yields the records of a valid batch.
func (d *recordDecoder) yieldRecords(b *Batch) bool {
	r := &d.current
	*r = Record{File: b.File, Position: b.Position, Epoch: b.LeaderEpoch}
	inSnapshot := b.File.Name.Kind == Snapshot
	lastOffset := b.LastOffset()
	if d.endOffset > 0 {
		lastOffset = min(lastOffset, d.endOffset-1)
	}

	var count int64
	d.records.Start(&b.Batch, b.Data)
	for d.records.Next() {
		count++
		rec := d.records.Record()
		offset := b.Offset(rec)
		if d.endOffset > 0 && (offset < d.fromOffset || offset >= d.endOffset) {
			continue
		}

		// The last record is yielded even if it is skipped, to report the progress.
		skipped := d.skip != nil && !b.Control() && d.skip(rec.Value)
		if skipped && offset != lastOffset {
			continue
		}

		r.Offset = offset
		r.Timestamp = b.Timestamp(rec)
		if inSnapshot {
			// A snapshot numbers its records from 0, independently of the log.
			r.Offset = b.File.Name.Offset - 1
			r.Epoch = b.File.Name.Epoch
		}

		r.Value = nil
		r.Encoded = false
		if d.leaveEncoded != nil && !skipped && !b.Control() {
			r.Value = rec.Value
			r.Encoded = d.leaveEncoded(rec.Value)
		}

		var damage error
		if skipped || r.Encoded {
			r.Record = nil
			r.Control = nil
		} else if err := r.Decode(&d.decoder, b, rec); err != nil {
			damage = b.Undecodable(offset, offset, err)
		}
		if !d.yield(r, damage) {
			return false
		}
	}

	if err := d.records.Err(); err != nil {
		return d.yield(&Record{File: b.File}, b.Undecodable(b.BaseOffset+count, b.LastOffset(), err))
	}
	return true
}

// Undecodable returns the damage for the records of b with the offsets first to last
// (inclusive), which could not be decoded because of err.
func (b *Batch) Undecodable(first, last int64, err error) *Damage {
	return &Damage{
		File:        b.File.Path,
		Position:    b.Position,
		Length:      int64(len(b.Data)),
		FirstOffset: first,
		LastOffset:  last,
		Kind:        Undecodable,
		Err:         fmt.Errorf("cannot decode the batch: %w", err),
	}
}

// RecordType identifies the type of a metadata record or control record.
type RecordType struct {
	Control bool
	Number  int16 // control type or API key, or -1 if it cannot be determined
}

// TypeOf returns the type of a record of the batch without decoding the record.
func (b *Batch) TypeOf(rec *record.Record) RecordType {
	if b.Control() {
		return RecordType{Control: true, Number: rec.ControlType()}
	}

	// A value starts with three varints: frame version, API key and record version. So far,
	// all frame versions and API keys fit in one byte.
	if value := rec.Value; len(value) >= 3 && value[0]|value[1] < 0x80 {
		return RecordType{Number: int16(value[1])}
	}
	return RecordType{Number: -1}
}

// String returns the name that kafka-dump-log prints for the type.
func (t RecordType) String() string {
	if !t.Control {
		return metadata.DumpName(t.Number)
	}
	if known, ok := metadata.ControlTypeOf(t.Number); ok {
		return known.DumpName
	}
	return "UNKNOWN_CONTROL"
}
