// Package fixes checks that the commands in a fix are data, and not part of its sentence, and
// that a fix that can lose data is marked as risky.
package fixes

import (
	"cmp"
	"regexp"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/internal/finding"
)

const (
	// program matches the programs that fixes run, and the first word of the arguments.
	program = `(?:kafka-[a-z-]+\.sh|kubectl|helm|kustomize|docker|systemctl|timedatectl|keytool|openssl|sudo|` +
		`mv|cp|rm|chown|chmod|mkdir|printf|echo|du|df|ss) \S`

	// kraftctl matches a command of kraftctl, but not a sentence such as "kraftctl cannot".
	kraftctl = `kraftctl (?:backup|doctor|ensure|explain|export|format|info|inspect|migration|preflight|` +
		`quorum|ready|recover|restart-order|status|validate)\b`

	invocation = `(?:` + program + `|` + kraftctl + `)`
)

// pastedCommand matches a command that starts the sentence or follows a colon or "run", and a
// command in quotes that has a path or a format verb among its arguments. Other commands in
// quotes, such as 'kraftctl recover --help', only refer the reader to a tool.
var pastedCommand = regexp.MustCompile(
	`(?:^|: |[Rr]un |&& )` + invocation + `.*|'` + invocation + `[^']*(?: /|%[sdqv\[])[^']*'`)

// FindCommand returns the first command to paste in a sentence, or "" if there is none.
func FindCommand(sentence string) string {
	return pastedCommand.FindString(sentence)
}

// Check fails the test unless the commands of f's fix are exactly those that its text shows,
// and the fix names a risky procedure if it recommends one.
func Check(t testing.TB, f finding.Finding) {
	t.Helper()
	sentence := f.Fix.Text
	for _, command := range f.Fix.Commands {
		if !strings.Contains(sentence, command.String()) {
			t.Errorf("the fix of %s is %q, want it to contain its command %s", f.Rule, f.Fix, command)
		}
		sentence = strings.Replace(sentence, command.String(), "COMMAND", 1)
	}
	if command := FindCommand(sentence); command != "" {
		t.Errorf("the fix of %s has %q in its sentence; pass a finding.Command to finding.Fixf", f.Rule, command)
	}

	phrase := FindRiskyAdvice(sentence)
	for _, command := range f.Fix.Commands {
		phrase = cmp.Or(phrase, FindRiskyCommand(command.String()))
	}
	if phrase != "" && len(f.Fix.Procedures) == 0 {
		t.Errorf("the fix of %s has %q, but is not marked; see package risky: %s", f.Rule, phrase, f.Fix)
	}
}
