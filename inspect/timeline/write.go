package timeline

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"iter"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/inspect/tree"
	"github.com/kraftctl/kraftctl/internal/text"
)

const outputBufferSize = 64 << 10

// The minimum widths of the text columns, and the gap between two columns.
const (
	timeWidth    = 24
	offsetsWidth = 11
	epochWidth   = 9
	kindWidth    = 22
	columnGap    = 2
)

// legend explains the columns. It precedes the first event.
const legend = "# Columns: time, offsets, epoch (e) and active controller (c), event kind, description\n"

// levelColors holds the ANSI escape sequence for each level that is highlighted.
var levelColors = map[Level]string{
	Good: "\x1b[32m", // green
	Warn: "\x1b[33m", // yellow
	Bad:  "\x1b[31m", // red
}

const resetColor = "\x1b[0m"

// TextOptions configure [WriteText].
type TextOptions struct {
	// Limit is the number of events to write, counted from the end. 0 means all, and also
	// lists the topics, incidents and outages that the overview omits otherwise.
	Limit int
	// ListsOutages lists the single outages even if there are more than ten.
	ListsOutages bool
	// EndsWithSummary writes the overview after the events, where it stays visible on a terminal.
	EndsWithSummary bool
	// Colored highlights events by level.
	Colored bool
	// Wrap, unless it is nil, is applied to the overview and to each event's line, for example to fit a terminal.
	Wrap func(line string) string
}

// WriteText writes the notes of t, an overview of all events, and one line for each of the
// latest events. If there are no events, it writes only the notes and outages. It returns the number of
// events that it omitted because of the limit.
//
// Without a limit, the log is read twice, so that the events do not have to be stored until
// the overview is complete.
func WriteText(w io.Writer, t *Timeline, opts TextOptions) (omitted int, err error) {
	var counts overview
	latest := latestEvents{ring[Event]{limit: opts.Limit}}
	for e, err := range t.undescribedEvents() {
		if err != nil {
			return 0, err
		}
		counts.add(e)
		if opts.Limit > 0 {
			latest.add(e)
		}
	}

	out := bufio.NewWriterSize(w, outputBufferSize)
	for _, note := range t.AllNotes() {
		fmt.Fprintf(out, "# %s\n", text.Escape(note))
	}
	summary := counts.format(t, opts)
	if counts.total == 0 {
		fmt.Fprint(out, summary)
		return 0, out.Flush()
	}
	if !opts.EndsWithSummary {
		fmt.Fprint(out, summary, "#\n")
	}

	events := t.rawEvents()
	if opts.Limit > 0 {
		events = latest.described
		omitted = counts.total - len(latest.slots)
	}
	if omitted > 0 {
		fmt.Fprintf(out, "# Showing the latest %d of %d events\n", len(latest.slots), counts.total)
	}
	err = t.writeEvents(out, events, opts)
	if err == nil && opts.EndsWithSummary {
		fmt.Fprint(out, "#\n", summary)
	}
	return omitted, errors.Join(err, out.Flush())
}

// writeEvents writes the legend, and one line for each event.
func (t *Timeline) writeEvents(out *bufio.Writer, events iter.Seq2[*Event, error], opts TextOptions) error {
	fmt.Fprint(out, legend)

	// Consecutive events often have the same time, which is then formatted only once.
	var lastTime int64
	formattedTime := text.FormatTime(lastTime)

	var line []byte // reused for each event
	for e, err := range events {
		if err != nil {
			return err
		}
		if e.Time != lastTime {
			lastTime = e.Time
			formattedTime = text.FormatTime(e.Time)
		}

		line = append(line[:0], formattedTime...)
		line = padColumn(line, 0, timeWidth)
		line = appendPositionColumns(line, e)
		line = t.appendDescriptionColumns(line, e, opts.Colored)
		if opts.Wrap != nil {
			line = append(line[:0], opts.Wrap(string(line))...)
		}

		line = t.appendChangeLines(append(line, '\n'), e, opts.Colored)
		if _, err := out.Write(line); err != nil {
			return err
		}
	}
	return nil
}

// appendChangeLines appends an indented line for each of the changes of e.
func (t *Timeline) appendChangeLines(dst []byte, e *Event, isColored bool) []byte {
	const indent = "    "

	writer := tree.Writer{ShowSecrets: t.opts.ShowSecrets, Colored: isColored, Verbose: true}
	for _, g := range e.changes {
		change := g.change.Change
		change.Path = string(g.appendPath(nil))
		dst = writer.AppendChange(append(dst, indent...), &change)
	}
	if e.OmittedChanges > 0 {
		dst = fmt.Appendf(dst, "%s%s not shown; to see all, pass --fold 0 or select a topic\n",
			indent, text.Count(e.OmittedChanges, "more change"))
	}
	return dst
}

// appendPositionColumns appends the offsets ("91-103") and the epoch and controller ("e5 c1").
func appendPositionColumns(line []byte, e *Event) []byte {
	start := len(line)
	line = strconv.AppendInt(line, e.Offset, 10)
	if e.LastOffset > e.Offset {
		line = append(line, '-')
		line = strconv.AppendInt(line, e.LastOffset, 10)
	}
	line = padColumn(line, start, offsetsWidth)

	start = len(line)
	if e.Epoch >= 0 {
		line = strconv.AppendInt(append(line, 'e'), int64(e.Epoch), 10)
	} else {
		line = append(line, '-') // damage can precede the first record
	}
	if e.Controller >= 0 {
		line = append(line, " c"...)
		line = strconv.AppendInt(line, int64(e.Controller), 10)
	}
	return padColumn(line, start, epochWidth)
}

// appendDescriptionColumns appends the kind and the escaped description of e.
func (t *Timeline) appendDescriptionColumns(line []byte, e *Event, useColor bool) []byte {
	color := ""
	if useColor {
		color = levelColors[e.Level]
	}
	line = append(line, color...)

	start := len(line)
	line = append(line, e.Kind...)
	line = padColumn(line, start, kindWidth)

	// The description is in e.line if the event combines changes to partitions, and in
	// e.Text otherwise. The other field is empty.
	line = text.AppendEscaped(line, e.line)
	line = append(line, text.Escape(e.Text+t.describeCopies(e))...)
	if color != "" {
		line = append(line, resetColor...)
	}
	return line
}

// padColumn pads the column that begins at line[start] to width, and appends the gap.
func padColumn(line []byte, start, width int) []byte {
	used := len(line) - start
	padding := max(width-used, 0)
	for range padding + columnGap {
		line = append(line, ' ')
	}
	return line
}

// describeCopies names the copies that contain e, or those that lack it if they are fewer.
// It returns "" if all copies contain e.
func (t *Timeline) describeCopies(e *Event) string {
	if len(e.Copies) == 0 {
		return ""
	}
	missing := without(t.Copies, e.Copies)
	if len(missing) < len(e.Copies) {
		return " [not in " + strings.Join(missing, ", ") + "]"
	}
	return " [only in " + strings.Join(e.Copies, ", ") + "]"
}
