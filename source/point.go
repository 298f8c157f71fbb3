package source

import (
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// A Point is a position in a metadata log, given as an offset or as a time.
type Point struct {
	Value  int64 // an offset or, if IsTime is true, milliseconds since the Unix epoch
	IsTime bool
}

// timePoint returns the point for the time t.
func timePoint(t time.Time) Point {
	return Point{Value: t.UnixMilli(), IsTime: true}
}

var errInvalidPoint = errors.New("must be an offset (1295), a time (2026-01-31T12:00:00Z) or an age (15m)")

// timeLayouts are the formats that [ParseTime] accepts.
var timeLayouts = []string{
	time.RFC3339,
	"2006-01-02 15:04:05Z07:00", // how Ansible prints a YAML timestamp without quotes
	"2006-01-02T15:04:05",
	"2006-01-02 15:04:05",
	"2006-01-02T15:04",
	"2006-01-02 15:04",
	"2006-01-02",
}

// ParsePoint parses an offset, a time, or an age relative to now. An age is a Go duration or
// a number of days such as "2d". Its sign is optional: "15m" and "-15m" are both in the past.
func ParsePoint(s string, now time.Time) (Point, error) {
	if offset, err := strconv.ParseInt(s, 10, 64); err == nil && offset >= 0 {
		return Point{Value: offset}, nil
	}
	if t, ok := parseAge(s, now); ok {
		return timePoint(t), nil
	}
	if t, err := ParseTime(s); err == nil {
		return timePoint(t), nil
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

// ParseTime parses an RFC 3339 time or an abbreviation of one. The default zone is UTC.
func ParseTime(text string) (time.Time, error) {
	for _, layout := range timeLayouts {
		if at, err := time.Parse(layout, text); err == nil {
			return at, nil
		}
	}
	return time.Time{}, errors.New("must be a time, such as 2026-01-31T12:00:00Z")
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
	return path[:at], suffix
}

// EndAt returns the exclusive end offset up to which log must be read to include position,
// which has the syntax of [ParsePoint]. log is nil for a single file, in which case position
// must be an offset.
func (o *Opener) EndAt(log *metalog.Log, position string) (int64, error) {
	point, err := ParsePoint(position, o.env.Now())
	if err != nil {
		return 0, fault.AsUsage(fmt.Errorf("invalid log position %q: %w", position, err), "")
	}
	if !point.IsTime {
		return point.Value + 1, nil
	}

	if log == nil {
		return 0, fault.AsUsage(errors.New("cannot select records by time when reading a single log file"),
			"pass the log directory that contains the file, or specify an offset instead of a time")
	}
	end, err := log.EndAt(point.Value)
	if err != nil {
		return 0, fault.AsUsage(fmt.Errorf("%s: %w", log.LogDir().Path, err),
			"run 'kraftctl inspect ls' to see the time range of the log")
	}
	return end, nil
}

// withPoint reverses [SplitPoint].
func withPoint(dir, point string) string {
	if point == "" {
		return dir
	}
	return dir + "@" + point
}
