package dump

import (
	"fmt"

	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// printIndex prints the entries of an offset index or time index. Only the limit and the
// filter's Range and Grep apply.
func (d *dumper) printIndex(f *metalog.File) error {
	if err := d.flushNoOps(); err != nil {
		return err
	}
	d.current = f
	d.wroteHeading = false
	if err := d.writeHeading(); err != nil {
		return err
	}

	isTimeIndex := f.Name.Kind == metalog.TimeIndex
	selected := d.opts.Filter.Range
	p := &printer{dumper: d}
	for entry, err := range metalog.ReadIndex(f, f.Name.Kind, f.Name.Offset) {
		if err != nil {
			return fmt.Errorf("%s: %w", f.Path, err)
		}
		if d.reachedLimit() {
			break
		}
		if selected != nil && !selected.HasOffset(entry.Offset) {
			continue
		}
		// Only the entries of a time index have a timestamp.
		if selected != nil && isTimeIndex && !selected.Contains(entry.Offset, entry.Timestamp) {
			continue
		}

		p.printIndexEntry(entry, isTimeIndex)

		// Write the output in pieces, so that a large index does not fill the memory.
		if len(p.out) > chunkSize {
			if _, err := p.Deliver(); err != nil {
				return err
			}
		}
	}

	_, err := p.Deliver()
	return err
}

// printIndexEntry adds the line for entry to the printer's buffer.
func (p *printer) printIndexEntry(entry metalog.IndexEntry, isTimeIndex bool) {
	start := len(p.out)
	if p.dumper.opts.JSON {
		p.out = p.appendIndexEntryJSON(p.out, entry, isTimeIndex)
	} else {
		p.out = AppendIndexEntry(p.out, entry, isTimeIndex)
	}
	p.out = append(p.out, '\n')
	p.commitLine(start)
}

// appendIndexEntryJSON appends an entry of the current file as one JSON object.
func (p *printer) appendIndexEntryJSON(dst []byte, entry metalog.IndexEntry, isTimeIndex bool) []byte {
	dst = appendJSONStringField(dst, `{"file":`, p.dumper.current.Path)
	dst = appendIntField(dst, `,"offset":`, entry.Offset)
	if isTimeIndex {
		dst = p.view.envelope.times.appendField(dst, entry.Timestamp)
	} else {
		dst = appendIntField(dst, `,"position":`, entry.Position)
	}
	return append(dst, '}')
}
