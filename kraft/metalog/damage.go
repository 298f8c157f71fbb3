package metalog

import (
	"errors"
	"fmt"
	"io/fs"

	"github.com/kraftctl/kraftctl/internal/wire"
)

// DamageKind classifies a [Damage]. Its values appear in JSON output.
type DamageKind string

// The kinds of damage.
const (
	BadCRC      DamageKind = "bad-crc"     // the stored CRC does not match the batch
	BadLength   DamageKind = "bad-length"  // the batch length is invalid
	BadMagic    DamageKind = "bad-magic"   // the magic byte is not 2
	ZeroTail    DamageKind = "zero-tail"   // the file ends in zeros, as after preallocation or a crash
	Truncated   DamageKind = "truncated"   // the file ends within a batch, or a snapshot has no footer
	Gap         DamageKind = "gap"         // offsets are missing
	Overlap     DamageKind = "overlap"     // offsets are repeated
	EpochBack   DamageKind = "epoch-back"  // the leader epoch decreases
	Undecodable DamageKind = "undecodable" // the batch is valid, but a record in it cannot be decoded
	BadOffset   DamageKind = "bad-offset"  // the base offset is wrong, and the reader has corrected it

	// These are the kinds of a [SnapshotFault].
	OtherHistory DamageKind = "snapshot-history" // a snapshot has records that the log has replaced
	WrongVoters  DamageKind = "snapshot-voters"  // a snapshot has other voters than the log
)

// String returns the kind as it appears in JSON output.
func (k DamageKind) String() string { return string(k) }

// unknownOffset is the value of a [Damage] offset that cannot be determined.
const unknownOffset = -1

// Damage describes a corrupt region of a file.
type Damage struct {
	File        string // name of the file in messages
	Position    int64  // start of the region in bytes
	Length      int64  // size of the region in bytes; 0 for Gap, Overlap and EpochBack
	FirstOffset int64  // first affected offset, or -1 if unknown
	LastOffset  int64  // last affected offset, or -1 if unknown
	Kind        DamageKind

	// Tail reports that the region is an unfinished write at the end of the active segment:
	// the node is writing the batch, or crashed while doing so.
	Tail bool
	// Intact reports that the batch is otherwise intact and that its records are read.
	Intact bool
	// Err describes the damage without its location.
	Err error

	newerMagic bool // the only fault is a magic byte greater than 2
	isBypassed bool // the file is a snapshot that the replay does not use

	// endNote is set for the gap of [Log.MissingEnd]. It follows the missing offsets in a description.
	endNote string
}

// newGap returns the damage for the offsets first to last (inclusive), which are missing
// before the position pos in the named file.
func newGap(path string, pos, first, last int64) *Damage {
	d := &Damage{File: path, Position: pos, FirstOffset: first, LastOffset: last, Kind: Gap}
	d.Err = errors.New(d.missingOffsets())
	return d
}

// missingOffsets returns a clause such as "offsets 3 to 5 are missing".
func (d *Damage) missingOffsets() string {
	if d.LastOffset == unknownOffset {
		return fmt.Sprintf("any records from offset %d on are missing", d.FirstOffset)
	}
	if d.FirstOffset == d.LastOffset {
		return fmt.Sprintf("offset %d is missing", d.FirstOffset)
	}
	return fmt.Sprintf("offsets %d to %d are missing", d.FirstOffset, d.LastOffset)
}

// isDamage reports whether err is or wraps a [*Damage].
func isDamage(err error) bool {
	_, ok := errors.AsType[*Damage](err)
	return ok
}

// Truncates reports whether Kafka will truncate the log at this position and delete all
// later segments when it starts.
//
// At startup, Kafka checks only the sizes and CRCs of the batches (LogSegment.recover). It
// notices other damage when it reads the records, if at all. This was observed with Kafka
// 4.3.1; see docs/reference/metadata-logs.md.
func (d *Damage) Truncates() bool {
	switch d.Kind {
	case BadCRC, BadLength, ZeroTail, Truncated:
		return true
	case BadMagic:
		return !d.newerMagic
	}
	return false
}

// HidesRecords reports whether a reader lacks records because of the damage. An unfinished write hides none.
func (d *Damage) HidesRecords() bool {
	switch d.Kind {
	case Gap:
		return true
	case BadCRC, BadLength, BadMagic, ZeroTail, Truncated, Undecodable:
		return !d.Tail && !d.Intact
	}
	return false
}

// HidesLaterRecords reports whether Kafka applies no record after the damage, because it truncates the log
// there or stops. It does continue after a mere gap.
func (d *Damage) HidesLaterRecords() bool {
	return d.HidesRecords() && d.Kind != Gap && !d.isBypassed
}

// HasWrongOffset reports whether a batch does not begin at the offset that comes next.
func (d *Damage) HasWrongOffset() bool {
	return d.Kind == Gap || d.Kind == Overlap || d.Kind == BadOffset
}

// LimitError returns an error if d is only a batch that is too large for kraftctl to decode, and nil
// otherwise. Kafka may load such a batch, so the error is that of a failed read, and is no [Damage].
func (d *Damage) LimitError() error {
	if !errors.Is(d.Err, wire.ErrLimit) {
		return nil
	}
	return tooLargeError(d.File, d.Position, errors.Unwrap(d.Err)) // see [Batch.Undecodable]
}

// tooLargeError returns the error for the batch at pos, which exceeds the limit that cause names.
func tooLargeError(path string, pos int64, cause error) error {
	err := fmt.Errorf("the record batch at byte %d is too large for kraftctl, but may be valid: %w", pos, cause)
	return &fs.PathError{Op: "read", Path: path, Err: err}
}

// IsMissingEnd reports whether d is the result of [Log.MissingEnd]. The records before it are intact.
func (d *Damage) IsMissingEnd() bool { return d.endNote != "" }

// Error returns the damage in a compact form, with the location as FILE@POSITION.
func (d *Damage) Error() string {
	if d.IsMissingEnd() {
		return fmt.Sprintf("%s%s: %v", d.File, d.offsetSuffix(), d.Err)
	}
	return fmt.Sprintf("%s@%d%s: %v", d.File, d.Position, d.offsetSuffix(), d.Err)
}

// Unwrap returns d.Err.
func (d *Damage) Unwrap() error { return d.Err }

// Describe returns the damage as a clause that can stand alone in a message.
func (d *Damage) Describe() string {
	if d.Kind == OtherHistory {
		return fmt.Sprintf("file %s belongs to a history that the log has replaced: %v", d.File, d.Err)
	}

	if err := d.LimitError(); err != nil {
		return "cannot " + err.Error()
	}
	if d.IsMissingEnd() {
		return d.missingOffsets() + " " + d.endNote
	}

	// The file that follows a gap is intact.
	if d.Kind == Gap && d.Position == 0 {
		description := d.missingOffsets() + " before file " + d.File
		if d.Err.Error() != d.missingOffsets() {
			description += ": " + d.Err.Error()
		}
		return description
	}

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
