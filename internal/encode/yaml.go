package encode

import "io"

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
	e.w.writeYAML(report, 0, atLineStart)
	return e.w.endLine()
}

// A position describes what precedes a YAML value on its line.
type position int

const (
	atLineStart position = iota // only indentation: the value is a document or a key
	afterKey                    // "key:"
	afterDash                   // the "-" of a list item
)

// writeYAML writes a value that starts at pos, within a block that is indented by depth
// spaces.
func (w *writer) writeYAML(value any, depth int, pos position) {
	w.flushIfFull()

	switch v := value.(type) {
	case Members:
		w.writeYAMLMapping(v, depth, pos)
	case Items:
		w.writeYAMLSequence(v, depth)
	default:
		w.writeYAMLViaJSON(v, depth, pos)
	}
}

// writeYAMLMapping writes one "key: value" entry for each member, or {} if there is none.
func (w *writer) writeYAMLMapping(members Members, depth int, pos position) {
	if pos != atLineStart {
		depth += indentWidth
	}

	count := 0
	members(func(key string, value any) {
		w.buf = beginEntry(w.buf, count, depth, pos)
		count++
		w.writeYAML(key, 0, atLineStart)
		w.buf = append(w.buf, ':')
		w.writeYAML(value, depth, afterKey)
	})
	if count == 0 {
		w.buf = append(w.buf, " {}"...)
	}
}

// writeYAMLSequence writes one "- item" entry for each item, or [] if there is none.
func (w *writer) writeYAMLSequence(items Items, depth int) {
	count := 0
	items(func(item any) {
		w.buf = appendNewline(w.buf, depth)
		w.buf = append(w.buf, '-')
		count++
		w.writeYAML(item, depth, afterDash)
	})
	if count == 0 {
		w.buf = append(w.buf, " []"...)
	}
}

// writeYAMLViaJSON writes a value as JSON, and then replaces that JSON with its conversion
// to YAML.
func (w *writer) writeYAMLViaJSON(value any, depth int, pos position) {
	start := len(w.buf)
	w.writeJSON(value, 0)

	// The converter overwrites the JSON in w.buf, so it must read from a copy.
	w.converterInput = append(w.converterInput[:0], w.buf[start:]...)
	w.converterInput = append(w.converterInput, '\n')

	converter := yamlConverter{in: w.converterInput, out: w.buf[:start], scalars: &w.scalars}
	converter.convertValue(depth, pos)
	w.buf = converter.out
}

// beginEntry appends the white space before the entry with the given index in a mapping or
// sequence that starts at pos. The first entry of a document or of a list item stays on the
// current line. Any other entry starts a line that is indented by depth spaces.
func beginEntry(dst []byte, index, depth int, pos position) []byte {
	switch {
	case index > 0 || pos == afterKey:
		return appendNewline(dst, depth)
	case pos == afterDash:
		return append(dst, ' ')
	}
	return dst
}
