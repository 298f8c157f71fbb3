package text

import (
	"fmt"
	"io"
	"text/tabwriter"
)

// Table writes title, the headings if there are any, and one row for each item of list.
// Tabs in the headings and rows separate columns, which Table aligns. It writes nothing
// for an empty list.
//
// Write errors are ignored, so out should record them.
func Table[T any](out io.Writer, title, headings string, list []T, formatRow func(T) string) {
	if len(list) == 0 {
		return
	}

	const padding = 2
	fmt.Fprint(out, title)
	w := tabwriter.NewWriter(out, 0, 0, padding, ' ', 0)
	if headings != "" {
		fmt.Fprintln(w, headings)
	}
	for _, item := range list {
		fmt.Fprintln(w, formatRow(item))
	}
	_ = w.Flush()
}
