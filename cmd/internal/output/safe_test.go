package output_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/cmd/internal/output"
	"github.com/kraftctl/kraftctl/internal/text"
)

// writeAndClose returns the output of a SafeWriter that receives input in one write.
func writeAndClose(t *testing.T, input []byte) string {
	t.Helper()
	var out strings.Builder
	w := &output.SafeWriter{Out: &out}
	if _, err := w.Write(input); err != nil {
		t.Fatalf("Write(%q) failed: %v", input, err)
	}
	if err := w.Close(); err != nil {
		t.Fatalf("Close() after Write(%q) failed: %v", input, err)
	}
	return out.String()
}

// TestSafeWriter checks that the output does not depend on how the input is split into writes.
func TestSafeWriter(t *testing.T) {
	const (
		plainText   = "größe\tok\n"
		coloredText = "\x1b[1;31mred\x1b[0m"

		// These are sequences that clear the screen and set the title, a change of the text
		// direction, an 8-bit control sequence, and a carriage return after printable text.
		unsafeText  = " \x1b[2J\x1b]0;title\x07 \u202eab \x9b31m 注文\r\n"
		escapedText = ` \u001b[2J\u001b]0;title\u0007 \u202eab \x9b31m 注文\r` + "\n"

		input = plainText + coloredText + unsafeText
	)
	tests := []struct {
		name    string
		colored bool
		want    string
	}{
		{name: "colors are escaped", colored: false, want: plainText + `\u001b[1;31mred\u001b[0m` + escapedText},
		{name: "colors are kept", colored: true, want: plainText + coloredText + escapedText},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			for size := 1; size <= len(input); size++ {
				var out strings.Builder
				w := &output.SafeWriter{Out: &out, Colored: test.colored}
				for chunk := range slices.Chunk([]byte(input), size) {
					if n, err := w.Write(chunk); err != nil || n != len(chunk) {
						t.Fatalf("Write(%q) = %d, %v; want %d, nil", chunk, n, err, len(chunk))
					}
				}
				if got := out.String(); got != test.want {
					t.Fatalf("chunks of %d bytes:\ngot  %q\nwant %q", size, got, test.want)
				}
			}
		})
	}
}

func TestSafeWriterEndsWithHalfACharacter(t *testing.T) {
	const input = "a\xe2\x80"
	const want = `a\xe2\x80`
	if got := writeAndClose(t, []byte(input)); got != want {
		t.Errorf("output for %q = %q, want %q", input, got, want)
	}
}

// TestSafeWriterChecksEveryByteOfShortLines puts every byte value at every position of some
// short lines, because the text after a line break is checked eight bytes at a time.
func TestSafeWriterChecksEveryByteOfShortLines(t *testing.T) {
	const lines = "\n ~\na\n\n b\n~ \ncd\n e\n"
	for position := range len(lines) {
		for value := range 256 {
			input := []byte(lines)
			input[position] = byte(value)

			want := string(input)
			if value != '\n' && value != '\t' {
				escaped := text.Escape(string([]byte{byte(value)}))
				want = lines[:position] + escaped + lines[position+1:]
			}
			if got := writeAndClose(t, input); got != want {
				t.Fatalf("output for %q = %q, want %q", input, got, want)
			}
		}
	}
}
