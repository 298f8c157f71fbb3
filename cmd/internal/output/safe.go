package output

import (
	"bytes"
	"encoding/binary"
	"io"
	"unicode/utf8"

	"github.com/kraftctl/kraftctl/internal/text"
)

// SafeWriter escapes text that is shown on a terminal now or later, as a build log may be.
// It prevents a log, a configuration or a file name from controlling the terminal.
//
// Control characters other than newline and tab, and characters that change the text
// direction, are written as escapes such as \u001b. JSON keeps its meaning, because it uses
// the same escapes.
type SafeWriter struct {
	Out     io.Writer
	Colored bool // pass through escape sequences that only change colors
	Width   int  // the number of columns that [Wrapped] wraps text to; 0 disables wrapping

	pending []byte // an incomplete character or color sequence from the previous Write
	buf     []byte // reused for escaped output
}

// incomplete is returned in place of a length if more input is needed to determine it.
const incomplete = -1

// Fd returns the file descriptor of Out, or an invalid descriptor if Out is not a file.
// It lets callers test whether the output is a terminal.
func (w *SafeWriter) Fd() uintptr {
	if file, ok := w.Out.(fileWriter); ok {
		return file.Fd()
	}
	return ^uintptr(0)
}

// Write writes b with unsafe characters escaped. If b ends within a character or a color
// sequence, that part is held back until the next call to Write or Close.
func (w *SafeWriter) Write(b []byte) (int, error) {
	length := len(b)
	if len(w.pending) > 0 {
		b = append(w.pending, b...)
	}

	// escaped is the output for b[:copied], and b[copied:pos] is known to be safe.
	escaped := w.buf[:0]
	copied := 0
	pos := 0
	for pos < len(b) {
		n := w.safePrefix(b[pos:])
		if n == incomplete {
			break
		}
		if n == 0 {
			_, n = utf8.DecodeRune(b[pos:])
			escaped = append(escaped, b[copied:pos]...)
			escaped = text.AppendEscaped(escaped, b[pos:pos+n])
			copied = pos + n
		}
		pos += n
	}
	w.pending = bytes.Clone(b[pos:])

	// In the common case nothing was escaped, and b is written without a copy.
	output := b[:pos]
	if copied > 0 {
		w.buf = append(escaped, b[copied:pos]...)
		output = w.buf
	}
	_, err := w.Out.Write(output)
	return length, err
}

// Close escapes and writes any input that was held back. It does not close Out.
func (w *SafeWriter) Close() error {
	if len(w.pending) == 0 {
		return nil
	}
	_, err := w.Out.Write(text.AppendEscaped(nil, w.pending))
	w.pending = nil
	return err
}

// safePrefix returns the length of a prefix of b that needs no escaping. It returns 0 if
// the first character must be escaped, or incomplete if b is too short to decide.
func (w *SafeWriter) safePrefix(b []byte) int {
	switch {
	case b[0] == '\n' || b[0] == '\t':
		return 1 + plainLines(b[1:])
	case b[0] == '\x1b' && w.Colored:
		return colorSequenceLength(b)
	case !utf8.FullRune(b):
		return incomplete
	}
	return text.PrintablePrefixLen(b)
}

// plainLines returns the length of a prefix of b that has only printable ASCII and line breaks.
// It tests eight bytes at a time across lines, because indented JSON has very short lines.
func plainLines(b []byte) int {
	const ones = 0x0101010101010101

	rest := b
	for ; len(rest) >= 8; rest = rest[8:] {
		// Each value has its answer in the high bit of each byte. A sum carries into the
		// next byte only for a byte that is not ASCII, which ends the loop anyway.
		word := binary.LittleEndian.Uint64(rest)
		isAboveTilde := word | (word + ones)
		isBelowSpace := ^(word + (0x80-' ')*ones)
		isNotLineBreak := (word ^ '\n'*ones) + 0x7f*ones
		if (isAboveTilde|isBelowSpace&isNotLineBreak)&(0x80*ones) != 0 {
			break
		}
	}
	return len(b) - len(rest) + text.PrintablePrefixLen(rest)
}

// colorSequenceLength returns the length of the color sequence (ESC [ parameters m) at the
// start of b, which must begin with ESC. It returns 0 for any other sequence, or incomplete.
func colorSequenceLength(b []byte) int {
	if len(b) > 1 && b[1] != '[' {
		return 0
	}
	for i := len("\x1b["); i < len(b); i++ {
		if b[i] == 'm' {
			return i + 1
		}
		isParameter := ('0' <= b[i] && b[i] <= '9') || b[i] == ';'
		if !isParameter {
			return 0
		}
	}
	return incomplete
}
