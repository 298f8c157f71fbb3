package cli

import (
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/source"
)

// This file selects a range of a metadata log from flags and DIR@POINT arguments.

// RegisterRange adds the flags --from, --to and --only-at, which narrow *r. It initializes *r to
// the whole log.
func RegisterRange(app *App, cmd *cobra.Command, r *metalog.Range) {
	*r = metalog.Whole()
	add := func(name, usage string, apply func(*metalog.Range, source.Point)) {
		RegisterFunc(cmd, name, usage, func(value string) error {
			point, err := source.ParsePoint(value, app.Now())
			if err != nil {
				return err
			}
			apply(r, point)
			return nil
		})
	}

	add("from", "start at this `position`: an offset, an RFC 3339 time, or an age (15m is 15 minutes ago)", setStart)
	add("to", "stop after this `position`: an offset, an RFC 3339 time, or an age (15m is 15 minutes ago)", setEnd)
	add("only-at", "show only what was written at this `position`: an offset, an RFC 3339 time, or an age "+
		"such as 15m (a time or an age selects one second of the log)", narrowTo)
}

// setStart makes r start at p.
func setStart(r *metalog.Range, p source.Point) {
	if p.IsTime {
		r.FromTime = p.Value
	} else {
		r.From = p.Value
	}
}

// setEnd makes r end at p, inclusively.
func setEnd(r *metalog.Range, p source.Point) {
	if p.IsTime {
		r.ToTime = p.Value
	} else {
		r.To = p.Value
	}
}

// narrowTo limits r to one offset, or to the second that starts at a time.
func narrowTo(r *metalog.Range, p source.Point) {
	end := p
	if p.IsTime {
		end.Value += time.Second.Milliseconds() - 1 // the end is inclusive
	}
	setStart(r, p)
	setEnd(r, end)
}

// ApplyEndPoints returns args without their @POINT suffixes, and makes r end at those points. If
// there are several offsets or several times, the last one applies.
func ApplyEndPoints(app *App, r *metalog.Range, args []string) ([]string, error) {
	paths := make([]string, len(args))
	for i, arg := range args {
		path, point := source.SplitPoint(arg)
		paths[i] = path
		if point == "" {
			continue
		}

		p, err := source.ParsePoint(point, app.Now())
		if err != nil {
			return nil, UsageError(fmt.Errorf("%s: invalid log position %q: %w", arg, point, err), "")
		}
		setEnd(r, p)
	}
	return paths, nil
}
