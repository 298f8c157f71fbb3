package text_test

import (
	"io"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/kraftctl/kraftctl/internal/text"
)

func TestDecode(t *testing.T) {
	tests := map[string]string{
		"":                      "",
		"a":                     "a",
		"aü":                    "aü",
		"a\xFC":                 "a\xFC",
		"\uFEFFaü":              "aü",
		"\xFF\xFEa\x00\xFC\x00": "aü",
		"\xFE\xFF\x00a\x00\xFC": "aü",
		"\xFF\xFEa\x00b":        "a\uFFFD",
	}
	for content, want := range tests {
		if got := text.Decode([]byte(content)); string(got) != want {
			t.Errorf("Decode(%q) = %q, want %q", content, got, want)
		}
		got, err := io.ReadAll(text.DecodeStream(iotest.OneByteReader(strings.NewReader(content))))
		if string(got) != want || err != nil {
			t.Errorf("DecodeStream(%q) = %q, %v, want %q", content, got, err, want)
		}
	}
}

func TestIsBinary(t *testing.T) {
	words := strings.Repeat("some words\r\n", 10)
	tests := map[string]bool{
		"":                          false,
		"\x1b[31mERROR\x1b[0m\tx\f": false,
		"Z\xFCrich":                 false,
		words + "\x00\x00" + words:  false,
		"a\x00=\x001\x00":           true,
		"\x00\x00\x00\x00" + words:  true,
		"(\xB5/\xFD\x04" + words:    true,
	}
	for content, want := range tests {
		if got := text.IsBinary([]byte(content)); got != want {
			t.Errorf("IsBinary(%q) = %v, want %v", content, got, want)
		}
	}
}
