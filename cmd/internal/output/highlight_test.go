package output

import (
	"errors"
	"io"
	"strings"
	"testing"
)

func TestHighlighterSkipsPaths(t *testing.T) {
	tests := []struct {
		name      string
		line      string
		wantColor bool
	}{
		{name: "after a count", line: "48 files: 47 valid, 1 damaged", wantColor: true},
		{name: "end of a sentence", line: "the file is damaged.", wantColor: true},
		{name: "list of words", line: "offline,under-replicated", wantColor: true},
		{name: "state of a partition", line: "under-min-isr,reassigning", wantColor: true},
		{name: "state of a node", line: "2  broker  down  -", wantColor: true},
		{name: "verdict", line: "The cluster is unhealthy:", wantColor: true},
		{name: "part of a verb", line: "broker 2 was shut down cleanly", wantColor: false},
		{name: "count of zero", line: "0 damaged", wantColor: false},
		{name: "start of a path", line: "damaged/meta.properties: valid", wantColor: false},
		{name: "end of a path", line: "/mnt/damaged: valid", wantColor: false},
		{name: "Windows path", line: `C:\damaged\meta.properties`, wantColor: false},
		{name: "file name", line: "wrote damaged.tar.zst", wantColor: false},
		{name: "hyphenated name", line: "node2-damaged", wantColor: false},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			var out strings.Builder
			w := highlighter{out: &out, colors: newPalette(true)}
			if _, err := w.Write([]byte(test.line)); err != nil {
				t.Fatalf("Write(%q) failed: %v", test.line, err)
			}
			if hasColor := out.String() != test.line; hasColor != test.wantColor {
				t.Errorf("Write(%q) wrote %q: colored = %t, want %t", test.line, out.String(), hasColor, test.wantColor)
			}
		})
	}
}

func TestHighlighterReportsFailedWrite(t *testing.T) {
	reader, writer := io.Pipe()
	reader.Close()

	n, err := highlighter{out: writer, colors: newPalette(true)}.Write([]byte("offline"))
	if n != 0 || !errors.Is(err, io.ErrClosedPipe) {
		t.Errorf("Write to a closed pipe = %d, %v; want 0, %v", n, err, io.ErrClosedPipe)
	}
}
