package config

import (
	"bytes"
	"strings"

	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// SecretFragments returns the numbers, counted from 1, of the lines of a properties file
// that may be part of a secret although Java parses them as properties of their own.
// Neither the key nor the value of such a line may be printed.
//
// A fragment results when a multi-line secret, such as a JAAS configuration or a PEM key,
// lacks a trailing backslash. It extends to the next blank line or plausible property.
// A key that includes its quoted secret because the separator is missing is a fragment too.
func SecretFragments(file []byte) map[int]bool {
	fragments := map[int]bool{}
	afterSecret := false
	for i, line := range java.Lines(file) {
		switch {
		case line.Continued:
			if fragments[line.First] {
				fragments[i+1] = true
			}
		case line.Comment:
			afterSecret = afterSecret && len(bytes.TrimSpace(line.Text)) > 0
		default:
			isSecret := release.LooksSecret(line.Key)
			lacksSeparator := isSecret && strings.ContainsAny(line.Key, `"'`)
			if lacksSeparator || afterSecret && !isPlausibleProperty(line) {
				fragments[i+1] = true
				isSecret = true
			}
			afterSecret = isSecret
		}
	}
	return fragments
}

// plausibleProperty matches the forms that the settings of plugins take: a dotted key, an
// environment variable, or a lowercase word with an unquoted value. JAAS options have
// quoted values, and Base64 has neither dots nor underscores.
var plausibleProperty = text.LazyRegexp(
	`^\s*(?:[A-Za-z][^\s"';=:]*\.[^\s"';=:]+\s*[\s=:]|[A-Z][A-Z0-9]*_[A-Z0-9_]+\s*=|[a-z][a-z_-]*\s*=\s*[^\s"'=])`)

// isPlausibleProperty reports whether a line looks like a property that was written on purpose.
func isPlausibleProperty(line java.Line) bool {
	_, known := release.ConfigKeyReleases(line.Key)
	return known || !release.Sensitive(line.Key) || plausibleProperty().Match(line.Text)
}
