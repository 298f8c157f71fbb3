package release

import (
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/text"
)

// This file finds secrets in free text.

// secretMarkers are the parts of names by which [HideSecrets] finds secrets in free text.
// They only select candidates; [LooksSecret] then decides whether a value is hidden.
var secretMarkers = []string{"password", "passwd", "secret", "token", "credential", "jaas.config", "keystore.key"}

// anySecretMarker is a regular expression that matches any of secretMarkers.
var anySecretMarker = strings.ReplaceAll(strings.Join(secretMarkers, "|"), ".", `\.`)

// secretAssignment matches "name=value" or "name: value" if the name contains one of
// secretMarkers. Its groups are the name and the separator.
var secretAssignment = text.LazyRegexp(`(?i)` +
	`([a-z0-9._-]*(?:` + anySecretMarker + `)[a-z0-9._-]*)` + // the name
	`(["']?\s*[=:]\s*)` + // the separator, including the closing quote of a JSON name
	`(?:"[^"]*"|'[^']*'|[^\s"']\S*)`) // a quoted or unquoted value

// jaasToken matches the token that an error of Kafka's JAAS parser quotes. After a misplaced
// quotation mark, that token is often the password. Group 1 is the text before the token.
var jaasToken = text.LazyRegexp(`(Value not specified for key|Invalid login module control flag) '(?:.*'|.*)`)

// HideSecrets replaces the values of secrets in free text, such as an error message or a
// log line, with [Redacted].
func HideSecrets(message string) string {
	// Most messages have no secret, so each regular expression runs only after a cheaper test.
	if strings.Contains(message, " '") {
		message = jaasToken().ReplaceAllString(message, "${1} '"+Redacted+"'")
	}

	if !strings.ContainsAny(message, "=:") {
		return message
	}
	lower := strings.ToLower(message)
	if !slices.ContainsFunc(secretMarkers, func(word string) bool { return strings.Contains(lower, word) }) {
		return message
	}

	return secretAssignment().ReplaceAllStringFunc(message, func(assignment string) string {
		groups := secretAssignment().FindStringSubmatch(assignment)
		name := groups[1]
		separator := groups[2]
		if !LooksSecret(name) { // such as password.encoder.iterations
			return assignment
		}
		return name + separator + Redacted
	})
}
