package encode

import (
	"bytes"
	"io"
	"slices"
)

// YAML writes a report as a YAML document with the keys of its JSON form. Lists of
// scalars, and objects whose first key is "partition", take one line each. The output
// matches that of the YAML library, but is produced much faster.
func YAML(out io.Writer, report any) error {
	return NewYAMLEncoder(out).Encode(report)
}

// YAMLEncoder writes many documents faster than [YAML], because they share buffers and caches.
type YAMLEncoder struct{ w writer }

// NewYAMLEncoder returns an encoder that writes to out.
func NewYAMLEncoder(out io.Writer) *YAMLEncoder {
	return &YAMLEncoder{w: writer{out: out}}
}

// Encode writes a report as [YAML] does. It does not write a document separator.
func (e *YAMLEncoder) Encode(report any) error {
	e.w.writeYAML(report, 0, 0)
	return e.w.endLine()
}

// The positions at which a YAML value can start, named by the preceding character.
const (
	atDocumentStart byte = 0
	afterKey        byte = ':'
	afterDash       byte = '-'
)

// writeYAML writes a value as YAML. The arguments are those of [yamlConverter.convertValue].
func (w *writer) writeYAML(value any, depth int, after byte) {
	_ = w.flush(flushSize) // w.err keeps the error

	switch v := value.(type) {
	case Members:
		if after != atDocumentStart {
			depth += 2
		}
		isEmpty := true
		v(func(key string, value any) {
			w.buf = beginEntry(w.buf, depth, after, isEmpty)
			isEmpty = false
			w.writeYAML(key, 0, atDocumentStart)
			w.buf = append(w.buf, ':')
			w.writeYAML(value, depth, afterKey)
		})
		if isEmpty {
			w.buf = append(w.buf, " {}"...)
		}

	case Items:
		isEmpty := true
		v(func(item any) {
			w.buf = append(appendNewline(w.buf, depth), '-')
			isEmpty = false
			w.writeYAML(item, depth, afterDash)
		})
		if isEmpty {
			w.buf = append(w.buf, " []"...)
		}

	default:
		// Write the value as JSON, and then replace that JSON with its conversion.
		start := len(w.buf)
		w.writeJSON(v, 0)
		w.raw = append(w.raw[:0], w.buf[start:]...)
		w.raw = append(w.raw, '\n')

		c := yamlConverter{in: w.raw, out: w.buf[:start], scalars: &w.scalars}
		c.convertValue(depth, after)
		w.buf = c.out
	}
}

// beginEntry starts an entry of a block mapping or sequence. The first entry of a
// document or of a list item stays on the current line.
func beginEntry(b []byte, depth int, after byte, first bool) []byte {
	switch {
	case !first || after == afterKey:
		return appendNewline(b, depth)
	case after == afterDash:
		return append(b, ' ')
	}
	return b
}

// yamlConverter converts compact JSON to YAML. It consumes in, which must be valid and
// end with a newline, and appends to out.
type yamlConverter struct {
	in, out []byte
	scalars *scalarCache
}

// The values of the inFlow parameters. Strings need other quoting between brackets.
const (
	blockContext = false
	flowContext  = true
)

// convertValue converts the next value. The enclosing block is indented by depth spaces,
// and after is atDocumentStart, afterKey or afterDash.
func (c *yamlConverter) convertValue(depth int, after byte) {
	kind := c.in[0]
	if !c.needsBlockStyle() {
		if after != atDocumentStart {
			c.out = append(c.out, ' ')
		}
		c.convertFlow(blockContext)
		return
	}

	if after == afterDash || (after == afterKey && kind == '{') {
		depth += 2
	}

	for first := true; c.nextElement(); first = false {
		c.out = beginEntry(c.out, depth, after, first)
		if kind == '[' {
			c.out = append(c.out, '-')
			c.convertValue(depth, afterDash)
			continue
		}
		c.convertString(blockContext)
		c.out = append(c.out, ':')
		c.in = c.in[1:]
		c.convertValue(depth, afterKey)
	}
}

// nextElement consumes the bracket or comma before the next element of a list or object.
// At the end, it consumes the closing bracket and returns false.
func (c *yamlConverter) nextElement() bool {
	delimiter := c.in[0]
	c.in = c.in[1:]
	if delimiter != '[' && delimiter != '{' {
		return delimiter == ','
	}
	if c.in[0] == ']' || c.in[0] == '}' {
		c.in = c.in[1:]
		return false
	}
	return true
}

// needsBlockStyle reports whether the next value takes several lines. That applies to
// non-empty objects other than partitions, and to lists that contain lists or objects.
func (c *yamlConverter) needsBlockStyle() bool {
	if c.in[0] == '{' {
		return c.in[1] != '}' && !bytes.HasPrefix(c.in, []byte(`{"partition":`))
	}
	for at := 1; c.in[0] == '['; at++ {
		switch c.in[at] {
		case '"':
			at += stringLength(c.in[at:]) - 1
		case '[', '{':
			return true
		case ']':
			return false
		}
	}
	return false
}

// convertFlow converts the next value to a single line.
func (c *yamlConverter) convertFlow(inFlow bool) {
	switch kind := c.in[0]; kind {
	case '{', '[':
		c.out = append(c.out, kind)
		for first := true; c.nextElement(); first = false {
			if !first {
				c.out = append(c.out, ", "...)
			}
			if kind == '{' {
				c.convertString(flowContext)
				c.out = append(c.out, ": "...)
				c.in = c.in[1:]
			}
			c.convertFlow(flowContext)
		}
		c.out = append(c.out, kind+2) // in ASCII, '['+2 is ']' and '{'+2 is '}'
	case '"':
		c.convertString(inFlow)
	default:
		end := slices.IndexFunc(c.in, func(b byte) bool { return b == ',' || b == ']' || b == '}' || b == '\n' })
		c.out = append(c.out, c.in[:end]...)
		c.in = c.in[end:]
	}
}

// stringLength returns the length, including quotes, of the JSON string at the start of in.
func stringLength(in []byte) int {
	for at := 1; ; at++ {
		switch in[at] {
		case '\\':
			at++
		case '"':
			return at + 1
		}
	}
}

// convertString converts the next value, which must be a string.
func (c *yamlConverter) convertString(inFlow bool) {
	size := stringLength(c.in)
	raw := c.in[:size]
	c.in = c.in[size:]
	c.out = append(c.out, c.scalars.toYAML(raw, inFlow)...)
}
