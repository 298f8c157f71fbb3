package metalog

import (
	"encoding/binary"
	"fmt"

	"github.com/kraftctl/kraftctl/kraft/record"
)

// scanner returns the frames of one file in order. In addition to the checks of the framer,
// it verifies that offsets are contiguous and that epochs do not decrease.
type scanner struct {
	framer
	pos     int64 // position of the next frame
	seq     sequence
	pending frame // out-of-sequence batch that is returned after its damage
}

// newScanner returns a scanner from pos to the current end of the file that reads readSize
// bytes at a time.
func (f *File) newScanner(pos, readSize int64) *scanner {
	s := &scanner{
		framer: framer{window: window{file: f, readSize: readSize}, crcBudget: maxCRCBudget},
		pos:    pos,
	}
	if pos == 0 && f.Name.Kind.HasRecords() {
		s.seq = sequence{started: true, nextOffset: f.Name.firstOffset(), epoch: -1}
	}
	s.end, s.err = f.Size()
	return s
}

// scanAfterSeek returns a scanner for the results of a Seek method. If the seek failed, the
// scanner reports that error.
func (f *File) scanAfterSeek(pos int64, seekErr error) *scanner {
	s := f.newScanner(pos, defaultReadSize)
	if seekErr != nil {
		s.err = seekErr
	}
	return s
}

// advance stores the next frame in fr. It returns false at the end of the file and after an
// I/O error.
func (s *scanner) advance(fr *frame) bool {
	if s.pending.isBatch {
		*fr = s.pending
		s.pending = frame{}
		return s.err == nil
	}
	if s.pos >= s.end {
		return false
	}

	*fr = s.frameAt(s.pos)
	s.pos += fr.size
	s.refillBudget(fr.size)

	if !fr.isBatch {
		s.annotateDamage(fr.damage)
		return s.err == nil
	}
	if s.repairBaseOffset(fr) {
		return s.err == nil
	}

	// Gaps are normal in a topic, which may be compacted.
	damage := s.seq.advance(s.file.Path, fr.extent, fr.pos)
	if damage != nil && (damage.Kind != Gap || !s.file.IsTopic) {
		s.pending = *fr
		*fr = frame{pos: fr.pos, damage: damage}
	}
	return s.err == nil
}

// repairBaseOffset detects a corrupt base offset, which the CRC does not cover. If the
// batch fits exactly between its neighbors, repairBaseOffset corrects the base offset in
// fr, attaches the damage, advances the sequence and returns true.
func (s *scanner) repairBaseOffset(fr *frame) bool {
	expected := s.seq.nextOffset
	if !s.seq.started || fr.baseOffset == expected || fr.damage != nil {
		return false
	}
	next := expected + fr.lastOffset - fr.baseOffset + 1
	if _, continues := s.checkBoundary(s.pos, next); !continues {
		return false
	}

	fr.damage = &Damage{
		File:        s.file.Path,
		Position:    fr.pos,
		Length:      fr.size,
		FirstOffset: expected,
		LastOffset:  next - 1,
		Kind:        BadOffset,
		Intact:      true,
		Err: fmt.Errorf("the batch has base offset %d, but the adjacent batches imply offset %d",
			fr.baseOffset, expected),
	}
	fr.baseOffset = expected
	s.seq.nextOffset = next
	s.seq.epoch = fr.epoch
	return true
}

// annotateDamage infers the offsets of the damaged region that ends at s.pos from the
// neighboring batches, and determines whether the region is an unfinished write.
func (s *scanner) annotateDamage(d *Damage) {
	if s.seq.started {
		d.FirstOffset = s.seq.nextOffset
	}
	if s.pos >= s.end {
		d.Tail = s.file.Active && (d.Kind == ZeroTail || d.Kind == Truncated && s.mayStartNextBatch(d.Position))
		return
	}

	next, err := record.ParseHeader(s.peekHeader(s.pos))
	if err != nil {
		return
	}
	if d.FirstOffset >= 0 && next.BaseOffset > d.FirstOffset {
		d.LastOffset = next.BaseOffset - 1
	}

	// The lost offsets must not be reported a second time as a gap.
	s.seq.nextOffset = max(s.seq.nextOffset, next.BaseOffset)
}

// mayStartNextBatch reports whether the bytes at pos can be the start of the next expected
// batch, which a node is writing or was writing when it crashed.
func (s *scanner) mayStartNextBatch(pos int64) bool {
	header := s.peekHeader(pos)
	hasBaseOffset := len(header) >= lengthPos
	if !hasBaseOffset || !s.seq.started {
		return true
	}
	return int64(binary.BigEndian.Uint64(header)) == s.seq.nextOffset
}

// batches yields the remaining batches and damage as described for [File.Batches]. An I/O
// error is yielded last and also remains in s.err.
func (s *scanner) batches(yield func(Batch, error) bool) {
	var entry Entry
	var fr frame
	for s.advance(&fr) {
		var data []byte
		if fr.isBatch {
			data = s.view(fr.pos, fr.size)
		}
		if s.err == nil {
			s.err = entry.load(s.file, &fr, data)
		}
		if s.err == nil && !yield(entry.Batch, entry.err()) {
			return
		}
	}

	if s.err != nil {
		yield(Batch{}, s.err)
	}
}

// Entry is one element of a file: a batch, damage, or both.
type Entry struct {
	Batch  Batch   // Batch.Data is nil if the entry has no batch
	Damage *Damage // nil if the entry is valid
}

// err returns the damage as an error, avoiding a non-nil interface that holds a nil pointer.
func (e *Entry) err() error {
	if e.Damage == nil {
		return nil
	}
	return e.Damage
}

// load sets e from a frame of f whose bytes are at the start of data. It verifies the CRC
// unless the framer has already done so.
func (e *Entry) load(f *File, fr *frame, data []byte) error {
	e.Damage = fr.damage
	if !fr.isBatch {
		e.Batch = Batch{}
		return nil
	}
	if int64(len(data)) < fr.size {
		return fmt.Errorf("%s@%d: the file was truncated while it was being read", f.Path, fr.pos)
	}

	data = data[:fr.size:fr.size]
	header, _ := record.ParseHeader(data) // A frame is never smaller than a header.
	header.BaseOffset = fr.baseOffset     // The scanner may have repaired it.
	e.Batch.Batch = header
	e.Batch.File = f
	e.Batch.Position = fr.pos
	e.Batch.Data = data
	if fr.crcVerified {
		return nil
	}

	if computed := record.Checksum(data); computed != header.CRC {
		e.Damage = &Damage{
			File:        f.Path,
			Position:    fr.pos,
			Length:      fr.size,
			Kind:        BadCRC,
			FirstOffset: header.BaseOffset,
			LastOffset:  header.LastOffset(),
			Err:         fmt.Errorf("CRC mismatch (stored %08x, computed %08x)", header.CRC, computed),
		}
	}
	return nil
}

// sequence tracks the offset and epoch that the next batch must continue.
type sequence struct {
	started    bool // the other fields are known
	nextOffset int64
	epoch      int32
}

// advance moves the sequence past the batch at pos in the named file. It returns damage if
// the batch is out of sequence.
func (q *sequence) advance(path string, batch extent, pos int64) *Damage {
	previous := *q
	*q = sequence{started: true, nextOffset: batch.lastOffset + 1, epoch: batch.epoch}
	if !previous.started || batch.baseOffset == previous.nextOffset && batch.epoch >= previous.epoch {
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
