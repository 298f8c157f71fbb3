package timeline

// This file divides the main history among the copies of the log. Each offset is read from the copy that
// knows the most about it, so that an additional copy never hides an event or a previous value.

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// A recordSource is the share of the main history that one copy has.
type recordSource struct {
	log       *metalog.Log
	from, to  int64 // the offsets of its records, with to exclusive
	stateFrom int64 // the first offset that a complete state precedes, or endOfLog

	damagedFrom, damagedTo int64 // the offsets for which an undamaged copy is better
	intactTo               int64 // no damage precedes this offset
}

// divideMainHistory replaces the first part, which is the whole log of the most advanced copy.
func (t *Timeline) divideMainHistory(assessment *copies.Assessment, allCopies []*copies.Copy) error {
	extents := t.parts[0].extents
	t.widenExtents(extents, assessment, allCopies)

	var sources []recordSource
	for _, c := range assessment.Ranked { // the most advanced copy ranks first
		if c != assessment.Best() && len(c.Log.Segments) == 0 {
			continue
		}
		source, err := newRecordSource(c, extents[slices.Index(allCopies, c)].until)
		if err != nil {
			return err
		}
		sources = append(sources, source)
	}

	parts := chooseSources(sources)
	if len(parts) == 0 {
		return nil // a corrupt offset has placed the start of the log at its end
	}
	for i := range parts {
		parts[i].extents = extents
		if i > 0 && parts[i-1].to < parts[i].from && t.overlapsRange(parts[i-1].to, parts[i].from) {
			t.Notes = append(t.Notes, fmt.Sprintf("no copy has offsets %d to %d; their events cannot be shown",
				parts[i-1].to, parts[i].from-1))
		}
	}
	parts[0].from = 0
	t.parts = slices.Replace(t.parts, 0, 1, parts...)
	return nil
}

// overlapsRange reports whether any offset from from up to the exclusive to is selected.
func (t *Timeline) overlapsRange(from, to int64) bool { return from <= t.opts.To && t.opts.From < to }

// widenExtents adds the records that the most advanced copy neither has nor contradicts to the main
// history. They can also follow its end, because a copy that no node could start from ranks low.
func (t *Timeline) widenExtents(extents []copyExtent, assessment *copies.Assessment, allCopies []*copies.Copy) {
	best := assessment.Best()
	histories := assessment.Histories()
	extentOf := func(c *copies.Copy) *copyExtent { return &extents[slices.Index(allCopies, c)] }

	furthest := best
	for _, c := range assessment.Ranked {
		if extentOf(c).until >= c.End || len(c.Log.Segments) == 0 || slices.Contains(histories, c) {
			continue
		}
		if copies.Agree(best, c).Diverged || copies.Agree(furthest, c).Diverged {
			continue
		}
		isDisjoint := c.End <= best.Start || best.End <= c.Start
		if !isDisjoint && extentOf(c).until < best.End {
			continue // the copies differ, although no single batch shows where
		}

		if isDisjoint {
			t.Notes = append(t.Notes, fmt.Sprintf("the logs of %s and %s have no offset in common, "+
				"so the timeline assumes that they have not diverged", c.Name, best.Name))
		}
		extentOf(c).until = c.End
		if c.End > furthest.End && (best.Tail == nil || c.End >= best.Tail.Until) {
			furthest = c
		}
	}

	if furthest != best {
		extentOf(best).until = best.End
		extentOf(furthest).until = endOfLog
	}
}

// newRecordSource returns the source for the records of c that precede the offset to.
func newRecordSource(c *copies.Copy, to int64) (recordSource, error) {
	from, err := c.Log.ReadFirstOffset()
	if err != nil {
		return recordSource{}, err
	}
	stateFrom, err := c.Log.FirstState()
	source := recordSource{log: c.Log, from: from, to: to, stateFrom: max(stateFrom, from), intactTo: to}
	if c.Damage != nil {
		source.intactTo = c.End
	}

	// Damage that precedes the valid part also corrupts the state, until a snapshot replaces that.
	if d := c.Damage; d != nil && d.FirstOffset >= from && d.FirstOffset < c.Start {
		source.intactTo = d.FirstOffset
		source.damagedFrom = d.FirstOffset
		source.damagedTo = to
		isValid := func(snapshot metalog.Name) bool { return snapshot.Offset >= c.Start }
		if snapshot, found := sliceutil.Find(c.Log.Snapshots, isValid); found {
			source.damagedTo = min(snapshot.Offset, to)
		}
	}
	return source, err
}

// chooseSources returns the parts of the main history in order of offset. The sources are in order of
// preference, and one reaches endOfLog. The parts omit the offsets that no source has.
func chooseSources(sources []recordSource) []part {
	var bounds []int64
	for _, s := range sources {
		bounds = append(bounds, s.from, s.stateFrom, s.to, s.damagedFrom, s.damagedTo)
	}
	slices.Sort(bounds)
	bounds = slices.Compact(bounds)

	var parts []part
	var previous recordSource // of the last part
	for i, from := range bounds[:len(bounds)-1] {
		source, found := chooseSource(sources, from)
		switch last := len(parts) - 1; {
		case !found:
		case last >= 0 && parts[last].log == source.log:
			parts[last].to = bounds[i+1]
		default:
			parts = append(parts, part{
				log:         source.log,
				from:        from,
				to:          bounds[i+1],
				history:     mainHistory,
				stateFrom:   source.stateFrom,
				canContinue: last >= 0 && parts[last].to == from && from <= previous.intactTo,
			})
			previous = source
		}
	}
	return parts
}

// chooseSource returns the source that knows the most about the record at offset, if any has that record.
func chooseSource(sources []recordSource, offset int64) (source recordSource, found bool) {
	candidates := sliceutil.Filter(sources, func(s recordSource) bool { return s.from <= offset && offset < s.to })
	if len(candidates) == 0 {
		return recordSource{}, false
	}
	isUndamaged := func(s recordSource) bool { return offset < s.damagedFrom || offset >= s.damagedTo }
	if slices.ContainsFunc(candidates, isUndamaged) {
		candidates = sliceutil.Filter(candidates, isUndamaged)
	}

	for _, s := range candidates {
		if s.stateFrom <= offset {
			return s, true
		}
	}

	// Without a state, each earlier record adds to what is known.
	return slices.MinFunc(candidates, func(a, b recordSource) int { return cmp.Compare(a.from, b.from) }), true
}
