package config

import (
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// TLSListenerOf returns the listener, in upper case, to which a key of the form
// listener.name.NAME.ssl.* belongs. It returns "" for any other key.
func TLSListenerOf(key string) string {
	listener, baseKey := splitListenerKey(key)
	if !strings.HasPrefix(baseKey, "ssl.") {
		return ""
	}
	return strings.ToUpper(listener)
}

// splitListenerKey splits a key of the form listener.name.LISTENER.BASEKEY. For any other
// key, listener is empty and baseKey is the whole key.
func splitListenerKey(key string) (listener, baseKey string) {
	suffix, hasPrefix := strings.CutPrefix(key, "listener.name.")
	if !hasPrefix {
		return "", key
	}
	listener, baseKey, _ = strings.Cut(suffix, ".")
	return listener, baseKey
}

// Definition returns the definition of a key, which may have a listener prefix. It returns
// nil if the Kafka version does not define the key, or if the prefix includes a SASL mechanism.
func Definition(version release.Release, key string) *release.ConfigKey {
	_, baseKey := splitListenerKey(key)
	definition, _ := release.LookupConfigKey(version, baseKey)
	return definition
}

// clusterWideListenerKeys are the only keys with a listener prefix that can be set for all brokers.
var clusterWideListenerKeys = []string{"max.connections", "max.connection.creation.rate", "num.network.threads"}

// isIgnored reports whether a broker drops one dynamic value while it applies the others.
//
// Source: DynamicBrokerConfig.fromPersistentProps.
func isIgnored(version release.Release, setting Setting) bool {
	isClusterWide := setting.Source.IsClusterWide()

	// For a key with a listener prefix, only the scope is checked.
	listener, baseKey := splitListenerKey(setting.Key)
	if listener != "" {
		return isClusterWide && !slices.Contains(clusterWideListenerKeys, baseKey)
	}

	definition := Definition(version, setting.Key)
	switch {
	case definition == nil:
		return false // the key may belong to a plugin
	case definition.Mode == release.ReadOnly, definition.Mode == release.PerBroker && isClusterWide:
		return true
	case isStoreKey(baseKey):
		return true // it must be set for a specific listener
	default:
		return findInvalidValue(version, setting.Key, setting.Value) != nil
	}
}

// isStoreKey reports whether key configures a keystore or a truststore.
func isStoreKey(key string) bool {
	return key == "ssl.key.password" ||
		strings.HasPrefix(key, "ssl.keystore.") ||
		strings.HasPrefix(key, "ssl.truststore.")
}

// findInvalidValue returns a problem if the value of a broker key has the wrong type or is out of
// range, and nil otherwise. Secrets and references are not checked.
func findInvalidValue(version release.Release, key, value string) *Problem {
	definition, isDefined := release.LookupConfigKey(version, key)
	if !isDefined || isOpaque(value) || release.Sensitive(key) {
		return nil
	}

	// Check the value as if it were the only entry of a file.
	props := &Properties{}
	props.Add(java.Entry{Key: key, Value: value})
	c := newChecker(props, Options{Release: version})
	if isValid := c.parseKey(definition); isValid || len(c.problems) == 0 {
		return nil
	}
	return c.problems[0]
}

// SameValue reports whether Kafka parses a and b to the same value of key. A provider
// reference or a redacted value could be anything, so it counts as equal to every value.
func SameValue(version release.Release, key, a, b string) bool {
	a = java.Trim(a)
	b = java.Trim(b)
	if a == b || isOpaque(a) || isOpaque(b) {
		return true
	}

	definition := Definition(version, key)
	if definition == nil {
		return false
	}
	switch definition.Type {
	case release.TypeBoolean:
		return strings.EqualFold(a, b)
	case release.TypeInt, release.TypeShort, release.TypeLong:
		x, isValidA := parseInteger(a, 64)
		y, isValidB := parseInteger(b, 64)
		return isValidA && isValidB && x == y
	case release.TypeDouble:
		x, isValidA := parseDouble(a)
		y, isValidB := parseDouble(b)
		return isValidA && isValidB && x == y
	case release.TypeList, release.TypeString: // some keys are lists only in later versions
		return slices.Equal(distinctItems(a), distinctItems(b))
	default:
		return false
	}
}

// distinctItems returns the distinct, non-empty items of a comma-separated list.
func distinctItems(list string) []string {
	items := unique(itemTexts(splitOnCommas(java.Trim(list))))
	return slices.DeleteFunc(items, func(item string) bool { return item == "" })
}
