package validate

import (
	"slices"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// CheckBeforeFormatting returns the findings about the syntax and the directories of one
// properties file, and those of the extra rules, which must have [ScopeFile]. It honors the
// file's ignore comments. Unlike [Check], it does not report Kafka's own errors, and it loads
// only the rules that it runs.
func CheckBeforeFormatting(text []byte, reading config.Options, extra ...*Rule) []finding.Finding {
	n := newNode(&Source{Path: reading.File, Text: text}, Options{
		Release: reading.Release,
		Patch:   reading.Patch,
		Reading: func(string) config.Options { return reading },
	})
	n.isBeingFormatted = true

	for _, rule := range catalogue {
		if !rule.beforeFormatting && !slices.Contains(extra, rule) {
			continue
		}
		rule.complete()
		if rule.appliesTo(n.Release, DefaultProfile) && n.canBeCheckedBy(rule) {
			rule.file(n, rule)
		}
	}

	ignores := ignoresIn(text, propertiesSyntax)
	return slices.DeleteFunc(collectFindings([]*node{n}), func(f finding.Finding) bool {
		isIgnored := slices.ContainsFunc(ignores, func(i Ignore) bool { return i.suppresses(f.Rule, f.File) })
		return isIgnored || !n.mattersForFormatting(f)
	})
}

// mattersForFormatting reports whether f is worth showing to a user who is formatting the node.
func (n *node) mattersForFormatting(f finding.Finding) bool {
	switch f.Rule {
	case unresolvedPlaceholderRule.Slug:
		// Formatting would create a directory that is named like the placeholder.
		return f.Key == n.dataDirsKey() || f.Key == metadataDirKey
	case unknownKeyRule.Slug:
		// Formatting would use other directories than the author intended.
		similar, _ := release.SimilarConfigKey(n.Release, f.Key)
		return isDataDirKey(similar)
	case logDirRelativeRule.Slug:
		// A relative path on the command line is deliberate.
		return !n.isOverridden(f.Key)
	case duplicateKeyRule.Slug:
		// An image's variables are meant to override its mounted file.
		return !n.FromVariables
	default:
		return true
	}
}
