package inspect

import (
	"slices"
	"strings"
)

// outputWide is the table format that includes every column.
const outputWide = "wide"

const (
	tableWidth    = 120 // the number of columns that a default table should fit
	minLastColumn = 30  // shortening always leaves this much of the last column
	shortenedNote = "Long values were shortened. Use --output wide to show them in full."
)

// tableLayout is the part of a view that its table shows.
type tableLayout struct {
	columns  []int // indexes into the columns of the view
	headings bool
	// shortenLast allows the last column to be shortened so that a row fits tableWidth.
	shortenLast bool
}

// layout returns the layout for --output and --no-headers.
func (v *view) layout(format string, noHeaders bool) tableLayout {
	layout := tableLayout{headings: !noHeaders}

	// Only configuration values have no length limit. Scripts pass --no-headers, and they
	// need complete values.
	layout.shortenLast = strings.HasSuffix(v.name, "configs") && format != outputWide && !noHeaders

	for i, column := range v.columns {
		heading, _, _ := strings.Cut(column, ":")
		if format == outputWide || !slices.Contains(v.wideOnly, heading) {
			layout.columns = append(layout.columns, i)
		}
	}
	return layout
}

// fitLastCell shortens the last cell of a row whose other cells take used columns, and
// reports whether it did.
func fitLastCell(cell []byte, used int) ([]byte, bool) {
	const ellipsis = "..."
	room := max(tableWidth-used, minLastColumn)
	runes := []rune(string(cell))
	if len(runes) <= room {
		return cell, false
	}
	return []byte(string(runes[:room-len(ellipsis)]) + ellipsis), true
}
