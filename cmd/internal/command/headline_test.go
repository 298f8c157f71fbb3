package command_test

import (
	"bytes"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/mattn/go-isatty"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/config"
)

// maxHeadline is the maximum length of a finding's headline, in characters. Details belong
// in the finding's evidence.
const maxHeadline = 100

var (
	// findingLine matches "LOCATION: SEVERITY: HEADLINE [RULE]". migrate omits the severity.
	findingLine = regexp.MustCompile(`^.*?: (?:(?:error|warning|info): )?(.*) \[([a-z0-9-]+)\]$`)

	// uncounted matches the parts of a headline whose length kraftctl does not control:
	// Kafka's messages, quoted text and file paths.
	uncounted = regexp.MustCompile(`rejects the configuration: .*|"[^"]*"|\S*[/\\]\S*|\S+\.(properties|ya?ml)\S*`)

	// wordedByKafka lists the rules whose headline in validate is a long message of Kafka,
	// printed verbatim and without quotation marks.
	wordedByKafka = []config.Code{
		config.QuorumMissing, config.BrokerIsVoter, config.ControllerIsNoVoter, config.ClientListenerOnController,
		config.ControllerListenerOnBroker, config.ControllerNamesMissing, config.ControllerListenerMissing,
		config.InterBrokerListenerMissing, config.ListenerUnmapped, config.SASLMechanismDisabled,
	}
)

// runNotingHeadlines runs a command of a script, and notes each headline that is too long.
// checkKeys reports the notes when all scripts have finished.
func runNotingHeadlines(args []string, app *cli.App) int {
	dir := os.Getenv(keysLog)

	// Capturing the output would hide a terminal from the command.
	if dir == "" || isatty.IsTerminal(os.Stdout.Fd()) {
		return runNotingKeys(args, app)
	}

	var printed bytes.Buffer
	app.Out = io.MultiWriter(app.Out, &printed)
	code := runNotingKeys(args, app)

	var notes strings.Builder
	for line := range strings.Lines(printed.String()) {
		line = strings.TrimSpace(line)
		if hasLongHeadline(line) {
			fmt.Fprintf(&notes, "%sheadline, longer than %d characters: %s\n", problemNote, maxHeadline, line)
		}
	}
	if notes.Len() > 0 {
		file := filepath.Join(dir, fmt.Sprintf("headlines-%d", os.Getpid()))
		if err := os.WriteFile(file, []byte(notes.String()), 0o600); err != nil {
			panic(err)
		}
	}
	return code
}

// hasLongHeadline reports whether line is a finding whose headline exceeds maxHeadline.
func hasLongHeadline(line string) bool {
	if !strings.HasSuffix(line, "]") {
		return false
	}
	match := findingLine.FindStringSubmatch(line)
	if match == nil {
		return false
	}
	headline := match[1]
	rule := match[2]
	if _, ok := finding.Lookup(rule); !ok {
		return false
	}
	if strings.Contains(line, ": error: ") && slices.Contains(wordedByKafka, config.Code(rule)) {
		return false
	}
	return utf8.RuneCountInString(uncounted.ReplaceAllString(headline, "")) > maxHeadline
}

func TestHasLongHeadline(t *testing.T) {
	longest := strings.Repeat("x", maxHeadline)
	for line, want := range map[string]bool{
		"a.properties:1: error: " + longest + " [disk-full]":       false,
		"a.properties:1: error: " + longest + "x [disk-full]":      true,
		"node 1, a.properties:1: " + longest + "x [born-in-kraft]": true,
		"a: error: cannot read /" + longest + " [disk-full]":       false,
		`a: error: Kafka logs "` + longest + `" [disk-full]`:       false,
		"a: error: " + longest + "x [broker-in-voters]":            false,
		"a: error: " + longest + "x [not-a-rule]":                  false,
	} {
		if got := hasLongHeadline(line); got != want {
			t.Errorf("hasLongHeadline(%q) = %v, want %v", line, got, want)
		}
	}
}
