package metalog

import (
	"cmp"
	"encoding/binary"
	"fmt"

	"github.com/kraftctl/kraftctl/kraft/record"
)

// scanner finds the batches of one file, with their damage, in order.
type scanner struct {
	framer
	pos     int64
	seq     sequence
	waiting frame // a batch that does not go on from the one before, whose damage was returned first
}

// scan returns a scanner from a position to the present end of the file, which reads size bytes at a time.
func (f *File) scan(pos, size int64) *scanner {
	s := &scanner{framer: framer{window: window{file: f, size: size}, allowance: allowanceStart}, pos: pos}
	if pos == 0 && f.Name.Kind.Records() {
		s.seq = sequence{started: true, next: f.Name.firstOffset(), epoch: -1}
	}
	s.end, s.err = f.Size()
	return s
}

// sought returns a scanner from the position that a search has found, or one with its error.
func (f *File) sought(pos int64, err error) *scanner {
	s := f.scan(pos, chunk)
	s.err = cmp.Or(err, s.err)
	return s
}

// advance finds the next frame; false at the end, and after an error.
func (s *scanner) advance(fr *frame) bool {
	if s.waiting.batch {
		*fr, s.waiting = s.waiting, frame{}
		return s.err == nil
	}
	if s.pos >= s.end {
		return false
	}
	*fr = s.frame(s.pos)
	s.pos += fr.size
	s.earn(fr.size)
	if !fr.batch {
		s.region(fr.damage)
	} else if !s.moved(fr) {
		if d := s.seq.step(s.file.Path, fr.place, fr.pos); d != nil && (d.Kind != Gap || !s.file.OfTopic) {
			s.waiting, *fr = *fr, frame{pos: fr.pos, damage: d}
		}
	}
	return s.err == nil
}

// moved reports whether only the base offset of a batch is wrong, which its CRC does not cover: those before and after it leave one place for
// it. The frame gets that place, and the damage.
func (s *scanner) moved(fr *frame) bool {
	base, next := s.seq.next, s.seq.next+fr.last-fr.base+1
	if !s.seq.started || fr.base == base || fr.damage != nil {
		return false
	}
	if _, continued := s.follows(s.pos, next); !continued {
		return false
	}
	fr.damage = &Damage{
		File: s.file.Path, Position: fr.pos, Length: fr.size, FirstOffset: base, LastOffset: next - 1, Kind: BadOffset, Whole: true,
		Err: fmt.Errorf("the batch has base offset %d, but the adjacent batches imply offset %d", fr.base, base),
	}
	s.seq.next, s.seq.epoch, fr.base = next, fr.epoch, base
	return true
}

// Entry is one step through a file: a batch, damage, or both.
type Entry struct {
	Batch  Batch   // the batch; Data is nil when there is none
	Damage *Damage // what is wrong, or nil
}

// problem returns the damage as an error, nil when there is none.
func (e *Entry) problem() error {
	if e.Damage == nil {
		return nil
	}
	return e.Damage
}

// each yields what the scanner finds, up to the end or an I/O error, which it keeps, too.
func (s *scanner) each(yield func(Batch, error) bool) {
	var e Entry
	var fr frame
	for s.advance(&fr) {
		var data []byte
		if fr.batch {
			data = s.view(fr.pos, fr.size)
		}
		if s.err = cmp.Or(s.err, e.complete(s.file, &fr, data)); s.err == nil && !yield(e.Batch, e.problem()) {
			return
		}
	}
	if s.err != nil {
		yield(Batch{}, s.err)
	}
}

// complete parses the header of the batch whose bytes are data, and checks its CRC unless that is done already.
func (e *Entry) complete(f *File, fr *frame, data []byte) error {
	e.Damage = fr.damage
	if !fr.batch {
		e.Batch = Batch{}
		return nil
	}
	if int64(len(data)) < fr.size {
		return fmt.Errorf("%s@%d: the file was truncated while it was being read", f.Path, fr.pos)
	}
	data = data[:fr.size:fr.size]
	b, _ := record.ParseHeader(data) // no batch is smaller
	b.BaseOffset = fr.base
	e.Batch.Batch, e.Batch.File, e.Batch.Position, e.Batch.Data = b, f, fr.pos, data
	if fr.checked {
		return nil
	}
	if sum := record.Checksum(data); sum != b.CRC {
		e.Damage = &Damage{
			File: f.Path, Position: fr.pos, Length: fr.size, Kind: BadCRC,
			FirstOffset: b.BaseOffset, LastOffset: b.LastOffset(),
			Err: fmt.Errorf("CRC mismatch (stored %08x, computed %08x)", b.CRC, sum),
		}
	}
	return nil
}

// region completes the damage of the region that was just passed with the offsets that must have been in it.
func (s *scanner) region(d *Damage) {
	if s.seq.started {
		d.FirstOffset = s.seq.next
	}
	if s.pos >= s.end {
		d.Tail = s.file.Active && (d.Kind == ZeroTail || d.Kind == Truncated && s.comesNext(d.Position))
	} else if b, err := record.ParseHeader(s.peek(s.pos)); err == nil {
		if d.FirstOffset >= 0 && b.BaseOffset > d.FirstOffset {
			d.LastOffset = b.BaseOffset - 1
		}
		s.seq.next = max(s.seq.next, b.BaseOffset)
	}
}

// comesNext reports whether the bytes at pos may be the first part of the batch that comes next, as a node leaves it that is writing, or died at it.
func (s *scanner) comesNext(pos int64) bool {
	head := s.peek(pos)
	return len(head) < 8 || !s.seq.started || int64(binary.BigEndian.Uint64(head)) == s.seq.next
}

// sequence follows offsets and epochs from batch to batch.
type sequence struct {
	started bool
	next    int64
	epoch   int32
}

// place is where in the log a batch belongs.
type place struct {
	base, last int64
	epoch      int32
}

// placeOf reads it from the header of a batch.
func placeOf(head []byte) place {
	_ = head[record.HeaderSize-1]
	base := int64(binary.BigEndian.Uint64(head))
	return place{base: base, last: base + int64(int32(binary.BigEndian.Uint32(head[23:]))), epoch: int32(binary.BigEndian.Uint32(head[12:]))}
}

// step compares the batch at pos with those before and moves on behind it.
func (q *sequence) step(path string, b place, pos int64) *Damage {
	before := *q
	*q = sequence{started: true, next: b.last + 1, epoch: b.epoch}
	if !before.started || b.base == before.next && b.epoch >= before.epoch {
		return nil
	}
	return before.broken(path, b, pos)
}

// broken returns how the batch at pos does not go on from q.
func (q *sequence) broken(path string, b place, pos int64) *Damage {
	d := &Damage{File: path, Position: pos}
	switch {
	case b.base > q.next:
		return gap(path, pos, q.next, b.base-1)
	case b.base < q.next:
		d.Kind, d.FirstOffset, d.LastOffset = Overlap, b.base, min(b.last, q.next-1)
		d.Err = fmt.Errorf("the batch starts at offset %d; expected offset %d", b.base, q.next)
	default:
		d.Kind, d.FirstOffset, d.LastOffset = EpochBack, b.base, b.last
		d.Err = fmt.Errorf("the leader epoch decreases from %d to %d", q.epoch, b.epoch)
	}
	return d
}

// gap returns the damage when the offsets from first to last are missing before a position in a file.
func gap(path string, pos, first, last int64) *Damage {
	d := &Damage{File: path, Position: pos, FirstOffset: first, LastOffset: last, Kind: Gap}
	if d.Err = fmt.Errorf("offsets %d to %d are missing", first, last); first == last {
		d.Err = fmt.Errorf("offset %d is missing", first)
	}
	return d
}
