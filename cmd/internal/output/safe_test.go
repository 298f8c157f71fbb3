package output_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/cmd/internal/output"
	"github.com/kraftctl/kraftctl/internal/text"
)

func TestSafeWriter(t *testing.T) {
	const given = "größe\tok\n\x1b[1;31mred\x1b[0m \x1b[2J\x1b]0;title\x07 \u202eab \x9b31m 注文\r\n"
	const plain = "größe\tok\n" + `\u001b[1;31mred\u001b[0m \u001b[2J\u001b]0;title\u0007 \u202eab \x9b31m 注文\r` + "\n"
	const painted = "größe\tok\n\x1b[1;31mred\x1b[0m " + `\u001b[2J\u001b]0;title\u0007 \u202eab \x9b31m 注文\r` + "\n"
	for colored, want := range map[bool]string{false: plain, true: painted} {
		for size := 1; size <= len(given); size++ { // wherever the text is cut, the result is the same
			var out strings.Builder
			w := &output.SafeWriter{Out: &out, Colored: colored}
			for rest := given; rest != ""; rest = rest[min(size, len(rest)):] {
				if n, err := w.Write([]byte(rest[:min(size, len(rest))])); err != nil || n != min(size, len(rest)) {
					t.Fatal(n, err)
				}
			}
			if got := out.String(); got != want {
				t.Fatalf("colored %v, in pieces of %d:\n%q, want\n%q", colored, size, got, want)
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
	if err := w.Close(); err != nil || out.String() != `a\xe2\x80` {
		t.Errorf("%q, %v", out.String(), err)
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
