package config

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// This file checks each key on its own, as ConfigDef.parse does: first the type of the
// value, then the key's validator.

// parseKeys checks all keys in the order in which the Kafka version defines them. A
// missing required key is reported at its place in that order.
func (c *checker) parseKeys() {
	for _, def := range release.ConfigKeys(c.Release) {
		usesDefault := !c.isConfigured(def.Name) && def.Kind != release.DefaultRequired
		if usesDefault {
			continue
		}
		if c.failed[def.Name] || c.sharesValueWithFailedSynonym(def.Name) {
			// The value is unknown, or its problem has already been reported.
			c.markUnparsable(def.Name)
			continue
		}
		if isValid := c.parseKey(def); !isValid {
			c.markUnparsable(def.Name)
		}
	}
}

// sharesValueWithFailedSynonym reports whether the synonym of key has failed, and both
// keys take their value from the same entry of the file.
func (c *checker) sharesValueWithFailedSynonym(key string) bool {
	synonym := synonymOf[key]
	return c.failed[synonym] && c.keyAsWritten(key) == c.keyAsWritten(synonym)
}

// markUnparsable makes the getters return the default of key, and skips the steps that
// read key.
func (c *checker) markUnparsable(key string) {
	c.unparsable[key] = true
	c.failed[key] = true
}

// parseKey checks one key, reports its problem if there is one, and returns whether the
// value is valid. For controller.quorum.voters, it also sets c.Voters.
func (c *checker) parseKey(def *release.ConfigKey) bool {
	value, ok := c.originals[def.Name]
	if !ok {
		c.failMissing(def.Name)
		return false
	}

	trimmed := java.Trim(value)
	if c.since(release.V4_0) && strings.HasPrefix(trimmed, removedOAuthPackage) {
		c.failWrongType(def, value, classNotFound(value))
		return false
	}
	parsed, typeError := parseType(def, value)
	if typeError != "" {
		c.failWrongType(def, value, typeError)
		return false
	}

	// The validators of lists report the position of the invalid item.
	switch def.Check {
	case release.CheckValidList, release.CheckDistinctList:
		return c.checkList(def, trimmed)
	case release.CheckVoters:
		voters, problem := parseList(c, VotersKey, c.parseVoter)
		if problem == nil {
			c.Voters = voters
		}
		return c.requireNoProblem(VotersKey, problem)
	case release.CheckBootstrap:
		_, problem := parseList(c, BootstrapKey, c.parseBootstrapServer)
		return c.requireNoProblem(BootstrapKey, problem)
	}

	reason, hint := c.runValidator(def, parsed)
	if reason != "" {
		if def.Values != "" && c.tolerateNewChoice(def.Name, parsed.text, hint) {
			return true
		}
		c.failInvalid(def.Name, parsed.text, reason, hint)
		return false
	}
	return true
}

// failMissing reports that a required key is not set.
func (c *checker) failMissing(key string) {
	problem := c.fail(key,
		fmt.Sprintf("Missing required configuration %q which has no default value.", key),
		fmt.Sprintf("set %s%s; Kafka %s will not start without this setting", key, c.valueAdvice(key), c.Release))

	switch key {
	case RolesKey:
		problem.Code = RolesMissing
	case ControllerNamesKey:
		problem.Code = ControllerNamesMissing
	}
}

// failWrongType reports that value does not have the type of def.
func (c *checker) failWrongType(def *release.ConfigKey, value, reason string) {
	problem := c.failInvalid(def.Name, value, reason, c.typeHint(def, value))

	// Kafka copies node.id to broker.id and may report the key that is not in the file.
	if problem.Key != def.Name {
		written := *def
		written.Name = problem.Key
		problem.Hint = c.typeHint(&written, value) + " (Kafka copies this setting to " + def.Name + ")"
	}
}

// failInvalid reports an invalid value of key.
func (c *checker) failInvalid(key, value, reason, hint string) *Problem {
	return c.fail(key, invalidValueMessage(key, value, reason), hint)
}

// invalidValueMessage returns the message of Kafka's ConfigException for an invalid value.
func invalidValueMessage(key, value, reason string) string {
	return fmt.Sprintf("Invalid value %s for configuration %s: %s", value, key, reason)
}

// integerBits maps each integer type to its size in bits.
var integerBits = map[release.ConfigType]int{release.TypeInt: 32, release.TypeLong: 64, release.TypeShort: 16}

// A parsedValue is a value that has the type of its key.
type parsedValue struct {
	text   string  // the value as Kafka prints it in messages
	number float64 // the value of a numeric type; 0 for other types
}

// parseType converts value to the type of def. If the value has the wrong type, reason is
// Kafka's explanation; otherwise it is empty.
//
// Source: ConfigDef.parseType.
func parseType(def *release.ConfigKey, value string) (parsed parsedValue, reason string) {
	trimmed := java.Trim(value)
	switch def.Type {
	case release.TypeBoolean:
		if !strings.EqualFold(trimmed, "true") && !strings.EqualFold(trimmed, "false") {
			return parsedValue{}, "Expected value to be either true or false"
		}

	case release.TypeInt, release.TypeLong, release.TypeShort:
		n, ok := parseInteger(trimmed, integerBits[def.Type])
		if !ok {
			return parsedValue{}, "Not a number of type " + def.Type.String()
		}
		return parsedValue{text: fmt.Sprint(n), number: float64(n)}, ""

	case release.TypeDouble:
		f, ok := parseDouble(trimmed)
		if !ok {
			return parsedValue{}, "Not a number of type DOUBLE"
		}
		return parsedValue{text: string(java.AppendDouble(nil, f)), number: f}, ""

	case release.TypeClass:
		if !isClassName(trimmed) {
			return parsedValue{}, classNotFound(value)
		}
	}
	return parsedValue{text: trimmed}, ""
}

// runValidator applies the validator of def to a value or a list item. If the validator
// rejects it, runValidator returns Kafka's explanation and a hint. Numbers are compared
// as in Java, so NaN is within every range.
func (c *checker) runValidator(def *release.ConfigKey, value parsedValue) (reason, hint string) {
	choices := strings.Split(def.Values, ", ")
	switch def.Check {
	case release.CheckRange:
		if low, ok := parseDouble(def.Min); ok && value.number < low {
			return "Value must be at least " + def.Min, rangeHint(def)
		}
		if high, ok := parseDouble(def.Max); ok && value.number > high {
			return "Value must be no more than " + def.Max, rangeHint(def)
		}

	case release.CheckGzipLevel:
		const (
			zlibDefault = -1
			fastest     = 1
			smallest    = 9
		)
		isOutOfRange := value.number < fastest || value.number > smallest
		if isOutOfRange && value.number != zlibDefault {
			return "Value must be between 1 and 9 or equal to -1",
				"set " + def.Name + " to a level from 1 (fastest) to 9 (smallest), or to -1 for the zlib default"
		}

	case release.CheckPoolSize:
		if value.number < -1 || value.number == 0 {
			return "Value can be -1 or greater than 0",
				"set " + def.Name + " to 1 or more, or to -1 to use remote.log.manager.thread.pool.size"
		}

	case release.CheckValidStringFold:
		equalsValue := func(choice string) bool { return strings.EqualFold(choice, value.text) }
		if !slices.ContainsFunc(choices, equalsValue) {
			return "String must be one of (case insensitive): " + def.Values,
				"set " + def.Name + " to one of " + def.Values
		}

	case release.CheckValidString, release.CheckValidList, release.CheckDistinctList:
		if !slices.Contains(choices, value.text) {
			return "String must be one of: " + def.Values, choiceHint(def, value.text)
		}

	case release.CheckNonEmpty:
		if value.text == "" {
			return "String must be non-empty", c.emptyValueHint(def)
		}

	case release.CheckMetadataVersion:
		if _, ok := c.Release.ParseMetadataVersion(value.text); !ok {
			return "Version " + value.text + " is not a valid version",
				fmt.Sprintf("set %s to a version that Kafka %s supports (up to %s)", def.Name, c.Release, def.Default)
		}
	}
	return "", ""
}

// checkList reports whether a list is valid. It implements ConfigDef.ValidList, both
// before KIP-1161 (CheckValidList) and since (CheckDistinctList).
func (c *checker) checkList(def *release.ConfigKey, value string) bool {
	// Only the newer validator rejects empty lists and empty items.
	isStrict := def.Check == release.CheckDistinctList
	if value == "" {
		if isStrict && !def.EmptyAllowed {
			c.fail(def.Name, emptyListMessage(def), c.emptyValueHint(def))
			return false
		}
		return true
	}

	for _, item := range splitOnCommas(value) {
		if item.text == "" && isStrict {
			c.failAt(def.Name, c.valuePosAt(def.Name, item.offset),
				"Configuration '"+def.Name+"' values must not be empty.",
				"remove the extra comma from "+def.Name)
			return false
		}

		if def.Values == "" {
			continue // any item is allowed
		}
		if reason, hint := c.runValidator(def, parsedValue{text: item.text}); reason != "" {
			if c.tolerateNewChoice(def.Name, item.text, hint) {
				continue
			}
			problem := c.failInvalid(def.Name, item.text, reason, hint)
			problem.Pos = c.valuePosAt(def.Name, item.offset)
			return false
		}
	}
	return true
}

// emptyListMessage returns Kafka's message for a list that must not be empty.
func emptyListMessage(def *release.ConfigKey) string {
	validValues := "any non-empty value"
	if def.Values != "" {
		validValues = "[" + def.Values + "]"
	}
	return "Configuration '" + def.Name + "' must not be empty. Valid values include: " + validValues
}
