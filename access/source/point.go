package source

import (
	"errors"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// A Point is a position in a metadata log as the user wrote it: an offset or a time. A time may lack
// its date or its zone, which a [Locator] supplies. The zero value is no position.
type Point struct {
	text    string
	kind    pointKind
	offset  int64       // for offsetKind
	written writtenTime // for timeKind
}

type pointKind int

const (
	offsetKind pointKind = iota + 1
	timeKind
)

// instantPoint returns the point for the time t, which the user wrote as text.
func instantPoint(text string, t time.Time) Point {
	return Point{text: text, kind: timeKind, written: writtenTime{clock: t, hasDate: true, hasZone: true}}
}

// IsZero reports whether p is no position.
func (p Point) IsZero() bool { return p.kind == 0 }

// IsTime reports whether p is a time or an age.
func (p Point) IsTime() bool { return p.kind == timeKind }

// isIncomplete reports whether p is a time that lacks its date or its zone.
func (p Point) isIncomplete() bool { return p.IsTime() && (!p.written.hasDate || !p.written.hasZone) }

// mayBeUnixTime reports whether p is an offset that could also be a time in seconds since KRaft exists.
func (p Point) mayBeUnixTime() bool {
	const startOf2021 = 1609459200
	return p.kind == offsetKind && p.offset >= startOf2021
}

// needsExtent reports whether the meaning of p depends on the records that a log has.
func (p Point) needsExtent() bool { return p.isIncomplete() || p.mayBeUnixTime() }

// String describes p for a message. A complete time is in UTC.
func (p Point) String() string {
	switch {
	case p.kind == offsetKind:
		return "offset " + strconv.FormatInt(p.offset, 10)
	case p.IsTime() && !p.isIncomplete():
		return text.FormatTime(p.millis())
	default:
		return p.text
	}
}

// millis returns a complete time in milliseconds since the Unix epoch.
func (p Point) millis() int64 { return p.written.clock.UnixMilli() }

// endOffset returns the offset that follows p, or [metalog.End] if p is not an offset.
func (p Point) endOffset() int64 {
	if p.kind != offsetKind || p.offset == metalog.End {
		return metalog.End
	}
	return p.offset + 1
}

// endOfSecond returns the last millisecond of the second that starts at a complete time. It returns
// other points unchanged.
func (p Point) endOfSecond() Point {
	if !p.IsTime() {
		return p
	}
	return instantPoint(p.text, p.written.clock.Add(time.Second-time.Millisecond))
}

// isAfter reports whether p, which must be complete, lies after a record.
func (p Point) isAfter(record metalog.Position) bool {
	if p.IsTime() {
		return p.millis() > record.Time
	}
	return p.offset > record.Offset
}

var errInvalidPoint = errors.New(
	"must be an offset (1295), a time (2026-01-31T12:00:00Z, '2026-01-31 13:00:00,261' or 13:00) or an age (15m)")

// A number with 13 digits is a timestamp in milliseconds, such as CreateTime in a dump. At 1,000
// records per second, a log would take 30 years to reach such an offset.
const (
	minTimestamp = 1e12
	maxTimestamp = 1e13 - 1
)

// ParsePoint parses an offset, a time, or an age relative to now. An age is a Go duration or
// a number of days such as "2d". Its sign is optional: "15m" and "-15m" are both in the past.
func ParsePoint(s string, now time.Time) (Point, error) {
	if number, err := strconv.ParseInt(s, 10, 64); err == nil && number >= 0 {
		if number >= minTimestamp && number <= maxTimestamp {
			return instantPoint(s, time.UnixMilli(number)), nil
		}
		return Point{text: s, kind: offsetKind, offset: number}, nil
	}
	if t, ok := parseAge(s, now); ok {
		return instantPoint(s, t), nil
	}
	if written, ok := parseWrittenTime(s); ok {
		return Point{text: s, kind: timeKind, written: written}, nil
	}
	return Point{}, errInvalidPoint
}

// parseAge returns the time that lies the age s before now, and reports whether s is an age.
func parseAge(s string, now time.Time) (time.Time, bool) {
	age := strings.TrimPrefix(s, "-")

	// time.ParseDuration has no unit for days.
	if digits, ok := strings.CutSuffix(age, "d"); ok {
		if days, err := strconv.ParseUint(digits, 10, 16); err == nil {
			return now.AddDate(0, 0, -int(days)), true
		}
	}

	duration, err := time.ParseDuration(age)
	if err != nil || duration <= 0 {
		return time.Time{}, false
	}
	return now.Add(-duration), true
}

// AttachPoints converts the arguments DIR POINT [POINT] to two arguments of the form DIR[@POINT].
// ok is false if args have another form.
func AttachPoints(args []string) (from, to string, ok bool) {
	switch {
	case len(args) == 2 && isPoint(args[1]):
		return args[0] + "@" + args[1], args[0], true
	case len(args) == 3:
		return args[0] + "@" + args[1], args[0] + "@" + args[2], true
	default:
		return "", "", false
	}
}

// isPoint reports whether an argument is a log position and not the name of an existing file.
func isPoint(argument string) bool {
	_, statErr := os.Lstat(argument)
	return statErr != nil && isValidPoint(argument)
}

// isValidPoint reports whether [ParsePoint] accepts s.
func isValidPoint(s string) bool {
	var anyTime time.Time // the validity of a point does not depend on the current time
	_, err := ParsePoint(s, anyTime)
	return err == nil
}

// SplitPoint splits an argument of the form DIR@POINT. The point is empty if the argument
// has none, or if a file with the complete name exists.
//
// It also accepts DIR@POINT/PART, which is how messages and printed commands name a part of DIR.
func SplitPoint(path string) (dir, point string) {
	at := strings.LastIndexByte(path, '@')
	if at <= 0 { // there is no "@", or no DIR before it
		return path, ""
	}
	if _, err := os.Lstat(path); err == nil {
		return path, ""
	}

	// In an address such as ssh://USER@HOST/PATH, "@" has other meanings, and the existence
	// of the path cannot be checked. Such an address is split only at a valid point.
	suffix := path[at+1:]
	if IsHost(path) && !isValidPoint(suffix) {
		return path, ""
	}

	if point, part, hasPart := strings.Cut(suffix, "/"); hasPart && isValidPoint(point) {
		if _, err := os.Lstat(withPoint(path[:at], point)); err == nil {
			return path, ""
		}
		return path[:at] + "/" + part, point
	}
	return path[:at], suffix
}

// WithoutPoint returns the argument for the present state of what path names.
func WithoutPoint(path string) string {
	if dir, point := SplitPoint(path); isValidPoint(point) {
		return dir
	}
	return path
}

// withPoint reverses [SplitPoint].
func withPoint(dir, point string) string {
	if point == "" {
		return dir
	}
	return dir + "@" + point
}
