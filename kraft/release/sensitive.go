package release

import (
	"slices"
	"strings"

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
func Sensitive(name string) bool { return cachedSensitive(name) }

// A log or a repository repeats the same names.
var (
	cachedSensitive   = text.Memoize(isSensitive)
	cachedLooksSecret = text.Memoize(looksSecret)
)

// isSensitive is [Sensitive] without the cache.
func isSensitive(name string) bool {
	const minTypoLength = 10 // shorter names are similar to too many others

	if known, secret := classifyConfig(name); known {
		return secret
	}
	if LooksSecret(name) {
		return true
	}

	// Any other unknown name is sensitive, unless it misspells a key that is not a secret.
	if len(trimListenerPrefix(name)) < minTypoLength {
		return true
	}
	return !isTypoOf(name, isNotPassword)
}

// LooksSecret reports whether name is a known secret, or is unknown and resembles the
// name of a secret. It is a heuristic. Use [Sensitive] to decide whether a configuration
// value may be printed.
func LooksSecret(name string) bool { return cachedLooksSecret(name) }

// looksSecret is [LooksSecret] without the cache.
func looksSecret(name string) bool {
	if known, secret := classifyConfig(name); known {
		return secret
	}

	normalized := NormalizeName(name)
	if slices.ContainsFunc(secretWords, func(word string) bool { return strings.Contains(normalized, word) }) {
		return true
	}
	return strings.Contains(normalized, ".pass.") || endsWithSecretWord(name) || isTypoOf(name, isPassword)
}

// endsWithSecretWord reports whether name ends like that of a secret. "pass" counts only as a whole
// segment, so that ldap.bypass is not a secret.
func endsWithSecretWord(name string) bool {
	normalized := NormalizeName(name)
	isSuffix := func(word string) bool { return strings.HasSuffix(normalized, word) }
	return slices.ContainsFunc(secretWords, isSuffix) || isSuffix(".pass") || isSuffix("key")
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
	if rows := findServerKey(name); len(rows) > 0 {
		return true, slices.ContainsFunc(rows, func(k ConfigKey) bool { return isPassword(k.Type) })
	}

	// None of the remaining configurations is a secret.
	known = TopicConfigs.KnownToAnyRelease(name) ||
		GroupConfigs.KnownToAnyRelease(name) ||
		ClientMetricsConfigs.KnownToAnyRelease(name) ||
		otherBrokerConfigs.KnownToAnyRelease(name)
	return known, false
}

// findServerKey returns all definitions of a server.properties key, which may have a
// listener and SASL mechanism prefix.
func findServerKey(name string) []ConfigKey {
	suffix := trimListenerPrefix(name)
	if suffix == name {
		return configKeyRows(name)
	}

	// A SASL mechanism may follow the listener, so drop segments until a key remains.
	for suffix != "" {
		if rows := configKeyRows(suffix); len(rows) > 0 {
			return rows
		}
		_, suffix, _ = strings.Cut(suffix, ".")
	}
	return nil
}

// isTypoOf reports whether name is within two edits of a server.properties key for whose
// type matches returns true.
func isTypoOf(name string, matches func(ConfigType) bool) bool {
	const maxEdits = 2
	normalized := NormalizeName(trimListenerPrefix(name))
	for i := range configKeys {
		key := &configKeys[i]
		if !matches(key.Type) {
			continue
		}
		if _, isClose := editsTo(key.Name, normalized, maxEdits); isClose {
			return true
		}
	}
	return false
}

func isPassword(t ConfigType) bool { return t == TypePassword }

func isNotPassword(t ConfigType) bool { return t != TypePassword }
