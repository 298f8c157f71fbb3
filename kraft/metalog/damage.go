package metalog

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/kraftctl/kraftctl/kraft/record"
)

// DamageKind says in which way a region of a file is broken, as JSON output spells it.
type DamageKind string

const (
	BadCRC      DamageKind = "bad-crc"     // the stored CRC does not fit the bytes of a batch
	BadLength   DamageKind = "bad-length"  // the length of a batch is impossible
	BadMagic    DamageKind = "bad-magic"   // the batch is of a format metadata logs do not have
	ZeroTail    DamageKind = "zero-tail"   // the file ends in zeros, as after preallocation or a crash
	Truncated   DamageKind = "truncated"   // the file ends within a batch
	Gap         DamageKind = "gap"         // offsets are missing
	Overlap     DamageKind = "overlap"     // offsets are there already
	EpochBack   DamageKind = "epoch-back"  // the leader epoch is smaller than the one before
	Undecodable DamageKind = "undecodable" // the batch checks out, but a record in it cannot be read
	BadOffset   DamageKind = "bad-offset"  // the base offset of a batch is wrong, and the batch is read at the offset it must have
)

func (k DamageKind) String() string { return string(k) }

// Damage is a broken region of a file.
type Damage struct {
	File     string // the path of the file as the reader was given it
	Position int64  // where the region begins, in bytes
	Length   int64  // how many bytes it takes; 0 for Gap, Overlap and EpochBack, where no byte is bad in itself
	// FirstOffset and LastOffset are the offsets concerned; -1 when they are not known.
	FirstOffset, LastOffset int64
	Kind                    DamageKind
	// Tail means that nothing that can be read follows, in the segment that a node appends to: a batch that is being
	// written, or was when the node died.
	Tail  bool
	Whole bool // the batch is right but for this, and is read nevertheless
	Err   error

	newer bool // only the format of the batch is wrong, and above 2
}

// Truncates reports whether Kafka truncates the log here when it starts, and removes all later segments. It checks the sizes and CRCs of all
// batches (LogSegment.recover), and notices the rest when it reads them, if at all: seen on 4.3.1, see docs/guides/inspect-verify.md.
func (d *Damage) Truncates() bool {
	switch d.Kind {
	case BadCRC, BadLength, ZeroTail, Truncated:
		return true
	case BadMagic:
		return !d.newer
	}
	return false
}

func (d *Damage) Error() string {
	return fmt.Sprintf("%s@%d%s: %v", d.File, d.Position, d.offsetSuffix(), d.Err)
}

// Describe returns the damage as a clause that can stand alone in a message. Error is the
// compact form, with the location as FILE@POSITION.
func (d *Damage) Describe() string {
	state := "is damaged"
	if d.Tail {
		state = "ends early"
	}
	return fmt.Sprintf("file %s %s at byte %d%s: %v", d.File, state, d.Position, d.offsetSuffix(), d.Err)
}

// offsetSuffix returns the affected offsets in parentheses, or "" if they are unknown.
func (d *Damage) offsetSuffix() string {
	switch {
	case d.FirstOffset >= 0 && d.LastOffset > d.FirstOffset:
		return fmt.Sprintf(" (offsets %d to %d)", d.FirstOffset, d.LastOffset)
	case d.FirstOffset >= 0:
		return fmt.Sprintf(" (offset %d)", d.FirstOffset)
	}
	return ""
}

func (d *Damage) Unwrap() error { return d.Err }

// broken returns the region at pos, where no batch can be framed: up to the next batch that checks out, or to the end. It is a batch all the
// same when only its magic is wrong, which the CRC does not cover.
func (f *framer) broken(pos int64) frame {
	head := f.view(pos, record.HeaderSize)
	head = bytes.Clone(head[:min(len(head), record.HeaderSize)])
	d := &Damage{File: f.file.Path, Position: pos, FirstOffset: -1, LastOffset: -1}
	if len(head) == record.HeaderSize && head[16] != record.Magic {
		if size, at := claimedSize(head), placeOf(head); size > 0 && f.crcFits(pos, size) {
			d.Kind, d.Length, d.FirstOffset, d.LastOffset = BadMagic, size, at.base, at.last
			d.Whole, d.newer = true, int8(head[16]) > record.Magic
			d.Err = fmt.Errorf("invalid magic byte %d (expected 2); the rest of the batch is intact", int8(head[16]))
			return frame{pos: pos, size: size, place: at, damage: d, batch: true, checked: true}
		}
	}
	if zeros := f.zeros(pos); pos+zeros == f.end && zeros >= record.LogOverhead {
		d.Kind, d.Length = ZeroTail, zeros
		d.Err = fmt.Errorf("the file ends with %d zero bytes, left by preallocation or a crash", zeros)
	} else {
		again := f.resync(pos+1, f.end)
		d.Length = again - pos
		d.Kind, d.Err = f.diagnose(head, pos, again)
	}
	return frame{pos: pos, size: d.Length, damage: d}
}

// zeros returns the number of zero bytes from pos on.
func (f *framer) zeros(pos int64) (n int64) {
	for {
		more := leadingZeros(f.view(pos+n, 1))
		if more == 0 {
			return n
		}
		n += int64(more)
	}
}

func leadingZeros(b []byte) int {
	n := 0
	for len(b)-n >= 8 && binary.LittleEndian.Uint64(b[n:]) == 0 {
		n += 8
	}
	for n < len(b) && b[n] == 0 {
		n++
	}
	return n
}

// resync returns the position of the first batch from pos on, and before limit, that is wholly right, or limit.
func (f *framer) resync(pos, limit int64) int64 {
	for ; pos < limit; pos++ {
		view := f.view(pos, record.HeaderSize)
		if len(view) < record.HeaderSize {
			break
		}
		i := bytes.IndexByte(view[16:], record.Magic)
		if i < 0 {
			i = len(view) - 17
		}
		f.earn(int64(i + 1))
		if pos += int64(i); pos < limit && f.right(pos) != nil {
			return pos
		}
	}
	return limit
}

// right returns the place of the batch at pos if its header makes sense and its CRC fits; else nil.
func (f *framer) right(pos int64) *place {
	head := f.view(pos, record.HeaderSize)
	size := possible(head)
	b, _ := record.ParseHeader(head) // it is there when it is possible
	if size == 0 || b.BaseOffset < 0 || b.Count < 0 || int64(b.Count) > size || b.LastOffsetDelta < 0 || b.Attributes&^0x7f != 0 || !f.crcFits(pos, size) {
		return nil
	}
	return &place{base: b.BaseOffset, last: b.LastOffset(), epoch: b.LeaderEpoch}
}

// diagnose returns what is wrong with the region from pos to again, whose first bytes are head.
func (f *framer) diagnose(head []byte, pos, again int64) (DamageKind, error) {
	if len(head) < record.HeaderSize {
		return Truncated, fmt.Errorf("the last batch header is incomplete (%d of %d bytes)", len(head), record.HeaderSize)
	}
	length := int64(int32(binary.BigEndian.Uint32(head[8:])))
	switch {
	case length < record.HeaderSize-record.LogOverhead:
		return BadLength, fmt.Errorf("batch length %d is below the minimum of %d bytes", length, record.HeaderSize-record.LogOverhead)
	case head[16] != record.Magic:
		return BadMagic, fmt.Errorf("invalid magic byte %d (expected 2)", int8(head[16]))
	case pos+record.LogOverhead+length > f.end && again == f.end:
		return Truncated, fmt.Errorf("the last batch is incomplete (%d of %d bytes)", f.end-pos, record.LogOverhead+length)
	case pos+record.LogOverhead+length > f.end:
		return BadLength, fmt.Errorf("batch length %d extends past the end of the file, but a valid batch starts at byte %d", length, again)
	case pos+record.LogOverhead+length > again:
		return BadLength, fmt.Errorf("batch length %d overlaps the next valid batch, which starts at byte %d", length, again)
	case length > maxBatch:
		return BadLength, fmt.Errorf("batch length %d exceeds the maximum of %d bytes", length, maxBatch)
	}
	return BadCRC, errors.New("the batch has a CRC mismatch and is not followed by a valid batch header")
}
