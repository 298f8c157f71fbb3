package output

import (
	"bytes"
	"encoding/binary"
	"io"
	"unicode/utf8"

	"github.com/kraftctl/kraftctl/internal/text"
)

// SafeWriter escapes output, so that the content of a log, a configuration or a file name
// cannot control a terminal. That includes a terminal that shows a saved build log later.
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

// escapeByte is ESC, with which a control sequence starts.
const escapeByte = '\x1b'

// invalidFd is the descriptor that [os.File.Fd] returns for a closed file.
const invalidFd = ^uintptr(0)

// Fd returns the file descriptor of Out, or an invalid descriptor if Out is not a file.
// It lets callers test whether the output is a terminal.
func (w *SafeWriter) Fd() uintptr {
	if file, ok := w.Out.(fileWriter); ok {
		return file.Fd()
	}
	return invalidFd
}

// Write writes b with unsafe characters escaped. If b ends within a character or a color
// sequence, that part is held back until the next call to Write or Close.
func (w *SafeWriter) Write(b []byte) (int, error) {
	input := b
	if len(w.pending) > 0 {
		w.pending = append(w.pending, b...)
		input = w.pending
	}
	output, undecided := w.escape(input)
	w.pending = bytes.Clone(undecided)

	_, err := w.Out.Write(output)
	return len(b), err
}

// escape returns input with unsafe characters escaped. If input ends within a character or a
// color sequence, that part is returned as undecided. output is valid until the next call.
func (w *SafeWriter) escape(input []byte) (output, undecided []byte) {
	// escaped is the output for input[:copied], and input[copied:pos] is known to be safe.
	escaped := w.buf[:0]
	copied := 0
	pos := 0
	for pos < len(input) {
		safeLen, isDecided := w.safePrefix(input[pos:])
		if !isDecided {
			break
		}
		if safeLen > 0 {
			pos += safeLen
			continue
		}

		_, size := utf8.DecodeRune(input[pos:])
		escaped = append(escaped, input[copied:pos]...)
		escaped = text.AppendEscaped(escaped, input[pos:pos+size])
		pos += size
		copied = pos
	}

	// In the common case nothing was escaped, and the input does not have to be copied.
	if copied == 0 {
		return input[:pos], input[pos:]
	}
	escaped = append(escaped, input[copied:pos]...)
	w.buf = escaped
	return escaped, input[pos:]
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

// safePrefix returns the length of a prefix of b that needs no escaping, which is 0 if the
// first character must be escaped. isDecided is false if b is too short to tell.
func (w *SafeWriter) safePrefix(b []byte) (length int, isDecided bool) {
	switch {
	case b[0] == '\n' || b[0] == '\t':
		return 1 + printableLinesLength(b[1:]), true
	case b[0] == escapeByte && w.Colored:
		return colorSequenceLength(b)
	case !utf8.FullRune(b):
		return 0, false
	}
	return text.PrintablePrefixLen(b), true
}

// printableLinesLength returns the length of a prefix of b that has only printable characters
// and line breaks. It tests eight bytes at a time across lines, because indented JSON has
// very short lines.
func printableLinesLength(b []byte) int {
	const wordSize = 8

	unread := b
	for len(unread) >= wordSize && isPrintableOrNewline(binary.LittleEndian.Uint64(unread)) {
		unread = unread[wordSize:]
	}
	return len(b) - len(unread) + text.PrintablePrefixLen(unread)
}

// isPrintableOrNewline reports whether each of the eight bytes of word is printable ASCII
// or '\n'.
//
// It tests all bytes at once: adding 0x80-n to an ASCII byte sets the byte's high bit exactly
// if the byte is at least n. A sum carries into the next byte only for a byte that is not
// ASCII, in which case the result is false anyway.
func isPrintableOrNewline(word uint64) bool {
	const (
		eachByte = 0x0101010101010101 // multiplying by this repeats a byte eight times
		highBits = 0x80 * eachByte
	)

	// In these masks, only the high bit of each byte is meaningful.
	aboveTilde := word | (word + eachByte) // not ASCII, or at least 0x7f
	belowSpace := ^(word + (0x80-' ')*eachByte)
	notNewline := (word ^ '\n'*eachByte) + 0x7f*eachByte // the XOR is 0 only for '\n'
	unsafeBytes := aboveTilde | (belowSpace & notNewline)
	return unsafeBytes&highBits == 0
}

// colorSequenceLength returns the length of the color sequence (ESC [ parameters m) at the
// start of b, which must begin with ESC. The length is 0 for any other sequence. isDecided
// is false if b is too short to tell.
func colorSequenceLength(b []byte) (length int, isDecided bool) {
	if len(b) > 1 && b[1] != '[' {
		return 0, true
	}
	for i := len("\x1b["); i < len(b); i++ {
		if b[i] == 'm' {
			return i + 1, true
		}
		isDigit := '0' <= b[i] && b[i] <= '9'
		if !isDigit && b[i] != ';' {
			return 0, true
		}
	}
	return 0, false
}
