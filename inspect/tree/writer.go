package tree

import (
	"fmt"
	"io"
	"iter"
	"slices"
	"strconv"

	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// Writer prints changes. Names and values come from an untrusted log, so the text formats escape
// control characters.
type Writer struct {
	Out io.Writer
	// ShowSecrets prints passwords and keys instead of redacting them.
	ShowSecrets bool
	// Colored highlights paths with ANSI escape sequences.
	Colored bool
	// Verbose always prints the epoch and the directory IDs of a partition. By default, [Writer.AppendChange]
	// and [Writer.Difference] print them only if nothing else has changed.
	Verbose bool
}

// Difference writes a heading with from and to, which describe two states, and then a line for
// each of the changes between those states. It returns the number of changes.
func (w *Writer) Difference(from, to string, changes iter.Seq[Change]) (count int, err error) {
	// If the heading cannot be written, the next write reports the error.
	fmt.Fprintf(w.Out, "from %s\n  to %s\n", text.Escape(from), text.Escape(to))

	var line []byte
	for change := range changes {
		line = w.AppendChange(line[:0], &change)
		if _, err := w.Out.Write(line); err != nil {
			return count, err
		}
		count++
	}

	if count == 0 {
		_, err = fmt.Fprintln(w.Out, "no differences")
	}
	return count, err
}

// Unified is like [Writer.Difference], but uses the format of diff -u, with a hunk for each path.
// It writes nothing if there are no changes.
func (w *Writer) Unified(from, to string, changes iter.Seq[Change]) (count int, err error) {
	for change := range changes {
		var hunk []byte
		if count == 0 {
			hunk = fmt.Appendf(hunk, "--- %s\n+++ %s\n", text.Escape(from), text.Escape(to))
		}
		count++

		hunk = fmt.Appendf(hunk, "@@ %s @@\n", text.Escape(change.Path))
		for _, field := range change.Fields {
			before := Field{Name: field.Name, Value: field.Old, Secret: field.Secret}
			after := Field{Name: field.Name, Value: field.New, Secret: field.Secret}
			hunk = w.appendUnifiedLine(hunk, '-', before)
			hunk = w.appendUnifiedLine(hunk, '+', after)
		}
		if _, err := w.Out.Write(hunk); err != nil {
			return count, err
		}
	}
	return count, nil
}

// appendUnifiedLine appends one side of a changed field, unless the field is absent on that side.
func (w *Writer) appendUnifiedLine(hunk []byte, sign rune, field Field) []byte {
	if field.Value == nil {
		return hunk
	}
	return fmt.Appendf(hunk, "%c%s\n", sign, text.Escape(field.Line(w.ShowSecrets)))
}

// ANSI escape sequences.
const (
	green      = "\x1b[32m"
	red        = "\x1b[31m"
	yellow     = "\x1b[33m"
	resetColor = "\x1b[0m"
)

// operationStyles defines how the line of each operation starts.
var operationStyles = map[Operation]struct{ sign, color string }{
	Added:   {sign: "+ ", color: green},
	Removed: {sign: "- ", color: red},
	Changed: {sign: "~ ", color: yellow},
}

// AppendChange appends a line such as "~ /quorum: leader 1 → 2, epoch 3 → 4". It does not use w.Out.
func (w *Writer) AppendChange(out []byte, change *Change) []byte {
	style := operationStyles[change.Operation]
	if w.Colored {
		out = append(out, style.color...)
	}
	out = append(out, style.sign...)
	out = text.AppendEscaped(out, []byte(change.Path))
	if w.Colored {
		out = append(out, resetColor...)
	}

	omitsBookkeeping := !w.Verbose && IsAtOrBelow(change.Path, "/topics") &&
		slices.ContainsFunc(change.Fields, func(field FieldChange) bool { return !isBookkeeping(field) })

	separator := ": "
	for _, field := range change.Fields {
		if omitsBookkeeping && isBookkeeping(field) {
			continue
		}
		out = append(out, separator...)
		out = w.appendField(out, field, change.Operation)
		separator = ", "
	}
	return append(out, '\n')
}

// isBookkeeping reports whether a field of a partition only accompanies the changes that matter to an
// operator. Kafka raises the partition epoch for every change, and each replica has a directory ID.
func isBookkeeping(field FieldChange) bool {
	return field.Name == "partitionEpoch" || field.Name == "directories"
}

// appendField appends the name of a field and those of its values that exist for the
// operation, such as "leader 1 → 2".
func (w *Writer) appendField(out []byte, field FieldChange, operation Operation) []byte {
	// A path that holds a single value has one field without a name.
	if field.Name != "" {
		out = text.AppendEscaped(out, []byte(field.Name))
		out = append(out, ' ')
	}

	switch operation {
	case Added:
		return w.appendValue(out, field.New, field.Secret)
	case Removed:
		return w.appendValue(out, field.Old, field.Secret)
	default:
		if field.IsOldUnknown {
			out = append(out, "unknown"...)
		} else {
			out = w.appendValue(out, field.Old, field.Secret)
		}
		out = append(out, " → "...)
		return w.appendValue(out, field.New, field.Secret)
	}
}

// appendValue appends the value of a field, or "none" if it is absent. A secret is redacted
// unless w.ShowSecrets is set.
func (w *Writer) appendValue(out []byte, value any, isSecret bool) []byte {
	if value == nil {
		return append(out, "none"...)
	}
	if isSecret && !w.ShowSecrets {
		return append(out, release.Redacted...)
	}

	switch value := value.(type) {
	case string:
		return strconv.AppendQuote(out, value)
	case int64:
		return strconv.AppendInt(out, value, 10)
	case []int32:
		out = append(out, '[')
		out = text.AppendNumbers(out, value, " ")
		return append(out, ']')
	default:
		return text.AppendEscaped(out, fmt.Append(nil, value))
	}
}
