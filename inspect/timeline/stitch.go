package timeline

// This file joins adjacent parts, so that copies with contiguous records are replayed like one log. The
// state, an open transaction and the events that are being folded all pass from one copy to the next.

import (
	"iter"
	"slices"

	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// A sequel is a range of records with which another copy continues a part.
type sequel struct {
	log      *metalog.Log
	from, to int64 // the offsets, with to exclusive
}

// requirePredecessors extends the spans of the parts whose records a later part needs for its state,
// even if those records precede the selected range.
func requirePredecessors(parts []part) {
	for i := range slices.Backward(parts) {
		p := &parts[i]
		hasRecords := p.span.From < p.span.To || p.isContinued
		if !p.canContinue || !hasRecords || p.stateFrom <= p.span.From {
			continue
		}
		previous := &parts[i-1]
		previous.isContinued = true
		previous.span.From = min(previous.span.From, previous.to)
		previous.span.To = previous.to
	}
}

// end returns the offset before which the replay of p stops.
func (p *part) end() int64 {
	if len(p.sequels) > 0 {
		return p.sequels[len(p.sequels)-1].to
	}
	return p.span.To
}

// leadsTo reports whether the replay of p ends with the state that next starts from.
func (p *part) leadsTo(next *part) bool { return next.canContinue && p.end() == next.from }

// continueWith appends the records of next that precede the offset end to p.
func (p *part) continueWith(next *part, end int64) {
	p.sequels = append(p.sequels, sequel{log: next.log, from: next.from, to: end})
	p.to = next.to
}

// skipTo makes p begin at offset, in the copy that has that record. Only the end of its span stays valid.
func (p *part) skipTo(offset int64) {
	for len(p.sequels) > 0 && p.sequels[0].from <= offset {
		p.log = p.sequels[0].log
		p.span.To = p.sequels[0].to
		p.sequels = p.sequels[1:]
	}
	p.from = max(p.from, offset)
}

// records yields the records of span, which is p.span with filters, and then those of the sequels.
func (p *part) records(span metalog.Span, noOps metalog.NoOps) iter.Seq2[*metalog.Record, error] {
	if len(p.sequels) == 0 {
		return p.log.Records(span, noOps)
	}

	readers := []iter.Seq2[*metalog.Record, error]{p.log.Records(span, noOps)}
	for _, s := range p.sequels {
		rest := metalog.Span{From: s.from, To: s.to, Known: true, Skip: span.Skip, Consume: span.Consume}
		readers = append(readers, s.log.Records(rest, noOps))
	}
	return func(yield func(*metalog.Record, error) bool) {
		for _, records := range readers {
			for r, err := range records {
				if !yield(r, err) {
					return
				}
			}
		}
	}
}
