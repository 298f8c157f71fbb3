package output_test

import (
	"testing"

	"github.com/kraftctl/kraftctl/cmd/internal/output"
)

func TestWrap(t *testing.T) {
	const width = 28
	tests := []struct{ name, input, want string }{
		{
			name:  "short line",
			input: "a sentence that is short\n",
			want:  "a sentence that is short\n",
		},
		{
			name:  "break between words",
			input: "one two three four five six s",
			want:  "one two three four five six\ns",
		},
		{
			name:  "list item continues after the bullet",
			input: "  - one two three four five six seven eight nine\n",
			want:  "  - one two three four five\n    six seven eight nine\n",
		},
		{
			name:  "colors have no width",
			input: "\x1b[2mfix:\x1b[0m one two three four five six seven",
			want:  "\x1b[2mfix:\x1b[0m one two three four five\n     six seven",
		},
		{
			name:  "last column keeps its indentation",
			input: "-a  one two three four five six seven eight",
			want:  "-a  one two three four five\n    six seven eight",
		},
		{
			name:  "command is not broken",
			input: "  kraftctl format -c server.properties --standalone",
			want:  "  kraftctl format -c server.properties --standalone",
		},
		{
			name:  "quoted command is not broken",
			input: "as in 'kraftctl inspect ls DIR', which lists it",
			want:  "as in\n'kraftctl inspect ls DIR',\nwhich lists it",
		},
		{
			name:  "excerpt is not broken",
			input: "   4 | listeners = PLAINTEXT://:9092, SSL://:9093",
			want:  "   4 | listeners = PLAINTEXT://:9092, SSL://:9093",
		},
		{
			name:  "single word in the last column stays in its row",
			input: "NODE      ROLE      PATH/THAT/IS/LONG",
			want:  "NODE      ROLE      PATH/THAT/IS/LONG",
		},
		{
			name:  "narrow last column moves to the next line",
			input: "NODE      ROLE      SOME TEXT THAT GOES ON AND ON",
			want:  "NODE      ROLE\n    SOME TEXT THAT GOES ON\n    AND ON",
		},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			if got := output.Wrap(test.input, width); got != test.want {
				t.Errorf("Wrap(%q, %d) = %q, want %q", test.input, width, got, test.want)
			}
		})
	}
}

func TestParagraph(t *testing.T) {
	const width = 30
	tests := []struct{ name, line, want string }{
		{
			name: "a short line is unchanged",
			line: "a  b",
			want: "a  b\n",
		},
		{
			name: "a headline does not continue like evidence",
			line: "one two three four five six seven eight",
			want: "one two three four five six\n    seven eight\n",
		},
		{
			name: "a sentence can start with the name of a program",
			line: "  why: kraftctl does not recognize this message.",
			want: "  why: kraftctl does not\n       recognize this message.\n",
		},
		{
			name: "a quotation stays on one line",
			line: "  why: First 'kraftctl ready -c F' fails.",
			want: "  why: First\n       'kraftctl ready -c F'\n       fails.\n",
		},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			if got := output.Paragraph(test.line, width); got != test.want {
				t.Errorf("Paragraph(%q, %d) = %q, want %q", test.line, width, got, test.want)
			}
		})
	}
}

func TestUnwrap(t *testing.T) {
	tests := []struct{ name, text, want string }{
		{"paragraphs", "Pass\n--wait or\n'a b'.\n\nNext", "Pass --wait or 'a b'.\n\nNext"},
		{"list", "Cases:\n  - one\n    two\n  1. three\n     four", "Cases:\n  - one two\n  1. three four"},
		{"table", "  DIR   one\n        two\n  FILE  three", "  DIR   one two\n  FILE  three"},
		{"cell on its own line", "  DIRECTORY\n        one\n        two", "  DIRECTORY\n        one two"},
		{"commands", "Run:\n  kraftctl status\n  kraftctl doctor", "Run:\n  kraftctl status\n  kraftctl doctor"},
	}
	for _, tt := range tests {
		if got := output.Unwrap(tt.text); got != tt.want {
			t.Errorf("%s: Unwrap(%q) = %q, want %q", tt.name, tt.text, got, tt.want)
		}
	}
}
