package metalog

import (
	"fmt"

	"github.com/kraftctl/kraftctl/kraft/record"
)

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
