package timeline

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/internal/encode"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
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

// WriteText writes the notes of t, followed by one line for each event. If useColor is
// true, events are colored by level. If wrap is not nil, each event's line is passed
// through it, for example to fit a terminal.
func WriteText(w io.Writer, t *Timeline, useColor bool, wrap func(line string) string) error {
	out := bufio.NewWriterSize(w, outputBufferSize)
	for _, note := range t.Notes {
		fmt.Fprintf(out, "# %s\n", text.Escape(note))
	}

	// Consecutive events often have the same time, which is then formatted only once.
	var lastTime int64
	formattedTime := image.FormatTime(lastTime)

	var line []byte // reused for each event
	isFirstEvent := true
	for e, err := range t.rawEvents() {
		if err != nil {
			return errors.Join(err, out.Flush())
		}
		if isFirstEvent {
			fmt.Fprint(out, legend)
			isFirstEvent = false
		}
		if e.Time != lastTime {
			lastTime = e.Time
			formattedTime = image.FormatTime(e.Time)
		}

		line = append(line[:0], formattedTime...)
		line = padColumn(line, 0, timeWidth)
		line = appendPositionColumns(line, e)
		line = t.appendDescriptionColumns(line, e, useColor)
		if wrap != nil {
			line = append(line[:0], wrap(string(line))...)
		}

		line = append(line, '\n')
		if _, err := out.Write(line); err != nil {
			return err
		}
	}
	return out.Flush()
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
	line = append(line, 'e')
	line = strconv.AppendInt(line, int64(e.Epoch), 10)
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

// WriteJSONLines writes each event as a JSON object on its own line.
func WriteJSONLines(w io.Writer, t *Timeline) error {
	out := bufio.NewWriterSize(w, outputBufferSize)
	const noIndent = ""
	encoder := encode.JSON(out, noIndent)
	for e, err := range t.Events() {
		if err != nil {
			return errors.Join(err, out.Flush())
		}
		line := eventJSON{Time: image.Timestamp(e.Time), LastTime: image.Timestamp(e.LastTime), Event: e}
		if err := encoder.Encode(line); err != nil {
			return errors.Join(err, out.Flush())
		}
	}
	return out.Flush()
}

// eventJSON adds the formatted times to the JSON form of an Event.
type eventJSON struct {
	Time     image.Timestamp `json:"time,omitzero"`
	LastTime image.Timestamp `json:"lastTime,omitzero"`
	*Event
}
