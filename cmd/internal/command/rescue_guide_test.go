package command_test

import (
	"path/filepath"
	"testing"
)

// TestRunbook runs the sessions of the backup and recovery guides, each page in a fresh
// practice directory, and compares their output with the pages. -update rewrites the output.
func TestRunbook(t *testing.T) {
	pages := []string{
		"guides/backup", "guides/bundle", "guides/collect", "guides/ensure", "guides/export", "guides/migrate",
		"guides/preflight", "guides/staging", "runbooks/recovery", "runbooks/recovery-cases",
	}
	for _, page := range pages {
		t.Run(page, func(t *testing.T) {
			docs := enterPracticeDir(t, ".")
			compareGuide(t, filepath.Join(docs, page+".md"))
		})
	}
}

func TestIsShortened(t *testing.T) {
	const output = "a\nb\nc\nd\n"
	tests := []struct {
		name string
		text string
		want bool
	}{
		{name: "middle omitted", text: "a\n…\nd\n", want: true},
		{name: "start omitted", text: "…\nd\n", want: true},
		{name: "end omitted", text: "a\n…\n", want: true},
		{name: "middle and end omitted", text: "a\n…\nc\n…\n", want: true},
		{name: "ellipsis for no lines", text: "a\nb\n…\nc\nd\n", want: true},
		{name: "start and middle omitted", text: "…\nb\n…\nd\n", want: true},
		{name: "no ellipsis", text: output},
		{name: "only an ellipsis", text: "…\n"},
		{name: "wrong first line", text: "b\n…\n"},
		{name: "wrong last line", text: "a\n…\nc\n"},
		{name: "unknown line", text: "a\n…\nx\n…\nd\n"},
		{name: "wrong order", text: "a\n…\nc\n…\nb\n…\n"},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			if got := isShortened(test.text, output); got != test.want {
				t.Errorf("isShortened(%q, %q) = %t, want %t", test.text, output, got, test.want)
			}
		})
	}
}
