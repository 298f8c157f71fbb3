package fsx

import (
	"io"
	"strings"
	"testing"
)

type countingReader struct {
	io.Reader
	reads int
}

func (r *countingReader) Read(into []byte) (int, error) {
	r.reads++
	return r.Reader.Read(into)
}

func TestReadSized(t *testing.T) {
	const content = "version: 0\n"
	for _, size := range []int{0, 1, len(content) - 1, len(content), len(content) + 1, MaxRead + 1} {
		in := &countingReader{Reader: strings.NewReader(content)}
		data, err := readSized(in, int64(size), "file")
		if err != nil || string(data) != content {
			t.Errorf("readSized with size %d = %q, %v; want %q", size, data, err, content)
		}
		if size == len(content) && in.reads != 1 {
			t.Errorf("readSized with the correct size made %d reads, want 1", in.reads)
		}
	}
}
