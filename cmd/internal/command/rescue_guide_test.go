package command_test

import (
	"path/filepath"
	"testing"
)

// TestRunbook runs the sessions of the guides for bad days, and compares what they show; -update writes what the commands print now.
func TestRunbook(t *testing.T) {
	for _, name := range []string{"guides/backup", "guides/bundle", "guides/collect", "guides/ensure", "guides/export", "guides/migrate", "guides/preflight", "runbooks/recovery", "runbooks/recovery-cases", "guides/staging"} {
		t.Run(name, func(t *testing.T) { compareGuide(t, filepath.Join(practice(t, "."), name+".md")) })
	}
}

func TestShortened(t *testing.T) {
	const output = "a\nb\nc\nd\n"
	for text, want := range map[string]bool{
		"a\n…\nd\n": true, "…\nd\n": true, "a\n…\n": true, "a\n…\nc\n…\n": true, "a\nb\n…\nc\nd\n": true, "…\nb\n…\nd\n": true,
		output: false, "…\n": false, "b\n…\n": false, "a\n…\nc\n": false, "a\n…\nx\n…\nd\n": false, "a\n…\nc\n…\nb\n…\n": false,
	} {
		if got := shortened(text, output); got != want {
			t.Errorf("%q: %v", text, got)
		}
	}
}
