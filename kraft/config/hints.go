package config

import (
	"fmt"
	"math"
	"math/big"
	"slices"
	"strings"
	"unicode"

	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// This file builds the hints for values that have the wrong type or fail a validator.

// typeHint explains how to fix a value that does not have the type of def.
func (n *Node) typeHint(def *release.ConfigKey, value string) string {
	// Look for common mistakes first, whatever the type is.
	value = java.Trim(value)
	switch {
	case strings.Contains(value, "${"):
		_, reference, _ := strings.Cut(value, "${")
		return n.PlaceholderHint(def.Name, "${"+reference)
	case strings.Contains(value, "#"):
		return "move the comment after " + def.Name + " to its own line; a # inside a value does not start a comment"
	case strings.HasPrefix(value, removedOAuthPackage):
		return movedOAuthClassHint(value)
	case value == "" && def.Type != release.TypeClass:
		return n.emptyValueHint(def)
	}

	switch def.Type {
	case release.TypeBoolean:
		return "set " + def.Name + " to true or false"
	case release.TypeClass:
		return "set " + def.Name + " to the fully qualified name of a class on the node's classpath, or remove the line"
	case release.TypeDouble:
		return doubleHint(def, value)
	case release.TypeInt, release.TypeShort, release.TypeLong:
		return integerHint(def, value)
	}
	return ""
}

// unitWords maps the words of a key that state its unit to the name of that unit.
var unitWords = map[string]string{
	"ms": "milliseconds", "millis": "milliseconds", "secs": "seconds", "seconds": "seconds",
	"minutes": "minutes", "hours": "hours", "bytes": "bytes",
}

// unitOf returns the unit of a numeric key, or "" if the value is a count or a ratio.
func unitOf(key string) string {
	switch {
	case strings.HasSuffix(key, ".bytes.per.second"):
		return "bytes per second"
	case strings.HasSuffix(key, ".buffer.size"), strings.HasSuffix(key, ".receive.size"):
		return "bytes"
	case strings.HasSuffix(key, ".time.before.relogin"):
		return "milliseconds"
	}

	for _, word := range slices.Backward(strings.Split(key, ".")) {
		if unit, found := unitWords[word]; found {
			return unit
		}
	}
	return ""
}

// doubleHint explains how to fix a value that is not a decimal number.
func doubleHint(def *release.ConfigKey, value string) string {
	if unit := unitOf(def.Name); unit != "" && strings.ContainsFunc(value, unicode.IsLetter) {
		return fmt.Sprintf("convert the value of %s to %s, and write only the number", def.Name, unit)
	}
	if strings.HasSuffix(value, "%") {
		return "convert the value of " + def.Name + " to a fraction, such as 0.25 for 25%"
	}
	return "set " + def.Name + " to a number, and use a point as the decimal separator"
}

// groupedInteger matches an integer whose separators have only one meaning, such as 1_000, 1,000 or
// 1.000.000. In 1,5 and 1.000, they may be decimal separators.
var groupedInteger = text.LazyRegexp(`^-?(?:\d+(?:_\d+)+|[1-9]\d{0,2}(?:(?:,\d{3})+|(?:\.\d{3}){2,}))$`)

// integerHint explains how to fix a value that is not an integer of the right size.
func integerHint(def *release.ConfigKey, value string) string {
	if isNodeIDKey(def.Name) && looksLikePodName(value) {
		return "set " + def.Name + " to a number; in a StatefulSet, use the pod label apps.kubernetes.io/pod-index"
	}
	if isNodeIDKey(def.Name) {
		return nodeIDHint(def.Name)
	}

	bits := integerBits[def.Type]
	digits := strings.NewReplacer("_", "", ",", "", ".", "").Replace(value)
	if n, fits := parseInteger(digits, bits); fits && groupedInteger().MatchString(value) {
		return fmt.Sprintf("set %s to a number with digits only, such as %d", def.Name, n)
	}

	// Merely removing the unit from log.retention.ms=7d would make Kafka delete the records.
	if unit := unitOf(def.Name); unit != "" && strings.ContainsFunc(value, unicode.IsLetter) {
		return fmt.Sprintf("convert the value of %s to %s, and write only the number (a %d-bit integer)",
			def.Name, unit, bits)
	}
	if _, isNumber := new(big.Int).SetString(value, 10); isNumber && !strings.HasPrefix(value, "-") {
		return fmt.Sprintf("set %s to at most %d", def.Name, int64(math.MaxInt64)>>(64-bits))
	}
	if strings.ContainsAny(value, ".,") {
		return fmt.Sprintf("set %s to a whole number (a %d-bit integer), with digits only", def.Name, bits)
	}
	return fmt.Sprintf("set %s to a %d-bit integer, with all digits written out", def.Name, bits)
}

// isNodeIDKey reports whether key is node.id or broker.id, which are the only keys with synonyms.
func isNodeIDKey(key string) bool { return synonymOf[key] != "" }

func nodeIDHint(key string) string {
	return "set " + key + " to the node's numeric ID, which must be unique in the cluster"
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
func (n *Node) emptyValueHint(def *release.ConfigKey) string {
	switch {
	case def.Name == "broker.id" && n.IsSet("node.id"):
		return "remove broker.id and keep only node.id"
	case isNodeIDKey(def.Name):
		return nodeIDHint(def.Name)
	case n.valueAdvice(def.Name) != "":
		return "set " + def.Name + n.valueAdvice(def.Name)
	case n.canUseDefault(def):
		return "set a value for " + def.Name + ", or remove the line to use the default"
	}
	return "set a value for " + def.Name
}

// valueAdvice completes the phrase "set KEY" for required keys. It returns "" for other keys.
func (n *Node) valueAdvice(key string) string {
	switch key {
	case RolesKey:
		if roles := n.RolesOfListeners().Names(); len(roles) > 0 {
			return "=" + strings.Join(roles, ",")
		}
		return ` to "broker", "controller" or "broker,controller"`
	case ControllerNamesKey:
		return " to the name of the controllers' listener, such as CONTROLLER"
	}
	return ""
}

// RolesOfListeners returns the only value of process.roles that Kafka accepts with the node's
// listeners. It returns no roles if the listeners or the names of the controller listeners are unknown.
func (n *Node) RolesOfListeners() Roles {
	listeners := n.original(ListenersKey)
	names := n.original(ControllerNamesKey)
	if names == "" || HasReference(names) || HasReference(listeners) {
		return Roles{}
	}

	var roles Roles
	controllerNames := java.List(strings.ToUpper(names), ",")
	for _, entry := range java.List(strings.ToUpper(listeners), ",") {
		if name, _, _ := strings.Cut(entry, ":"); slices.Contains(controllerNames, name) {
			roles.Controller = true
		} else {
			roles.Broker = true
		}
	}
	return roles
}

// canUseDefault reports whether a hint may offer to remove a key. The defaults for a node's addresses
// and directories rarely work, and may put its data in /tmp.
func (n *Node) canUseDefault(def *release.ConfigKey) bool {
	switch def.Name {
	case ListenersKey, AdvertisedKey, LogDirsKey, LogDirKey:
		return false
	case "remote.log.storage.manager.class.name", RemoteMetadataListenerKey:
		return !n.Bool(tieredKey)
	}
	return def.Kind != release.DefaultRequired
}

// rangeHint explains how to fix a number that is out of range.
func rangeHint(def *release.ConfigKey) string {
	set := "set " + def.Name + " to "
	switch {
	case def.Max == "":
		return set + def.Min + " or more"
	case def.Min == "":
		return set + def.Max + " or less"
	}
	return set + def.Min + " to " + def.Max
}

// choiceHint explains how to fix a value that is not one of the valid values of def.
func choiceHint(def *release.ConfigKey, value string) string {
	const (
		maxTypos        = 2
		minChoiceLength = 4 // shorter choices are within maxTypos of unrelated words
	)

	unquoted := strings.Trim(value, `"' `)
	var similar []string
	for choice := range strings.SplitSeq(def.Values, ", ") {
		if strings.EqualFold(choice, unquoted) {
			return fmt.Sprintf("use exactly %s in %s; the value is case-sensitive and must not be quoted",
				choice, def.Name)
		}
		typos := text.Distance(strings.ToLower(choice), strings.ToLower(unquoted))
		if len(choice) >= minChoiceLength && typos <= maxTypos {
			similar = append(similar, choice)
		}
	}
	if len(similar) == 1 {
		return fmt.Sprintf("did you mean %s? Valid values for %s are %s", similar[0], def.Name, def.Values)
	}
	return "set " + def.Name + " to one of " + def.Values
}
