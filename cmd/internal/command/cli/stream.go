package cli

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"strings"
)

// streamBufferSize is the size of the buffer of a [Stream], in bytes.
const streamBufferSize = 64 << 10

// A Stream is the buffered output of a command that prints a sequence of items, such as
// records. The command writes text or JSON Lines. With --output json, the Stream converts
// the lines to one JSON array.
type Stream struct {
	*bufio.Writer
	sink *streamSink
}

// NewStream returns a Stream that writes to app.Out. The caller must close it.
func NewStream(app *App) Stream {
	sink := &streamSink{out: app.Out, isArray: app.Output == OutputJSON, pending: "["}
	return Stream{Writer: bufio.NewWriterSize(sink, streamBufferSize), sink: sink}
}

// Close flushes the stream and, with --output json, ends the array.
func (s Stream) Close() error {
	if err := s.Flush(); err != nil {
		return err
	}
	if !s.sink.isArray {
		return nil
	}

	// No comma follows the last element. If the array is empty, the opening bracket is still
	// pending and must be written.
	pending := strings.TrimSuffix(s.sink.pending, ",")
	_, err := fmt.Fprintln(s.sink.out, pending+"]")
	return err
}

// Empty reports whether nothing was written. It must be called after [Stream.Close].
func (s Stream) Empty() bool { return !s.sink.hasOutput }

// streamSink is the unbuffered end of a [Stream].
type streamSink struct {
	out       io.Writer
	hasOutput bool // at least one byte was written
	isArray   bool // lines are converted to the elements of a JSON array

	// pending is the punctuation that must precede the next byte of an array: "[" at the
	// start, "," after a complete line, and "" within a line.
	pending string
	buf     []byte // reused by each Write
}

// Write implements [io.Writer]. The data may begin and end in the middle of a line.
func (s *streamSink) Write(data []byte) (int, error) {
	if len(data) > 0 {
		s.hasOutput = true
	}
	if !s.isArray {
		return s.out.Write(data)
	}

	s.buf = s.buf[:0]
	for line := range bytes.Lines(data) {
		s.buf = append(s.buf, s.pending...)
		s.buf = append(s.buf, line...)
		s.pending = ""
		if bytes.HasSuffix(line, []byte("\n")) {
			s.pending = ","
		}
	}

	_, err := s.out.Write(s.buf)
	return len(data), err
}
