package validate

import (
	"bytes"
	"strings"
	"unicode"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/release"
	"github.com/kraftctl/kraftctl/metaprops"
)

// addExcerpts gives each place in the findings the source line that it points to, with
// secrets redacted. texts holds the contents of the properties files by path. Places in
// other files are left unchanged.
func (r *Report) addExcerpts(texts map[string][]byte) {
	excerpts := excerptCache{texts: texts, lines: map[string][]string{}}
	for i := range r.Findings {
		f := &r.Findings[i]
		excerpts.fill(&f.Place)
		for j := range f.Related {
			excerpts.fill(&f.Related[j].Place)
		}
	}
}

// excerptCache redacts each file on first use, so that files without findings cost nothing.
type excerptCache struct {
	texts map[string][]byte   // the original contents, by path
	lines map[string][]string // the redacted lines, by path
}

// fill sets the excerpt of place, if the cache has its file and the file has its line.
func (c *excerptCache) fill(place *finding.Place) {
	text, ok := c.texts[place.File]
	if !ok {
		return
	}

	lines, ok := c.lines[place.File]
	if !ok {
		lines = redactLines(text)
		c.lines[place.File] = lines
	}

	if 1 <= place.Line && place.Line <= len(lines) {
		place.Excerpt = lines[place.Line-1]
	}
}

// redactLines returns the lines of a properties file with all secrets redacted.
func redactLines(text []byte) []string {
	// If a multi-line secret lacks a trailing backslash, Java parses its remaining lines
	// as properties of their own. Not even the keys of such lines may be shown.
	isSecretFragment := release.SecretFragments(text)
	text, _ = release.HideJoinedSecrets(text)

	var redacted []string
	for i, line := range java.Lines(text) {
		lineNumber := i + 1
		if isSecretFragment[lineNumber] {
			redacted = append(redacted, release.Redacted)
		} else {
			redacted = append(redacted, redactLine(line))
		}
	}
	return redacted
}

// redactLine returns the text of one line without the secrets that it may contain.
func redactLine(line java.Line) string {
	if bytes.IndexByte(line.Text, 0) >= 0 {
		return release.Redacted // no secret can be recognized in UTF-16
	}

	// The keys of meta.properties are unknown as configurations, but they are not secret.
	isSensitive := release.Sensitive(line.Key) && !metaprops.IsKey(line.Key) && !isMistypedDuration(line)
	if line.Comment || !isSensitive {
		// Such a line can still contain a secret, as in a commented-out password.
		return release.HideSecrets(toValidUTF8(line.Text))
	}
	if line.Continued {
		return release.Redacted // the whole line belongs to the secret value
	}

	value := line.Value()
	if len(value) == 0 {
		return string(line.Text) // there is nothing to hide
	}

	keyAndSeparator := line.Text[:len(line.Text)-len(value)]
	return toValidUTF8(keyAndSeparator) + release.Redacted
}

// duration matches a number with an optional unit of time.
var duration = text.LazyRegexp(`^-?\d{1,13} ?(ms|[smhdw]|(second|minute|hour|day|week)s?)?\s*$`)

// isMistypedDuration reports whether a line sets a duration whose key lacks the unit or follows a byte
// order mark. The key is unknown, but the line cannot have a secret, and the fix refers to its value.
func isMistypedDuration(line java.Line) bool {
	if line.Continued || !duration().Match(line.Value()) {
		return false
	}
	visible := strings.TrimLeftFunc(line.Key, func(r rune) bool { return r > unicode.MaxASCII })
	stem := strings.TrimSuffix(strings.TrimSuffix(visible, ".ms"), ".time")
	_, isKey := release.ConfigKeyReleases(stem + ".ms")
	return isKey && !release.Sensitive(stem+".ms")
}

// toValidUTF8 replaces invalid byte sequences with the Unicode replacement character.
func toValidUTF8(text []byte) string {
	return strings.ToValidUTF8(string(text), "\uFFFD")
}
