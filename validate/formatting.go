package validate

import (
	"slices"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/validate/find"
	"github.com/kraftctl/kraftctl/validate/model"
	"github.com/kraftctl/kraftctl/validate/rules"
)

// CheckBeforeFormatting returns the findings about the syntax and the directories of one
// properties file, and those of the extra rules, which must have [model.ScopeFile]. It honors the
// file's ignore comments. Unlike [Check], it does not report Kafka's own errors, and it loads
// only the rules that it runs.
func CheckBeforeFormatting(text []byte, reading config.Options, extra ...*model.Rule) []finding.Finding {
	n := model.NewNode(&find.Source{Path: reading.File, Text: text}, model.Options{
		Release: reading.Release,
		Patch:   reading.Patch,
		Reading: func(string) config.Options { return reading },
	})
	rules.CheckBeforeFormatting(n, extra)

	ignores := ignoresIn(text, propertiesSyntax)
	return slices.DeleteFunc(collectFindings([]*model.Node{n}), func(f finding.Finding) bool {
		isIgnored := slices.ContainsFunc(ignores, func(i Ignore) bool { return i.coversRule(f.Rule) })
		return isIgnored || !rules.MattersForFormatting(n, f)
	})
}
