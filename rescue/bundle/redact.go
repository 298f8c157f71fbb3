package bundle

import (
	"bytes"
	"reflect"
	"regexp"
	"strings"

	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/record"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// This file decides which values are secret and replaces them.
//
// A bundle redacts every field in metadata.Secrets, and the sensitive configuration values.
// All other string and byte fields are listed as public in redact_test.go, whose test fails
// when a new schema adds a field that is in neither list.
//
// A DelegationTokenRecord contains no secret. A token's password is an HMAC of its ID and a
// key in the brokers' configuration
// (org.apache.kafka.server.security.DelegationTokenManager.createHmac).

// Marker is the text that replaces a secret.
const Marker = release.Redacted

// A redactor replaces secrets and collects them for the final scan.
type redactor struct {
	secrets     secretSet
	keepUnknown bool // Options.KeepUnknownConfigs

	// These are reused for all batches.
	iterator record.Iterator
	decoder  metadata.Decoder
}

// isSensitiveKey reports whether all values of a configuration key are redacted.
func (r *redactor) isSensitiveKey(key string) bool {
	if r.keepUnknown {
		return release.LooksSecret(key)
	}
	return release.Sensitive(key)
}

// secretFields returns the JSON names of the fields of rec that must be redacted.
func (r *redactor) secretFields(rec metadata.Record) []string {
	config, ok := rec.(*metadata.ConfigRecord)
	if !ok {
		return metadata.Secrets(rec)
	}

	isUnknownResource := image.ConfigTypes[config.ResourceType] == ""
	value := config.Value
	if isUnknownResource || containsSecret(value.String) || (value.Valid && r.isSensitiveKey(config.Name)) {
		return []string{"value"}
	}
	return nil
}

// isCertainlySecret reports whether a redacted value must not appear anywhere else in the
// bundle. The value of an unknown key is redacted as a precaution, but may be a common word.
func isCertainlySecret(key, value string) bool {
	return release.LooksSecret(key) || containsSecret(value)
}

// redactField replaces the value of the field with the given JSON name, and returns the old
// value. It returns "" if there was nothing to replace.
func redactField(rec metadata.Record, name string) (old string) {
	field := reflect.ValueOf(rec).Elem().FieldByName(strings.ToUpper(name[:1]) + name[1:])
	switch value := field.Addr().Interface().(type) {
	case *[]byte:
		if len(*value) > 0 && string(*value) != Marker {
			old = string(*value)
			*value = []byte(Marker)
		}
	case *metadata.NullString:
		masked := maskValue(value.String)
		if value.Valid && masked != value.String {
			old = strings.Clone(value.String)
			*value = metadata.Str(masked)
		}
	}
	return old
}

// overwriteUnknownTags overwrites the unknown tagged fields in the struct that rec points
// to, including nested structs. It returns the number of bytes that changed.
func overwriteUnknownTags(rec any) int {
	changed := 0
	for _, field := range reflect.ValueOf(rec).Elem().Fields() {
		tags, isTagList := field.Interface().([]metadata.Tag)
		switch {
		case isTagList:
			for i := range tags {
				tags[i].Data = bytes.Clone(tags[i].Data) // The original aliases the batch.
				changed += fillWithMarker(tags[i].Data)
			}
		case field.Kind() == reflect.Slice && field.Type().Elem().Kind() == reflect.Struct:
			for i := range field.Len() {
				changed += overwriteUnknownTags(field.Index(i).Addr().Interface())
			}
		case field.Kind() == reflect.Struct:
			changed += overwriteUnknownTags(field.Addr().Interface())
		}
	}
	return changed
}

// fillWithMarker fills b with repetitions of Marker and returns the number of changed bytes.
func fillWithMarker(b []byte) int {
	changed := 0
	for i := range b {
		if c := Marker[i%len(Marker)]; b[i] != c {
			b[i] = c
			changed++
		}
	}
	return changed
}

// providerReference matches a reference to a config provider (KIP-297), such as
// ${provider:path:key}. A reference shows only where a secret is stored, so it is kept.
var providerReference = text.LazyRegexp(`\$\{[A-Za-z][\w.-]*:[^-}][^}]*\}`)

// embeddedSecretPatterns match secrets inside the value of any key. The capture groups
// contain the secret.
var embeddedSecretPatterns = []func() *regexp.Regexp{
	// An assignment in JAAS, a URL query or JSON, such as password="x" or "token": "x".
	text.LazyRegexp(`(?i)(?:[\w.\-]*` +
		`(?:password|passphrase|passwd|pwd|secret|credential|private|api[._-]?key|access[._-]?key)[\w.\-]*|` +
		`\buser_[^\s="]+|\b[\w.\-]*token|\bpass)(?:\s*=|["']\s*:)\s*(?:"((?:[^"\\]|\\.)*)"|'([^']*)'|([^\s;,"'&]+))`),
	// The password in a URL.
	text.LazyRegexp(`(?i)[a-z][a-z0-9+.\-]*://[^/\s:@]*:([^/\s]+)@`),
	// A token in place of the user name in a URL. A digit distinguishes it from a name.
	text.LazyRegexp(`(?i)[a-z][a-z0-9+.\-]*://([^/\s:@]*[0-9][^/\s:@]*)@`),
	// The credentials in an HTTP Authorization header.
	text.LazyRegexp(`(?i)\b(?:basic|bearer)\s+([\w+/=.~\-]{8,})`),
	// A JSON Web Token.
	text.LazyRegexp(`\b(eyJ[\w\-]{8,}\.[\w\-]{8,}(?:\.[\w\-]*)?)`),
	// An AWS access key.
	text.LazyRegexp(`\b((?:AKIA|ASIA)[0-9A-Z]{16})\b`),
	// A private key in PEM format.
	text.LazyRegexp(`(?s)-----BEGIN [A-Z ]*PRIVATE KEY-----(.*)`),
}

// containsSecret reports whether value has an embedded secret.
func containsSecret(value string) bool {
	return len(embeddedSecrets(value)) > 0
}

// embeddedSecrets returns the secrets inside value, except those that consist only of
// provider references or are already redacted.
func embeddedSecrets(value string) []string {
	// Skip the slow patterns for the many values that none of them can match.
	mayMatch := strings.ContainsAny(value, "=@\"' \t") || strings.Contains(value, "eyJ") ||
		strings.Contains(value, "AKIA") || strings.Contains(value, "ASIA")
	if !mayMatch {
		return nil
	}

	var found []string
	for _, pattern := range embeddedSecretPatterns {
		for _, match := range pattern().FindAllStringSubmatch(value, -1) {
			secret := strings.Join(match[1:], "")
			literal := providerReference().ReplaceAllString(secret, "")
			if literal != "" && literal != Marker {
				found = append(found, secret)
			}
		}
	}
	return found
}

// maskValue replaces each part of value outside of provider references with Marker.
func maskValue(value string) string {
	masked := ""
	position := 0
	for _, match := range providerReference().FindAllStringIndex(value, -1) {
		start := match[0]
		end := match[1]
		if start > position {
			masked += Marker
		}
		masked += value[start:end]
		position = end
	}

	if position < len(value) {
		masked += Marker
	}
	return masked
}
