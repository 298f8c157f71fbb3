package release

import (
	"bytes"
	"strings"

	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/internal/text"
)

// This file finds the secrets that a missing backslash has separated from their keys.

// SecretFragments returns the numbers, counted from 1, of the lines of a properties file
// that may be part of a secret although Java parses them as properties of their own.
// Neither the key nor the value of such a line may be printed.
//
// A fragment results when a multi-line secret, such as a JAAS configuration or a PEM key,
// lacks a trailing backslash. It extends to the next blank line or plausible property.
// A key that includes its quoted secret because the separator is missing is a fragment too.
func SecretFragments(file []byte) map[int]bool {
	fragments := map[int]bool{}
	afterSecret := false // the previous property is a secret or a fragment of one

	isJoined := map[int]bool{}
	_, joined := HideJoinedSecrets(file)
	for _, secret := range joined {
		isJoined[secret.Line] = true
	}

	for i, line := range java.Lines(file) {
		number := i + 1
		switch {
		case line.Continued:
			// A continuation line is a fragment if the line that it continues is one.
			if fragments[line.First] {
				fragments[number] = true
			}

		case line.Comment:
			// Comment is also set for a blank line, which ends a secret. A real comment does not.
			if len(bytes.TrimSpace(line.Text)) == 0 {
				afterSecret = false
			}

		default:
			hasSecretKey := LooksSecret(line.Key)
			lacksSeparator := hasSecretKey && strings.ContainsAny(line.Key, `"'`)
			continuesSecret := afterSecret && !isPlausibleProperty(line)
			if lacksSeparator || continuesSecret {
				fragments[number] = true
			}
			afterSecret = hasSecretKey || continuesSecret
		}
		afterSecret = afterSecret || isJoined[number]
	}
	return fragments
}

// plausibleProperty matches the forms that the settings of plugins take: a dotted key, an
// environment variable, or a lowercase word with an unquoted value. JAAS options have
// quoted values, and Base64 has neither dots nor underscores.
var plausibleProperty = text.LazyRegexp(`^\s*(?:` +
	`[A-Za-z][^\s"';=:]*\.[^\s"';=:]+\s*[\s=:]` + // plugin.option=1
	`|[A-Z][A-Z0-9]*_[A-Z0-9_]+\s*=` + // KAFKA_NODE_ID=1
	`|[a-z][a-z_-]*\s*=\s*[^\s"'=]` + // region=west
	`)`)

// isPlausibleProperty reports whether a line looks like a property that was written on purpose.
func isPlausibleProperty(line java.Line) bool {
	if _, isBrokerKey := ConfigKeyReleases(line.Key); isBrokerKey {
		return true
	}
	// Sensitive is false only for Kafka's other keys and for obvious misspellings.
	return !Sensitive(line.Key) || plausibleProperty().Match(line.Text)
}
