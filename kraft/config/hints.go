package config

import (
	"fmt"
	"strings"

	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// This file builds the hints for values that have the wrong type or fail a validator.

// typeHint explains how to fix a value that does not have the type of def.
func typeHint(def *release.ConfigKey, value string) string {
	// Look for common mistakes first, whatever the type is.
	value = java.Trim(value)
	switch {
	case strings.Contains(value, "${"):
		return "the ${...} reference in " + def.Name + " was not resolved; check that config.providers lists the " +
			"provider and that the referenced value exists"
	case strings.Contains(value, "#"):
		return "move the comment after " + def.Name + " to its own line; a # inside a value does not start a comment"
	case strings.HasPrefix(value, removedOAuthPackage):
		return movedOAuthClassHint(value)
	case value == "" && def.Type != release.TypeClass:
		return emptyValueHint(def)
	}

	switch def.Type {
	case release.TypeBoolean:
		return "set " + def.Name + " to true or false"
	case release.TypeClass:
		return "set " + def.Name + " to the fully qualified name of a class on the node's classpath, or remove the line"
	case release.TypeDouble:
		return "set " + def.Name + " to a decimal number, such as 0.5"
	case release.TypeInt, release.TypeShort, release.TypeLong:
		return integerHint(def, value)
	}
	return ""
}

// integerHint explains how to fix a value that is not an integer of the right size.
func integerHint(def *release.ConfigKey, value string) string {
	// The value may have digit separators, as in 1_000 or 1,000.
	_, isInteger := parseInteger(value, 64)
	digits := strings.NewReplacer("_", "", ",", "", ".", "").Replace(value)
	if n, ok := parseInteger(digits, 64); ok && !isInteger {
		return fmt.Sprintf("set %s to a number with digits only, such as %d", def.Name, n)
	}

	isNodeID := synonymOf[def.Name] != "" // only node.id and broker.id have synonyms
	if isNodeID && looksLikePodName(value) {
		return "set " + def.Name + " to a number; in a StatefulSet, use the pod label apps.kubernetes.io/pod-index"
	}
	if isNodeID {
		return "set " + def.Name + " to the node's numeric ID, such as 1"
	}

	return fmt.Sprintf("set %s to a %d-bit integer, without a unit", def.Name, integerBits[def.Type])
}

// looksLikePodName reports whether value ends with a dash and a number, as in kafka-0.
func looksLikePodName(value string) bool {
	dash := strings.LastIndexByte(value, '-')
	if dash < 0 {
		return false
	}
	_, endsWithNumber := parseInteger(value[dash+1:], 64)
	return endsWithNumber
}

// emptyValueHint explains how to fix a value that must not be empty.
func emptyValueHint(def *release.ConfigKey) string {
	return "set a value for " + def.Name + ", or remove the line"
}

// rangeHint explains how to fix a number that is out of range.
func rangeHint(def *release.ConfigKey) string {
	return "set " + def.Name + " to " + rangeText(def)
}

// rangeText describes the valid range of a numeric key, such as "1 or more".
func rangeText(def *release.ConfigKey) string {
	switch {
	case def.Max == "":
		return def.Min + " or more"
	case def.Min == "":
		return def.Max + " or less"
	}
	return def.Min + " to " + def.Max
}

// choiceHint explains how to fix a value that is not one of the valid values of def.
func choiceHint(def *release.ConfigKey, value string) string {
	const (
		maxTypos        = 2
		minChoiceLength = 4 // shorter choices are within maxTypos of unrelated words
	)

	unquoted := strings.Trim(value, `"' `)
	for choice := range strings.SplitSeq(def.Values, ", ") {
		if strings.EqualFold(choice, unquoted) {
			return fmt.Sprintf("use exactly %s in %s; the value is case-sensitive and must not be quoted",
				choice, def.Name)
		}
		if len(choice) >= minChoiceLength && text.Distance(choice, strings.ToLower(unquoted)) <= maxTypos {
			return fmt.Sprintf("did you mean %s? Valid values for %s are %s", choice, def.Name, def.Values)
		}
	}
	return "set " + def.Name + " to one of " + def.Values
}
