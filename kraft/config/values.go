package config

import (
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// This file converts the text of a setting to its typed value on demand.

// lookup returns the trimmed value or the default of key, and the key's definition. It
// returns false if the value is null or the node's Kafka version does not define the key.
func (n *Node) lookup(key string) (value string, def *release.ConfigKey, ok bool) {
	def, ok = release.LookupConfigKey(n.Release, key)
	if !ok {
		return "", nil, false
	}
	if original, isSet := n.originals[key]; isSet && !n.unparsable[key] {
		return java.Trim(original), def, true
	}
	return def.Default, def, def.Kind == release.DefaultValue
}

// Text returns the trimmed value of key with provider references resolved, or the default.
// It returns false if the value is null or the node's Kafka version does not define key.
func (n *Node) Text(key string) (string, bool) {
	value, _, ok := n.lookup(key)
	return value, ok
}

// Int returns the value of an INT, SHORT or LONG key. It returns false if the key has no
// valid value.
func (n *Node) Int(key string) (int64, bool) {
	value, def, ok := n.lookup(key)
	if !ok {
		return 0, false
	}
	return parseInteger(value, integerBits[def.Type])
}

// Bool returns the value of a BOOLEAN key, or false if the key has no valid value.
func (n *Node) Bool(key string) bool { return strings.EqualFold(n.value(key), "true") }

// List returns the items of a LIST key. If the key is a STRING in the node's Kafka
// version, List splits it as Kafka's Csv.parseCsvList does.
func (n *Node) List(key string) []string { return itemTexts(n.listItems(key)) }

// isConfigured reports whether key is set explicitly. Unlike [Node.IsSet], it also counts a value
// that was copied from a synonym, as Kafka's originals().containsKey does.
func (n *Node) isConfigured(key string) bool {
	_, ok := n.originals[key]
	return ok
}

// original returns the trimmed explicit value of key, or "" if the key is not set.
func (n *Node) original(key string) string { return java.Trim(n.originals[key]) }

// hasValue reports whether key has an explicit value or a default.
func (n *Node) hasValue(key string) bool {
	_, ok := n.Text(key)
	return ok
}

// value is like [Node.Text], but returns "" if the key has no value.
func (n *Node) value(key string) string {
	value, _ := n.Text(key)
	return value
}

// integer is like [Node.Int], but returns 0 if the key has no value.
func (n *Node) integer(key string) int64 {
	number, _ := n.Int(key)
	return number
}

// parseInteger parses a decimal integer with the given size in bits. Unlike Java's
// Integer.parseInt, it accepts only ASCII digits.
func parseInteger(s string, bits int) (int64, bool) {
	n, err := java.ParseInt(s, bits)
	return n, err == nil
}

// parseDouble parses a decimal number as Java's Double.parseDouble does, which allows a type
// suffix as in 0.5f. It rejects the underscores and hexadecimal forms that Go accepts.
func parseDouble(s string) (float64, bool) {
	s = java.Trim(s)
	number := strings.TrimRight(s, "dDfF")
	if hasOneSuffix := len(number) == len(s)-1; hasOneSuffix && strings.ContainsAny(number, "0123456789") {
		s = number
	}
	value, err := strconv.ParseFloat(s, 64)
	return value, err == nil && !strings.ContainsAny(s, "_xX")
}
