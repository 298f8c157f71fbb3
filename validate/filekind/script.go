package filekind

import (
	"bytes"
	"slices"

	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/release"
)

var (
	// EditCommand matches the commands that change a file in their arguments, write a changed copy
	// of it, or override the settings that Kafka gets from it.
	EditCommand = text.LazyRegexp(`\b(sed|perl)\s(.*\s)?(-[a-zA-Z]*i|--in-place)|\b(sed|awk|envsubst)\s.*[^2&]>[^&]` +
		`|--override\b`)

	// writesProperties matches a redirection to a properties file.
	writesProperties = text.LazyRegexp(`(>|\btee\s+(-a\s)?)\s*\S*\.properties`)

	// assignedName captures a word that may be a key, as in "echo node.id=1".
	assignedName = text.LazyRegexp(`([\w.-]+)=`)
)

// IsScript reports whether a file consists of commands.
func IsScript(name string, content []byte) bool {
	kind := ByName(name)
	hasInterpreter := kind == Config && bytes.HasPrefix(content, []byte("#!"))
	return hasInterpreter || slices.Contains([]*Kind{Script, Windows, Makefile, Build, Unit}, kind)
}

// changesSettings reports whether a script in lower case edits a file, or assigns a key of Kafka.
func changesSettings(lower []byte) bool {
	isKey := func(match [][]byte) bool {
		_, isDefined := release.ConfigKeyReleases(string(match[1]))
		return isDefined
	}

	joined := bytes.ReplaceAll(lower, []byte("\\\n"), []byte(" "))
	for rawLine := range bytes.Lines(joined) {
		line := bytes.TrimSpace(rawLine)
		if len(line) > maxLine || isComment(line) {
			continue
		}
		editsFile := EditCommand().Match(line) || writesProperties().Match(line)
		if editsFile || slices.ContainsFunc(assignedName().FindAllSubmatch(line, -1), isKey) {
			return true
		}
	}
	return false
}
