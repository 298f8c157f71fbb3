package finding_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/risky"
)

var (
	isStopped = &risky.Fact{Statement: "The node is stopped.", HowToFindOut: "Check whether the node is stopped."}
	hasCopy   = &risky.Fact{Statement: "A copy exists.", HowToFindOut: "Look for a copy."}
	moveLog   = &risky.Procedure{Name: "move-log", ReliesOn: []*risky.Fact{isStopped, hasCopy}}
)

func TestRiskyFixIsWithheldWhileAFactIsUnknown(t *testing.T) {
	tests := []struct {
		observed risky.Observed
		want     string
	}{
		{nil, isStopped.HowToFindOut},
		{risky.Observed{isStopped: false, hasCopy: true}, isStopped.HowToFindOut},
		{risky.Observed{isStopped: true}, hasCopy.HowToFindOut},
	}
	for _, test := range tests {
		got := finding.Fixf("Move the log.").Run(finding.MoveAside("log")).Risky(moveLog, test.observed)
		if got.Text != test.want || len(got.Commands()) > 0 || len(got.Procedures) > 0 {
			t.Errorf("Risky(%v) = %#v, want only the text %q", test.observed, got, test.want)
		}
	}
}

func TestRiskyMarkSurvivesComposition(t *testing.T) {
	marked := finding.Advice("Move the log.").Risky(moveLog, risky.Observed{isStopped: true, hasCopy: true})
	for _, fix := range []finding.Fix{
		marked,
		marked.Then(marked),
		marked.Thenf("Start the node."),
		finding.Advice("Wait.").Then(marked),
		marked.Mask(strings.ToUpper),
	} {
		if !slices.Equal(fix.Procedures, []string{moveLog.Name}) {
			t.Errorf("the procedures of %q are %v, want [%s]", fix, fix.Procedures, moveLog.Name)
		}
	}
}

func TestRiskyRuleWithholdsItsFixByDefault(t *testing.T) {
	rule := finding.Rule{Slug: "stale-log", Fix: "Move the log.", Risky: moveLog}
	if got := rule.At(finding.Place{}, "the log is stale").Fix.Text; got != isStopped.HowToFindOut {
		t.Errorf("the default fix is %q, want %q", got, isStopped.HowToFindOut)
	}
	if got := rule.FixGiven(risky.Observed{isStopped: true, hasCopy: true}).Text; got != rule.Fix {
		t.Errorf("with all facts observed, the fix is %q, want %q", got, rule.Fix)
	}
}

func TestFixComposition(t *testing.T) {
	base := finding.Casef("If A").Thenf("Do 1.")
	other := finding.Forbidf(finding.Start(), "Never 0.").Thenf("Do 2.").Casef("If B").Thenf("Do 3.").See("page")
	tests := []struct {
		fix  finding.Fix
		want string
	}{
		{base.Thenf("Do 2."), "If A: Do 1. Do 2."},
		{base.Run(finding.NewCommand("true")), "If A: Do 1: true"},
		{base.Finally().Thenf("Do 2."), "If A: Do 1. Then: Do 2."},
		{base.Casef("Unused").Casef("Otherwise").Thenf("Do 2."), "If A: Do 1. Otherwise: Do 2."},
		{base.Then(other), "Never 0. If A: Do 1. Do 2. If A, if B: Do 3. See 'kraftctl help page'."},
		{other.Risky(moveLog, nil), "Never 0. " + isStopped.HowToFindOut},
		{base.Then(finding.Fix{}), "If A: Do 1."}, // the rows above have not changed base
	}
	for _, test := range tests {
		if test.fix.Text != test.want {
			t.Errorf("the fix is %q, want %q", test.fix, test.want)
		}
	}
}

func TestRunWarnsBeforeAddingACL(t *testing.T) {
	add := finding.NewCommand("kafka-acls.sh", "--add")
	remove := finding.NewCommand("kafka-acls.sh", "--remove")
	warning := add.Warning()
	tests := []struct {
		fix  finding.Fix
		want string
	}{
		{finding.Advice("Log in.", "Grant it.").Run(add), "Log in. " + warning + " Grant it: kafka-acls.sh --add"},
		{finding.Advice(warning, "Grant it.").Run(add), warning + " Grant it: kafka-acls.sh --add"},
		{finding.Advice("Revoke it.").Run(remove), "Revoke it: kafka-acls.sh --remove"},
		{
			finding.Casef("If so").Thenf("Replace it.").Run(finding.Sequence(remove, add)),
			"If so: " + warning + " Replace it: kafka-acls.sh --remove && kafka-acls.sh --add",
		},
	}
	for _, test := range tests {
		if test.fix.Text != test.want {
			t.Errorf("fix = %q, want %q", test.fix.Text, test.want)
		}
	}
}
