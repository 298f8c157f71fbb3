package render

import (
	"path"
	"slices"
	"strings"
	"unicode"

	"go.yaml.in/yaml/v3"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// Output is a rendered project.
type Output struct {
	*Job
	Manifests []byte // without Secrets

	lines    []string
	settings []setting // one for each line
}

// NewOutput reads what the tool printed for a job. Secrets are removed before anything else
// sees them, so they cannot appear in a report.
func NewOutput(job *Job, stdout []byte) (*Output, error) {
	var kept strings.Builder
	for _, document := range documentStart().Split(string(stdout), -1) {
		isSecret, err := isSecretDocument(document)
		if err != nil {
			// The parser's error is not passed on, because it may quote a secret.
			return nil, &Problem{Reason: string(job.Tool) + " printed invalid YAML"}
		}
		if document != "" && !isSecret {
			kept.WriteString("---\n" + strings.Trim(document, "\n") + "\n")
		}
	}

	output := &Output{Job: job, Manifests: []byte(kept.String())}
	output.lines = strings.Split(kept.String(), "\n")
	output.settings = readSettings(output.lines)
	return output, nil
}

var (
	documentStart = text.LazyRegexp(`(?m)^---(?:\s|$)`)
	secretKind    = text.LazyRegexp(`kind["']?\s*:\s*["']?Secret`)

	// settingLine captures the key and the value of a line of YAML, properties or shell.
	settingLine = text.LazyRegexp(`^[\s-]*(?:export |echo )?["']?([A-Za-z_][\w.-]*)["']?\s*(?::\s|:$|=)\s*(.*)$`)
)

// isSecretDocument reports whether a YAML document contains a Kubernetes Secret. It returns
// an error if the document has a syntax error.
func isSecretDocument(document string) (bool, error) {
	var content any
	if err := yaml.Unmarshal([]byte(document), &content); err == nil {
		return hasSecret(content), nil
	}

	// A document with duplicate keys can be decoded only into a yaml.Node. It is not an
	// error here, because the manifest reader reports the duplicates. The decoded content
	// is incomplete, so the text is searched as well.
	var tree yaml.Node
	if err := yaml.Unmarshal([]byte(document), &tree); err != nil {
		return false, err
	}
	return secretKind().MatchString(document) || hasSecret(content), nil
}

// hasSecret reports whether a document is a Secret or a list with a Secret.
func hasSecret(content any) bool {
	kinds := stringsAt(content, "kind")
	if slices.Contains(kinds, "Secret") || slices.Contains(kinds, "SecretList") {
		return true
	}
	fields, _ := content.(map[string]any)
	items, _ := fields["items"].([]any)
	return slices.ContainsFunc(items, hasSecret)
}

// A setting is a line of the form "key: value" or "key=value". Lines are compared instead
// of YAML nodes, because templates and embedded properties files are not YAML.
type setting struct {
	key, value string
	line       int    // the index of the line that has the value
	kind, name string // of the Kubernetes resource that the line is in
}

// readSettings returns a setting for each line. Its key is empty if the line has none.
func readSettings(lines []string) []setting {
	settings := make([]setting, len(lines))
	start := 0
	for _, end := range documentEnds(lines) {
		readDocumentSettings(settings[start:end], lines[start:end], start)
		start = end
	}
	return settings
}

// documentEnds returns, for each YAML document in lines, the index after its last line.
func documentEnds(lines []string) []int {
	var ends []int
	for i, line := range lines {
		if strings.HasPrefix(line, "---") {
			ends = append(ends, i)
		}
	}
	return append(ends, len(lines))
}

// readDocumentSettings stores the setting of each line of one document in settings.
// offset is the index of the document's first line in its file.
func readDocumentSettings(settings []setting, lines []string, offset int) {
	var kind, name string
	inMetadata := false
	previous := "" // the key of the previous line, as written
	for i, line := range lines {
		match := settingLine().FindStringSubmatch(withoutComment(line))
		if match == nil {
			previous = ""
			continue
		}
		key := match[1]
		value := strings.Trim(match[2], `"' `)
		settings[i] = setting{key: normalizeKey(key), value: value, line: offset + i}

		isTopLevel := strings.HasPrefix(line, key)
		switch {
		case isTopLevel:
			inMetadata = key == "metadata"
			if key == "kind" {
				kind = value
			}
		case inMetadata && key == "name" && name == "":
			name = value
		case key == "value" && previous == "name":
			// The two lines of an environment variable are one setting.
			settings[i].key = normalizeKey(settings[i-1].value)
			settings[i-1] = settings[i]
		}
		previous = key
	}

	// The kind and the name can follow the lines that they apply to.
	for i := range settings {
		settings[i].kind = kind
		settings[i].name = name
	}
}

// withoutComment removes a trailing comment and trailing spaces from line.
func withoutComment(line string) string {
	line, _, _ = strings.Cut(line, " #")
	return strings.TrimRight(line, " \r")
}

// normalizeKey makes KAFKA_CFG_LOG_DIRS, log.dirs and logDirs equal.
func normalizeKey(key string) string {
	key = strings.TrimPrefix(strings.TrimPrefix(key, "KAFKA_"), "CFG_")
	return strings.Map(func(r rune) rune {
		if unicode.IsLetter(r) || unicode.IsDigit(r) {
			return unicode.ToLower(r)
		}
		return -1
	}, key)
}

// Line returns a line of Manifests, or "" if there is no such line. The first line is 1.
func (o *Output) Line(number int) string {
	if number < 1 || number > len(o.lines) {
		return ""
	}
	return o.lines[number-1]
}

// Locate maps a place in Manifests to the source. It also returns the template or
// kustomization that produced the line. The place has a line number only if exactly one
// line of the source fits.
func (o *Output) Locate(rendered finding.Place) (source finding.Place, producer string) {
	if o.Line(rendered.Line) == "" {
		return finding.Place{File: o.File}, o.File
	}
	wanted := o.settings[rendered.Line-1]

	producer = o.File
	searches := o.overlaySearches(wanted)
	if o.Tool == Helm {
		template := o.templateOf(rendered.Line)
		producer = template.Name
		searches = o.chartSearches(wanted, template)
	}
	if wanted.key == "" {
		return finding.Place{File: producer}, producer
	}

	for _, s := range searches {
		if source, found := s.run(); found {
			// A line that was masked in the manifests contains a secret.
			wasMasked := rendered.Excerpt != o.Line(rendered.Line)
			sourceHasSecret := release.HideSecrets(source.Excerpt) != source.Excerpt
			if wasMasked || sourceHasSecret || release.LooksSecret(wanted.key) {
				source.Excerpt = ""
			}
			return source, producer
		}
	}
	return finding.Place{File: producer}, producer
}

// A search looks for a setting in files that are in order of precedence.
type search struct {
	files   []File
	matches func(setting) bool
	// showsLine is true if a matching line has the rendered value, and thus no other secret.
	showsLine bool
}

// run returns the matching line in the first file that has any, unless there are several.
func (s search) run() (finding.Place, bool) {
	for _, file := range s.files {
		lines := strings.Split(string(file.Data), "\n")
		var found []int
		for i, candidate := range readSettings(lines) {
			if candidate.key != "" && candidate.line == i && s.matches(candidate) {
				found = append(found, i)
			}
		}
		if len(found) == 0 {
			continue
		}
		if len(found) > 1 {
			break
		}

		line := withoutComment(lines[found[0]])
		indent := len(line) - len(strings.TrimLeft(line, " -"))
		place := finding.Place{File: file.Name, Line: found[0] + 1, Column: indent + 1}
		if s.showsLine {
			place.Excerpt = line
			place.Length = len([]rune(line)) - indent
		}
		return place, true
	}
	return finding.Place{}, false
}

// overlaySearches returns the ways to find a rendered setting in an overlay's files, in
// the order in which to try them.
func (o *Output) overlaySearches(wanted setting) []search {
	// Overlays add prefixes and suffixes to names. Files for generators have no kind.
	isEqual := func(s setting) bool {
		inResource := s.kind == wanted.kind && strings.Contains(wanted.name, s.name)
		isGenerated := s.kind == "" || s.kind == "Kustomization"
		return (inResource || isGenerated) && s.key == wanted.key && s.value == wanted.value
	}
	hasSameName := func(s setting) bool { return isEqual(s) && (s.name == wanted.name || s.name == "") }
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
	slices.Reverse(overrides)

	// A parent chart's values override those of its subcharts.
	var defaults []File
	for dir := path.Dir(template.Name); ; dir = path.Dir(dir) {
		if file, ok := o.file(path.Join(dir, "values.yaml")); ok {
			defaults = slices.Insert(defaults, 0, file)
		}
		if dir == o.Dir() || dir == path.Dir(dir) {
			break
		}
	}
	values := slices.Concat(overrides, defaults)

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
		{files: overrides, matches: isDistinctive},
		{files: []File{template}, matches: hasKey},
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
		if file, ok := o.file(path.Join(o.Dir(), relative)); ok {
			return file
		}
		break
	}
	return File{Name: o.File}
}
