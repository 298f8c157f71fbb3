package command_test

import (
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/cmd/internal/output"
)

// errorPatterns has, for each output format of validate other than text, a pattern that
// matches once for each error in a report.
var errorPatterns = map[string]*regexp.Regexp{
	"json":   regexp.MustCompile(`"severity": "error"`),
	"jsonl":  regexp.MustCompile(`(?m)^\{"type":"finding",.*"severity":"error"`),
	"sarif":  regexp.MustCompile(`(?m)^ {10}"level": "error"`), // the indentation of a result
	"junit":  regexp.MustCompile(`<failure `),
	"github": regexp.MustCompile(`(?m)^::error `),
	"gitlab": regexp.MustCompile(`"severity": "critical"`),
}

// TestValidateFormatsAgree verifies that the last line, the exit code and every output format
// report the same number of errors.
func TestValidateFormatsAgree(t *testing.T) {
	const node = `process.roles=broker,controller
node.id=1
controller.quorum.voters=1@localhost:9093
controller.listener.names=CONTROLLER
listeners=PLAINTEXT://localhost:9092,CONTROLLER://localhost:9093
log.dirs=/var/lib/kafka
offsets.topic.replication.factor=1
transaction.state.log.replication.factor=1
transaction.state.log.min.isr=1
`
	t.Chdir(t.TempDir())
	for name, content := range map[string]string{
		"correct/server.properties":       node,
		"old/server.properties":           node + "num.replica.fetchers=0\n", // Kafka 4.4 rejects it, unlike 3.9
		"misspelled/server.properties":    node + "num.network.threads=3\nnum.netwrok.threads=3\n",
		"strict.yaml":                     "severities: {unknown-key: error}\n",
		"template/server.properties.j2":   "process.roles={{ roles }}\n",
		"empty/README.md":                 "There is no node here.\n",
		"mixed/server.properties":         node + "num.io.threads=0\n",
		"mixed/role/server.properties.j2": "process.roles={{ roles }}\n",
	} {
		writeFile(t, name, []byte(content))
	}

	tests := []struct {
		arguments  string
		wantErrors int
		wantCode   int
	}{
		{arguments: "correct"},
		{arguments: "correct --upgrade-from 3.9"},
		{arguments: "old", wantErrors: 1, wantCode: 1},
		{arguments: "old --upgrade-from 3.9", wantErrors: 1, wantCode: 1},
		{arguments: "old --base correct", wantErrors: 1, wantCode: 1},
		{arguments: "misspelled"},
		{arguments: "misspelled --settings strict.yaml", wantErrors: 1, wantCode: 1},
		{arguments: "mixed --fail-on-unchecked=false", wantErrors: 1, wantCode: 1},
		{arguments: "template --partial --fail-on-unchecked=false"},
		{arguments: "empty --partial"},
	}
	for _, test := range tests {
		for _, format := range output.Names {
			invocation := "kraftctl validate --kafka-version 4.4 --output " + format + " " + test.arguments
			code, report := runExpanded(t, invocation, nil)
			if got := countErrors(t, format, report); got != test.wantErrors || code != test.wantCode {
				t.Errorf("%s: got %d errors and exit code %d, want %d and %d:\n%s",
					invocation, got, code, test.wantErrors, test.wantCode, report)
			}
		}
	}

	for _, format := range output.Names {
		invocation := "kraftctl validate --output " + format + " correct template"
		code, report := runExpanded(t, invocation, nil)
		if code != 1 || !strings.Contains(report, "server.properties.j2") {
			t.Errorf("%s: got exit code %d, want 1 and the unchecked file:\n%s", invocation, code, report)
		}
	}

	for _, dir := range []string{"template", "empty"} {
		for _, format := range output.Names {
			invocation := "kraftctl validate --output " + format + " " + dir
			code, report := runExpanded(t, invocation, nil)
			if code != 2 || !strings.Contains(report, "kraftctl: this run did not check any Kafka node") {
				t.Errorf("%s: got exit code %d, want 2 and its reason:\n%s", invocation, code, report)
			}
		}
	}
}

// countErrors returns the number of errors in a report of validate. For a text report, that
// is the number in its last line.
func countErrors(t *testing.T, format, report string) int {
	t.Helper()
	if format == "text" {
		lines := strings.Split(strings.TrimSpace(report), "\n")
		return numberIn(lines[len(lines)-1], `^Found (\d+) error`)
	}

	pattern, ok := errorPatterns[format]
	if !ok {
		t.Fatalf("errorPatterns has no entry for the format %s", format)
	}
	count := len(pattern.FindAllString(report, -1))

	if strings.HasPrefix(format, "json") {
		if total := numberIn(report, `"errorCount": ?(\d+)`); total != count {
			t.Errorf("errorCount = %d, but the report lists %d errors:\n%s", total, count, report)
		}
	}
	return count
}

// numberIn returns the number that the first group of pattern matches in s, or 0.
func numberIn(s, pattern string) int {
	match := regexp.MustCompile(pattern).FindStringSubmatch(s)
	if match == nil {
		return 0
	}
	number, _ := strconv.Atoi(match[1]) // the group matches only digits
	return number
}
