package cli

import (
	"bufio"
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"strings"

	"github.com/kraftctl/kraftctl/access/source"
)

// streamBufferSize is the size of the buffer of a [Stream], in bytes.
const streamBufferSize = 64 << 10

// A Stream is the buffered output of a command that prints a sequence of items from logs, such as
// records. The command writes text or JSON Lines. With --output json, the Stream converts the lines
// to an array in one JSON object, which also states the period that was searched.
type Stream struct {
	*bufio.Writer
	sink     *streamSink
	searched func() ([]source.Searched, error)
}

// NewStream returns a Stream that writes to app.Out. itemsKey is the JSON key of the array. searched
// is called only for --output json, after the last item. The caller must close the Stream.
func NewStream(app *App, itemsKey string, searched func() ([]source.Searched, error)) Stream {
	opening := `{"version":1,"` + itemsKey + `":[` + "\n"
	sink := &streamSink{out: app.Out, isArray: app.Output == OutputJSON, pending: opening}
	return Stream{Writer: bufio.NewWriterSize(sink, streamBufferSize), sink: sink, searched: searched}
}

// StartList ends the current array of --output json, and begins another with the given key.
func (s Stream) StartList(key string) error {
	err := s.Flush()
	s.sink.pending = strings.TrimSuffix(s.sink.pending, ",") + `],"` + key + `":[` + "\n"
	return err
}

// AddMember adds a member to the object of --output json. value must be valid JSON.
func (s Stream) AddMember(key, value string) { s.sink.members += `,"` + key + `":` + value }

// Close flushes the stream and, with --output json, ends the object.
func (s Stream) Close() error {
	if err := s.Flush(); err != nil {
		return err
	}
	if !s.sink.isArray {
		return nil
	}

	searched, err := s.searched()
	if err != nil {
		return err
	}
	scope, err := json.Marshal(searched)
	if err != nil {
		return err
	}

	// No comma follows the last element. If the array is empty, the opening is still pending and
	// must be written.
	pending := strings.TrimSuffix(s.sink.pending, ",")
	_, err = fmt.Fprintf(s.sink.out, "%s]%s,\"searched\":%s}\n", pending, s.sink.members, scope)
	return err
}

// Empty reports whether nothing was written. It must be called after [Stream.Close].
func (s Stream) Empty() bool { return !s.sink.hasOutput }

// streamSink is the unbuffered end of a [Stream].
type streamSink struct {
	out       io.Writer
	hasOutput bool // at least one byte was written
	isArray   bool // lines are converted to the elements of a JSON array

	// pending is the punctuation that must precede the next byte of an array: the opening at the
	// start, "," after a complete line, and "" within a line.
	pending string
	members string // the members that follow the last array, each after a comma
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
