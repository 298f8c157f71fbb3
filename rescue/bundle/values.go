package bundle

import (
	"regexp"
	"strings"

	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// This file finds and masks the secrets in configuration values.

// providerReference matches a reference to a config provider (KIP-297), such as
// ${provider:path:key}. A reference shows only where a secret is stored, so it is kept.
// A shell default such as ${PASSWORD:-hunter2} contains the secret, and does not match.
var providerReference = text.LazyRegexp(`\$\{[A-Za-z][\w.-]*:[^-}][^}]*\}`)

// The parts of a regular expression for the assignment of a secret.
const (
	secretWords = `password|passphrase|passwd|pwd|secret|credential|private|api[._-]?key|access[._-]?key`

	// secretNameSyntax matches the name to which a secret is assigned.
	secretNameSyntax = `(?:[\w.\-]*(?:` + secretWords + `)[\w.\-]*` + // db.password.1
		`|\buser_[^\s="]+` + // user_alice, which sets a password in JAAS
		`|\b[\w.\-]*token` + // access_token
		`|\bpass)`

	// assignmentSyntax matches an equals sign, or the quote and colon after a JSON key.
	assignmentSyntax = `(?:\s*=|["']\s*:)\s*`

	// assignedValueSyntax captures a value without its quotes.
	assignedValueSyntax = `(?:"((?:[^"\\]|\\.)*)"` + // "SECRET", which may have escapes
		`|'([^']*)'` + // 'SECRET'
		`|([^\s;,"'&]+))` // SECRET, up to a delimiter
)

// embeddedSecretPatterns match secrets inside the value of any key. In each match, one
// capture group contains the secret and all other groups are empty.
var embeddedSecretPatterns = []func() *regexp.Regexp{
	// An assignment in JAAS, a URL query or JSON: password="SECRET" or "token": "SECRET".
	text.LazyRegexp(`(?i)` + secretNameSyntax + assignmentSyntax + assignedValueSyntax),

	// The password in a URL: https://user:SECRET@host.
	text.LazyRegexp(`(?i)[a-z][a-z0-9+.\-]*://[^/\s:@]*:([^/\s]+)@`),

	// A token in place of the user name in a URL: https://a8d71k@host. It must contain a
	// digit, so that a real name as in ssh://git@host does not match.
	text.LazyRegexp(`(?i)[a-z][a-z0-9+.\-]*://([^/\s:@]*[0-9][^/\s:@]*)@`),

	// The credentials in an HTTP Authorization header: Basic SECRET or Bearer SECRET.
	text.LazyRegexp(`(?i)\b(?:basic|bearer)\s+([\w+/=.~\-]{8,})`),

	// A JSON Web Token: eyJhbGciOiJI.eyJzdWIiOiIx.SflKxw.
	text.LazyRegexp(`\b(eyJ[\w\-]{8,}\.[\w\-]{8,}(?:\.[\w\-]*)?)`),

	// An AWS access key: AKIAABCDEFGHIJKLMNOP.
	text.LazyRegexp(`\b((?:AKIA|ASIA)[0-9A-Z]{16})\b`),

	// Everything after the header of a private key in PEM format.
	text.LazyRegexp(`(?s)-----BEGIN [A-Z ]*PRIVATE KEY-----(.*)`),
}

// mayContainSecret is a fast check that rules out most values before the slow
// embeddedSecretPatterns are tried. Update it when you add a pattern.
func mayContainSecret(value string) bool {
	// Assignments, URLs with credentials, and HTTP and PEM headers contain a separator.
	if strings.ContainsAny(value, "=@\"' \t\n\f\r") {
		return true
	}
	// JSON Web Tokens and AWS access keys have fixed prefixes.
	return strings.Contains(value, "eyJ") || strings.Contains(value, "AKIA") || strings.Contains(value, "ASIA")
}

// isCertainlySecret reports whether a redacted value must not appear anywhere else in the
// bundle. It is false for a value that was redacted only because its key is unknown, since
// such a value may be a common word.
func isCertainlySecret(key, value string) bool {
	return release.LooksSecret(key) || containsSecret(value)
}

// containsSecret reports whether value has an embedded secret.
func containsSecret(value string) bool {
	return len(embeddedSecrets(value)) > 0
}

// embeddedSecrets returns the secrets inside value, except those that consist only of
// provider references or are already redacted.
func embeddedSecrets(value string) []string {
	if !mayContainSecret(value) {
		return nil
	}

	var found []string
	for _, pattern := range embeddedSecretPatterns {
		for _, match := range pattern().FindAllStringSubmatch(value, -1) {
			groups := match[1:]
			secret := strings.Join(groups, "") // At most one group is not empty.
			withoutReferences := providerReference().ReplaceAllString(secret, "")
			if withoutReferences != "" && withoutReferences != Marker {
				found = append(found, secret)
			}
		}
	}
	return found
}

// maskValue replaces each part of value outside of provider references with Marker. For
// example, "a${env:PW}b" becomes "(redacted)${env:PW}(redacted)".
func maskValue(value string) string {
	masked := ""
	previousEnd := 0
	for _, reference := range providerReference().FindAllStringIndex(value, -1) {
		start := reference[0]
		end := reference[1]
		if start > previousEnd {
			masked += Marker
		}
		masked += value[start:end]
		previousEnd = end
	}

	if previousEnd < len(value) {
		masked += Marker
	}
	return masked
}
