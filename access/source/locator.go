package source

import (
	"errors"
	"fmt"
	"time"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// A Locator finds points in metadata logs, and tells the user what they select. Every --at, --from,
// --to and PATH@POINT goes through it, so these rules hold for all commands:
//
//   - A time without a zone is local.
//   - A time of day means its last occurrence in the log. At the end of a period, it means its
//     first occurrence after the start.
//   - The state at a point before the log is an error. After the log, it is the last state,
//     with a warning.
//   - If a clock was set back, a time means the latest place at which the log passes it; see
//     [metalog.TimeEnds]. If there is a choice, there is a warning.
//   - A period that starts before the log starts with the log. A comparison of two states does so only
//     if the log is complete.
type Locator struct {
	now       time.Time
	lookupEnv func(key string) (string, bool)
	console   Console
}

// Locator returns a Locator that reports to the console of o.
func (o *Opener) Locator() Locator {
	return Locator{now: o.env.Now(), lookupEnv: o.env.LookupEnv, console: o.env.Console}
}

// Quiet returns a copy of l that prints no notes or warnings.
func (l Locator) Quiet() Locator {
	l.console = noConsole{}
	return l
}

// Parse is like [ParsePoint], but returns the zero Point for "", and otherwise a usage error.
func (l Locator) Parse(position string) (Point, error) {
	if position == "" {
		return Point{}, nil
	}
	point, err := ParsePoint(position, l.now)
	if err != nil {
		return Point{}, fault.AsUsage(fmt.Errorf("invalid log position %q: %w", position, err), "")
	}
	return point, nil
}

// Time returns the time of a point without consulting a log. The point must be a time.
func (l Locator) Time(p Point) (time.Time, error) {
	if !p.written.hasDate {
		return time.Time{}, fault.New(fault.Usage, "specify a date and a time, such as 2026-01-31T12:00:00Z",
			"the time %q has no date", p.text)
	}
	past := l.windowOf(nil)
	p, err := l.complete(p, past, lastWithin(past))
	return p.written.clock, err
}

// EndAt returns the exclusive end offset up to which log must be read for the state at position,
// which has the syntax of [ParsePoint]. For "", it returns [metalog.End]. log is nil for a single
// file, in which case position must be an offset.
func (l Locator) EndAt(log *metalog.Log, position string) (int64, error) {
	_, end, err := l.EndsAt(log, "", position)
	return end, err
}

// EndsAt is like [Locator.EndAt] for the states at the start and at the end of a period.
func (l Locator) EndsAt(log *metalog.Log, from, to string) (start, end int64, err error) {
	fromPoint, err := l.Parse(from)
	if err != nil {
		return 0, 0, err
	}
	toPoint, err := l.Parse(to)
	if err != nil {
		return 0, 0, err
	}
	if from == "" && to == "" {
		return metalog.End, metalog.End, nil
	}

	var extent logExtent
	hasRecords := false
	if log != nil {
		if extent, hasRecords, err = extentOfLog(log); err != nil {
			return 0, 0, err
		}
	}
	if !hasRecords {
		if fromPoint.IsTime() || toPoint.IsTime() {
			return 0, 0, noTimesError(log)
		}
		return fromPoint.endOffset(), toPoint.endOffset(), nil
	}

	if err := l.rejectUnixTimes([]logExtent{extent}, fromPoint, toPoint); err != nil {
		return 0, 0, err
	}
	fromPoint, toPoint, err = l.completePeriod(fromPoint, toPoint, l.windowOf([]logExtent{extent}))
	if err != nil {
		return 0, 0, err
	}
	if start, err = l.locateStart(log, extent, fromPoint); err != nil {
		return 0, 0, err
	}
	end, err = l.locate(log, extent, toPoint)
	return start, end, err
}

// noTimesError returns the error for a time in a log without records, or in a single file if log
// is nil.
func noTimesError(log *metalog.Log) error {
	if log == nil {
		return fault.AsUsage(errors.New("cannot select records by time when reading a single log file"),
			"pass the log directory that contains the file, or specify an offset instead of a time")
	}
	return fault.New(fault.Usage, "pass the log directory of a node that has run",
		"cannot select records by time, because the metadata log in %s is empty", log.LogDir().Path)
}

// A TooEarlyError reports that the state at a point is no longer known.
type TooEarlyError struct {
	point  Point
	log    string
	states logExtent // the records after which the state is known
}

func (e *TooEarlyError) Error() string {
	return fmt.Sprintf("%s is before the start of the metadata in %s, which covers %s",
		e.point, e.log, describeExtent(e.states))
}

// locateStart is like [Locator.locate], but selects the first state of a complete log in place of an
// earlier one.
func (l Locator) locateStart(log *metalog.Log, extent logExtent, p Point) (int64, error) {
	end, err := l.locate(log, extent, p)
	tooEarly, ok := errors.AsType[*TooEarlyError](err)
	if !ok {
		return end, err
	}

	// A running cluster may not serve offset 0, which holds only the first election.
	first := tooEarly.states.First.Offset
	if first > 1 {
		return 0, err
	}
	l.console.Note(tooEarly.Error(), fmt.Sprintf("Starting at offset %d.", first))
	return first + 1, nil
}

// locate returns the exclusive end offset for the state at p, which must be complete.
func (l Locator) locate(log *metalog.Log, extent logExtent, p Point) (int64, error) {
	if p.IsZero() {
		return metalog.End, nil
	}
	end := p.endOffset()
	var ends metalog.TimeEnds
	if p.IsTime() {
		var err error
		if ends, err = log.EndsAt(p.millis()); err != nil && !errors.Is(err, metalog.ErrTooEarly) {
			return 0, err
		}
		end = ends.State
	}

	states, err := knownStates(log, extent, end)
	if err != nil {
		return 0, err
	}
	name := log.LogDir().Path
	switch {
	case end <= states.First.Offset && (p.IsTime() || states.First.Offset > 1):
		return 0, fault.AsUsage(&TooEarlyError{point: p, log: name, states: states},
			"specify an offset or a time in that range, or use an older backup")
	case ends.IsAmbiguous():
		l.console.WarnAbout(fmt.Errorf("%s is ambiguous in %s, because a controller's clock was set back", p, name),
			describeAmbiguity(ends, extent))
	case end > extent.Last.Offset && p.isAfter(extent.Last):
		survey, err := surveyLog(log, extent)
		if err != nil {
			return 0, err
		}
		extent.First.Time = survey.earliest
		extent.Last.Time = survey.latest
		l.console.WarnAbout(
			fmt.Errorf("%s is after the end of the log in %s, which covers %s", p, name, describeExtent(extent)),
			"Using the end of the log.")
	case p.IsTime():
		l.console.Note(fmt.Sprintf("selected offset %d in %s, the last record at or before %s",
			min(end-1, extent.Last.Offset), name, p))
	}
	return end, nil
}

// describeAmbiguity tells the user which offset an ambiguous time selects, and how to select another.
func describeAmbiguity(ends metalog.TimeEnds, extent logExtent) string {
	if ends.State != ends.Last {
		return fmt.Sprintf("Using offset %d, where the log passes that time, but the log ends with an earlier "+
			"time at offset %d. To select another state, specify an offset.", ends.State-1, extent.Last.Offset)
	}
	return fmt.Sprintf("Using offset %d, the last record at or before that time, but offset %d already has "+
		"a later time. To select another state, specify an offset.",
		min(ends.Last-1, extent.Last.Offset), max(ends.First, extent.First.Offset))
}

// knownStates returns the records after which the state of a log is known. If the first segments
// were deleted, these begin with the oldest snapshot. That snapshot is not read, and extent is
// returned, if the state before the offset end is certainly known.
func knownStates(log *metalog.Log, extent logExtent, end int64) (logExtent, error) {
	snapshot, hasSnapshot := log.SnapshotBefore(end)
	isReplayable := hasSnapshot && snapshot.Offset > 0 && snapshot.Offset >= extent.First.Offset
	if isReplayable && end > extent.First.Offset || extent.First.Offset == 0 {
		return extent, nil
	}

	oldest, ok, err := oldestSnapshotEnd(log)
	if ok {
		extent.First = oldest
	}
	return extent, err
}

// describeExtent formats an extent for a message.
func describeExtent(extent logExtent) string {
	offsets := fmt.Sprintf("offsets %d to %d", extent.First.Offset, extent.Last.Offset)
	if extent.First.Time <= 0 || extent.Last.Time <= 0 {
		return offsets
	}
	return fmt.Sprintf("%s (%s to %s)",
		offsets, text.FormatTime(extent.First.Time), text.FormatTime(extent.Last.Time))
}

// A Period selects records. Its bounds are inclusive, and a zero Point is no bound.
type Period struct {
	From, To Point
	Only     Point // selects one offset, or the second that starts at a time
}

// IsWhole reports whether p selects all records.
func (p Period) IsWhole() bool { return p.From.IsZero() && p.To.IsZero() && p.Only.IsZero() }

// Range returns the records that period selects in targets.
func (l Locator) Range(period Period, targets ...Target) (metalog.Range, error) {
	// The extent of a running cluster's log takes additional requests.
	var extents []logExtent
	var err error
	if period.From.needsExtent() || period.To.needsExtent() || period.Only.needsExtent() {
		if extents, err = extentsOf(targets); err != nil {
			return metalog.Range{}, err
		}
	}

	if err := l.rejectUnixTimes(extents, period.From, period.To, period.Only); err != nil {
		return metalog.Range{}, err
	}

	logs := l.windowOf(extents)
	from, to, err := l.completePeriod(period.From, period.To, logs)
	if err != nil {
		return metalog.Range{}, err
	}
	only, err := l.complete(period.Only, logs, lastWithin(logs))
	if err != nil {
		return metalog.Range{}, err
	}

	if period.To.isIncomplete() {
		if err := l.warnIfOutside(to, logs, targets); err != nil {
			return metalog.Range{}, err
		}
	}

	selected := metalog.Whole()
	narrow(&selected, from, to)
	narrow(&selected, only, only.endOfSecond())
	return selected, nil
}

// warnIfOutside warns if a period ends before or after all records of targets, as it often does with a
// time from another zone. logs is the period between their first and last records.
func (l Locator) warnIfOutside(to Point, logs window, targets []Target) error {
	if logs.first.IsZero() || logs.contains(to.written.clock) {
		return nil
	}

	// If a clock was set back, the records in between cover a longer period.
	all, err := DescribeSearch(Search{Within: metalog.Whole()}, targets...)
	if err != nil {
		return err
	}
	var limits []logExtent
	for _, searched := range all {
		limits = append(limits, logExtent{
			First: metalog.Position{Time: int64(searched.Present.FirstTime)},
			Last:  metalog.Position{Time: int64(searched.Present.LastTime)},
		})
	}
	if logs = l.windowOf(limits); logs.contains(to.written.clock) {
		return nil
	}

	place, consequence := "after the end", "Reading to the end of the log."
	if to.written.clock.Before(logs.first) {
		place, consequence = "before the start", "No records are selected."
	}
	l.console.WarnAbout(fmt.Errorf("%s is %s of the log, which covers %s to %s", to, place,
		text.FormatTime(logs.first.UnixMilli()), text.FormatTime(logs.last.UnixMilli())), consequence)
	return nil
}

// narrow removes the records before from and after to from r. The points must be complete.
func narrow(r *metalog.Range, from, to Point) {
	switch from.kind {
	case offsetKind:
		r.From = max(r.From, from.offset)
	case timeKind:
		r.FromTime = max(r.FromTime, from.millis())
	}

	switch to.kind {
	case offsetKind:
		r.To = min(r.To, to.offset)
	case timeKind:
		r.ToTime = min(r.ToTime, to.millis())
	}
}

// extentsOf returns the extents of those logs and single segments in targets that have records.
func extentsOf(targets []Target) ([]logExtent, error) {
	var extents []logExtent
	add := func(extent logExtent, found bool, err error) error {
		if found {
			extents = append(extents, extent)
		}
		return err
	}

	for _, target := range targets {
		for _, log := range target.Logs {
			if err := add(extentOfLog(log)); err != nil {
				return nil, err
			}
		}
		if err := add(target.extentOfFile()); err != nil {
			return nil, err
		}
	}
	return extents, nil
}
