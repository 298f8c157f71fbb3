package java_test

import (
	"testing"

	"github.com/kraftctl/kraftctl/internal/java"
)

func TestIsUTF16(t *testing.T) {
	const littleEndian = "n\x00o\x00d\x00e\x00.\x00i\x00d\x00=\x001\x00"
	for text, want := range map[string]bool{
		"\xFF\xFE" + littleEndian:      true,
		"\xFE\xFF\x00" + littleEndian:  true,
		littleEndian:                   true,
		"\x00" + littleEndian:          true,
		"":                             false,
		"\uFEFFprocess.roles=broker\n": false,
		string(make([]byte, 64)):       false, // the start of a log segment
	} {
		if got := java.IsUTF16([]byte(text)); got != want {
			t.Errorf("IsUTF16(%q) = %v, want %v", text, got, want)
		}
	}
}

func TestKeyHiddenByBOM(t *testing.T) {
	for text, want := range map[string]string{
		"\uFEFFnode.id=1\r\n":        "node.id",
		"\uFEFF# comment\nnode.id=1": "",
		"\uFEFF\r\nnode.id=1":        "",
		"\uFEFF":                     "",
		"node.id=1":                  "",
	} {
		if got := java.KeyHiddenByBOM([]byte(text)); got != want {
			t.Errorf("KeyHiddenByBOM(%q) = %q, want %q", text, got, want)
		}
	}
}
