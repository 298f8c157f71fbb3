package investigate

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

// outputWide is the table format that includes every column.
const outputWide = "wide"

// needsCompleteValues reports whether the table is neither fitted to the terminal nor wrapped.
// Scripts, which pass --no-headers, need complete values. So does a user who has asked for secrets.
func (f *viewFlags) needsCompleteValues(format string) bool {
	return format == outputWide || f.noHeaders || f.showSecrets
}

// visibleColumns returns the indexes of the columns that the table has in an --output format.
func (v *view) visibleColumns(format string, flags *viewFlags) []int {
	var visible []int
	for i, c := range v.columns {
		if c.describesReassignment && !flags.requires(reassigning) {
			continue
		}
		if format == outputWide || !c.wideOnly {
			visible = append(visible, i)
		}
	}
	return visible
}

// writeTable writes the rows as a table that is fitted to width. It writes nothing if there are no rows.
func (v *view) writeTable(out io.Writer, width int, format string, flags *viewFlags, rows rowSource) error {
	visible := v.visibleColumns(format, flags)
	t := table.Table{AppendCell: appendCell}
	if !flags.noHeaders {
		t.Columns = sliceutil.Map(visible, func(i int) table.Column {
			c := v.columns[i]
			return table.Column{Heading: c.heading, HideOrder: c.hideOrder, IsElastic: c.isElastic}
		})
	}

	cells := make([]any, len(visible))
	return t.Stream(out, width, func(add func(...any)) error {
		rows(func(row []any) {
			for i, index := range visible {
				cells[i] = row[index]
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
	case []string:
		shown = strings.Join(v, ",")
	default:
		const showSecrets = true // the row functions have already masked any secrets
		shown = tree.Field{Value: cell}.Text(showSecrets)
	}
	if shown == "" {
		return append(line, '-')
	}
	return append(line, shown...)
}
