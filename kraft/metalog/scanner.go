package metalog

import (
	"encoding/binary"
	"fmt"

	"github.com/kraftctl/kraftctl/kraft/record"
)

// scanner finds the batches of one file, with their damage, in order.
type scanner struct {
	framer
	seq  sequence
	file *File

	waiting frame // a batch that does not go on from the one before, whose damage was returned first
}

func newScanner(f *File, pos, end int64) *scanner {
	s := &scanner{file: f}
	if pos == 0 && f.Name.Kind.Records() {
		s.seq = sequence{started: true, next: f.Name.firstOffset(), epoch: -1}
	}
	s.framer = framer{window: window{r: f, end: end, size: chunk}, path: f.Path, pos: pos, allowance: allowanceStart}
	return s
}

func (s *scanner) advance() (frame, bool, error) {
	if fr := s.waiting; fr.batch {
		s.waiting = frame{}
		return fr, true, nil
	}
	fr, ok, err := s.framer.next()
	if !ok || err != nil {
		return frame{}, false, err
	}
	if !fr.batch {
		return fr, true, s.region(&fr)
	}
	head, err := s.peek(fr.pos)
	if err != nil {
		return frame{}, false, err
	}
	here := placeOf(head)
	if fr.damage != nil {
		fr.damage.FirstOffset, fr.damage.LastOffset = here.base, here.last
	}
	if moved, err := s.moved(&fr, here); err != nil || moved {
		return fr, err == nil, err
	}
	d := s.seq.step(s.path, here, fr.pos)
	if d == nil || d.Kind == Gap && s.file.OfTopic {
		return fr, true, nil
	}
	s.waiting = fr
	return frame{pos: fr.pos, damage: d}, true, nil
}

// moved reports whether only the base offset of a batch is wrong, which its CRC does not cover: those before and after it leave one place for
// it. The frame gets that place, and the damage.
func (s *scanner) moved(fr *frame, here place) (bool, error) {
	base, count := s.seq.next, here.last-here.base+1
	if !s.seq.started || here.base == base || fr.pos+fr.size >= s.end || fr.damage != nil {
		return false, nil //nolint:nilerr // damage is a value, not a failure
	}
	_, continued, err := s.follows(fr.pos+fr.size, base+count)
	if err != nil || !continued {
		return false, err
	}
	s.seq.next, s.seq.epoch = base+count, here.epoch
	fr.moved, fr.base = true, base
	fr.damage = &Damage{
		File: s.path, Position: fr.pos, Length: fr.size, FirstOffset: base, LastOffset: base + count - 1, Kind: BadOffset, Whole: true,
		Err: fmt.Errorf("the batch says that it begins at offset %d, but by those before and after it that is %d", here.base, base),
	}
	return true, nil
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

// each yields what the scanner finds, up to the end or an I/O error; false when yield did not want more.
func (s *scanner) each(yield func(Batch, error) bool) bool {
	var e Entry
	for {
		fr, ok, err := s.advance()
		var data []byte
		if err == nil && ok && fr.batch {
			data, err = s.view(fr.pos, fr.size)
		}
		if err == nil && ok {
			err = e.complete(s.file, &fr, data)
		}
		if err != nil {
			yield(Batch{}, err)
			return false
		}
		if !ok {
			return true
		}
		if !yield(e.Batch, e.problem()) {
			return false
		}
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
		return fmt.Errorf("%s@%d: the file was cut off while it was read", f.Path, fr.pos)
	}
	data = data[:fr.size:fr.size]
	b, err := record.ParseHeader(data)
	if err != nil {
		return err
	}
	if fr.moved {
		b.BaseOffset = fr.base
	}
	e.Batch.Batch, e.Batch.File, e.Batch.Position, e.Batch.Data = b, f, fr.pos, data
	if fr.checked {
		return nil
	}
	if sum := record.Checksum(data); sum != b.CRC {
		e.Damage = &Damage{
			File: f.Path, Position: fr.pos, Length: fr.size, Kind: BadCRC,
			FirstOffset: b.BaseOffset, LastOffset: b.LastOffset(),
			Err: fmt.Errorf("CRC mismatch: %08x is stored, the bytes give %08x", b.CRC, sum),
		}
	}
	return nil
}

// region completes the damage of a region with the offsets that must have been in it.
func (s *scanner) region(fr *frame) error {
	d := fr.damage
	tail, err := s.tail(fr)
	if err != nil {
		return err
	}
	d.Tail = tail
	if d.FirstOffset < 0 && s.seq.started {
		d.FirstOffset = s.seq.next
	}
	if fr.pos+fr.size >= s.end {
		return nil
	}
	head, err := s.peek(fr.pos + fr.size)
	if err != nil {
		return err
	}
	if b, err := record.ParseHeader(head); err == nil {
		if d.FirstOffset >= 0 && b.BaseOffset > d.FirstOffset {
			d.LastOffset = b.BaseOffset - 1
		}
		s.seq.next = max(s.seq.next, b.BaseOffset)
	}
	return nil
}

// tail reports whether a region is what a node leaves that is writing, or died at it: zeros, or the first part of the batch
// that comes next.
func (s *scanner) tail(fr *frame) (bool, error) {
	if !s.file.Active || fr.pos+fr.size < s.end {
		return false, nil
	}
	if fr.damage.Kind != Truncated {
		return fr.damage.Kind == ZeroTail, nil
	}
	head, err := s.peek(fr.pos)
	if err != nil || len(head) < 8 || !s.seq.started {
		return err == nil, err
	}
	return int64(binary.BigEndian.Uint64(head)) == s.seq.next, nil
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
		d.Err = fmt.Errorf("batch begins at offset %d, but offset %d comes next", b.base, q.next)
	default:
		d.Kind, d.FirstOffset, d.LastOffset = EpochBack, b.base, b.last
		d.Err = fmt.Errorf("leader epoch goes back from %d to %d", q.epoch, b.epoch)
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
