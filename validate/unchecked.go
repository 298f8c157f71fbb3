package validate

// This file decides which of the things that were not checked fail a run.

import (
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
	if settings == nil {
		return skipped
	}

	isIgnored := func(s finding.Skipped) bool {
		return slices.ContainsFunc(settings.Ignores, func(i Ignore) bool {
			return i.suppresses(NotCheckedRule, s.File)
		})
	}

	return slices.DeleteFunc(skipped, isIgnored)
}

// WithoutIgnoredInvalid deletes the invalid files that settings, which may be nil, exempt by their
// paths, such as the fixtures of a test. An entry for all files accepts only what is unknown.
func WithoutIgnoredInvalid(sources []find.Source, settings *Settings) []find.Source {
	if settings == nil {
		return sources
	}

	return slices.DeleteFunc(sources, func(s find.Source) bool {
		return s.IsInvalid && slices.ContainsFunc(settings.Ignores, func(i Ignore) bool {
			return i.Path != "" && i.suppresses(NotCheckedRule, s.Path)
		})
	})
}

// plainPath matches a path that needs no quotes in a YAML flow mapping.
var plainPath = text.LazyRegexp(`^[\w./][\w./-]*$`)

// ExemptionFor returns the entry for the ignore list of [Settings] that exempts an unchecked file.
func ExemptionFor(file string) string {
	pattern := strings.NewReplacer(`\`, `\\`, "*", `\*`, "?", `\?`, "[", `\[`).Replace(file)
	if !plainPath().MatchString(pattern) || strings.EqualFold(pattern, "null") {
		pattern = strconv.Quote(pattern)
	}
	return fmt.Sprintf("{rule: %s, path: %s}", NotCheckedRule, pattern)
}
