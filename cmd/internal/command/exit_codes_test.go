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
	got := exitCodes(printed)
	want := exitCodes(shown)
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
		{printed: "$ a\nanother error\n(exit code 3)\n$ b\n", wantErr: false},
		{printed: "$ a\nok\n$ b\nok\n", wantErr: true},
		{printed: "$ a\nok\n$ b\nerror\n(exit code 3)\n", wantErr: true},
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
		{
			name:    "new output",
			shown:   "old\n",
			printed: "new\n",
			want:    "new\n",
		},
		{
			name:    "new output of a failure",
			shown:   "old\n(exit code 1)\n",
			printed: "new\n(exit code 1)\n",
			want:    "new\n(exit code 1)\n",
		},
		{
			name:    "shortened failure",
			shown:   "a\n…\n(exit code 1)\n",
			printed: "a\nb\n(exit code 1)\n",
			want:    "a\n…\n(exit code 1)\n",
		},
		{
			name:    "starts to fail",
			shown:   "ok\n",
			printed: "error\n(exit code 3)\n",
		},
		{
			name:    "starts to succeed",
			shown:   "error\n(exit code 3)\n",
			printed: "ok\n",
		},
		{
			name:    "fails differently",
			shown:   "error\n(exit code 1)\n",
			printed: "error\n(exit code 2)\n",
		},
		{
			name:    "failure hidden by an ellipsis",
			shown:   "a\n…\n",
			printed: "a\nerror\n(exit code 3)\n",
		},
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
