// This file decides which columns of a table are hidden or shortened on a terminal.

package table

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

const columnGap = "  "

// The widths below which columns are not shortened.
const (
	minElasticWidth = 24
	minColumnWidth  = 12
)

// sizedColumn is a visible column.
type sizedColumn struct {
	Column
	index int // in the complete table
	width int // in runes
}

// elasticWidth returns the width to which c is shortened before any column is hidden.
func (c sizedColumn) elasticWidth() int {
	if c.IsElastic {
		return min(c.width, minElasticWidth)
	}
	return c.width
}

// minWidth returns the width to which c is shortened before an essential column is hidden.
func (c sizedColumn) minWidth() int { return min(c.width, max(minColumnWidth, len(c.Heading))) }

// layout is the part of a table that is shown.
type layout struct {
	indent       string
	columns      []sizedColumn
	hidden       []string // headings
	hasShortened bool
}

// newLayout returns the layout of a complete table. columns may be nil.
func newLayout(indent string, columns []Column, widths []int) *layout {
	l := &layout{indent: indent}
	for i, width := range widths {
		l.columns = append(l.columns, sizedColumn{index: i, width: width})
	}
	for i, column := range columns {
		l.columns[i].Column = column
	}
	return l
}

// fit hides and shortens columns until a row fits into room. The first column always remains.
func (l *layout) fit(room int) {
	optional := sliceutil.Filter(l.columns[1:], func(c sizedColumn) bool { return c.HideOrder > 0 })
	slices.SortStableFunc(optional, func(a, b sizedColumn) int { return cmp.Compare(a.HideOrder, b.HideOrder) })
	for _, column := range optional {
		if l.sum(sizedColumn.elasticWidth) > room {
			l.hide(slices.Index(l.columns, column))
		}
	}
	for len(l.columns) > 1 && l.sum(sizedColumn.minWidth) > room {
		l.hide(len(l.columns) - 1)
	}
	l.shorten(room, sizedColumn.elasticWidth)
	l.shorten(room, sizedColumn.minWidth)
}

// sum returns the width of a row if each column had the width that widthOf returns.
func (l *layout) sum(widthOf func(sizedColumn) int) int {
	total := len(columnGap) * (len(l.columns) - 1)
	for _, column := range l.columns {
		total += widthOf(column)
	}
	return total
}

func (l *layout) width() int { return l.sum(func(c sizedColumn) int { return c.width }) }

func (l *layout) hide(i int) {
	l.hidden = append(l.hidden, l.columns[i].Heading)
	l.columns = slices.Delete(l.columns, i, i+1)
}

// shorten narrows the widest columns until the table fits or every column has reached its limit.
func (l *layout) shorten(room int, limit func(sizedColumn) int) {
	for range l.width() - room {
		candidates := sliceutil.Filter(l.columns, func(c sizedColumn) bool { return c.width > limit(c) })
		if len(candidates) == 0 {
			return
		}
		widest := slices.MaxFunc(candidates, func(a, b sizedColumn) int { return cmp.Compare(a.width, b.width) })
		l.columns[slices.Index(l.columns, widest)].width--
		l.hasShortened = true
	}
}

// appendRow appends the visible cells to line, and pads all but the last.
func (l *layout) appendRow(line []byte, cells [][]byte) []byte {
	line = append(line, l.indent...)
	for i, column := range l.columns {
		cell := cells[column.index]
		width := utf8.RuneCount(cell)
		if l.hasShortened && width > column.width {
			cell = removeMiddle(cell, column.width)
			width = column.width
		}

		line = append(line, cell...)
		if i < len(l.columns)-1 {
			for range column.width - width {
				line = append(line, ' ')
			}
			line = append(line, columnGap...)
		}
	}
	return append(line, '\n')
}

// removeMiddle shortens cell to width runes. It keeps more of the end, where paths and names
// tend to differ.
func removeMiddle(cell []byte, width int) []byte {
	runes := bytes.Runes(cell)
	head := width / 3
	tail := width - head - 1
	return []byte(string(runes[:head]) + "…" + string(runes[len(runes)-tail:]))
}

// note returns the line that follows an incomplete table, or "".
func (l *layout) note() string {
	const remedy = "add '| cat' for the full table"
	switch {
	case len(l.hidden) > 0:
		return fmt.Sprintf("(hidden: %s; %s)\n", strings.Join(l.hidden, ", "), remedy)
	case l.hasShortened:
		return "(shortened to fit; " + remedy + ")\n"
	}
	return ""
}
