package inspect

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

// layout returns the layout of the view's table for an --output format.
func (v *view) layout(format string, flags *viewFlags) tableLayout {
	isWide := format == outputWide

	// Scripts, which pass --no-headers, need complete values. So does a user who has asked
	// for secrets.
	needsCompleteValues := isWide || flags.noHeaders || flags.showSecrets
	layout := tableLayout{headings: !flags.noHeaders, shortenLast: v.hasLongValues && !needsCompleteValues}

	for i, c := range v.columns {
		if c.describesReassignment && !flags.requires(reassigning) {
			continue
		}
		if isWide || !c.wideOnly {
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
