package validate

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/validate/find"
)

// ignoreMark starts a comment that suppresses a rule in its file: "# kraftctl:ignore RULE reason".
const ignoreMark = "kraftctl:ignore"

// suppress applies the project's severities, and moves ignored findings to r.Suppressed.
// comments holds the ignore comments of each file.
func (r *Report) suppress(comments map[string][]Ignore, opts Options) {
	r.noteUnknownRules(comments)

	settings := opts.Settings
	if settings == nil {
		settings = &Settings{}
	}

	for i := range r.Findings {
		f := &r.Findings[i]
		if severity, ok := settings.Severities[f.Rule]; ok && severity != severityOff {
			_ = f.Severity.UnmarshalText([]byte(severity)) // ParseSettings has validated it
		}
	}

	r.moveSuppressed(func(f *finding.Finding) (suppression, bool) {
		return findSuppression(f, r.oldValues[changeIDOf(f)], comments, opts)
	})
}

// findSuppression reports whether f is ignored, and why. If f is ignored in several ways, it
// returns the first one below. oldValue is empty unless f is about a change.
func findSuppression(
	f *finding.Finding, oldValue string, comments map[string][]Ignore, opts Options,
) (suppression, bool) {
	// An ignore that names an old value accepts only that change. A comment must name it, because
	// the comment stays in the file and would otherwise hide later changes.
	commentApplies := func(i Ignore) bool { return i.coversRule(f.Rule) && i.oldValue() == oldValue }
	applies := func(i Ignore) bool { return i.oldValue() == "" || i.oldValue() == oldValue }

	if ignore, ok := sliceutil.Find(comments[f.File], commentApplies); ok {
		return suppression{by: "comment", reason: ignore.Reason}, true
	}
	if slices.Contains(opts.Ignored, f.Rule) {
		return suppression{by: "flag"}, true
	}
	if ignore, ok := sliceutil.Find(opts.Settings.ignoresFor(f.Rule, f.File), applies); ok {
		return suppression{by: "settings", reason: ignore.Reason}, true
	}
	return suppression{}, false
}

// ignoresEveryRule reports whether the settings, which may be nil, or the file's own comments
// suppress all rules in a file. An entry that names an old value accepts only one change.
func ignoresEveryRule(file string, comments []Ignore, settings *Settings) bool {
	coversFile := func(i Ignore) bool { return i.coversRule(anyRule) && i.oldValue() == "" }
	return slices.ContainsFunc(slices.Concat(comments, settings.ignoresFor(anyRule, file)), coversFile)
}

// noteUnknownRules adds a note for each ignore comment whose rule does not exist.
func (r *Report) noteUnknownRules(comments map[string][]Ignore) {
	for _, file := range sliceutil.SortedKeys(comments) {
		for _, ignore := range comments[file] {
			if ignore.Rule == anyRule {
				continue
			}
			if err := CheckSlug(ignore.Rule); err != nil {
				r.Notes = append(r.Notes, fmt.Sprintf("%s: %s has no effect: %v", file, ignoreMark, err))
			}
		}
	}
}

// suppression tells why a finding is ignored. See [Suppressed] for the meaning of the fields.
type suppression struct {
	by     string
	reason string
}

// moveSuppressed moves each finding for which lookup returns a suppression from r.Findings
// to r.Suppressed.
func (r *Report) moveSuppressed(lookup func(f *finding.Finding) (suppression, bool)) {
	kept := []finding.Finding{} // not nil, so that it is encoded as [] in JSON
	for _, f := range r.Findings {
		if s, ok := lookup(&f); ok {
			r.Suppressed = append(r.Suppressed, Suppressed{Finding: f, By: s.by, Reason: s.reason})
		} else {
			kept = append(kept, f)
		}
	}

	r.Findings = kept
}

// commentsIn returns the ignore comments of properties files and manifests, by file.
func commentsIn(texts map[string][]byte, sources []find.Source) map[string][]Ignore {
	comments := map[string][]Ignore{}
	for file, text := range texts {
		comments[file] = ignoresIn(text, propertiesSyntax)
	}

	// Origins holds the lines of all manifests that were read together. All nodes share the same
	// map, so it is enough to read it from one of them.
	hasOrigins := func(s find.Source) bool { return s.Container.Origins != nil }
	if i := slices.IndexFunc(sources, hasOrigins); i >= 0 {
		for file, lines := range sources[i].Container.Origins {
			syntax := yamlSyntax
			if strings.HasSuffix(file, ".properties") {
				syntax = propertiesSyntax // a container mounts the file
			}
			comments[file] = ignoresIn([]byte(strings.Join(lines, "\n")), syntax)
		}
	}
	return comments
}

// textsOf returns the contents of the properties and meta.properties files, by path.
func textsOf(sources []find.Source, metas []find.Meta) map[string][]byte {
	texts := map[string][]byte{}
	for _, src := range sources {
		if !src.IsGenerated() {
			texts[src.Path] = src.Text
		}
	}

	for _, m := range metas {
		if m.ClusterIDPlace == nil {
			texts[m.Path] = m.Text
		}
	}
	return texts
}

// commentSyntax tells where a file format allows comments.
type commentSyntax int

const (
	propertiesSyntax commentSyntax = iota // only on a line of their own
	yamlSyntax                            // also after a value
)

// ignoresIn parses the ignore comments in a file.
func ignoresIn(content []byte, syntax commentSyntax) []Ignore {
	var ignores []Ignore
	for line := range bytes.Lines(content) {
		before, after, found := strings.Cut(string(line), ignoreMark)
		if !found {
			continue
		}

		before = strings.TrimSpace(before)
		isCommentLine := before != "" && strings.Trim(before, "#! ") == ""
		isTrailingComment := syntax == yamlSyntax && strings.HasSuffix(before, "#")
		if isCommentLine || isTrailingComment {
			after, _ = release.CutJoinedSecret("", after) // a line may have been appended to the comment
			rule, reason, _ := strings.Cut(strings.TrimSpace(after), " ")
			ignores = append(ignores, Ignore{Rule: rule, Reason: strings.TrimSpace(reason)})
		}
	}
	return ignores
}
