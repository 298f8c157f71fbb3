package command_test

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// exitCodeLine matches the line that follows the output of a command in a session of the
// documentation if the exit code is not 0.
var exitCodeLine = regexp.MustCompile(`(?m)^\(exit code (\d+)\)\n`)

// exitCodes returns the exit code of each command in a session. Every command except the
// first must be introduced by its prompt line.
func exitCodes(session string) []string {
	var codes []string
	for output := range strings.SplitSeq(session, "\n$ ") {
		code := "0"
		if match := exitCodeLine.FindStringSubmatch(output + "\n"); match != nil {
			code = match[1]
		}
		codes = append(codes, code)
	}
	return codes
}

// checkExitCodes returns an error unless the commands of a session exited with the codes
// that the page shows. Tests call it even with -update, which would otherwise record a new
// failure as the expected output.
func checkExitCodes(shown, printed string) error {
	got, want := exitCodes(printed), exitCodes(shown)
	if slices.Equal(got, want) {
		return nil
	}
	return fmt.Errorf("exit codes are %v, want %v; -update does not change an exit code, "+
		"so fix the command or edit the \"(exit code N)\" line by hand. Output:\n%s", got, want, printed)
}

func TestCheckExitCodesComparesEachCommand(t *testing.T) {
	const firstFails = "$ a\nerror\n(exit code 3)\n$ b\nok\n"
	tests := []struct {
		printed string
		wantErr bool
	}{
		{"$ a\nanother error\n(exit code 3)\n$ b\n", false},
		{"$ a\nok\n$ b\nok\n", true},
		{"$ a\nok\n$ b\nerror\n(exit code 3)\n", true},
	}
	for _, test := range tests {
		if err := checkExitCodes(firstFails, test.printed); (err != nil) != test.wantErr {
			t.Errorf("checkExitCodes(%q, %q) = %v, want error: %t", firstFails, test.printed, err, test.wantErr)
		}
	}
}

func TestUpdateKeepsExitCodes(t *testing.T) {
	tests := []struct {
		name    string
		shown   string
		printed string
		want    string // empty if the update must fail
	}{
		{"new output", "old\n", "new\n", "new\n"},
		{"new output of a failure", "old\n(exit code 1)\n", "new\n(exit code 1)\n", "new\n(exit code 1)\n"},
		{"shortened failure", "a\n…\n(exit code 1)\n", "a\nb\n(exit code 1)\n", "a\n…\n(exit code 1)\n"},
		{"starts to fail", "ok\n", "error\n(exit code 3)\n", ""},
		{"starts to succeed", "error\n(exit code 3)\n", "ok\n", ""},
		{"fails differently", "error\n(exit code 1)\n", "error\n(exit code 2)\n", ""},
		{"failure hidden by an ellipsis", "a\n…\n", "a\nerror\n(exit code 3)\n", ""},
	}
	page := func(output string) string { return "```console\n$ kraftctl x\n" + output + "```\n" }
	for _, test := range tests {
		got, err := refreshSessions(page(test.shown), func(string) string { return test.printed })
		switch {
		case test.want == "" && err == nil:
			t.Errorf("%s: refreshSessions() = %q, want an error", test.name, got)
		case test.want != "" && (err != nil || got != page(test.want)):
			t.Errorf("%s: refreshSessions() = %q, %v, want %q", test.name, got, err, page(test.want))
		}
	}
}

func TestUpdateRefreshesPlanHash(t *testing.T) {
	apply := func(digit string) string { return "kraftctl recover dir --apply " + strings.Repeat(digit, 64) }
	outputs := map[string]string{
		"kraftctl recover dir": apply("b") + "\n(exit code 1)\n",
		apply("a"):             "wrong hash\n(exit code 3)\n",
		apply("b"):             "done\n",
	}
	page := func(line string) string { return "```console\n$ " + line + "\ndone\n```\n" }

	got, err := refreshSessions(page(apply("a")), func(line string) string { return outputs[line] })
	if want := page(apply("b")); err != nil || got != want {
		t.Errorf("refreshSessions() = %q, %v, want %q", got, err, want)
	}
}
