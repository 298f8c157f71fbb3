package rules

import (
	"slices"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate/model"
)

// CheckBeforeFormatting applies the rules about syntax and directories, and the extra rules, to a node
// that is about to be formatted. It loads the pages of only those rules.
func CheckBeforeFormatting(n *model.Node, extra []*model.Rule) {
	n.IsBeingFormatted = true

	for _, rule := range catalogue {
		if !rule.BeforeFormatting && !slices.Contains(extra, rule) {
			continue
		}
		rule.Complete()
		if appliesTo(rule, n.Release, model.DefaultProfile) && canBeCheckedBy(n, rule) {
			rule.CheckNode(n, rule)
		}
	}
}

// MattersForFormatting reports whether f is worth showing to a user who is formatting the node.
func MattersForFormatting(n *model.Node, f finding.Finding) bool {
	switch f.Rule {
	case unresolvedPlaceholderRule.Slug:
		// Formatting would create a directory that is named like the placeholder.
		return f.Key == n.DataDirsKey() || f.Key == config.MetadataDirKey
	case unknownKeyRule.Slug:
		// Formatting would use other directories than the author intended.
		similar, _ := release.SimilarConfigKey(n.Release, f.Key)
		return model.IsDataDirKey(similar)
	case logDirRelativeRule.Slug:
		// A relative path on the command line is deliberate.
		return !n.IsOverridden(f.Key)
	case duplicateKeyRule.Slug:
		// An image's variables are meant to override its mounted file.
		return !n.FromVariables
	default:
		return true
	}
}
