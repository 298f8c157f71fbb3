package inspect

import (
	"bufio"
	"bytes"
	"cmp"
	"fmt"
	"io"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
)

// This file writes a view as an aligned table. It does not use text/tabwriter, which would
// keep all rows in memory, because a view can have millions of rows.

// maxBufferedCells is how many bytes of cells are kept while the widths of the columns are found.
const (
	// maxBufferedCells is the number of bytes of cells that are kept while the column widths
	// are measured.
	maxBufferedCells = 10 << 20

	tableBufferSize = 64 << 10
	columnGap       = 2 // the number of spaces between columns
)

// writeView writes the rows as a table. It writes nothing if there are no rows.
func writeView(w io.Writer, v *view, layout tableLayout, rows rowSource) error {
	table := &tableWriter{layout: layout, widths: make([]int, len(layout.columns))}
	if layout.headings {
		table.addRow(sliceutil.Map(v.columns, headingCell))
	}
	headingsEnd := len(table.cells)

	// The first pass measures the columns, and keeps the cells as long as they fit.
	hasRows := false
	overflowed := false
	rows(func(row []any) {
		hasRows = true
		table.addRow(row)
		if overflowed || len(table.cells) > maxBufferedCells {
			overflowed = true
			table.cells = table.cells[:headingsEnd]
		}
	})
	if !hasRows {
		return nil
	}

	// If the cells did not fit, only the headings are buffered, and a second pass formats the
	// rows again.
	out := bufio.NewWriterSize(w, tableBufferSize)
	table.writeRows(out)
	if overflowed {
		rows(func(row []any) {
			table.addRow(row)
			table.writeRows(out)
		})
	}

	if table.hasShortened {
		fmt.Fprintln(out, shortenedNote)
	}
	return out.Flush()
}

// headingCell returns the table heading for an element of view.columns.
func headingCell(column string) any {
	heading, _, _ := strings.Cut(column, ":")
	return strings.ToUpper(heading)
}

// tableWriter buffers formatted rows and tracks the widths of their columns.
type tableWriter struct {
	layout       tableLayout
	widths       []int  // in runes, for each column of the layout
	cells        []byte // the buffered cells, each terminated by a NUL byte
	line         []byte // reused for each line of output
	hasShortened bool   // a cell was shortened to fit the table
}

// addRow formats and buffers the visible cells of row.
func (t *tableWriter) addRow(row []any) {
	for i, column := range t.layout.columns {
		start := len(t.cells)
		t.cells = appendCell(t.cells, row[column])
		t.widths[i] = max(t.widths[i], utf8.RuneCount(t.cells[start:]))
		t.cells = append(t.cells, 0)
	}
}

// writeRows writes the buffered rows to out, and empties the buffer.
func (t *tableWriter) writeRows(out *bufio.Writer) {
	line := t.line
	for rest := t.cells; len(rest) > 0; {
		line = line[:0]
		for i, width := range t.widths {
			var cell []byte
			cell, rest, _ = bytes.Cut(rest, []byte{0})

			isLast := i == len(t.widths)-1
			if isLast && t.layout.shortenLast {
				var isShortened bool
				cell, isShortened = fitLastCell(cell, utf8.RuneCount(line))
				t.hasShortened = t.hasShortened || isShortened
			}

			line = append(line, cell...)
			if !isLast {
				for range width + columnGap - utf8.RuneCount(cell) {
					line = append(line, ' ')
				}
			}
		}
		line = append(line, '\n')
		_, _ = out.Write(line) // out.Flush returns the error
	}

	t.line = line
	t.cells = t.cells[:0]
}

// appendCell appends the escaped text of a cell to line, or "-" if the cell is empty. The
// cases for numbers avoid allocations in the list of partitions.
func appendCell(line []byte, cell any) []byte {
	var shown string
	switch v := cell.(type) {
	case int32:
		return strconv.AppendInt(line, int64(v), 10)
	case []int32:
		return appendCell(line, &v)
	case *[]int32:
		if len(*v) > 0 {
			return image.AppendNumbers(line, *v, ",")
		}
	case string:
		shown = v
	case []string:
		shown = strings.Join(v, ",")
	default:
		const showSecrets = true // the row functions have already masked any secrets
		shown = image.Field{Value: cell}.Text(showSecrets)
	}
	return append(line, text.Escape(cmp.Or(shown, "-"))...)
}
