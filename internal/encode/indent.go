package encode

import (
	"bytes"
	"io"
)

// IndentReader returns a reader that yields the JSON in compact with an indent of two
// spaces. The input must be valid JSON, as [JSON] writes it without indentation.
//
// Unlike json.Indent, the reader never holds all of the indented text in memory. For a list
// of short lists, that text is several times larger than the input.
func IndentReader(compact []byte) io.Reader {
	return &indentReader{in: compact}
}

// indentReader indents only as much input as each call to Read needs.
type indentReader struct {
	in    []byte       // the input that has not been indented yet
	out   bytes.Buffer // the output that has not been read yet
	depth int          // the number of open objects and lists
}

func (r *indentReader) Read(p []byte) (int, error) {
	for len(r.in) > 0 && r.out.Len() < len(p) {
		r.indentToken()
	}
	return r.out.Read(p)
}

// indentToken moves a string, an empty object or list, or one other byte to the output.
func (r *indentReader) indentToken() {
	switch r.in[0] {
	case '"':
		r.move(quotedLength(r.in))
	case '{', '[':
		isEmpty := r.in[1] == '}' || r.in[1] == ']'
		if isEmpty {
			r.move(2)
			return
		}
		r.move(1)
		r.depth++
		r.newLine()
	case '}', ']':
		r.depth--
		r.newLine()
		r.move(1)
	case ',':
		r.move(1)
		r.newLine()
	case ':':
		r.move(1)
		r.out.WriteByte(' ')
	default:
		r.move(1)
	}
}

// move transfers n bytes from the input to the output.
func (r *indentReader) move(n int) {
	r.out.Write(r.in[:n])
	r.in = r.in[n:]
}

// newLine starts an output line at the current depth.
func (r *indentReader) newLine() {
	r.out.WriteByte('\n')
	for range r.depth {
		r.out.WriteString("  ")
	}
}
