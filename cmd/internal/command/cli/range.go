package cli

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/kraftctl/kraftctl/access/source"
)

// This file selects a period of a metadata log from flags and DIR@POINT arguments.

// PointForms lists the forms of a point, for the help of a flag.
const PointForms = "an offset, a time (local unless it has a zone), or an age (15m is 15 minutes ago)"

// RegisterPeriod adds the flags --from, --to and --only-at, which set *period.
func RegisterPeriod(app *App, cmd *cobra.Command, period *source.Period) {
	add := func(name, usage string, point *source.Point) {
		RegisterFunc(cmd, name, usage, func(value string) (err error) {
			*point, err = source.ParsePoint(value, app.Now())
			return err
		})
	}

	add("from", "start at this `position`: "+PointForms, &period.From)
	add("to", "stop after this `position`: "+PointForms, &period.To)
	add("only-at", "show only what was written at this `position`: an offset, a time, or an age "+
		"such as 15m (a time or an age selects one second of the log)", &period.Only)
}

// ApplyEndPoints returns args without their @POINT suffixes, and makes period end at the last of
// those points.
func ApplyEndPoints(app *App, period *source.Period, args []string) ([]string, error) {
	paths := make([]string, len(args))
	for i, arg := range args {
		path, point := source.SplitPoint(arg)
		paths[i] = path
		if point == "" {
			continue
		}

		end, err := app.Opener.Locator().Parse(point)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", arg, err)
		}
		period.To = end
	}
	return paths, nil
}
