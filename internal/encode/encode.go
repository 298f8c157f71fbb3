// Package encode writes reports as JSON, JSON Lines and YAML.
//
// A report is any value that encoding/json accepts. A large report can be built from
// [Members] and [Items], which produce their content while it is written, so that it is
// never in memory as a whole. YAML is converted from the JSON form and therefore has the
// same keys.
package encode

import (
	"bytes"
	"encoding/json"
	"io"
	"maps"
	"reflect"
	"slices"
	"strconv"
	"strings"
)

// JSON returns an encoder that does not escape HTML. With an empty indent, it writes each
// report on one line.
func JSON(out io.Writer, indent string) *json.Encoder {
	encoder := json.NewEncoder(out)
	encoder.SetEscapeHTML(false)
	encoder.SetIndent("", indent)
	return encoder
}

// Members is an object that produces its members, by calling add, while [Indented],
// [Lines] or [YAML] writes it. It can be a whole report, or a value in other Members or
// [Items].
type Members func(add func(key string, value any))

// Items is a list that produces its items, by calling add, while it is written. It can be
// a value in [Members], or the argument of [Lines].
type Items func(add func(item any))

// Sorted returns the entries of a map sorted by key, as encoding/json orders them.
func Sorted[T any](object map[string]T) Members {
	return func(add func(string, any)) {
		for _, key := range slices.Sorted(maps.Keys(object)) {
			add(key, object[key])
		}
	}
}

// Indented writes a report as JSON with an indent of two spaces.
func Indented(out io.Writer, report any) error {
	if _, isStreamed := report.(Members); !isStreamed {
		return JSON(out, "  ").Encode(report)
	}
	w := writer{out: out, indented: true}
	w.writeJSON(report, 0)
	return w.endLine()
}

// Lines writes each item as JSON on a line of its own.
func Lines(out io.Writer, items Items) error {
	w := writer{out: out}
	items(func(item any) {
		w.writeJSON(item, 0)
		w.buf = append(w.buf, '\n')
		_ = w.flush(flushSize) // w.err keeps the error
	})
	return w.flush(1)
}

// writer buffers the output of a report. It produces the same JSON as encoding/json, but
// has fast paths for common types. After an error, it discards all output.
type writer struct {
	out      io.Writer
	indented bool
	buf, raw []byte // raw is the JSON of a value that becomes YAML
	err      error

	// The remaining fields avoid allocations for each value.
	scalars     scalarCache
	encoder     *json.Encoder // writes to encoded
	encoded     bytes.Buffer
	addMember   func(key string, value any) // the method value of writeMember
	memberDepth int                         // the indentation of the innermost open object
}

// flushSize is the amount of buffered output, in bytes, that triggers a write.
const flushSize = 64 << 10

// flush writes the buffer if it has at least minSize bytes, and returns the first error so far.
func (w *writer) flush(minSize int) error {
	if len(w.buf) >= minSize {
		if w.err == nil {
			_, w.err = w.out.Write(w.buf)
		}
		w.buf = w.buf[:0]
	}
	return w.err
}

// endLine appends a newline and flushes all output.
func (w *writer) endLine() error {
	w.buf = append(w.buf, '\n')
	return w.flush(1)
}

// writeJSON writes a value that starts on a line indented by depth spaces.
func (w *writer) writeJSON(value any, depth int) {
	switch v := value.(type) {
	case Members:
		w.writeObject(v, depth)
	case Items:
		w.buf = append(w.buf, '[')
		v(func(item any) {
			w.beginElement(depth)
			w.writeJSON(item, depth+2)
		})
		w.closeBracket(']', depth)
	case *[]int32:
		w.writeNumbers(*v, depth)
	case []int32:
		w.writeNumbers(v, depth)
	case *[]string:
		if v == nil {
			v = new([]string)
		}
		w.writeStrings(*v, depth)
	case []string:
		w.writeStrings(v, depth)
	case *int32:
		w.writeOptionalNumber(v)
	case *string:
		w.writeOptionalString(v)
	case int, int32, int64:
		w.buf = strconv.AppendInt(w.buf, reflect.ValueOf(v).Int(), 10)
	case string:
		w.writeString(v)
	default:
		w.writeWithEncoder(v, depth)
	}
}

func (w *writer) writeObject(members Members, depth int) {
	if w.addMember == nil {
		w.addMember = w.writeMember
	}

	outerDepth := w.memberDepth
	w.memberDepth = depth
	w.buf = append(w.buf, '{')
	members(w.addMember)
	w.closeBracket('}', depth)
	w.memberDepth = outerDepth
}

// writeMember writes a member of the innermost open object.
func (w *writer) writeMember(key string, value any) {
	w.beginElement(w.memberDepth)
	w.writeString(key)
	w.buf = append(w.buf, ':')
	if w.indented {
		w.buf = append(w.buf, ' ')
	}
	w.writeJSON(value, w.memberDepth+2)
}

func (w *writer) writeOptionalNumber(n *int32) {
	if n == nil {
		w.buf = append(w.buf, "null"...)
		return
	}
	w.buf = strconv.AppendInt(w.buf, int64(*n), 10)
}

func (w *writer) writeOptionalString(s *string) {
	if s == nil {
		w.buf = append(w.buf, "null"...)
		return
	}
	w.writeString(*s)
}

// writeNumbers writes a list of numbers. Unlike encoding/json, it writes nil as [].
func (w *writer) writeNumbers(list []int32, depth int) {
	w.buf = append(w.buf, '[')
	for _, n := range list {
		w.beginElement(depth)
		w.buf = strconv.AppendInt(w.buf, int64(n), 10)
	}
	w.closeBracket(']', depth)
}

func (w *writer) writeStrings(list []string, depth int) {
	if list == nil {
		w.buf = append(w.buf, "null"...)
		return
	}

	w.buf = append(w.buf, '[')
	for _, s := range list {
		w.beginElement(depth)
		w.writeString(s)
	}
	w.closeBracket(']', depth)
}

// beginElement writes the comma and line break before an element of an object or list.
func (w *writer) beginElement(depth int) {
	if last := w.buf[len(w.buf)-1]; last != '{' && last != '[' {
		w.buf = append(w.buf, ',')
	}
	if w.indented {
		if len(w.buf) >= flushSize { // saves a call for each line
			_ = w.flush(flushSize) // w.err keeps the error
		}
		w.buf = appendNewline(w.buf, depth+2)
	}
}

// closeBracket ends an object or list.
func (w *writer) closeBracket(bracket byte, depth int) {
	if last := w.buf[len(w.buf)-1]; w.indented && last != '{' && last != '[' {
		w.buf = appendNewline(w.buf, depth)
	}
	w.buf = append(w.buf, bracket)
}

// appendNewline appends a line break and depth spaces.
func appendNewline(b []byte, depth int) []byte {
	const indented = "\n                                "
	if depth < len(indented) {
		return append(b, indented[:1+depth]...)
	}
	return append(append(b, '\n'), strings.Repeat(" ", depth)...)
}

// needsEncoder is true for the bytes that encoding/json may escape or replace.
var needsEncoder = func() (table [256]bool) {
	for c := range table {
		table[c] = c < ' ' || c > '~' || c == '"' || c == '\\'
	}
	return table
}()

// writeString writes a JSON string, directly if it needs no escaping.
func (w *writer) writeString(s string) {
	for i := range len(s) {
		if needsEncoder[s[i]] {
			w.writeWithEncoder(s, 0)
			return
		}
	}
	w.buf = append(append(append(w.buf, '"'), s...), '"')
}

// writeWithEncoder writes a value with encoding/json, or null if that fails.
func (w *writer) writeWithEncoder(value any, depth int) {
	if w.encoder == nil {
		w.encoder = JSON(&w.encoded, "")
	}
	if w.indented {
		w.encoder.SetIndent(strings.Repeat(" ", depth), "  ")
	}

	w.encoded = *bytes.NewBuffer(w.buf) // appends in place, because the value may be large
	if err := w.encoder.Encode(value); err != nil {
		// A quota can be infinite. JSON has no such number, but that is not an error.
		if _, isFloat := value.(float64); !isFloat {
			w.err = err
		}
		w.encoded.WriteString("null")
	}
	w.buf = bytes.TrimSuffix(w.encoded.Bytes(), []byte("\n"))
}
