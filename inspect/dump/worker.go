package dump

import (
	"errors"
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/kraft/coordinator"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/record"
)

// printer prints chunks; each runs on its own goroutine.
type printer struct {
	run *run

	out     []byte
	damage  []*metalog.Damage
	count   int64 // of what it has printed
	err     error
	it      record.Iterator
	row     row
	object  []byte
	input   queryInput
	results [][]byte
	kept    []record.Record
}

// Work prints a chunk into memory.
func (p *printer) Work(c *metalog.Chunk) error {
	each := c.Entries
	if p.run.opts.Reverse {
		each = c.Backward
	}
	err := each(func(e *metalog.Entry) bool {
		p.entry(e)
		return p.err == nil && !p.run.done()
	})
	return errors.Join(err, p.err)
}

// Deliver writes what was printed.
func (p *printer) Deliver() (bool, error) {
	r := p.run
	if len(p.out) > 0 {
		if err := r.heading(); err != nil {
			return false, err
		}
	}
	if _, err := r.Out.Write(p.out); err != nil {
		return false, err
	}
	if r.Damaged != nil {
		for _, d := range p.damage {
			r.Damaged(d)
		}
	}
	p.out, p.damage = p.out[:0], p.damage[:0]
	return !r.done(), nil
}

func (p *printer) entry(e *metalog.Entry) {
	if e.Batch.Data != nil && !p.run.opts.Filter.batch(&e.Batch) {
		return // nothing of it can be selected
	}
	if e.Damage != nil && (p.row.topic == nil || e.Damage.Kind != metalog.Gap) { // a compacted log has gaps
		p.broken(e.Damage)
	}
	if e.Batch.Data == nil {
		return
	}
	p.out = slices.Grow(p.out, 4*len(e.Batch.Data)) // the batches of snapshots have megabytes
	o, start, before := &p.run.opts, len(p.out), p.count
	switch {
	case o.Compact: // has no line for the batch
	case !o.JSON:
		p.out = append(AppendBatchLine(p.out, &e.Batch.Batch, e.Batch.Position, e.Damage == nil), '\n')
	case o.HeadersOnly:
		p.out = append(appendBatchJSON(p.out, &e.Batch, e.Damage != nil, &p.row.same.stamp), '\n')
	}
	if o.HeadersOnly {
		p.printed(start)
		return
	}
	p.records(e)
	if p.count == before && o.Filter.records() && !o.Compact {
		p.out = p.out[:start]
	}
}

// broken prints damage, and keeps it for whoever asked for it.
func (p *printer) broken(d *metalog.Damage) {
	p.damage = append(p.damage, d)
	if p.run.opts.Compact {
		p.out = append(p.out, p.run.noOps.take()...) // a run must not span missing records
	}
	if p.run.opts.JSON {
		p.out = append(appendDamageJSON(p.out, d), '\n')
	}
}

func (p *printer) records(e *metalog.Entry) {
	r := &p.row
	r.batch, r.bad = &e.Batch, e.Damage != nil
	p.it.Start(&e.Batch.Batch, e.Batch.Data)
	done := 0
	for !p.run.done() && p.it.Next() {
		done++
		r.rec = p.it.Record()
		if p.run.opts.Reverse {
			p.kept = append(p.kept, *r.rec)
			p.kept[len(p.kept)-1].Headers = slices.Clone(r.rec.Headers)
			continue
		}
		p.record()
	}
	for _, kept := range slices.Backward(p.kept) {
		if p.run.done() {
			break
		}
		r.rec = &kept
		p.record()
	}
	p.kept = p.kept[:0]
	if err := p.it.Err(); err != nil && e.Damage == nil {
		p.broken(e.Batch.Undecodable(e.Batch.BaseOffset+int64(done), e.Batch.LastOffset(), err))
	}
}

func (p *printer) record() {
	o, r := &p.run.opts, &p.row
	r.identify()
	if o.Compact {
		o.TopicNames.learn(r)
	}
	if !o.Filter.header(r) {
		return
	}
	if (!o.NoData || o.Filter.content() || r.topic != nil) && !r.recall() {
		r.decode()
		if r.err != nil && !r.bad && !errors.As(r.err, new(*coordinator.UnknownError)) { // what a later release has written is no damage
			offset := r.batch.Offset(r.rec)
			p.broken(r.batch.Undecodable(offset, offset, r.err))
		}
		if !o.Filter.fields(r) {
			return
		}
	}
	start := len(p.out)
	if o.Filter.Query != nil && !p.query() {
		return
	}
	switch {
	case o.Compact:
		p.compactRecord()
		return
	case !o.JSON:
		p.out = append(r.appendText(p.out, o), '\n')
	case o.Filter.Query != nil:
		for _, result := range p.results {
			p.out = append(append(p.out, result...), '\n')
		}
	default:
		p.out = append(r.appendJSON(p.out, o), '\n')
	}
	p.printed(start)
}

// query runs the query on the record; false when nothing of the record is to be printed.
func (p *printer) query() bool {
	o := &p.run.opts
	p.object = p.row.appendJSON(p.object[:0], o)
	p.results, p.err = o.Filter.Query.run(p.input.convert(p.object), p.results[:0])
	if p.err != nil {
		p.err = fmt.Errorf("offset %d: %w", p.row.batch.Offset(p.row.rec), p.err)
		return false
	}
	if o.JSON {
		return len(p.results) > 0
	}
	return slices.ContainsFunc(p.results, func(result []byte) bool { return string(result) != "false" && string(result) != "null" })
}

// printed counts what was printed from start on, or takes it back if it does not match.
func (p *printer) printed(start int) {
	if grep := p.run.opts.Filter.Grep; grep != nil && !grep.Match(p.out[start:]) {
		p.out = p.out[:start]
		return
	}
	p.count++
	if p.run.opts.Limit > 0 {
		p.run.printed++
	}
}

// index prints the entries of an index, as kafka-dump-log does. Of the filters, those by offset, time and text apply, and the limit.
func (r *run) index(f *metalog.File) error {
	if err := r.flushNoOps(); err != nil {
		return err
	}
	r.current, r.began = f, false
	if err := r.heading(); err != nil {
		return err
	}
	p := &printer{run: r}
	for e, err := range metalog.ReadIndex(f, f.Name.Kind, f.Name.Offset) {
		if err != nil {
			return fmt.Errorf("%s: %w", f.Path, err)
		}
		if p.run.done() {
			break
		}
		timed := f.Name.Kind == metalog.TimeIndex
		if within := r.opts.Filter.Range; !within.HasOffset(e.Offset) || timed && !within.Contains(e.Offset, e.Timestamp) {
			continue
		}
		p.indexEntry(e, timed)
		if len(p.out) > chunkSize {
			if _, err := p.Deliver(); err != nil {
				return err
			}
		}
	}
	_, err := p.Deliver()
	return err
}

func (p *printer) indexEntry(e metalog.IndexEntry, timed bool) {
	start := len(p.out)
	if !p.run.opts.JSON {
		p.out = append(AppendIndexEntry(p.out, e, timed), '\n')
	} else {
		p.out = metadata.AppendJSONString(append(p.out, `{"file":`...), p.run.current.Path)
		p.out = appendInt(append(p.out, `,"offset":`...), e.Offset)
		if timed {
			p.out = p.row.same.stamp.append(p.out, e.Timestamp)
		} else {
			p.out = appendInt(append(p.out, `,"position":`...), e.Position)
		}
		p.out = append(p.out, "}\n"...)
	}
	p.printed(start)
}
