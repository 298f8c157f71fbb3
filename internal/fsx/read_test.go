package fsx

import (
	"io"
	"strings"
	"testing"
)

// countingReader counts the calls of Read.
type countingReader struct {
	io.Reader
	reads int
}

func (r *countingReader) Read(into []byte) (int, error) {
	r.reads++
	return r.Reader.Read(into)
}

const smallContent = "version: 0\n"

func TestReadSizedToleratesAWrongSize(t *testing.T) {
	const actualSize = int64(len(smallContent))
	tests := []struct {
		name string
		size int64
	}{
		{name: "unknown", size: 0},
		{name: "much too small", size: 1},
		{name: "one byte too small", size: actualSize - 1},
		{name: "one byte too large", size: actualSize + 1},
		{name: "above the limit", size: MaxRead + 1},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			data, err := readSized(strings.NewReader(smallContent), test.size, "file")
			if err != nil || string(data) != smallContent {
				t.Errorf("readSized with size %d = %q, %v; want %q", test.size, data, err, smallContent)
			}
		})
	}
}

func TestReadSizedReadsOnceIfTheSizeIsCorrect(t *testing.T) {
	in := &countingReader{Reader: strings.NewReader(smallContent)}
	data, err := readSized(in, int64(len(smallContent)), "file")
	if err != nil || string(data) != smallContent {
		t.Errorf("readSized = %q, %v; want %q", data, err, smallContent)
	}
	if in.reads != 1 {
		t.Errorf("readSized made %d reads; want 1", in.reads)
	}
}
