package validate

// This file decides which of the things that were not checked fail a run.

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/validate/find"
)

// NotCheckedRule is the pseudo rule name under which unchecked files and nodes are reported
// and can be ignored.
const NotCheckedRule = "not-checked"

// FailsWithoutNode reports whether the run fails because it found no node to check.
func (r *Report) FailsWithoutNode() bool {
	return len(r.Files) == 0 && !r.Partial
}

// FailsFor reports whether an entry of NotChecked fails the run, because it may hide a whole KRaft
// node. A single setting with an unknown value does not count.
func (r *Report) FailsFor(skipped finding.Skipped) bool {
	return r.FailOnUnchecked && skipped.IsNode() && !skipped.IsOutOfScope
}

// FailsAsIncomplete reports whether any entry of NotChecked fails the run.
func (r *Report) FailsAsIncomplete() bool { return slices.ContainsFunc(r.NotChecked, r.FailsFor) }

// WithoutIgnored deletes the entries that settings ignore. settings may be nil.
func WithoutIgnored(skipped []finding.Skipped, settings *Settings) []finding.Skipped {
	isExempt := func(file string) bool { return len(settings.ignoresFor(NotCheckedRule, file)) > 0 }
	return slices.DeleteFunc(skipped, func(s finding.Skipped) bool {
		return isExempt(s.File) || s.Project != "" && isExempt(s.Project)
	})
}

// WithoutIgnoredInvalid deletes the invalid files for which settings, which may be nil, ignore every rule,
// such as the fixtures of a test. An entry for [NotCheckedRule] or for all files accepts only what is
// unknown, and must not hide a later syntax error.
func WithoutIgnoredInvalid(sources []find.Source, settings *Settings) []find.Source {
	exemptsFile := func(i Ignore) bool { return (i.Path != "" || i.File != "") && i.oldValue() == "" }
	return slices.DeleteFunc(sources, func(s find.Source) bool {
		return s.IsInvalid && slices.ContainsFunc(settings.ignoresFor(anyRule, s.Path), exemptsFile)
	})
}

// plainPath matches a path that needs no quotes in a YAML flow mapping.
var plainPath = text.LazyRegexp(`^[\w./][\w./-]*$`)

// ExemptionFor returns the entry for the ignore list of r.SettingsFile that exempts the file of an
// entry of NotChecked, and no other file. The exemption works from every working directory.
func (r *Report) ExemptionFor(skipped finding.Skipped) string {
	return r.ignoreEntry(NotCheckedRule, cmp.Or(skipped.Project, skipped.File))
}

// ExemptionForInvalid is like [Report.ExemptionFor] for a file that [File.IsInvalid] marks.
func (r *Report) ExemptionForInvalid(file File) string {
	return r.ignoreEntry(strconv.Quote(anyRule), file.Path)
}

func (r *Report) ignoreEntry(rule, file string) string {
	name := relativeToSettings(r.SettingsFile, file)
	if !plainPath().MatchString(name) || strings.EqualFold(name, "null") {
		name = strconv.Quote(name)
	}
	return fmt.Sprintf("{rule: %s, file: %s}", rule, name)
}
