// This file decides whether the changelog has an upgrade step for a line that surface.txt loses.

package main

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
)

const addUpgradeStep = `Programs rely on these lines. Restore them, unless users gain from the break. In that case:
  1. Add the row to a table under "Upgrading" in CHANGELOG.md, and say what to do now in its second column.
     The first column may have more text, and one row may name several rules, keys, flags or values.
  2. Run: make docs
Do not edit surface.txt by hand, and do not add an alias for the old spelling.`

// An oldUse is how the first column of an upgrade step must name a line of surface.txt. A row that
// merely mentions a rule or a command must not permit its removal, so the match is strict.
type oldUse struct {
	label string // how the column begins, such as "Rule"; empty for a flag
	code  string // words that are all inside one pair of backticks
}

var (
	codeSpan = regexp.MustCompile("`[^`]+`")
	codeWord = regexp.MustCompile(`[\w-]+`)
)

// isNamedBy reports whether column, the first of a row, names u.
func (u oldUse) isNamedBy(column string) bool {
	hasAllWords := func(span string) bool {
		words := codeWord.FindAllString(span, -1)
		isMissing := func(word string) bool { return !slices.Contains(words, word) }
		return !slices.ContainsFunc(codeWord.FindAllString(u.code, -1), isMissing)
	}
	return strings.HasPrefix(column, u.label) && slices.ContainsFunc(codeSpan.FindAllString(column, -1), hasAllWords)
}

// oldUseOf returns how to name a line that the surface has lost. needsStep is false for a comment, and
// for a part of a command or a flag that is gone altogether.
func oldUseOf(line, surface string) (use oldUse, needsStep bool) {
	kind, rest, _ := strings.Cut(line, " ")
	subject, rest, _ := strings.Cut(rest, " ")
	flag, value, _ := strings.Cut(rest, " ")
	command := strings.ReplaceAll(strings.TrimPrefix(subject, "kraftctl."), ".", " ")

	switch kind {
	case "command":
		return oldUse{label: "Command", code: command}, true
	case "flag":
		return oldUse{code: command + " " + flag}, strings.Contains(surface, "\ncommand "+subject+"\n")
	case "value":
		hasFlag := strings.Contains(surface, "\nflag "+subject+" "+flag+" ")
		return oldUse{code: command + " " + flag + " " + value}, hasFlag
	case "exit":
		return oldUse{label: "Exit code", code: subject}, true
	case "rule":
		return oldUse{label: "Rule", code: subject}, true
	case "json":
		return oldUse{label: "JSON key", code: strings.TrimSuffix(subject, ":")}, true
	default:
		return oldUse{}, false
	}
}

// parseOldUses returns the first column of each complete row under the changelog's heading "Upgrading".
func parseOldUses(changelog string) []string {
	_, section, _ := strings.Cut(changelog, "\n## Upgrading\n")
	section, _, _ = strings.Cut(section, "\n## ")

	var columns []string
	for line := range strings.Lines(section) {
		row, isRow := strings.CutPrefix(line, "| ")
		column, action, _ := strings.Cut(row, " | ")
		if isRow && strings.Trim(action, " |\n") != "" {
			columns = append(columns, column)
		}
	}
	return columns
}

// describeBreaks returns each line that surface has lost without an upgrade step, with what to do about it.
func describeBreaks(lost []string, surface, changelog string) []string {
	columns := parseOldUses(changelog)

	var breaks []string
	for _, line := range lost {
		isStored := strings.HasPrefix(line, "backup ") || strings.HasPrefix(line, "stored ")
		switch use, needsStep := oldUseOf(line, surface); {
		case isStored:
			breaks = append(breaks, "  "+line+"\n    must be restored, because users have stored such files")
		case needsStep && !slices.ContainsFunc(columns, use.isNamedBy):
			column := strings.TrimSpace(use.label + " `" + use.code + "`")
			breaks = append(breaks, fmt.Sprintf("  %s\n    needs the row: | %s | WHAT TO DO NOW |", line, column))
		}
	}
	return breaks
}

func TestUpgradeStepNamesTheLostLine(t *testing.T) {
	const surface = `
command kraftctl.ensure
command kraftctl.format
command kraftctl.inspect.dump
command kraftctl.status
flag kraftctl.inspect.dump --output string
`
	changelog := strings.ReplaceAll(`# Changelog

## Upgrading

| Old use | What to do now |
|---|---|
| 'ensure --quorum=auto', or 'format' | Pass 'ensure --first-voter'. |
| 'inspect dump --output compact' | Omit the flag. |
| Rules 'old-rule-name' and 'other-rule' | Use 'new-rule'. |
| 'validate' with warnings of 'strict-rule' | Expect errors. |
| JSON key 'epoch' | Use 'leaderEpoch'. |
| Command 'collect' | Run 'backup'. |
| 'format --portable' | |

## 0.1.0

| 'status --wait' | Not an upgrade step. |
`, "'", "`")
	tests := []struct {
		lost       []string
		wantBreaks int
	}{
		{lost: []string{"flag kraftctl.ensure --quorum string", "value kraftctl.ensure --quorum manual"}},
		{lost: []string{"flag kraftctl.format --quorum string"}, wantBreaks: 1},
		{lost: []string{"flag kraftctl.ensure --first-voter int32"}, wantBreaks: 1},
		{lost: []string{"flag kraftctl.format --portable bool"}, wantBreaks: 1},
		{lost: []string{"flag kraftctl.status --wait duration"}, wantBreaks: 1},
		{lost: []string{"value kraftctl.inspect.dump --output compact"}},
		{lost: []string{"value kraftctl.inspect.dump --output json"}, wantBreaks: 1},
		{lost: []string{"command kraftctl.collect", "flag kraftctl.collect --out string"}},
		{lost: []string{"command kraftctl.validate", "flag kraftctl.validate --base string"}, wantBreaks: 1},
		{lost: []string{"rule old-rule-name", "rule other-rule", "json epoch: number"}},
		{lost: []string{"rule old-rule", "rule new-rule", "rule strict-rule", "exit 3 conflict"}, wantBreaks: 4},
		{lost: []string{"stored marker epoch", "backup facts nodes.epoch"}, wantBreaks: 2},
		{lost: []string{"", "# A comment", "<<<<<<< HEAD"}},
	}
	for _, test := range tests {
		if got := describeBreaks(test.lost, surface, changelog); len(got) != test.wantBreaks {
			t.Errorf("describeBreaks(%q) = %q, want %d breaks", test.lost, got, test.wantBreaks)
		}
	}
}
