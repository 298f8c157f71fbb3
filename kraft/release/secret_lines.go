package release

import (
	"bytes"
	"strings"

	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/internal/text"
)

// This file finds the secrets that a wrong or missing backslash has separated from their keys.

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

// dottedAssignment matches a line up to its value, and captures the key. The key must have
// a dot, unlike the parameters of a URL that is split over several lines.
var dottedAssignment = text.LazyRegexp(`^\s*([\w-]+(?:\.[\w-]+)+)(?:\s*[=:]|\s)`)

// secretAssignment returns a line up to its value if the line sets a secret, and otherwise "".
func secretAssignment(line []byte) string {
	match := dottedAssignment().FindStringSubmatch(string(line))
	if match == nil || !LooksSecret(match[1]) {
		return ""
	}

	// Java also accepts a colon or a space as the separator, but b.private.example:9093 is an address.
	if isKnown, _ := classifyConfig(match[1]); !isKnown && !strings.HasSuffix(match[0], "=") {
		return ""
	}
	return match[0]
}

// AssignsSecret reports whether a text begins like a line of a properties file that sets a secret.
func AssignsSecret(content string) bool { return secretAssignment([]byte(content)) != "" }

// HideJoinedSecrets returns a properties file without the secrets that a stray backslash has joined
// to the value of a key that is not [Sensitive], together with those keys. Such a value is printed
// as a class name, a path or an address. Every line keeps its number.
func HideJoinedSecrets(file []byte) (hidden []byte, keys []string) {
	if !bytes.Contains(file, []byte(`\`)) {
		return file, nil
	}

	joinedTo := 0 // the first line of the last entry that has a joined secret
	for _, line := range java.Lines(file) {
		var replacement string
		switch {
		case line.First == joinedTo:
			// The secret has several lines, of which nothing is kept.
		case line.Continued && !Sensitive(line.Key) && secretAssignment(line.Text) != "":
			replacement = secretAssignment(line.Text) + Redacted
			joinedTo = line.First
			keys = append(keys, line.Key)
		default:
			hidden = append(append(hidden, line.Text...), line.End...)
			continue
		}

		if line.Continues {
			replacement += `\`
		}
		hidden = append(append(hidden, replacement...), line.End...)
	}
	return hidden, keys
}
