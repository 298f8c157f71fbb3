package rules

import (
	"slices"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate/model"
)

// This file reports the log directories that format refuses to create, because Kafka would use another
// directory than the author meant.

// misreadRules has the rule for each cause of [config.Node.MisreadDirectory].
var misreadRules = map[config.MisreadCause]*model.Rule{
	config.IgnoredKey:      unknownKeyRule,
	config.JoinedLine:      trailingBackslashRule,
	config.LostBackslash:   windowsPathRule,
	config.WrongCharacter:  nonASCIIRule,
	config.InlineComment:   inlineCommentRule,
	config.Unexpanded:      unresolvedPlaceholderRule,
	config.Quoted:          quotedValueRule,
	config.NotAPath:        logDirRelativeRule,
	config.WrongListSyntax: logDirRelativeRule,
}

// reportMisreadDirectories makes each misread directory an error. It must run after the rules about one
// node, because those may already have reported the line with a better place and fix.
func reportMisreadDirectories(n *model.Node) {
	asKafkaReadsIt := n.Verdict.Node
	for _, misreading := range asKafkaReadsIt.MisreadDirectories() {
		if slices.Contains(n.Source.Container.Unknown, misreading.Key) {
			continue
		}

		drafts := findDraftsAbout(n, misreading)
		if len(drafts) == 0 {
			drafts = append(drafts, reportMisreading(n, misreading))
		}
		for _, f := range drafts {
			f.Severity = finding.Error
			if misreading.Cause == config.IgnoredKey && f.IntendedKey == "" {
				f.MeantAs(config.LogDirsKey)
			}
		}
	}
}

// findDraftsAbout returns the findings that already describe the mistake.
func findDraftsAbout(n *model.Node, misreading config.Misreading) []*model.Draft {
	// The linter knows a variable by its name, and a key without the characters that hide it.
	line := n.Place(misreading.Key)
	if !misreading.Pos.IsZero() {
		line = n.PlaceAt(misreading.Pos.Line, 1)
	}

	return sliceutil.Filter(n.Drafts, func(f *model.Draft) bool {
		isSyntax := f.Origin.Textual && f.Origin != duplicateKeyRule || slices.Contains(valueRules, f.Origin)
		isIgnoredLine := misreading.Cause == config.IgnoredKey && f.File == line.File && f.Line == line.Line
		return isSyntax && (f.Key == misreading.Key || isIgnoredLine)
	})
}

// valueRules are the rules, other than those about the syntax of a file, that can name the mistake.
var valueRules = []*model.Rule{
	unknownKeyRule, unresolvedPlaceholderRule, nullValueRule, logDirRelativeRule, JoinedSecret, variableNotExpandedRule,
}

// reportMisreading records a mistake that no rule has reported.
func reportMisreading(n *model.Node, misreading config.Misreading) *model.Draft {
	f := misreadRules[misreading.Cause].Report(n, misreading.Key, "%s", misreading.Headline).
		Because("Kafka will not use the directory that was meant, so the data may be on the wrong disk.").
		Advise("%s", text.Sentence(misreading.Hint))
	if slices.Contains(n.SecretLineKeys, misreading.Key) {
		f.Key = release.Redacted
	}
	return f
}
