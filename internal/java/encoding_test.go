package java_test

import (
	"slices"
	"testing"

	"github.com/kraftctl/kraftctl/internal/java"
)

func TestFindEncodingFaults(t *testing.T) {
	tests := []struct {
		text string
		want java.EncodingFault // the zero value for none
	}{
		{text: "a=1\r\nb=Zürich à\n"},
		{text: "\uFEFF# “comment”\n\u00A0\na=1\n\x00\x00\x00"},
		{"\uFEFFa=1", java.EncodingFault{Artifact: java.BOM, Line: 1, Key: "a"}},
		{"a=1\n\uFEFFb=2", java.EncodingFault{Artifact: java.BOM, Line: 2, Key: "b"}},
		{"\xFF\xFEa\x00=\x001\x00", java.EncodingFault{Artifact: java.NULBytes, Line: 1, Key: "a"}},
		{"a=1\nb\x00=\x002\x00\r\x00\n\x00", java.EncodingFault{Artifact: java.NULBytes, Line: 2, Key: "b"}},
		{"a\u00A0=1", java.EncodingFault{Artifact: java.NoBreakSpace, Line: 1, Key: "a"}},
		{"a=1\xA0", java.EncodingFault{Artifact: java.NoBreakSpace, Line: 1, Key: "a"}},
		{"a=x \\\n  y=“z”", java.EncodingFault{Artifact: java.CurlyQuote, Line: 2, Key: "a"}},
		{"a=\x93z\x94", java.EncodingFault{Artifact: java.CurlyQuote, Line: 1, Key: "a"}},
	}
	for _, test := range tests {
		var want []java.EncodingFault
		if test.want.Line > 0 {
			want = append(want, test.want)
		}
		if got := java.FindEncodingFaults([]byte(test.text)); !slices.Equal(got, want) {
			t.Errorf("FindEncodingFaults(%q) = %#v, want %#v", test.text, got, want)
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
