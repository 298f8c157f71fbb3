package metalog

import "fmt"

// sequence tracks the offset and epoch that the next batch must continue.
type sequence struct {
	started    bool  // the other fields are known
	nextOffset int64 // expected base offset of the next batch
	epoch      int32 // lowest valid leader epoch of the next batch
}

// advance moves the sequence past the batch at pos in the named file. It returns damage if
// the batch is out of sequence.
func (q *sequence) advance(path string, batch extent, pos int64) *Damage {
	previous := *q
	*q = sequence{started: true, nextOffset: batch.lastOffset + 1, epoch: batch.epoch}
	continues := batch.baseOffset == previous.nextOffset && batch.epoch >= previous.epoch
	if continues || !previous.started {
		return nil
	}
	return previous.mismatch(path, batch, pos)
}

// mismatch returns the damage for a batch that does not continue the sequence.
func (q *sequence) mismatch(path string, batch extent, pos int64) *Damage {
	if batch.baseOffset > q.nextOffset {
		return newGap(path, pos, q.nextOffset, batch.baseOffset-1)
	}

	d := &Damage{File: path, Position: pos, FirstOffset: batch.baseOffset}
	if batch.baseOffset < q.nextOffset {
		d.Kind = Overlap
		d.LastOffset = min(batch.lastOffset, q.nextOffset-1)
		d.Err = fmt.Errorf("the batch starts at offset %d; expected offset %d", batch.baseOffset, q.nextOffset)
	} else {
		d.Kind = EpochBack
		d.LastOffset = batch.lastOffset
		d.Err = fmt.Errorf("the leader epoch decreases from %d to %d", q.epoch, batch.epoch)
	}
	return d
}
