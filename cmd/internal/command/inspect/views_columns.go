package inspect

import (
	"slices"
	"strings"
)

// outputWide is the table format that includes every column.
const outputWide = "wide"

const (
	tableWidth    = 120 // the width in characters that a default table should fit
	minLastColumn = 30  // the width in characters below which the last cell is not shortened

	// shortenedNote follows a table in which a cell was shortened.
	shortenedNote = "Long values were shortened. Use --output wide to show them in full."
)

// tableLayout is the part of a view that its table shows.
type tableLayout struct {
	columns  []int // indexes into the columns of the view
	headings bool  // the table starts with a row of headings

	// shortenLast allows the last column to be shortened so that a row fits tableWidth.
	shortenLast bool
}

// layout returns the layout for --output and --no-headers.
func (v *view) layout(format string, noHeaders bool) tableLayout {
	layout := tableLayout{headings: !noHeaders}

	// Only configuration values have no length limit. Scripts pass --no-headers, and they
	// need complete values.
	listsConfigs := strings.HasSuffix(v.name, "configs")
	layout.shortenLast = listsConfigs && format != outputWide && !noHeaders

	for i, column := range v.columns {
		heading, _, _ := strings.Cut(column, ":")
		if format == outputWide || !slices.Contains(v.wideOnly, heading) {
			layout.columns = append(layout.columns, i)
		}
	}
	return layout
}

// fitLastCell returns the last cell of a row, shortened so that the row fits [tableWidth], and
// reports whether it was shortened. usedWidth is the width of the other cells in characters.
func fitLastCell(cell []byte, usedWidth int) ([]byte, bool) {
	const ellipsis = "..."
	room := max(tableWidth-usedWidth, minLastColumn)
	runes := []rune(string(cell))
	if len(runes) <= room {
		return cell, false
	}
	return []byte(string(runes[:room-len(ellipsis)]) + ellipsis), true
}
