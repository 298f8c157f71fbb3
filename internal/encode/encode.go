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

	"go.yaml.in/yaml/v3"

	"github.com/kraftctl/kraftctl/internal/text"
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
	w := writer{out: out}
	w.yaml(report, 0, 0)
	return w.endLine()
}

// writer writes values as [JSON] does, the frequent ones in a fraction of the time. It keeps the first error.
type writer struct {
	out      io.Writer
	indented bool
	buf, raw []byte // raw is the JSON of a value that becomes YAML
	err      error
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
		w.buf = append(w.buf, '{')
		v(func(key string, value any) {
			w.next(depth)
			w.text(key)
			if w.buf = append(w.buf, ':'); w.indented {
				w.buf = append(w.buf, ' ')
			}
			w.json(value, depth+2)
		})
		w.end('}', depth)
	case Items:
		w.buf = append(w.buf, '[')
		v(func(item any) {
			w.next(depth)
			w.json(item, depth+2)
		})
		w.end(']', depth)
	case *[]int32:
		w.json(*v, depth)
	case []int32:
		w.buf = append(w.buf, '[')
		for _, n := range v {
			w.next(depth)
			w.buf = strconv.AppendInt(w.buf, int64(n), 10)
		}
		w.end(']', depth)
	case int, int32, int64:
		w.buf = strconv.AppendInt(w.buf, reflect.ValueOf(v).Int(), 10)
	case string:
		w.text(v)
	default:
		w.other(v, depth)
	}
}

// next begins a part of an object or list.
func (w *writer) next(depth int) {
	if last := w.buf[len(w.buf)-1]; last != '{' && last != '[' {
		w.buf = append(w.buf, ',')
	}
	if w.indented {
		_ = w.flush(chunk) // the error stays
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
	return append(append(b, '\n'), strings.Repeat(" ", depth)...)
}

func (w *writer) text(s string) {
	if text.Plain(s) < len(s) || strings.IndexByte(s, '"') >= 0 || strings.IndexByte(s, '\\') >= 0 {
		w.other(s, 0)
		return
	}
	w.buf = append(append(append(w.buf, '"'), s...), '"')
}

func (w *writer) other(value any, depth int) {
	buf := bytes.NewBuffer(w.buf)
	encoder := JSON(buf, "")
	if w.indented {
		encoder.SetIndent(strings.Repeat(" ", depth), "  ")
	}
	if err := encoder.Encode(value); err != nil {
		if _, number := value.(float64); !number { // a quota can be infinite, which JSON has no number for
			w.err = err
		}
		buf.WriteString("null")
	}
	w.buf = bytes.TrimSuffix(buf.Bytes(), []byte("\n"))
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
		d := document{in: w.raw, out: w.buf[:start]}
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
type document struct{ in, out []byte }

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
		end := bytes.IndexAny(d.in, ",]}\n")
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
	switch s := raw[1 : size-1]; {
	case plainText(s):
		d.out = append(d.out, s...)
	case len(s) > 0 && len(bytes.Trim(s, "0123456789")) == 0:
		d.out = append(d.out, raw...)
	default:
		d.out = append(d.out, unusual(raw, inside)...)
	}
}

// plainText reports whether a text is the same in YAML, wherever it stands, which is so for nearly all names.
func plainText(s []byte) bool {
	if len(s) == 0 || !letter(s[0]) {
		return false
	}
	for i, c := range s {
		if !letter(c) && (c < '0' || c > '9') && c != '.' && c != '-' && c != '_' && c != '/' && (c != ' ' || i+1 == len(s) || !letter(s[i+1])) {
			return false
		}
	}
	return len(s) > len("false") || !slices.ContainsFunc(words, func(word string) bool { return strings.EqualFold(word, string(s)) })
}

func letter(c byte) bool { return c|' ' >= 'a' && c|' ' <= 'z' }

// words mean something else than text to some readers of YAML.
var words = []string{"true", "false", "null", "yes", "no", "on", "off", "y", "n"}

// notText matches what is a truth value, a number with the base 60 or a merge key in YAML 1.1.
var notText = text.LazyRegexp(`^(?:=|<<|(?i:y|yes|on|n|no|off)|[-+]?\d[\d_]*(?::[0-5]?\d)+(?:\.[\d_]*)?)$`)

// unusual returns a text in JSON as the library writes it.
func unusual(raw []byte, inside bool) []byte {
	one, list := &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!str"}, &yaml.Node{Kind: yaml.SequenceNode}
	_ = json.Unmarshal(raw, &one.Value) // it is valid
	// The library gets control characters wrong, and what only YAML 1.1 takes for no text. What a terminal would not show as it is can be
	// written out in quotes (\u202e).
	if notText().MatchString(one.Value) || strings.ContainsFunc(one.Value, text.Hidden) {
		one.Style = yaml.DoubleQuotedStyle
	}
	if list.Content = []*yaml.Node{one}; inside {
		list.Style = yaml.FlowStyle
	}
	out, _ := yaml.Marshal(list)
	if inside {
		return out[len("[") : len(out)-len("]\n")]
	}
	return out[len("- ") : len(out)-len("\n")]
}
