package validate

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// This file keeps secrets, and values that were read from the local machine, out of reports.

// newValueMasker returns a function that replaces each resolved value in a text with the
// reference that produced it. Otherwise the author of a configuration could use findings
// to read the files and variables of the machine that runs the linter.
func newValueMasker(nodes []*node) func(text string) string {
	referenceOf := map[string]string{}
	for _, n := range nodes {
		addResolvedValues(referenceOf, n.src.Container.Resolved)
		addResolvedValues(referenceOf, n.verdict.Resolved)
	}

	if len(referenceOf) == 0 {
		return func(text string) string { return text }
	}

	// A Replacer tries its pairs in order, so a value must precede its own parts.
	longestFirst := func(a, b string) int { return cmp.Or(len(b)-len(a), strings.Compare(a, b)) }
	var pairs []string
	for _, value := range slices.SortedFunc(maps.Keys(referenceOf), longestFirst) {
		pairs = append(pairs, value, referenceOf[value])
	}
	return strings.NewReplacer(pairs...).Replace
}

// addResolvedValues copies resolved, which maps values to references, into referenceOf. It
// also adds the parts of each value, because a message may quote one entry of a list.
func addResolvedValues(referenceOf, resolved map[string]string) {
	const minLength = 3 // shorter values reveal little, and occur in many unrelated words
	isSeparator := func(c rune) bool { return strings.ContainsRune(", \n\t;@=", c) }

	for value, reference := range resolved {
		for _, part := range append(strings.FieldsFunc(value, isSeparator), value) {
			if len(part) >= minLength {
				referenceOf[part] = reference
			}
		}
	}
}

// maskedLines returns the lines of a properties file with the values of secret keys
// redacted, including their continuation lines.
func maskedLines(text []byte) []string {
	var shown []string

	lines := java.Lines(text)
	fragments := config.SecretFragments(text)
	for i, l := range lines {
		head := l.Text[:len(l.Text)-len(l.Value())]
		switch {
		case fragments[i+1]:
			shown = append(shown, release.Redacted)
		case l.Comment || !release.Sensitive(l.Key):
			shown = append(shown, release.HideSecrets(strings.ToValidUTF8(string(l.Text), "\uFFFD")))
		case l.Continued:
			shown = append(shown, release.Redacted)
		case len(head) == len(l.Text):
			shown = append(shown, string(l.Text))
		default:
			shown = append(shown, strings.ToValidUTF8(string(head), "\uFFFD")+release.Redacted)
		}
	}
	return shown
}

// addExcerpts sets the excerpt of each place in the findings to its masked source line.
// texts holds the contents of the properties files by path.
func (r *Report) addExcerpts(texts map[string][]byte) {
	masked := map[string][]string{}
	fill := func(p *finding.Place) {
		text, known := texts[p.File]
		if known && masked[p.File] == nil {
			masked[p.File] = maskedLines(text)
		}
		if lines := masked[p.File]; p.Line >= 1 && p.Line <= len(lines) {
			p.Excerpt = lines[p.Line-1]
		}
	}

	for i := range r.Findings {
		f := &r.Findings[i]
		fill(&f.Place)
		for j := range f.Related {
			fill(&f.Related[j].Place)
		}
	}
}
