package render

// This file maps a line of the rendered manifests back to the template, values file or
// patch that it came from, by searching those files for a line with the same setting.

import (
	"path"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// Locate maps a place in Manifests to the source. It also returns the template or
// kustomization that produced the line. The place has a line number only if exactly one
// line of the source fits.
func (o *Output) Locate(rendered finding.Place) (source finding.Place, producer string) {
	if o.Line(rendered.Line) == "" {
		return finding.Place{File: o.File}, o.File
	}
	wanted := o.settings[rendered.Line-1]

	var searches []search
	if o.Tool == Helm {
		template := o.templateOf(rendered.Line)
		producer = template.Name
		searches = o.chartSearches(wanted, template)
	} else {
		producer = o.File
		searches = o.overlaySearches(wanted)
	}
	if wanted.key == "" {
		return finding.Place{File: producer}, producer
	}

	for _, s := range searches {
		place, found := s.run()
		if !found {
			continue
		}

		// A line that was masked in the manifests contains a secret.
		wasMasked := rendered.Excerpt != o.Line(rendered.Line)
		sourceHasSecret := release.HideSecrets(place.Excerpt) != place.Excerpt
		if wasMasked || sourceHasSecret || release.LooksSecret(wanted.key) {
			place.Excerpt = ""
		}
		return place, producer
	}
	return finding.Place{File: producer}, producer
}

// A search looks for a setting in files that are in order of precedence.
type search struct {
	files   []File
	matches func(setting) bool
	// showsLine is true if a report may quote the matching line. That is safe if the line
	// is known to be the rendered setting, because it then cannot reveal another value.
	showsLine bool
}

// run returns the matching line in the first file that has a match. It returns false if
// no file has a match, or if that file has several.
func (s search) run() (finding.Place, bool) {
	for _, file := range s.files {
		lines := strings.Split(string(file.Data), "\n")
		indexes := s.matchingLines(lines)
		if len(indexes) == 0 {
			continue
		}
		if len(indexes) > 1 {
			return finding.Place{}, false
		}

		index := indexes[0]
		line := withoutComment(lines[index])
		indent := len(line) - len(strings.TrimLeft(line, " -"))
		place := finding.Place{File: file.Name, Line: index + 1, Column: indent + 1}
		if s.showsLine {
			place.Excerpt = line
			place.Length = utf8.RuneCountInString(line) - indent
		}
		return place, true
	}
	return finding.Place{}, false
}

// matchingLines returns the indexes of the lines whose setting matches. Of a setting that
// spans two lines, only the line with the value counts.
func (s search) matchingLines(lines []string) []int {
	var indexes []int
	for i, candidate := range readSettings(lines) {
		hasValueHere := candidate.key != "" && candidate.line == i
		if hasValueHere && s.matches(candidate) {
			indexes = append(indexes, i)
		}
	}
	return indexes
}

// overlaySearches returns the ways to find a rendered setting in an overlay's files, in
// the order in which to try them.
func (o *Output) overlaySearches(wanted setting) []search {
	isEqual := func(s setting) bool {
		if s.key != wanted.key || s.value != wanted.value {
			return false
		}
		// Overlays add prefixes and suffixes to names. Files for generators have no kind.
		inResource := s.kind == wanted.kind && strings.Contains(wanted.name, s.name)
		isGenerated := s.kind == "" || s.kind == "Kustomization"
		return inResource || isGenerated
	}

	// If several resources match, the exact name may tell them apart.
	hasSameName := func(s setting) bool {
		nameFits := s.name == wanted.name || s.name == ""
		return nameFits && isEqual(s)
	}
	return []search{
		{files: o.Files, matches: isEqual, showsLine: true},
		{files: o.Files, matches: hasSameName, showsLine: true},
	}
}

// These limits keep chartSearches from matching unrelated lines by coincidence.
const (
	// minPartialKeyLength is the length from which a key in a values file may match a part
	// of a rendered key. Shorter keys, such as "name" and "port", are part of too many.
	minPartialKeyLength = 6

	// minDistinctiveValueLength is the length from which a value identifies a line without
	// its key. It excludes booleans and short numbers.
	minDistinctiveValueLength = 6
)

// chartSearches returns the ways to find a rendered setting in a chart's values and
// template, from the most to the least reliable.
func (o *Output) chartSearches(wanted setting, template File) []search {
	overrides := slices.Clone(o.Values)
	slices.Reverse(overrides) // the last values file has the highest precedence
	values := slices.Concat(overrides, o.defaultValues(template))

	hasKey := func(s setting) bool { return s.key == wanted.key }
	hasValue := func(s setting) bool { return s.value == wanted.value && s.value != "" }
	isEqual := func(s setting) bool { return hasKey(s) && hasValue(s) }
	isSimilar := func(s setting) bool {
		return hasValue(s) && len(s.key) >= minPartialKeyLength && strings.Contains(wanted.key, s.key)
	}
	isDistinctive := func(s setting) bool { return hasValue(s) && len(s.value) >= minDistinctiveValueLength }

	return []search{
		{files: overrides, matches: isEqual, showsLine: true},
		{files: []File{template}, matches: isEqual, showsLine: true},
		{files: values, matches: isEqual, showsLine: true},
		{files: values, matches: isSimilar, showsLine: true},

		// These can match a line of another setting, so the line is not quoted.
		{files: overrides, matches: isDistinctive},
		{files: []File{template}, matches: hasKey},
	}
}

// defaultValues returns the values.yaml files of the charts that contain a template. The
// outermost chart comes first, because its values override those of its subcharts.
func (o *Output) defaultValues(template File) []File {
	var defaults []File
	for dir := path.Dir(template.Name); ; dir = path.Dir(dir) {
		if file, ok := o.findFile(path.Join(dir, "values.yaml")); ok {
			defaults = slices.Insert(defaults, 0, file)
		}
		isRoot := dir == path.Dir(dir)
		if dir == o.Dir() || isRoot {
			return defaults
		}
	}
}

// templateOf returns the template that produced a line, according to Helm's "# Source:"
// comment. It returns Chart.yaml, without content, for a template in a packaged subchart.
func (o *Output) templateOf(line int) File {
	for i := line - 1; i >= 0; i-- {
		source, ok := strings.CutPrefix(o.lines[i], "# Source: ")
		if !ok {
			continue
		}
		// The first element is the chart's name, which can differ from its directory.
		_, relative, _ := strings.Cut(source, "/")
		if file, ok := o.findFile(path.Join(o.Dir(), relative)); ok {
			return file
		}
		break
	}
	return File{Name: o.File}
}
