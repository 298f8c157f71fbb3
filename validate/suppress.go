package validate

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// ignoreMark starts a comment that suppresses a rule in its file: "# kraftctl:ignore RULE reason".
const ignoreMark = "kraftctl:ignore"

// suppress applies the project's severities, and moves ignored findings to r.Suppressed.
// comments holds the ignore comments of each file.
func (r *Report) suppress(comments map[string][]Ignore, opts Options) {
	for _, file := range sliceutil.SortedKeys(comments) {
		for _, ignore := range comments[file] {
			if err := CheckSlug(ignore.Rule); err != nil && ignore.Rule != "*" {
				r.Notes = append(r.Notes, fmt.Sprintf("%s: %s has no effect: %v", file, ignoreMark, err))
			}
		}
	}

	settings := opts.Settings
	if settings == nil {
		settings = &Settings{}
	}

	for i := range r.Findings {
		// Without an override, or with "off", parsing fails and leaves the severity unchanged.
		f := &r.Findings[i]
		_ = f.Severity.UnmarshalText([]byte(settings.Severities[f.Rule]))
	}

	r.moveSuppressed(func(f *finding.Finding) (by, reason string) {
		applies := func(i Ignore) bool { return (i.Rule == f.Rule || i.Rule == "*") && i.matches(f.File) }
		if ignore, ok := sliceutil.Find(comments[f.File], applies); ok {
			return "comment", ignore.Reason
		}
		if slices.Contains(opts.Ignored, f.Rule) {
			return "flag", ""
		}
		if ignore, ok := sliceutil.Find(settings.Ignores, applies); ok {
			return "settings", ignore.Reason
		}
		return "", ""
	})
}

// moveSuppressed moves each finding for which suppressedBy returns a nonempty origin from
// r.Findings to r.Suppressed.
func (r *Report) moveSuppressed(suppressedBy func(f *finding.Finding) (by, reason string)) {
	kept := []finding.Finding{}
	for _, f := range r.Findings {
		if by, reason := suppressedBy(&f); by != "" {
			r.Suppressed = append(r.Suppressed, Suppressed{Finding: f, By: by, Reason: reason})
		} else {
			kept = append(kept, f)
		}
	}

	r.Findings = kept
}

// commentsIn returns the ignore comments of properties files and manifests, by file.
func commentsIn(texts map[string][]byte, sources []Source) map[string][]Ignore {
	comments := map[string][]Ignore{}
	for file, text := range texts {
		comments[file] = ignoresIn(text, false)
	}

	addRenderedComments(comments, sources)

	// All nodes that were not rendered have the same origins.
	hasOrigins := func(s Source) bool { return s.Container.Origins != nil && s.Rendered == nil }
	if i := slices.IndexFunc(sources, hasOrigins); i >= 0 {
		for file, lines := range sources[i].Container.Origins {
			comments[file] = ignoresIn([]byte(strings.Join(lines, "\n")), true)
		}
	}
	return comments
}

// textsOf returns the contents of the properties and meta.properties files, by path.
func textsOf(sources []Source, metas []Meta) map[string][]byte {
	texts := map[string][]byte{}
	for _, src := range sources {
		if src.Container.Lines == nil {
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

// ignoresIn parses the ignore comments in a file. A comment must be on its own line,
// except in YAML, where it may follow a value.
func ignoresIn(content []byte, isYAML bool) []Ignore {
	var ignores []Ignore
	for line := range bytes.Lines(content) {
		before, after, found := strings.Cut(string(line), ignoreMark)
		before = strings.TrimSpace(before)
		isCommentLine := before != "" && strings.Trim(before, "#! ") == ""
		isTrailingComment := isYAML && strings.HasSuffix(before, "#")
		if found && (isCommentLine || isTrailingComment) {
			rule, reason, _ := strings.Cut(strings.TrimSpace(after), " ")
			ignores = append(ignores, Ignore{Rule: rule, Reason: strings.TrimSpace(reason)})
		}
	}
	return ignores
}
