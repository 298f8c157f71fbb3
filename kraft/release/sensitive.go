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
	const (
		maxCachedNames = 1000
		minTypoLength  = 10 // shorter names are similar to too many others
	)

	sensitiveCache.Lock()
	defer sensitiveCache.Unlock()
	if secret, ok := sensitiveCache.secret[name]; ok {
		return secret
	}

	known, secret := classifyConfig(name)
	if !known {
		secret = LooksSecret(name) ||
			len(trimListenerPrefix(name)) < minTypoLength ||
			!isTypoOf(name, isNotPassword)
	}

	if sensitiveCache.secret == nil || len(sensitiveCache.secret) >= maxCachedNames {
		sensitiveCache.secret = map[string]bool{}
	}
	sensitiveCache.secret[strings.Clone(name)] = secret
	return secret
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
	folded := normalizeName(name)
	return slices.ContainsFunc(secretWords, func(word string) bool { return strings.Contains(folded, word) }) ||
		strings.HasSuffix(folded, "key") || strings.HasSuffix(folded, ".pass") || strings.Contains(folded, ".pass.") ||
		isTypoOf(name, isPassword)
}

// trimListenerPrefix removes "listener.name.LISTENER." from the start of name.
func trimListenerPrefix(name string) string {
	if rest, ok := strings.CutPrefix(name, "listener.name."); ok {
		_, name, _ = strings.Cut(rest, ".")
	}
	return name
}

// classifyConfig reports whether any release defines a configuration, and whether it is a
// secret.
func classifyConfig(name string) (known, secret bool) {
	trimmed := trimListenerPrefix(name)
	for candidate := trimmed; candidate != ""; {
		if rows := configKeyRows(candidate); len(rows) > 0 {
			return true, slices.ContainsFunc(rows, func(k ConfigKey) bool { return isPassword(k.Type) })
		}
		if trimmed == name {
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
	name = normalizeName(trimListenerPrefix(name))
	for i := range configKeys {
		key := &configKeys[i]
		diff := len(key.Name) - len(name)
		if diff < -maxEdits || diff > maxEdits || !matches(key.Type) {
			continue
		}
		if text.Distance(name, normalizeName(key.Name)) <= maxEdits {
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
var secretAssignment = text.LazyRegexp(
	`(?i)([a-z0-9._-]*(?:` + strings.ReplaceAll(strings.Join(secretMarkers, "|"), ".", `\.`) +
		`)[a-z0-9._-]*)(["']?\s*[=:]\s*)(?:"[^"]*"|'[^']*'|[^\s"']\S*)`)

// jaasToken matches the token that an error of Kafka's JAAS parser quotes. After a misplaced
// quotation mark, that token is often the password.
var jaasToken = text.LazyRegexp(`(Value not specified for key|Invalid login module control flag) '(?:.*'|.*)`)

// HideSecrets replaces the values of secrets in free text, such as an error message or a
// log line, with [Redacted].
func HideSecrets(text string) string {
	if strings.Contains(text, " '") {
		text = jaasToken().ReplaceAllString(text, "${1} '"+Redacted+"'")
	}

	// Most texts have no secret, so rule that out before running the regular expression.
	if !strings.ContainsAny(text, "=:") {
		return text
	}
	lower := strings.ToLower(text)
	if !slices.ContainsFunc(secretMarkers, func(word string) bool { return strings.Contains(lower, word) }) {
		return text
	}

	return secretAssignment().ReplaceAllStringFunc(text, func(match string) string {
		parts := secretAssignment().FindStringSubmatch(match)
		if !LooksSecret(parts[1]) { // such as password.encoder.iterations
			return match
		}
		return parts[1] + parts[2] + Redacted
	})
}
