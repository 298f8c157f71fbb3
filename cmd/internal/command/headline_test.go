package command_test

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"regexp"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/mattn/go-isatty"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/internal/finding"
)

// This file checks the findings that commands print during TestScripts. The headline of a
// finding is the text of its first line, between the severity and the name of the rule.

// maxHeadline is the maximum length of a finding's headline, in characters. Details belong
// in the finding's evidence.
const maxHeadline = 100

var (
	// findingLine matches "LOCATION: SEVERITY: HEADLINE [RULE]", and captures the headline
	// and the rule. The severity is optional, because migration omits it.
	findingLine = regexp.MustCompile(`^.*?: (?:(?:error|warning|info): )?(.*) \[([a-z0-9-]+)\]$`)

	// uncontrolledText matches the parts of a headline whose length kraftctl does not control.
	uncontrolledText = regexp.MustCompile(strings.Join([]string{
		`"[^"]*"`,                    // quoted text
		`\S*[/\\]\S*`,                // a path
		`\S+\.(properties|ya?ml)\S*`, // the name of a configuration file
	}, "|"))
)

// runNotingHeadlines runs a command of a script, and writes a note for each headline that
// is too long. See notes_test.go for how notes reach the test.
func runNotingHeadlines(args []string, app *cli.App) int {
	dir := os.Getenv(notesDirVariable)

	// Capturing the output would hide a terminal from the command.
	if dir == "" || isatty.IsTerminal(os.Stdout.Fd()) {
		return runNotingKeys(args, app)
	}

	var printed bytes.Buffer
	app.Out = io.MultiWriter(app.Out, &printed)
	code := runNotingKeys(args, app)

	var notes strings.Builder
	for line := range strings.Lines(printed.String()) {
		if trimmed := strings.TrimSpace(line); hasLongHeadline(trimmed) {
			fmt.Fprintf(&notes, "%sheadline, longer than %d characters: %s\n", problemNote, maxHeadline, trimmed)
		}
	}
	if notes.Len() > 0 {
		if err := writeNotes(dir, notes.String()); err != nil {
			panic(err)
		}
	}
	return code
}

// hasLongHeadline reports whether line is a finding whose headline exceeds maxHeadline.
func hasLongHeadline(line string) bool {
	// Most lines are not findings, and this test is much faster than the pattern.
	if !strings.HasSuffix(line, "]") {
		return false
	}
	match := findingLine.FindStringSubmatch(line)
	if match == nil {
		return false
	}
	headline := match[1]
	rule := match[2]

	if _, isRule := finding.Lookup(rule); !isRule {
		return false // The line only resembles a finding.
	}

	ownText := uncontrolledText.ReplaceAllString(headline, "")
	return utf8.RuneCountInString(ownText) > maxHeadline
}

func TestHasLongHeadline(t *testing.T) {
	longest := strings.Repeat("x", maxHeadline)
	tooLong := longest + "x"
	tests := []struct {
		name string
		line string
		want bool
	}{
		{name: "at the limit", line: "a.properties:1: error: " + longest + " [disk-full]", want: false},
		{name: "over the limit", line: "a.properties:1: error: " + tooLong + " [disk-full]", want: true},
		{name: "no severity", line: "node 1, a.properties:1: " + tooLong + " [disk-full]", want: true},
		{name: "long path", line: "a: error: cannot read /" + longest + " [disk-full]", want: false},
		{name: "long quotation", line: `a: error: Kafka logs "` + longest + `" [disk-full]`, want: false},
		{name: "unknown rule", line: "a: error: " + tooLong + " [not-a-rule]", want: false},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			if got := hasLongHeadline(test.line); got != test.want {
				t.Errorf("hasLongHeadline(%q) = %t, want %t", test.line, got, test.want)
			}
		})
	}
}
