package views

import (
	"io"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/inspect/tree"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/table"
	"github.com/kraftctl/kraftctl/internal/text"
)

// This file writes a view as a table.

// TableOptions selects the parts of a table.
type TableOptions struct {
	IsWide             bool // include the columns that the default table has no room for
	ShowsReassignments bool // include the columns that describe a reassignment
	ShowsDirectories   bool // include the log directories of the replicas
	NoHeaders          bool // omit the column headings
}

// visibleColumns returns the indexes of the columns that the table has.
func (v *View) visibleColumns(opts TableOptions) []int {
	var visible []int
	for i, c := range v.Columns {
		if c.describesReassignment && !opts.ShowsReassignments {
			continue
		}
		if opts.IsWide || !c.wideOnly || (c.hasDirectories && opts.ShowsDirectories) {
			visible = append(visible, i)
		}
	}
	return visible
}

// WriteTable writes the rows as a table that is fitted to width. It writes nothing if there are no rows.
func (v *View) WriteTable(out io.Writer, width int, opts TableOptions, rows RowSource) error {
	visible := v.visibleColumns(opts)
	t := table.Table{AppendCell: appendCell}
	if !opts.NoHeaders {
		t.Columns = sliceutil.Map(visible, func(i int) table.Column {
			c := v.Columns[i]
			return table.Column{Heading: c.Heading, HideOrder: c.HideOrder, IsElastic: c.IsElastic}
		})
	}

	var directories directoryFormatter
	cells := make([]any, len(visible))
	return t.Stream(out, width, func(add func(...any)) error {
		rows(func(row []any) {
			for i, index := range visible {
				cells[i] = directories.format(row[index])
			}
			add(cells...)
		})
		return nil
	})
}

// appendCell appends the text of a cell to line, or "-" if the cell is empty. The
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
	case *[]string:
		shown = strings.Join(*v, ",")
	case []string:
		shown = strings.Join(v, ",")
	default:
		shown = tree.Field{Value: cell}.Text(false) // the row functions have already masked any secrets
	}
	if shown == "" {
		return append(line, '-')
	}
	return append(line, shown...)
}
