package source

// This file parses times, and finds the instants that a time without a zone or a date can mean.

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// A writtenTime is a time as the user wrote it.
type writtenTime struct {
	clock   time.Time // is in UTC unless hasZone, and on an arbitrary day unless hasDate
	hasDate bool
	hasZone bool

	lacksOnlyYear bool   // hasDate is false, but clock has the month and the day
	zoneName      string // an abbreviation such as CET, which does not count as a zone
}

// A time is any combination of these layouts. The seconds may have a fraction, after a period or,
// as in Kafka's server log, after a comma.
var (
	dateLayouts  = []string{"2006-01-02T", "2006-01-02 ", ""}
	clockLayouts = []string{"15:04:05", "15:04"}
	zoneLayouts  = []string{"", "Z07:00", "Z0700", "Z07", " Z07:00", " Z0700", " Z07", " UTC"}
)

// The default output of date and journalctl, with single spaces. ZONE stands for the time zone.
var (
	namedZoneLayouts = []string{
		"Mon Jan 2 15:04:05 ZONE 2006",   // date in the C locale, and on macOS
		"Mon Jan 2 3:04:05 PM ZONE 2006", // en_US
		"Mon 2 Jan 2006 3:04:05 PM ZONE", // en_US with older versions of glibc
		"Mon 2 Jan 15:04:05 ZONE 2006",   // en_GB
		"Mon 2 Jan 2006 15:04:05 ZONE",   // other English locales
		"Mon 2006-01-02 15:04:05 ZONE",   // journalctl --output short-full, and systemctl status
	}
	journalLayout = "Jan 2 15:04:05"
)

// backupTimeLayout is the layout of {time} in the name of a backup.
const backupTimeLayout = "20060102T150405Z"

// parseWrittenTime parses a date, a time of day, or both. Kafka's server log encloses the time in
// brackets, which may be followed by the rest of the line or by a zone that the user has appended.
func parseWrittenTime(text string) (written writtenTime, ok bool) {
	text = strings.TrimSpace(text)
	if inBrackets, rest, found := strings.Cut(text, "]"); found {
		isRestOfLine := strings.HasPrefix(rest, " ") && !isZone(rest)
		text = inBrackets
		if !isRestOfLine {
			text += rest
		}
	}
	text = strings.TrimPrefix(text, "[")

	if clock, err := time.Parse(time.DateOnly, text); err == nil {
		return writtenTime{clock: clock, hasDate: true}, true
	}
	if clock, err := time.Parse(backupTimeLayout, text); err == nil {
		return writtenTime{clock: clock, hasDate: true, hasZone: true}, true
	}
	for _, date := range dateLayouts {
		for _, clock := range clockLayouts {
			for _, zone := range zoneLayouts {
				// Unlike time.Parse, this does not replace an offset with the machine's zone.
				if parsed, err := time.ParseInLocation(date+clock+zone, text, time.UTC); err == nil {
					return writtenTime{clock: parsed, hasDate: date != "", hasZone: zone != ""}, true
				}
			}
		}
	}
	return parseToolTime(strings.Fields(text))
}

// parseToolTime parses the words of a time from date or journalctl.
func parseToolTime(words []string) (written writtenTime, ok bool) {
	if clock, err := time.Parse(journalLayout, strings.Join(words, " ")); err == nil {
		return writtenTime{clock: clock, lacksOnlyYear: true}, true
	}

	for _, layout := range namedZoneLayouts {
		i := slices.Index(strings.Fields(layout), "ZONE")
		if i >= len(words) {
			continue
		}

		// Package time would take an abbreviation that it does not know for UTC.
		zone := words[i]
		text := strings.Join(slices.Replace(slices.Clone(words), i, i+1, "ZONE"), " ")
		clock, err := time.Parse(layout, text)
		if err != nil {
			continue
		}
		if zone == "UTC" || zone == "GMT" {
			zone = "Z"
		}
		if !isZone(zone) {
			return writtenTime{clock: clock, hasDate: true, zoneName: zone}, true
		}
		return parseWrittenTime(clock.Format("2006-01-02T15:04:05.999999999") + zone)
	}
	return writtenTime{}, false
}

// isZone reports whether text has one of the zoneLayouts.
func isZone(text string) bool {
	return slices.ContainsFunc(zoneLayouts, func(layout string) bool {
		_, err := time.Parse(layout, text)
		return err == nil
	})
}

// ParseTime parses a time with a date. Unlike in a [Point], the default zone is UTC, so that a
// value means the same on every node.
func ParseTime(text string) (time.Time, error) {
	written, ok := parseWrittenTime(text)
	if !ok || !written.hasDate || written.zoneName != "" {
		return time.Time{}, errors.New("must be a time, such as 2026-01-31T12:00:00Z")
	}
	return written.clock, nil
}

// instantsOn returns the instants at which the clocks in zone showed the time of day of clock on
// the date of day, oldest first. There are none if the clocks skipped that time for daylight
// saving, and two if they repeated it.
func instantsOn(day, clock time.Time, zone *time.Location) []time.Time {
	asUTC := time.Date(day.Year(), day.Month(), day.Day(),
		clock.Hour(), clock.Minute(), clock.Second(), clock.Nanosecond(), time.UTC)

	var instants []time.Time
	for _, nearby := range []time.Time{asUTC.AddDate(0, 0, -1), asUTC.AddDate(0, 0, 1)} {
		_, offset := nearby.In(zone).Zone()
		instant := asUTC.Add(-time.Duration(offset) * time.Second).In(zone)
		if _, actual := instant.Zone(); actual == offset {
			instants = append(instants, instant)
		}
	}
	return slices.CompactFunc(instants, time.Time.Equal)
}

// instantsAround is like [instantsOn] for the days around t. The result includes the last instant
// before t and the first one after it.
func instantsAround(t, clock time.Time, zone *time.Location) []time.Time {
	const days = 2 // one more than usually needed, because a day may lack the time

	year, month, day := t.In(zone).Date()
	var instants []time.Time
	for distance := -days; distance <= days; distance++ {
		date := time.Date(year, month, day+distance, 0, 0, 0, 0, time.UTC)
		instants = append(instants, instantsOn(date, clock, zone)...)
	}
	return instants
}

// instantsInYearsAround is like [instantsOn] for the month and the day of clock in the years around t.
func instantsInYearsAround(t, clock time.Time, zone *time.Location) []time.Time {
	const years = 4 // enough to include a February 29

	var instants []time.Time
	for year := t.Year() - years; year <= t.Year()+1; year++ {
		if date := time.Date(year, clock.Month(), clock.Day(), 0, 0, 0, 0, time.UTC); date.Day() == clock.Day() {
			instants = append(instants, instantsOn(date, clock, zone)...)
		}
	}
	return instants
}

// loadZone returns the zone that a value of the variable TZ names. processZone is the zone that
// package time has derived from that value, which is silently UTC if it could not be loaded.
func loadZone(tz string, processZone *time.Location) (*time.Location, error) {
	name := strings.TrimPrefix(tz, ":")
	switch {
	case name == "UTC0": // the POSIX form
		return time.UTC, nil
	case !filepath.IsAbs(name):
		return time.LoadLocation(name)
	case processZone.String() == "UTC": // a zone from a file has another name
		return nil, fmt.Errorf("%s is not a readable time zone file", name)
	default:
		return processZone, nil
	}
}
