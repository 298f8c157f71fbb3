package metadata_test

import (
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// TestAppendText compares with the results of new String(bytes, UTF_8) on JDK 17.
func TestAppendText(t *testing.T) {
	const replacement = "\uFFFD"
	tests := []struct{ name, input, want string }{
		{name: "empty", input: "", want: ""},
		{name: "nothing is escaped", input: "plain \"text\" \n\x00", want: "plain \"text\" \n\x00"},
		{name: "valid multi-byte characters", input: "Zürich \U0001F600", want: "Zürich \U0001F600"},
		{name: "invalid byte", input: "\xff", want: replacement},
		{name: "truncated two-byte character", input: "a\xc3", want: "a" + replacement},
		{name: "surrogate", input: "\xed\xa0\x80b", want: replacement + "b"},
		{name: "interrupted three-byte character", input: "\xe2\x82c", want: replacement + "c"},
		{name: "truncated four-byte character", input: "\xf0\x9f\x98", want: replacement},
		{name: "overlong encoding", input: "\xc0\x80", want: strings.Repeat(replacement, 2)},
		{name: "five-byte sequence", input: "\xf8\x88\x80\x80\x80", want: strings.Repeat(replacement, 5)},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			const prefix = ">" // existing content, which must be kept
			got := string(metadata.AppendText([]byte(prefix), test.input))
			if want := prefix + test.want; got != want {
				t.Errorf("AppendText(%q, %q) = %q, want %q", prefix, test.input, got, want)
			}
		})
	}
}

// TestAppendJSONStringOnlyQuotesOrdinaryText verifies that AppendJSONString does not change
// the output of AppendText, apart from the characters that JSON must escape.
func TestAppendJSONStringOnlyQuotesOrdinaryText(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		data := rapid.SliceOf(rapid.Byte()).Draw(t, "data")
		decoded := string(metadata.AppendText(nil, string(data)))
		input := removeJSONSpecialChars(decoded)

		got := string(metadata.AppendJSONString(nil, input))
		if want := `"` + input + `"`; got != want {
			t.Fatalf("AppendJSONString(%q) = %q, want %q", input, got, want)
		}
	})
}

// removeJSONSpecialChars returns s without control characters, quotes and backslashes.
func removeJSONSpecialChars(s string) string {
	var kept strings.Builder
	for _, r := range s {
		isSpecial := r < ' ' || r == '"' || r == '\\'
		if !isSpecial {
			kept.WriteRune(r)
		}
	}
	return kept.String()
}
