package encode

import (
	"bytes"
	"encoding/json"
	"io"
	"strconv"
	"strings"
)

const (
	flushSize   = 64 << 10 // the amount of buffered output, in bytes, that triggers a write
	indentWidth = 2        // the number of spaces for each level of nesting
)

// writer buffers the output of a report. It produces the same JSON as encoding/json, but
// has fast paths for common types. After an error, it discards all output.
//
// The depth parameter of its methods is the indentation, in spaces, of the line on which a
// value starts.
type writer struct {
	out      io.Writer
	indented bool   // whether each element of a JSON object or list starts a line
	buf      []byte // the output that has not been written to out yet
	err      error  // once set, nothing more is written to out

	// The remaining fields are reused to avoid allocations for each value.
	encoder       *json.Encoder               // for values without a fast path
	encoderOutput bytes.Buffer                // the destination of encoder
	addMember     func(key string, value any) // the method value of writeMember
	memberDepth   int                         // the depth of the innermost open object
}

// flush empties the buffer. It stores a write error in w.err.
func (w *writer) flush() {
	if w.err == nil && len(w.buf) > 0 {
		_, w.err = w.out.Write(w.buf)
	}
	w.buf = w.buf[:0]
}

// flushIfFull empties the buffer if it has reached flushSize.
func (w *writer) flushIfFull() {
	if len(w.buf) >= flushSize {
		w.flush()
	}
}

// endLine appends a newline, flushes all output, and returns the error of the writer.
func (w *writer) endLine() error {
	w.buf = append(w.buf, '\n')
	w.flush()
	return w.err
}

// writeJSON writes a value of any type as JSON.
func (w *writer) writeJSON(value any, depth int) {
	switch v := value.(type) {
	case Members:
		w.writeObject(v, depth)
	case Items:
		w.writeList(v, depth)
	case Compact:
		w.buf = append(w.buf, v...)
	case *[]int32: // must not be nil
		w.writeNumbers(*v, depth)
	case []int32:
		w.writeNumbers(v, depth)
	case *[]string:
		w.writeOptionalStrings(v, depth)
	case []string:
		w.writeStrings(v, depth)
	case *int32:
		w.writeOptionalNumber(v)
	case *string:
		w.writeOptionalString(v)
	case int:
		w.writeNumber(int64(v))
	case int32:
		w.writeNumber(int64(v))
	case int64:
		w.writeNumber(v)
	case string:
		w.writeString(v)
	default:
		w.writeWithEncoder(v, depth)
	}
}

// writeObject writes a JSON object. A closure over depth would be allocated for each
// object, so all objects share one callback, which takes the depth from w.memberDepth.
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
	w.writeJSON(value, w.memberDepth+indentWidth)
}

// writeList writes a JSON list.
func (w *writer) writeList(items Items, depth int) {
	w.buf = append(w.buf, '[')
	items(func(item any) {
		w.beginElement(depth)
		w.writeJSON(item, depth+indentWidth)
	})
	w.closeBracket(']', depth)
}

func (w *writer) writeNull() { w.buf = append(w.buf, "null"...) }

func (w *writer) writeNumber(n int64) { w.buf = strconv.AppendInt(w.buf, n, 10) }

func (w *writer) writeOptionalNumber(n *int32) {
	if n == nil {
		w.writeNull()
		return
	}
	w.writeNumber(int64(*n))
}

func (w *writer) writeOptionalString(s *string) {
	if s == nil {
		w.writeNull()
		return
	}
	w.writeString(*s)
}

func (w *writer) writeOptionalStrings(list *[]string, depth int) {
	if list == nil {
		w.writeNull()
		return
	}
	w.writeStrings(*list, depth)
}

// writeNumbers writes a list of numbers. Unlike encoding/json, it writes nil as [].
func (w *writer) writeNumbers(list []int32, depth int) {
	w.buf = append(w.buf, '[')
	for _, n := range list {
		w.beginElement(depth)
		w.writeNumber(int64(n))
	}
	w.closeBracket(']', depth)
}

// writeStrings writes a list of strings, or null if list is nil.
func (w *writer) writeStrings(list []string, depth int) {
	if list == nil {
		w.writeNull()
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
	if !w.endsWithOpeningBracket() {
		w.buf = append(w.buf, ',')
	}
	if w.indented {
		w.flushIfFull()
		w.buf = appendNewline(w.buf, depth+indentWidth)
	}
}

// closeBracket ends an object or list. An empty one stays on a single line.
func (w *writer) closeBracket(bracket byte, depth int) {
	if w.indented && !w.endsWithOpeningBracket() {
		w.buf = appendNewline(w.buf, depth)
	}
	w.buf = append(w.buf, bracket)
}

// endsWithOpeningBracket reports whether the innermost open object or list is still empty.
// The buffer must not be empty, so every flush within a value is followed by a write.
func (w *writer) endsWithOpeningBracket() bool {
	last := w.buf[len(w.buf)-1]
	return last == '{' || last == '['
}

// appendNewline appends a line break and depth spaces.
func appendNewline(dst []byte, depth int) []byte {
	// A single append covers the usual depths.
	const newlineAndSpaces = "\n                                "
	if depth < len(newlineAndSpaces) {
		return append(dst, newlineAndSpaces[:1+depth]...)
	}
	return append(append(dst, '\n'), strings.Repeat(" ", depth)...)
}

// needsEncoder is true for the bytes that encoding/json may escape or replace.
var needsEncoder = func() (table [256]bool) {
	for c := range table {
		isPrintable := ' ' <= c && c <= '~'
		table[c] = !isPrintable || c == '"' || c == '\\'
	}
	return table
}()

// writeString writes a JSON string.
func (w *writer) writeString(s string) { w.buf = AppendString(w.buf, s) }

// AppendString appends s to dst as a JSON string, exactly as the encoder from [JSON] writes it.
// It does not allocate unless s needs escaping.
func AppendString[S string | []byte](dst []byte, s S) []byte {
	for i := range len(s) {
		if needsEncoder[s[i]] {
			out := bytes.NewBuffer(dst)
			_ = JSON(out, "").Encode(string(s)) //nolint:errchkjson // every string can be encoded
			return bytes.TrimSuffix(out.Bytes(), []byte("\n"))
		}
	}

	dst = append(dst, '"')
	dst = append(dst, s...)
	return append(dst, '"')
}

// writeWithEncoder writes a value with encoding/json, or null if that fails.
func (w *writer) writeWithEncoder(value any, depth int) {
	if w.encoder == nil {
		w.encoder = JSON(&w.encoderOutput, "")
	}
	if w.indented {
		w.encoder.SetIndent(strings.Repeat(" ", depth), "  ")
	}

	// The value may be large, so let the encoder append to w.buf instead of copying it.
	w.encoderOutput = *bytes.NewBuffer(w.buf)
	if err := w.encoder.Encode(value); err != nil {
		// A Kafka client quota can be infinite. JSON has no such number, so a float64
		// becomes null without failing the report.
		if _, isFloat := value.(float64); !isFloat {
			w.err = err
		}
		w.encoderOutput.WriteString("null")
	}
	w.buf = bytes.TrimSuffix(w.encoderOutput.Bytes(), []byte("\n"))
}
