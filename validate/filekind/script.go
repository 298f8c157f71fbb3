package filekind

import (
	"bytes"
	"slices"

	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/release"
)

var (
	// EditCommand matches the commands that change a file in their arguments, write a changed copy
	// of it, or override the settings that Kafka gets from it. "[--override" is part of a usage text.
	EditCommand = text.LazyRegexp(`\b(sed|perl)\s(.*\s)?(-[a-zA-Z]*i|--in-place)|\b(sed|awk|envsubst)\s.*[^2&]>[^&]` +
		`|(^|[^\[])--override\b`)

	// printCommand matches an echo or printf command whose output goes to neither a file nor a
	// pipe, and whose arguments run no other command.
	printCommand = text.LazyRegexp(`(?:^|[\s;&{@])(?:echo|printf)\s` +
		`(?:"(?:\\.|\$[^("]|[^"\\$\x60])*"|'[^']*'|\\.|>&2|[^"'\\\x60;&|<>()])*` + // \x60 is a backquote
		`(?:$|;|&&|\|\|)`)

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

// WithoutMessages returns a line of a script without the commands that only print a message.
func WithoutMessages(line string) string { return printCommand().ReplaceAllString(line, " ") }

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

		// A printed key still counts, because the output of a whole block may be redirected.
		commands := WithoutMessages(string(line))
		editsFile := EditCommand().MatchString(commands) || writesProperties().MatchString(commands)
		if editsFile || slices.ContainsFunc(assignedName().FindAllSubmatch(line, -1), isKey) {
			return true
		}
	}
	return false
}
