package encode

import (
	"bytes"
	"io"
)

// IndentReader returns a reader of compact, which must be valid JSON as [JSON] writes it
// without indentation, indented by two spaces. Unlike json.Indent, it never holds the
// indented text in memory, which is several times larger for a list of short lists.
func IndentReader(compact []byte) io.Reader {
	return &indentReader{rest: compact}
}

type indentReader struct {
	rest  []byte       // the input that has not been indented yet
	out   bytes.Buffer // the output that has not been read yet
	depth int
}

func (r *indentReader) Read(p []byte) (int, error) {
	for len(r.rest) > 0 && r.out.Len() < len(p) {
		r.indentToken()
	}
	return r.out.Read(p)
}

// indentToken moves a string, an empty object or list, or one other byte to the output.
func (r *indentReader) indentToken() {
	switch r.rest[0] {
	case '"':
		end := 1
		for r.rest[end] != '"' {
			if r.rest[end] == '\\' {
				end++
			}
			end++
		}
		r.copy(end + 1)
	case '{', '[':
		if isEmpty := r.rest[1] == '}' || r.rest[1] == ']'; isEmpty {
			r.copy(2)
			return
		}
		r.copy(1)
		r.depth++
		r.newLine()
	case '}', ']':
		r.depth--
		r.newLine()
		r.copy(1)
	case ',':
		r.copy(1)
		r.newLine()
	case ':':
		r.copy(1)
		r.out.WriteByte(' ')
	default:
		r.copy(1)
	}
}

func (r *indentReader) copy(n int) {
	r.out.Write(r.rest[:n])
	r.rest = r.rest[n:]
}

func (r *indentReader) newLine() {
	r.out.WriteByte('\n')
	for range r.depth {
		r.out.WriteString("  ")
	}
}
