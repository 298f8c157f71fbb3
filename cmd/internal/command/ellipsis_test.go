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

// shortenLike shortens output in the way that example was shortened. In each paragraph
// after the first, it omits the lines before the first line that example also has. If
// example is not shortened, it returns output unchanged.
func shortenLike(output, example string) string {
	if !strings.Contains("\n"+example, ellipsisLine) {
		return output
	}

	inExample := map[string]bool{}
	for line := range strings.Lines(example) {
		if line != "\n" {
			inExample[withoutPlanHash(line)] = true
		}
	}

	const (
		copying        = iota // lines are kept until the paragraph ends
		paragraphStart        // the previous line was empty
		omitting              // the ellipsis has been written
	)
	var shortened strings.Builder
	state := copying
	for line := range strings.Lines(output) {
		switch {
		case state == copying || inExample[withoutPlanHash(line)]:
			shortened.WriteString(line)
			state = copying
			if line == "\n" {
				state = paragraphStart
			}
		case state == paragraphStart:
			shortened.WriteString("…\n")
			state = omitting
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

func TestShortenLike(t *testing.T) {
	const output = "title\n\na\nb\nc\n"
	tests := []struct {
		name    string
		example string
		want    string
	}{
		{name: "example not shortened", example: "title\n", want: output},
		{name: "start of a paragraph omitted", example: "old title\n\n…\nc\n", want: "title\n\n…\nc\n"},
		{name: "whole paragraph omitted", example: "old title\n\n…\n", want: "title\n\n…\n"},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			if got := shortenLike(output, test.example); got != test.want {
				t.Errorf("shortenLike(%q, %q) = %q, want %q", output, test.example, got, test.want)
			}
		})
	}
}
