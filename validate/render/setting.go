package render

import (
	"strings"
	"unicode"

	"github.com/kraftctl/kraftctl/internal/text"
)

// settingLine captures the key and the value of a line of YAML, properties or shell,
// such as "- name: A", "log.dirs=/data" or "export A=1".
var settingLine = text.LazyRegexp(`^[\s-]*(?:export |echo )?` + // indentation, list marker or command
	`["']?([A-Za-z_][\w.-]*)["']?` + // the key, which may be quoted
	`\s*(?::\s|:$|=)\s*` + // the separator
	`(.*)$`) // the value

// A setting is a line of the form "key: value" or "key=value". Lines are compared instead
// of YAML nodes, because templates and embedded properties files are not YAML.
type setting struct {
	key        string // see normalizeKey
	value      string // without quotes
	line       int    // the index of the line that has the value
	kind, name string // of the Kubernetes resource that the line is in
}

// readSettings returns a setting for each line. Its key is empty if the line has none.
func readSettings(lines []string) []setting {
	settings := make([]setting, 0, len(lines))
	start := 0
	for _, end := range documentEnds(lines) {
		settings = append(settings, readDocumentSettings(lines[start:end], start)...)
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

// readDocumentSettings returns a setting for each line of one document.
// offset is the index of the document's first line in its file.
func readDocumentSettings(lines []string, offset int) []setting {
	settings := make([]setting, len(lines))
	var kind, name string
	inMetadata := false
	previousKey := "" // the key of the previous line, as written
	for i, line := range lines {
		match := settingLine().FindStringSubmatch(withoutComment(line))
		if match == nil {
			previousKey = ""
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
		case key == "value" && previousKey == "name":
			// "- name: KEY" followed by "value: VALUE" is one environment variable, so both
			// lines get the setting KEY=VALUE.
			settings[i].key = normalizeKey(settings[i-1].value)
			settings[i-1] = settings[i]
		}
		previousKey = key
	}

	// The kind and the name can follow the lines that they apply to.
	for i := range settings {
		settings[i].kind = kind
		settings[i].name = name
	}
	return settings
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
		return -1 // drop separators
	}, key)
}
