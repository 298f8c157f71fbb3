package java_test

import (
	"testing"

	"github.com/kraftctl/kraftctl/internal/java"
)

// FuzzLines checks that the lines add up to the input, and that no entry starts on a
// comment or continuation line.
func FuzzLines(f *testing.F) {
	for _, seed := range []string{"a=1\r\n# b\\\nc=\\\n # d\re", "\\\n# e\nf", "a\\\\\nb\\", " \\\r\n!x\\\n\n\\\n"} {
		f.Add([]byte(seed))
	}

	f.Fuzz(func(t *testing.T, data []byte) {
		lines := java.Lines(data)
		text := ""
		for _, l := range lines {
			text += string(l.Text) + string(l.End)
		}
		if text != string(data) {
			t.Fatalf("%q became %q", data, text)
		}

		entries, _ := java.ScanProperties(data)
		for _, e := range entries {
			if l := lines[e.KeyPos.Line-1]; l.Comment || l.Continued {
				t.Errorf("%q: %q begins on line %d, %+v", data, e.Key, e.KeyPos.Line, l)
			}
		}
	})
}
