package investigate

import (
	"bufio"
	"bytes"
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

const (
	// maxBufferedCells is the number of bytes of cells that are kept while the column widths
	// are measured.
	maxBufferedCells = 10 << 20

	tableBufferSize = 64 << 10 // the size of the output buffer in bytes
	columnGap       = 2        // the number of spaces between columns

	// cellEnd terminates each buffered cell. Cells are escaped, so they never contain it.
	cellEnd = 0
)

// writeView writes the rows as a table. It writes nothing if there are no rows.
func writeView(w io.Writer, v *view, layout tableLayout, rows rowSource) error {
	table := &tableWriter{layout: layout, widths: make([]int, len(layout.columns))}
	if layout.headings {
		table.addRow(sliceutil.Map(v.columns, func(c column) any { return c.heading }))
	}
	headingsEnd := len(table.cells)

	// The first pass measures the columns, and buffers the cells. If they exceed
	// maxBufferedCells, it discards everything after the headings and only measures.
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

	return out.Flush()
}

// tableWriter buffers formatted rows and tracks the widths of their columns.
type tableWriter struct {
	layout tableLayout
	widths []int  // in runes, for each column of the layout
	cells  []byte // the buffered cells, each terminated by cellEnd
	line   []byte // reused for each line of output
}

// addRow formats and buffers the visible cells of row.
func (t *tableWriter) addRow(row []any) {
	for i, cellIndex := range t.layout.columns {
		start := len(t.cells)
		t.cells = appendCell(t.cells, row[cellIndex])
		t.widths[i] = max(t.widths[i], utf8.RuneCount(t.cells[start:]))
		t.cells = append(t.cells, cellEnd)
	}
}

// writeRows writes the buffered rows to out, and empties the buffer.
func (t *tableWriter) writeRows(out *bufio.Writer) {
	for unwritten := t.cells; len(unwritten) > 0; {
		t.line = t.line[:0]
		for i := range t.widths {
			var cell []byte
			cell, unwritten, _ = bytes.Cut(unwritten, []byte{cellEnd})
			t.appendToLine(cell, i)
		}
		t.line = append(t.line, '\n')
		_, _ = out.Write(t.line) // out.Flush returns the error
	}
	t.cells = t.cells[:0]
}

// appendToLine appends the cell of the i-th visible column to t.line. It pads the cell to the
// width of its column, except in the last column.
func (t *tableWriter) appendToLine(cell []byte, i int) {
	t.line = append(t.line, cell...)
	if i == len(t.widths)-1 {
		return
	}
	for range t.widths[i] + columnGap - utf8.RuneCount(cell) {
		t.line = append(t.line, ' ')
	}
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
			return text.AppendNumbers(line, *v, ",")
		}
	case string:
		shown = v
	case []string:
		shown = strings.Join(v, ",")
	default:
		const showSecrets = true // the row functions have already masked any secrets
		shown = image.Field{Value: cell}.Text(showSecrets)
	}
	if shown == "" {
		return append(line, '-')
	}
	return append(line, text.Escape(shown)...)
}
