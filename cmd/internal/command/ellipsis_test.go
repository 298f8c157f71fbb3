package command_test

// The guides abbreviate long output by replacing runs of lines with a line "…". This file
// compares such shortened text with real output, and shortens new output in the same way.

import (
	"regexp"
	"strings"
	"testing"
)

// ellipsisLine is the line that stands for omitted lines, with the line break before it.
// The functions below prepend a line break to a text before they search it, so that a match
// always starts at the beginning of a line, including the first.
const ellipsisLine = "\n…\n"

// isShortened reports whether text equals output with runs of lines replaced by a line
// "…". text must have at least one such line and at least one other.
func isShortened(text, output string) bool {
	pieces := strings.Split("\n"+text, ellipsisLine)
	hasEllipsis := len(pieces) > 1
	hasOtherLines := strings.TrimSpace(strings.Join(pieces, "")) != ""
	if !hasEllipsis || !hasOtherLines {
		return false
	}
	first := pieces[0]
	middle := pieces[1 : len(pieces)-1]
	last := pieces[len(pieces)-1]

	unmatched, ok := strings.CutPrefix("\n"+output, first+"\n")
	if !ok {
		return false
	}
	for _, piece := range middle {
		_, unmatched, ok = strings.Cut("\n"+unmatched, "\n"+piece+"\n")
		if !ok {
			return false
		}
	}
	return strings.HasSuffix("\n"+unmatched, "\n"+last)
}

// shortenLike shortens output in the way that old was shortened. In each paragraph after
// the first, it omits the lines before the first line that old also has. If old is not
// shortened, it returns output unchanged.
func shortenLike(output, old string) string {
	if !strings.Contains("\n"+old, ellipsisLine) {
		return output
	}

	inOld := map[string]bool{}
	for line := range strings.Lines(old) {
		if line != "\n" {
			inOld[withoutPlanHash(line)] = true
		}
	}

	var shortened strings.Builder
	omitting := false
	afterEllipsis := false
	for line := range strings.Lines(output) {
		if inOld[withoutPlanHash(line)] {
			omitting = false
		}
		if !omitting {
			shortened.WriteString(line)
		} else if !afterEllipsis {
			shortened.WriteString("…\n")
		}

		afterEllipsis = omitting
		if line == "\n" { // the end of a paragraph
			omitting = true
		}
	}
	return shortened.String()
}

// planHash matches the hash of a recovery plan, which changes with any text in the plan.
var planHash = regexp.MustCompile("[0-9a-f]{64}")

func withoutPlanHash(line string) string {
	return planHash.ReplaceAllString(line, "")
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
