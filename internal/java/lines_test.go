package java_test

import (
	"bytes"
	"testing"

	"github.com/kraftctl/kraftctl/internal/java"
)

// FuzzLines checks that the lines add up to the input, and that no entry starts on a
// comment or continuation line.
func FuzzLines(f *testing.F) {
	f.Add([]byte("a=1\r\n# b\\\nc=\\\n # d\re")) // all line terminators
	f.Add([]byte("\\\n# e\nf"))                  // a lone backslash before a comment
	f.Add([]byte("a\\\\\nb\\"))                  // an escaped backslash, and one at the end
	f.Add([]byte(" \\\r\n!x\\\n\n\\\n"))         // backslashes only on lines without a key

	f.Fuzz(func(t *testing.T, data []byte) {
		lines := java.Lines(data)
		var joined []byte
		for _, line := range lines {
			joined = append(joined, line.Text...)
			joined = append(joined, line.End...)
		}
		if !bytes.Equal(joined, data) {
			t.Fatalf("joining Lines(%q) = %q, want the input", data, joined)
		}

		entries, _ := java.ScanProperties(data) // the valid entries are returned despite an error
		for _, entry := range entries {
			line := lines[entry.KeyPos.Line-1]
			if line.Comment {
				t.Errorf("input %q: key %q starts on comment line %d", data, entry.Key, entry.KeyPos.Line)
			}
			if line.Continued {
				t.Errorf("input %q: key %q starts on continuation line %d", data, entry.Key, entry.KeyPos.Line)
			}
		}
	})
}
