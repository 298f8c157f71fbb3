package cli

import (
	"errors"
	"fmt"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// A Point is a position in a metadata log, given as an offset or as a time.
type Point struct {
	N      int64 // an offset or, if IsTime is true, milliseconds since the Unix epoch
	IsTime bool
}

// timePoint returns the point for the time t.
func timePoint(t time.Time) Point {
	return Point{N: t.UnixMilli(), IsTime: true}
}

var errInvalidPoint = errors.New("must be an offset (1295), a time (2026-01-31T12:00:00Z) or an age (15m)")

// timeLayouts are the formats that [ParseTime] accepts.
var timeLayouts = []string{
	time.RFC3339,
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
		return Point{N: offset}, nil
	}

	age := strings.TrimPrefix(s, "-")
	if digits, ok := strings.CutSuffix(age, "d"); ok {
		if days, err := strconv.ParseUint(digits, 10, 16); err == nil {
			return timePoint(now.AddDate(0, 0, -int(days))), nil
		}
	}
	if duration, err := time.ParseDuration(age); err == nil && duration > 0 {
		return timePoint(now.Add(-duration)), nil
	}

	if t, err := ParseTime(s); err == nil {
		return timePoint(t), nil
	}
	return Point{}, errInvalidPoint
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

// SplitPoint splits an argument of the form DIR@POINT. The point is empty if the argument
// has none, or if a file with the complete name exists.
func SplitPoint(path string) (dir, point string) {
	at := strings.LastIndexByte(path, '@')
	if at <= 0 {
		return path, ""
	}
	if _, err := os.Lstat(path); err == nil {
		return path, ""
	}

	// In an address such as ssh://USER@HOST/PATH, "@" has other meanings, and the existence
	// of the path cannot be checked. Such an address is split only at a valid point.
	suffix := path[at+1:]
	if _, err := ParsePoint(suffix, time.Time{}); err != nil && IsHost(path) {
		return path, ""
	}
	return path[:at], suffix
}

// EndAt returns the exclusive end offset up to which log must be read to include position,
// which has the syntax of [ParsePoint]. log is nil for a single file, in which case position
// must be an offset.
func EndAt(app *App, log *metalog.Log, position string) (int64, error) {
	point, err := ParsePoint(position, app.Now())
	switch {
	case err != nil:
		return 0, UsageError(fmt.Errorf("invalid log position %q: %w", position, err), "")
	case !point.IsTime:
		return point.N + 1, nil
	case log == nil:
		return 0, UsageError(errors.New("cannot select records by time when reading a single log file"),
			"pass the log directory that contains the file, or specify an offset instead of a time")
	}

	end, err := log.EndAt(point.N)
	if err != nil {
		return 0, UsageError(fmt.Errorf("%s: %w", log.LogDir().Path, err),
			"run 'kraftctl inspect ls' to see the time range of the log")
	}
	return end, nil
}

// RegisterRange adds the flags --from, --to and --at, which narrow *r. It initializes *r to
// the whole log.
func RegisterRange(app *App, cmd *cobra.Command, r *metalog.Range) {
	*r = metalog.Whole()
	add := func(name, usage string, apply func(*metalog.Range, Point)) {
		RegisterFunc(cmd, name, usage, func(value string) error {
			point, err := ParsePoint(value, app.Now())
			if err != nil {
				return err
			}
			apply(r, point)
			return nil
		})
	}

	add("from", "start at this `position`: an offset, an RFC 3339 time, or an age (15m is 15 minutes ago)", setStart)
	add("to", "stop after this `position`: an offset, an RFC 3339 time, or an age (15m is 15 minutes ago)", setEnd)
	add("at", "show only what was written at this `position`: an offset, or a time (covers one second)", narrowTo)
}

// setStart makes r start at p.
func setStart(r *metalog.Range, p Point) {
	if p.IsTime {
		r.FromTime = p.N
	} else {
		r.From = p.N
	}
}

// setEnd makes r end at p, inclusively.
func setEnd(r *metalog.Range, p Point) {
	if p.IsTime {
		r.ToTime = p.N
	} else {
		r.To = p.N
	}
}

// narrowTo limits r to one offset, or to the second that starts at a time.
func narrowTo(r *metalog.Range, p Point) {
	end := p
	if p.IsTime {
		end.N += time.Second.Milliseconds() - 1 // the end is inclusive
	}
	setStart(r, p)
	setEnd(r, end)
}

// ApplyEndPoints returns args without their @POINT suffixes, and makes r end at those points. If
// there are several offsets or several times, the last one applies.
func ApplyEndPoints(app *App, r *metalog.Range, args []string) ([]string, error) {
	paths := make([]string, len(args))
	for i, arg := range args {
		path, point := SplitPoint(arg)
		paths[i] = path
		if point == "" {
			continue
		}

		p, err := ParsePoint(point, app.Now())
		if err != nil {
			return nil, UsageError(fmt.Errorf("%s: invalid log position %q: %w", arg, point, err), "")
		}
		setEnd(r, p)
	}
	return paths, nil
}
