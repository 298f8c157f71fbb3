// Package encode writes reports as JSON and YAML.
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

// JSON returns an encoder for reports. Without an indent each takes a line.
func JSON(out io.Writer, indent string) *json.Encoder {
	encoder := json.NewEncoder(out)
	encoder.SetEscapeHTML(false)
	encoder.SetIndent("", indent)
	return encoder
}

// Members is an object whose parts are made while [Indented], [Lines] or [YAML] writes them: there may be millions. It is a report itself, or a
// part of other Members or Items.
type Members func(add func(key string, value any))

// Items is a list that is made in the same way. It is a part of Members.
type Items func(add func(item any))

// Sorted returns the members of a map by their keys, as JSON has them.
func Sorted[T any](object map[string]T) Members {
	return func(add func(string, any)) {
		for _, key := range slices.Sorted(maps.Keys(object)) {
			add(key, object[key])
		}
	}
}

// Indented writes a report as JSON with a line for each value.
func Indented(out io.Writer, report any) error {
	if _, long := report.(Members); !long {
		return JSON(out, "  ").Encode(report)
	}
	w := writer{out: out, indented: true}
	w.json(report, 0)
	return w.endLine()
}

// Lines writes each item as JSON on a line of its own.
func Lines(out io.Writer, items Items) error {
	w := writer{out: out}
	items(func(item any) {
		w.json(item, 0)
		w.buf = append(w.buf, '\n')
		_ = w.flush(chunk) // the error stays
	})
	return w.flush(1)
}

// YAML writes a report as a YAML document with the keys of its JSON form. Lists of simple values, and what is said of a partition, take a line
// each. It is what the library writes, a line at a time, in a fraction of the time.
func YAML(out io.Writer, report any) error {
	return NewYAMLEncoder(out).Encode(report)
}

// YAMLEncoder writes many documents faster than [YAML], because they share buffers and caches.
type YAMLEncoder struct{ w writer }

// NewYAMLEncoder returns an encoder that writes to out.
func NewYAMLEncoder(out io.Writer) *YAMLEncoder { return &YAMLEncoder{writer{out: out}} }

// Encode writes a report as [YAML] does. It does not write a document separator.
func (e *YAMLEncoder) Encode(report any) error {
	e.w.yaml(report, 0, 0)
	return e.w.endLine()
}

// writer writes values as [JSON] does, the frequent ones in a fraction of the time. It keeps the first error.
type writer struct {
	out      io.Writer
	indented bool
	buf, raw []byte // raw is the JSON of a value that becomes YAML
	err      error

	// The remaining fields avoid allocations for each value.
	scalars     scalarCache
	encoder     *json.Encoder // writes to encoded
	encoded     bytes.Buffer
	addMember   func(key string, value any) // the method value of member
	memberDepth int                         // the indentation of the innermost open object
}

// chunk is how many bytes are written at a time.
const chunk = 64 << 10

// flush writes what there is, if that is so many bytes.
func (w *writer) flush(least int) error {
	if len(w.buf) >= least {
		if w.err == nil {
			_, w.err = w.out.Write(w.buf)
		}
		w.buf = w.buf[:0]
	}
	return w.err
}

func (w *writer) endLine() error {
	w.buf = append(w.buf, '\n')
	return w.flush(1)
}

// json writes a value on a line that is indented by depth.
func (w *writer) json(value any, depth int) {
	switch v := value.(type) {
	case Members:
		w.object(v, depth)
	case Items:
		w.buf = append(w.buf, '[')
		v(func(item any) {
			w.next(depth)
			w.json(item, depth+2)
		})
		w.end(']', depth)
	case *[]int32:
		w.numbers(*v, depth)
	case []int32:
		w.numbers(v, depth)
	case *[]string:
		if v == nil {
			v = new([]string)
		}
		w.texts(*v, depth)
	case []string:
		w.texts(v, depth)
	case *int32:
		w.optionalNumber(v)
	case *string:
		w.optionalText(v)
	case int, int32, int64:
		w.buf = strconv.AppendInt(w.buf, reflect.ValueOf(v).Int(), 10)
	case string:
		w.text(v)
	default:
		w.other(v, depth)
	}
}

func (w *writer) object(members Members, depth int) {
	if w.addMember == nil {
		w.addMember = w.member
	}

	outerDepth := w.memberDepth
	w.memberDepth = depth
	w.buf = append(w.buf, '{')
	members(w.addMember)
	w.end('}', depth)
	w.memberDepth = outerDepth
}

// member writes a member of the innermost open object.
func (w *writer) member(key string, value any) {
	w.next(w.memberDepth)
	w.text(key)
	w.buf = append(w.buf, ':')
	if w.indented {
		w.buf = append(w.buf, ' ')
	}
	w.json(value, w.memberDepth+2)
}

func (w *writer) optionalNumber(n *int32) {
	if n == nil {
		w.buf = append(w.buf, "null"...)
		return
	}
	w.buf = strconv.AppendInt(w.buf, int64(*n), 10)
}

func (w *writer) optionalText(s *string) {
	if s == nil {
		w.buf = append(w.buf, "null"...)
		return
	}
	w.text(*s)
}

func (w *writer) numbers(list []int32, depth int) {
	w.buf = append(w.buf, '[')
	for _, n := range list {
		w.next(depth)
		w.buf = strconv.AppendInt(w.buf, int64(n), 10)
	}
	w.end(']', depth)
}

func (w *writer) texts(list []string, depth int) {
	if list == nil {
		w.buf = append(w.buf, "null"...)
		return
	}

	w.buf = append(w.buf, '[')
	for _, s := range list {
		w.next(depth)
		w.text(s)
	}
	w.end(']', depth)
}

// next begins a part of an object or list.
func (w *writer) next(depth int) {
	if last := w.buf[len(w.buf)-1]; last != '{' && last != '[' {
		w.buf = append(w.buf, ',')
	}
	if w.indented {
		if len(w.buf) >= chunk { // saves a call for each line
			_ = w.flush(chunk) // the error stays
		}
		w.buf = newLine(w.buf, depth+2)
	}
}

// end closes an object or list.
func (w *writer) end(bracket byte, depth int) {
	if last := w.buf[len(w.buf)-1]; w.indented && last != '{' && last != '[' {
		w.buf = newLine(w.buf, depth)
	}
	w.buf = append(w.buf, bracket)
}

func newLine(b []byte, depth int) []byte {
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

func (w *writer) text(s string) {
	for i := range len(s) {
		if needsEncoder[s[i]] {
			w.other(s, 0)
			return
		}
	}
	w.buf = append(append(append(w.buf, '"'), s...), '"')
}

func (w *writer) other(value any, depth int) {
	if w.encoder == nil {
		w.encoder = JSON(&w.encoded, "")
	}
	if w.indented {
		w.encoder.SetIndent(strings.Repeat(" ", depth), "  ")
	}

	w.encoded = *bytes.NewBuffer(w.buf) // appends in place, because the value may be large
	if err := w.encoder.Encode(value); err != nil {
		if _, number := value.(float64); !number { // a quota can be infinite, which JSON has no number for
			w.err = err
		}
		w.encoded.WriteString("null")
	}
	w.buf = bytes.TrimSuffix(w.encoded.Bytes(), []byte("\n"))
}

// yaml writes a value as [document.value] does.
func (w *writer) yaml(value any, depth int, after byte) {
	_ = w.flush(chunk) // the error stays
	switch v := value.(type) {
	case Members:
		if after != 0 {
			depth += 2
		}
		empty := " {}"
		v(func(key string, value any) {
			w.buf, empty = beginPart(w.buf, depth, after, empty != ""), ""
			w.yaml(key, 0, 0)
			w.buf = append(w.buf, ':')
			w.yaml(value, depth, ':')
		})
		w.buf = append(w.buf, empty...)
	case Items:
		empty := " []"
		v(func(item any) {
			w.buf, empty = append(newLine(w.buf, depth), '-'), ""
			w.yaml(item, depth, '-')
		})
		w.buf = append(w.buf, empty...)
	default:
		start := len(w.buf)
		w.json(v, 0)
		w.raw = append(append(w.raw[:0], w.buf[start:]...), '\n')
		d := document{in: w.raw, out: w.buf[:start], scalars: &w.scalars}
		d.value(depth, after)
		w.buf = d.out
	}
}

// beginPart begins a part of a block: on a new line, unless it is the first of the document or of an item.
func beginPart(b []byte, depth int, after byte, first bool) []byte {
	switch {
	case !first || after == ':':
		return newLine(b, depth)
	case after == '-':
		return append(b, ' ')
	}
	return b
}

// document turns the JSON that is left of a valid document into YAML.
type document struct {
	in, out []byte
	scalars *scalarCache
}

// value writes the next value. It stands in a block that is indented by depth, after a key (':'), as an item of a list ('-'), or begins the
// document (0).
func (d *document) value(depth int, after byte) {
	kind := d.in[0]
	if !d.block() {
		if after != 0 {
			d.out = append(d.out, ' ')
		}
		d.line(false)
		return
	}
	if after == '-' || after == ':' && kind == '{' {
		depth += 2
	}
	for first := true; d.more(); first = false {
		d.out = beginPart(d.out, depth, after, first)
		if kind == '[' {
			d.out = append(d.out, '-')
			d.value(depth, '-')
			continue
		}
		d.text(false)
		d.out, d.in = append(d.out, ':'), d.in[1:]
		d.value(depth, ':')
	}
}

// more goes on to the next item of a list or an object; false behind the last.
func (d *document) more() bool {
	c := d.in[0]
	if d.in = d.in[1:]; c != '[' && c != '{' {
		return c == ','
	}
	if d.in[0] == ']' || d.in[0] == '}' {
		d.in = d.in[1:]
		return false
	}
	return true
}

// block reports whether the next value takes several lines.
func (d *document) block() bool {
	if d.in[0] == '{' {
		return d.in[1] != '}' && !bytes.HasPrefix(d.in, []byte(`{"partition":`))
	}
	for at := 1; d.in[0] == '['; at++ {
		switch d.in[at] {
		case '"':
			at += quoted(d.in[at:]) - 1
		case '[', '{':
			return true
		case ']':
			return false
		}
	}
	return false
}

// line writes the next value on one line.
func (d *document) line(inside bool) {
	switch kind := d.in[0]; kind {
	case '{', '[':
		d.out = append(d.out, kind)
		for first := true; d.more(); first = false {
			if !first {
				d.out = append(d.out, ", "...)
			}
			if kind == '{' {
				d.text(true)
				d.out, d.in = append(d.out, ": "...), d.in[1:]
			}
			d.line(true)
		}
		d.out = append(d.out, kind+2) // the bracket that closes it
	case '"':
		d.text(inside)
	default:
		end := slices.IndexFunc(d.in, func(c byte) bool { return c == ',' || c == ']' || c == '}' || c == '\n' })
		d.out, d.in = append(d.out, d.in[:end]...), d.in[end:]
	}
}

// quoted returns the size of the text at the start of some JSON.
func quoted(in []byte) int {
	for at := 1; ; at++ {
		switch in[at] {
		case '\\':
			at++
		case '"':
			return at + 1
		}
	}
}

// text writes the next value, which is a text; inside means between brackets.
func (d *document) text(inside bool) {
	size := quoted(d.in)
	raw := d.in[:size]
	d.in = d.in[size:]
	d.out = append(d.out, d.scalars.toYAML(raw, inside)...)
}
