package metalog

import (
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/record"
)

// recordDecoder decodes batches and passes their records to yield, reusing its memory. Its
// methods return false if the iteration must stop.
type recordDecoder struct {
	records record.Iterator
	decoder metadata.Decoder
	current Record // reused for every record that is yielded

	// If endOffset is positive, only offsets in [fromOffset, endOffset) are yielded.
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
		return d.yield(&Record{File: f}, damage)
	}
	if err != nil {
		return d.yield(&Record{File: f}, err)
	}
	return true
}

// yieldBatch yields the error that came with a batch, if any, and then the records of the
// batch if they can be trusted.
func (d *recordDecoder) yieldBatch(b *Batch, err error) bool {
	if err == nil {
		return d.yieldRecords(b)
	}
	if !d.yield(&Record{File: b.File}, err) {
		return false
	}

	damage, ok := err.(*Damage) //nolint:errorlint // the iterators do not wrap damage
	if !ok {
		return false // An I/O error ends the iteration.
	}
	if damage.Kind == BadCRC || b.Data == nil {
		return true
	}
	return d.yieldRecords(b)
}

// excludes reports whether offset is outside the offsets that d yields.
func (d *recordDecoder) excludes(offset int64) bool {
	if d.endOffset <= 0 {
		return false
	}
	return offset < d.fromOffset || offset >= d.endOffset
}

// lastIncludedOffset returns the last offset of b that precedes d.endOffset, if that is set.
func (d *recordDecoder) lastIncludedOffset(b *Batch) int64 {
	if d.endOffset <= 0 {
		return b.LastOffset()
	}
	return min(b.LastOffset(), d.endOffset-1)
}

// yieldRecords decodes and yields the records of a valid batch.
//
// Its loop runs once for every record of a log. The steps are written inline to avoid
// further function calls.
func (d *recordDecoder) yieldRecords(b *Batch) bool {
	r := &d.current
	*r = Record{File: b.File, Position: b.Position, Epoch: b.LeaderEpoch}
	inSnapshot := b.File.Name.Kind == Snapshot
	isMetadata := !b.Control()
	lastOffset := d.lastIncludedOffset(b)

	var count int64
	d.records.Start(&b.Batch, b.Data)
	for d.records.Next() {
		count++
		rec := d.records.Record()
		offset := b.Offset(rec)
		if d.excludes(offset) {
			continue
		}

		// The last record is yielded even if it is skipped, so that the caller knows how far
		// the log was read.
		skipped := d.skip != nil && isMetadata && d.skip(rec.Value)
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
		if d.leaveEncoded != nil && isMetadata && !skipped {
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
		// The rest of the batch cannot be split into records.
		firstUnread := b.BaseOffset + count
		return d.yield(&Record{File: b.File}, b.Undecodable(firstUnread, b.LastOffset(), err))
	}
	return true
}
