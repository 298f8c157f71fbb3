package inspect

import (
	"slices"
	"strings"
)

// outputWide is the table format that includes every column.
const outputWide = "wide"

// tableLayout is the part of a view that its table shows.
type tableLayout struct {
	columns  []int // indexes into the columns of the view
	headings bool
}

// layout returns the layout for --output and --no-headers.
func (v *view) layout(format string, noHeaders bool) tableLayout {
	layout := tableLayout{headings: !noHeaders}
	for i, column := range v.columns {
		heading, _, _ := strings.Cut(column, ":")
		if format == outputWide || !slices.Contains(v.wideOnly, heading) {
			layout.columns = append(layout.columns, i)
		}
	}
	return layout
}
