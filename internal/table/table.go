// Package table aligns the tables in text reports, and fits them to the width of a terminal.
//
// A report declares its columns, adds rows, and passes the width when it formats the table. A width
// of 0, as for a pipe, means that the table is complete. Control characters in cells are escaped.
package table

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"strings"
	"unicode/utf8"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
)

const (
	// maxBufferedCells is the number of bytes of cells that are kept while the columns are measured.
	maxBufferedCells = 10 << 20

	outputBufferSize = 64 << 10 // in bytes

	// cellEnd terminates each buffered cell. Cells are escaped, so they never contain it.
	cellEnd = 0
)

// A Column has a heading, and determines what happens if its table is too wide.
type Column struct {
	Heading string

	// HideOrder marks an optional column. The column with 1 is hidden first, then that with 2, and
	// so on. Columns with 0 are hidden only as a last resort, from right to left.
	HideOrder int

	// IsElastic is true if the cells remain useful when they are shortened, as paths do.
	IsElastic bool
}

// Columns returns columns that are neither optional nor elastic.
func Columns(headings ...string) []Column {
	return sliceutil.Map(headings, func(heading string) Column { return Column{Heading: heading} })
}

// Headings returns the heading of each column.
func Headings(columns []Column) []string {
	return sliceutil.Map(columns, func(c Column) string { return c.Heading })
}

// A Table is a list of rows, which must all have the same number of cells. A table without rows has
// no text, not even its title.
type Table struct {
	Title   string   // complete lines that precede the table; not escaped
	Indent  string   // the start of each row
	Columns []Column // if nil, the table has no headings, and is always complete

	// AppendCell appends the text of a cell to b. If it is nil, cells are formatted as by [fmt.Print].
	AppendCell func(b []byte, cell any) []byte

	rows [][]any
}

// Add adds a row.
func (t *Table) Add(cells ...any) { t.rows = append(t.rows, cells) }

// AddStrings is like [Table.Add] for a row that is already formatted.
func (t *Table) AddStrings(cells []string) {
	t.Add(sliceutil.Map(cells, func(cell string) any { return cell })...)
}

// String returns the complete table.
func (t *Table) String() string { return t.Fit(0) }

// Fit returns the table with at most width characters in each row, unless width is 0. If it has to
// hide or shorten anything, a note follows the last row.
func (t *Table) Fit(width int) string {
	var b strings.Builder

	// Neither a strings.Builder nor this source of rows can fail.
	_ = t.Stream(&b, width, func(add func(...any)) error {
		for _, row := range t.rows {
			add(row...)
		}
		return nil
	})
	return b.String()
}

// Stream is like [Table.Fit] for a table that may have millions of rows. It takes the rows from
// forEachRow, and uses a bounded amount of memory. For a large table, it calls forEachRow twice.
func (t *Table) Stream(w io.Writer, width int, forEachRow func(add func(cells ...any)) error) error {
	buffer := &rowBuffer{appendCell: t.AppendCell}
	if t.Columns != nil {
		buffer.add(sliceutil.Map(t.Columns, func(c Column) any { return c.Heading }))
	}
	headingsEnd := len(buffer.cells)

	// The first pass measures the columns, and buffers the cells. If they exceed
	// maxBufferedCells, it discards everything after the headings and only measures.
	hasRows := false
	overflowed := false
	err := forEachRow(func(cells ...any) {
		hasRows = true
		buffer.add(cells)
		if overflowed || len(buffer.cells) > maxBufferedCells {
			overflowed = true
			buffer.cells = buffer.cells[:headingsEnd]
		}
	})
	if err != nil || !hasRows {
		return err
	}

	l := newLayout(t.Indent, t.Columns, buffer.widths)
	if width > 0 && t.Columns != nil {
		l.fit(width - len(t.Indent))
	}

	out := bufio.NewWriterSize(w, outputBufferSize) // retains the first write error for Flush
	fmt.Fprint(out, t.Title)
	buffer.flush(out, l)
	if overflowed {
		err := forEachRow(func(cells ...any) {
			buffer.add(cells)
			buffer.flush(out, l)
		})
		if err != nil {
			return err
		}
	}
	fmt.Fprint(out, l.note())
	return out.Flush()
}

// rowBuffer holds formatted rows, and tracks the widths of their columns.
type rowBuffer struct {
	appendCell func([]byte, any) []byte // may be nil

	widths []int    // in runes
	cells  []byte   // each terminated by cellEnd
	row    [][]byte // reused for the cells of each row
	line   []byte   // reused for each line of output
}

// add formats, escapes and buffers the cells of a row.
func (b *rowBuffer) add(cells []any) {
	if b.widths == nil {
		b.widths = make([]int, len(cells))
		b.row = make([][]byte, len(cells))
	}

	for i, cell := range cells {
		start := len(b.cells)
		if b.appendCell != nil {
			b.cells = b.appendCell(b.cells, cell)
		} else {
			b.cells = fmt.Append(b.cells, cell)
		}

		width := len(b.cells) - start
		if isPlainASCII := text.PrintablePrefixLen(b.cells[start:]) == width; !isPlainASCII {
			b.cells = append(b.cells[:start], text.Escape(string(b.cells[start:]))...)
			width = utf8.RuneCount(b.cells[start:])
		}
		b.widths[i] = max(b.widths[i], width)
		b.cells = append(b.cells, cellEnd)
	}
}

// flush writes the buffered rows to out, and empties the buffer.
func (b *rowBuffer) flush(out *bufio.Writer, l *layout) {
	for unwritten := b.cells; len(unwritten) > 0; {
		for i := range b.row {
			b.row[i], unwritten, _ = bytes.Cut(unwritten, []byte{cellEnd})
		}
		b.line = l.appendRow(b.line[:0], b.row)

		// A writer that wraps or colors text must get whole lines. The last Flush returns any error.
		if len(b.line) > out.Available() {
			_ = out.Flush()
		}
		_, _ = out.Write(b.line)
	}
	b.cells = b.cells[:0]
}
