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

var (
	anyCommand        = regexp.MustCompile(invocation)
	unnamedRepetition = regexp.MustCompile(`(?i)\b(?:this|the|the same) command again\b`)
)

// FindAmbiguousRepetition returns a phrase such as "this command again" if it follows another
// command in a fix, for which the operator can mistake it. It returns "" if there is none.
func FindAmbiguousRepetition(fix finding.Fix) string {
	followsCommand := false
	for _, step := range fix.Steps() {
		followsCommand = followsCommand || anyCommand.MatchString(step.Text)
		if phrase := unnamedRepetition.FindString(step.Text); phrase != "" && followsCommand {
			return phrase
		}
		followsCommand = followsCommand || !step.Command.IsZero()
	}
	return ""
}

// Check fails the test unless f's fix has short steps, keeps its commands out of its sentences,
// and names a risky procedure if it recommends one.
func Check(t testing.TB, f finding.Finding) {
	t.Helper()
	var sentences []string
	for _, prohibition := range f.Fix.Forbids {
		sentences = append(sentences, prohibition.Text)
	}
	for _, option := range f.Fix.Options {
		sentences = append(sentences, option.If)
	}

	var phrase string
	for _, step := range f.Fix.Steps() {
		if step.Text == "" {
			t.Errorf("the fix of %s has a step without an instruction: %s", f.Rule, f.Fix)
		}
		sentences = append(sentences, step.Text)
		phrase = cmp.Or(phrase, FindRiskyAdvice(step.Text), FindRiskyCommand(step.Command.String()))
	}
	if phrase != "" && len(f.Fix.Procedures) == 0 {
		t.Errorf("the fix of %s has %q, but is not marked; see package risky: %s", f.Rule, phrase, f.Fix)
	}

	if phrase := FindAmbiguousRepetition(f.Fix); phrase != "" {
		t.Errorf("the fix of %s has %q after another command; name the command: %s", f.Rule, phrase, f.Fix)
	}

	for _, sentence := range sentences {
		if command := FindCommand(sentence); command != "" {
			t.Errorf("the fix of %s has %q in a sentence; pass a finding.Command to Fix.Run", f.Rule, command)
		}
		if words := len(strings.Fields(sentence)); words > finding.MaxStepWords {
			t.Errorf("a step of %s has %d words, want at most %d: %s", f.Rule, words, finding.MaxStepWords, sentence)
		}
	}
}

// startProhibition matches the sentences that tell the operator not to start a node.
var startProhibition = regexp.MustCompile(`(?i)\b(?:do|must) not start\b|\bkeep [^.]{1,30} stopped\b`)

// CheckStartAllowed fails the test if a report of ensure, which has allowed the start, forbids it.
func CheckStartAllowed(t testing.TB, findings []finding.Finding) {
	t.Helper()
	for _, f := range findings {
		if f.Prohibits(finding.Start()) || startProhibition.MatchString(f.Message+". "+f.Why+" "+f.Fix.Text) {
			t.Errorf("the start is allowed, but %s forbids it: %s: %s", f.Rule, f.Message, f.Fix)
		}
	}
}

// CheckSkipped fails the test if a check that did not run prints a command, or advice that can lose data.
func CheckSkipped(t testing.TB, skipped finding.Skipped) {
	t.Helper()
	advice := FindRiskyAdvice(skipped.Because + ". " + skipped.Fix.Text)
	if advice != "" || len(skipped.Procedures) > 0 || len(skipped.Commands()) > 0 {
		t.Errorf("%q was not checked (%s), but has a command or risky advice: %s",
			skipped.What, skipped.Because, skipped.Fix)
	}
}
