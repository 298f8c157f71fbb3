package output_test

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/cmd/internal/output"
	"github.com/kraftctl/kraftctl/internal/text"
)

// TestSafeWriter checks that the output does not depend on how the input is split into writes.
func TestSafeWriter(t *testing.T) {
	const input = "größe\tok\n\x1b[1;31mred\x1b[0m \x1b[2J\x1b]0;title\x07 \u202eab \x9b31m 注文\r\n"
	const escapedRest = ` \u001b[2J\u001b]0;title\u0007 \u202eab \x9b31m 注文\r` + "\n"
	tests := []struct {
		colored bool
		want    string
	}{
		{colored: false, want: "größe\tok\n" + `\u001b[1;31mred\u001b[0m` + escapedRest},
		{colored: true, want: "größe\tok\n\x1b[1;31mred\x1b[0m" + escapedRest},
	}

	for _, test := range tests {
		for size := 1; size <= len(input); size++ {
			var out strings.Builder
			w := &output.SafeWriter{Out: &out, Colored: test.colored}
			for chunk := range slices.Chunk([]byte(input), size) {
				if n, err := w.Write(chunk); err != nil || n != len(chunk) {
					t.Fatalf("Write(%q) = %d, %v; want %d, nil", chunk, n, err, len(chunk))
				}
			}
			if got := out.String(); got != test.want {
				t.Fatalf("Colored %t, chunks of %d bytes:\ngot  %q\nwant %q", test.colored, size, got, test.want)
			}
		}
	}
}

func TestSafeWriterEndsWithHalfACharacter(t *testing.T) {
	var out strings.Builder
	w := &output.SafeWriter{Out: &out}
	if _, err := w.Write([]byte("a\xe2\x80")); err != nil {
		t.Fatal(err)
	}

	const want = `a\xe2\x80`
	if err := w.Close(); err != nil || out.String() != want {
		t.Errorf("after Close, output = %q, error = %v; want %q", out.String(), err, want)
	}
}

// Text after a line break is checked eight bytes at a time.
func TestSafeWriterChecksEveryByteOfShortLines(t *testing.T) {
	const lines = "\n ~\na\n\n b\n~ \ncd\n e\n"
	for position := range len(lines) {
		for c := range 256 {
			given := []byte(lines)
			given[position] = byte(c)

			want := string(given)
			if c != '\n' && c != '\t' {
				want = lines[:position] + text.Escape(string(given[position:position+1])) + lines[position+1:]
			}

			var out strings.Builder
			w := &output.SafeWriter{Out: &out}
			_, err := w.Write(given)
			if err := errors.Join(err, w.Close()); err != nil || out.String() != want {
				t.Fatalf("Write(%q) wrote %q, %v, want %q", given, out.String(), err, want)
			}
		}
	}
}
