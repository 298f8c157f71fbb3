package release

import (
	"slices"
	"strings"
	"sync"

	"github.com/kraftctl/kraftctl/internal/text"
)

// Redacted is printed in place of a secret. Kafka's RecordRedactor uses the same text.
const Redacted = "(redacted)"

// secretWords mark an unknown configuration as a secret if its name contains one of them.
var secretWords = []string{
	"password", "passphrase", "passwd", "pwd", "secret", "credential", "creds", "jaas", "token",
	"private", "keystore.key", "api.key", "apikey", "license", "user.info",
}

// Sensitive reports whether the value of a configuration must be redacted. It follows
// KafkaConfigSchema.isSensitive: a value is secret if its type is PASSWORD in any
// release, or if the name is unknown, because it may be the password of a plugin. The
// name may have a listener and SASL mechanism prefix, as in
// listener.name.internal.scram-sha-256.sasl.jaas.config.
//
// Unlike in Kafka, an obvious misspelling of a name that is not secret, such as
// num.netwrok.threads, is not sensitive. This helps users to find the typo.
func Sensitive(name string) bool {
	const maxCachedNames = 1000

	sensitiveCache.Lock()
	defer sensitiveCache.Unlock()
	if secret, ok := sensitiveCache.secret[name]; ok {
		return secret
	}

	secret := isSensitive(name)

	// A full cache starts over. The name is cloned because it may be part of a large string.
	if sensitiveCache.secret == nil || len(sensitiveCache.secret) >= maxCachedNames {
		sensitiveCache.secret = map[string]bool{}
	}
	sensitiveCache.secret[strings.Clone(name)] = secret
	return secret
}

// isSensitive is [Sensitive] without the cache.
func isSensitive(name string) bool {
	const minTypoLength = 10 // shorter names are similar to too many others

	if known, secret := classifyConfig(name); known {
		return secret
	}
	if LooksSecret(name) {
		return true
	}
	isHarmlessTypo := len(trimListenerPrefix(name)) >= minTypoLength && isTypoOf(name, isNotPassword)
	return !isHarmlessTypo
}

// sensitiveCache holds recent results of [Sensitive], because a log repeats the same names.
var sensitiveCache struct {
	sync.Mutex
	secret map[string]bool
}

// LooksSecret reports whether name is a known secret, or is unknown and resembles the
// name of a secret. It is a heuristic. Use [Sensitive] to decide whether a configuration
// value may be printed.
func LooksSecret(name string) bool {
	if known, secret := classifyConfig(name); known {
		return secret
	}

	normalized := normalizeName(name)
	if slices.ContainsFunc(secretWords, func(word string) bool { return strings.Contains(normalized, word) }) {
		return true
	}

	// "pass" counts only as a whole segment, so that ldap.bypass.cache is not a secret.
	hasPassSegment := strings.HasSuffix(normalized, ".pass") || strings.Contains(normalized, ".pass.")
	return hasPassSegment || strings.HasSuffix(normalized, "key") || isTypoOf(name, isPassword)
}

// trimListenerPrefix removes "listener.name.LISTENER." from the start of name.
func trimListenerPrefix(name string) string {
	afterPrefix, ok := strings.CutPrefix(name, "listener.name.")
	if !ok {
		return name
	}
	_, key, _ := strings.Cut(afterPrefix, ".")
	return key
}

// classifyConfig reports whether any release defines a configuration, and whether it is a
// secret.
func classifyConfig(name string) (known, secret bool) {
	candidate := trimListenerPrefix(name)
	hasListenerPrefix := candidate != name
	for candidate != "" {
		if rows := configKeyRows(candidate); len(rows) > 0 {
			return true, slices.ContainsFunc(rows, func(k ConfigKey) bool { return isPassword(k.Type) })
		}
		if !hasListenerPrefix {
			break
		}
		// A SASL mechanism may follow the listener prefix, so drop another segment.
		_, candidate, _ = strings.Cut(candidate, ".")
	}

	known = TopicConfigs.KnownToAnyRelease(name) || GroupConfigs.KnownToAnyRelease(name) ||
		ClientMetricsConfigs.KnownToAnyRelease(name) || otherBrokerConfigs.KnownToAnyRelease(name)
	return known, false
}

// isTypoOf reports whether name is within two edits of a key whose type matches.
func isTypoOf(name string, matches func(ConfigType) bool) bool {
	const maxEdits = 2
	normalized := normalizeName(trimListenerPrefix(name))
	for i := range configKeys {
		key := &configKeys[i]

		// The difference in length is a cheap lower bound of the distance.
		lengthDiff := len(key.Name) - len(normalized)
		hasSimilarLength := -maxEdits <= lengthDiff && lengthDiff <= maxEdits
		if !hasSimilarLength || !matches(key.Type) {
			continue
		}
		if text.Distance(normalized, normalizeName(key.Name)) <= maxEdits {
			return true
		}
	}
	return false
}

func isPassword(t ConfigType) bool { return t == TypePassword }

func isNotPassword(t ConfigType) bool { return t != TypePassword }

// secretMarkers are the parts of names by which [HideSecrets] finds secrets in free text.
var secretMarkers = []string{"password", "passwd", "secret", "token", "credential", "jaas.config", "keystore.key"}

// secretAssignment matches "name=value" or "name: value" if the name contains one of
// secretMarkers. Its groups are the name and the separator.
var secretAssignment = text.LazyRegexp(`(?i)` +
	`([a-z0-9._-]*(?:` + strings.ReplaceAll(strings.Join(secretMarkers, "|"), ".", `\.`) + `)[a-z0-9._-]*)` +
	`(["']?\s*[=:]\s*)` + // the separator, including the closing quote of a JSON name
	`(?:"[^"]*"|'[^']*'|[^\s"']\S*)`) // a quoted or unquoted value

// jaasToken matches the token that an error of Kafka's JAAS parser quotes. After a misplaced
// quotation mark, that token is often the password.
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
