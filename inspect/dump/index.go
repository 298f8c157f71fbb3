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
	for e, err := range metalog.ReadIndex(f, f.Name.Kind, f.Name.Offset) {
		if err != nil {
			return fmt.Errorf("%s: %w", f.Path, err)
		}
		if d.reachedLimit() {
			break
		}
		if !selected.HasOffset(e.Offset) || isTimeIndex && !selected.Contains(e.Offset, e.Timestamp) {
			continue
		}

		p.printIndexEntry(e, isTimeIndex)
		if len(p.out) > chunkSize {
			if _, err := p.Deliver(); err != nil {
				return err
			}
		}
	}

	_, err := p.Deliver()
	return err
}

// printIndexEntry adds the line for e to the printer's buffer.
func (p *printer) printIndexEntry(e metalog.IndexEntry, isTimeIndex bool) {
	start := len(p.out)
	if p.dumper.opts.JSON {
		p.out = appendJSONStringField(p.out, `{"file":`, p.dumper.current.Path)
		p.out = appendIntField(p.out, `,"offset":`, e.Offset)
		if isTimeIndex {
			p.out = p.view.envelope.times.appendField(p.out, e.Timestamp)
		} else {
			p.out = appendIntField(p.out, `,"position":`, e.Position)
		}
		p.out = append(p.out, '}')
	} else {
		p.out = AppendIndexEntry(p.out, e, isTimeIndex)
	}
	p.out = append(p.out, '\n')
	p.commitLine(start)
}
