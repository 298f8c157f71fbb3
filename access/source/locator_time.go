package source

// This file decides which instant a point means if it lacks a date or a zone.

import (
	"fmt"
	"slices"
	"time"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/text"
)

// A window is the period that one or more logs cover. Both bounds are inclusive.
type window struct{ first, last time.Time }

func (w window) contains(t time.Time) bool { return !t.Before(w.first) && !t.After(w.last) }

// windowOf returns the period that extents cover. If that is unknown, it returns the whole past.
func (l Locator) windowOf(extents []logExtent) window {
	var times []int64
	for _, extent := range extents {
		if extent.Last.Time > 0 {
			times = append(times, extent.First.Time, extent.Last.Time)
		}
	}
	if len(times) == 0 {
		return window{last: l.now}
	}
	return window{first: time.UnixMilli(slices.Min(times)), last: time.UnixMilli(slices.Max(times))}
}

// A dayRule selects one of the instants that a time can mean. These are sorted, and there is at
// least one.
type dayRule struct {
	around time.Time // a time of day means one of the days around this time
	choose func(instants []time.Time) time.Time
}

// lastUntil selects the last instant that is not after limit, or else the first.
func lastUntil(limit time.Time) dayRule {
	return dayRule{around: limit, choose: func(instants []time.Time) time.Time {
		for _, instant := range slices.Backward(instants) {
			if !instant.After(limit) {
				return instant
			}
		}
		return instants[0]
	}}
}

// firstSince selects the first instant that is not before limit, or else the last.
func firstSince(limit time.Time) dayRule {
	return dayRule{around: limit, choose: func(instants []time.Time) time.Time {
		for _, instant := range instants {
			if !instant.Before(limit) {
				return instant
			}
		}
		return instants[len(instants)-1]
	}}
}

// lastWithin selects the last instant in w, or else the one that is closest to w.
func lastWithin(w window) dayRule {
	return dayRule{around: w.last, choose: func(instants []time.Time) time.Time {
		earlier := lastUntil(w.last).choose(instants)
		later := firstSince(w.last).choose(instants)
		if w.contains(earlier) || w.first.Sub(earlier) < later.Sub(w.last) {
			return earlier
		}
		return later
	}}
}

// completePeriod is like [Locator.complete] for both ends of a period, either of which may be zero.
// A time of day at one end is completed so that the period does not end before it starts.
func (l Locator) completePeriod(from, to Point, logs window) (start, end Point, err error) {
	latestStart := logs.last
	if to.IsTime() && to.written.hasDate {
		if to, err = l.complete(to, logs, lastWithin(logs)); err != nil {
			return from, to, err
		}
		if to.written.clock.Before(latestStart) {
			latestStart = to.written.clock
		}
	}

	if from, err = l.complete(from, logs, lastUntil(latestStart)); err != nil {
		return from, to, err
	}

	rule := lastWithin(logs)
	if from.IsTime() {
		rule = firstSince(from.written.clock)
	}
	to, err = l.complete(to, logs, rule)
	return from, to, err
}

// complete gives p the date and the zone that it lacks, and tells the user the result. It returns
// other points unchanged.
func (l Locator) complete(p Point, logs window, rule dayRule) (Point, error) {
	if !p.isIncomplete() {
		return p, nil
	}
	zone, err := l.zoneOf(p)
	if err != nil {
		return p, err
	}

	const offsetHint = "append the UTC offset of the machine that wrote the time, such as +01:00 or Z"
	clock := p.written.clock
	instants := instantsAround(rule.around, clock, zone)
	if p.written.hasDate {
		instants = instantsOn(clock, clock, zone)
	}
	if p.written.lacksOnlyYear {
		rule = lastWithin(logs) // a start shortly after the log does not mean the previous year
		instants = instantsInYearsAround(logs.last, clock, zone)
	}

	// An abbreviation such as IST or CST stands for several zones, so only the local one is accepted.
	if name := p.written.zoneName; name != "" {
		instants = slices.DeleteFunc(instants, func(t time.Time) bool { return t.Format("MST") != name })
		if len(instants) == 0 {
			return p, fault.New(fault.Usage, "replace "+name+" with its UTC offset as +HH:MM or -HH:MM, or set TZ",
				"%q is ambiguous, because %s is not the local time zone", p.text, name)
		}
	}
	if len(instants) == 0 {
		return p, fault.New(fault.Usage, offsetHint,
			"%q does not exist in the local time zone, whose clocks skipped that time", p.text)
	}
	instant := rule.choose(instants)

	twins := instantsOn(instant, clock, zone)
	if len(twins) > 1 && p.written.zoneName == "" && logs.contains(twins[0]) && logs.contains(twins[1]) {
		hint := fmt.Sprintf("specify %s for the first occurrence, or %s for the second",
			twins[0].Format(time.RFC3339Nano), twins[1].Format(time.RFC3339Nano))
		return p, fault.New(fault.Usage, hint, "%q occurred twice, because the local clocks were set back", p.text)
	}

	var details []string
	if !p.written.hasDate && !p.written.lacksOnlyYear && logs.contains(instant.AddDate(0, 0, -1)) {
		details = append(details, "To select an earlier day, add the date.")
	}
	meaning := text.FormatTime(instant.UnixMilli())
	if _, utcOffset := instant.Zone(); utcOffset != 0 {
		meaning = instant.Format("2006-01-02 15:04:05.999 MST") + ", which is " + meaning
	}
	l.console.Note(fmt.Sprintf("read %q as %s", p.text, meaning), details...)
	return instantPoint(p.text, instant), nil
}

// rejectUnixTimes returns an error if an offset lies beyond the logs, and is more likely the output of
// "date +%s". Such an offset would silently select the whole log, or nothing.
func (l Locator) rejectUnixTimes(extents []logExtent, points ...Point) error {
	// Scripts pass numbers such as 2147483647 to mean the end of the log, so only plausible times count.
	latest := l.now
	lastOffset := int64(0)
	for _, extent := range extents {
		lastOffset = max(lastOffset, extent.Last.Offset)
		if t := time.UnixMilli(extent.Last.Time); t.After(latest) {
			latest = t
		}
	}

	for _, p := range points {
		if !p.mayBeUnixTime() || p.offset <= lastOffset || p.offset > latest.AddDate(1, 0, 0).Unix() {
			continue
		}
		asTime := time.Unix(p.offset, 0).UTC().Format(time.RFC3339)
		return fault.New(fault.Usage, "to select that time, pass "+asTime,
			"%s is ambiguous: it reads as a Unix time, and as an offset it lies beyond the end of the log", p.text)
	}
	return nil
}

// zoneOf returns the zone in p, or else the local zone.
func (l Locator) zoneOf(p Point) (*time.Location, error) {
	if p.written.hasZone {
		return p.written.clock.Location(), nil
	}
	tz, isSet := l.lookupEnv("TZ")
	if !isSet {
		return l.now.Location(), nil
	}

	zone, err := loadZone(tz, l.now.Location())
	if err != nil {
		return nil, fault.New(fault.Usage,
			"append a UTC offset to the time, such as +01:00 or Z; or correct TZ, or install the tzdata package",
			"cannot read %q as a local time, because the time zone in TZ cannot be loaded: %w", p.text, err)
	}
	return zone, nil
}
