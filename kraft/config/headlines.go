package config

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/internal/text"
)

// This file states each problem in a short sentence, because Kafka's messages are long and
// often describe a rule instead of the mistake.

// fixedHeadlines has the headlines that do not depend on the configuration.
var fixedHeadlines = map[Code]string{
	BadEscape:                  `the file has a malformed \u escape`,
	IDsDiffer:                  "node.id and broker.id have different values",
	RolesMissing:               "process.roles is not set",
	MigrationProtocolOld:       "inter.broker.protocol.version is too low for a ZooKeeper migration",
	QuorumMissing:              "the node has no address of a controller",
	ClientListenerOnController: "listeners has a broker listener, but the node is only a controller",
	ControllerListenerOnBroker: "listeners has a controller listener, but the node is only a broker",
	ControllerNamesMissing:     "controller.listener.names is not set",
	ControllerListenerMissing:  "controller.listener.names has a name that is not in listeners",
	ControllerPortShared:       "the controller listener and the broker need separate ports in listeners",
	InterBrokerListenerMissing: "the inter-broker listener is not among the broker's advertised listeners",
	AdvertisedUnroutable:       "the node would advertise the address 0.0.0.0",
	VoterUnroutable:            "controller.quorum.voters has the address 0.0.0.0",
	SASLMechanismDisabled:      "the inter-broker SASL mechanism is not enabled on the inter-broker listener",
}

// headline returns the headline of a problem whose check did not set one.
func (c *checker) headline(problem *Problem) string {
	if fixed, ok := fixedHeadlines[problem.Code]; ok {
		return fixed
	}

	switch {
	case problem.Code == BrokerIsVoter:
		return fmt.Sprintf("node %d is in %s, but is only a broker", c.integer("node.id"), votersKey)
	case problem.Code == ControllerIsNoVoter:
		return fmt.Sprintf("controller %d is not in %s", c.integer("node.id"), votersKey)
	case problem.Code == MigrationIncomplete:
		return problem.Key + " must be set for a ZooKeeper migration"
	case problem.Code == PortOutOfRange:
		return "invalid port in " + problem.Key
	case !c.IsSet(problem.Key):
		return problem.Key + " must be set"
	case problem.Single:
		return "invalid value for " + problem.Key
	}
	return problem.Key + " is invalid for this node"
}

// unmappedHeadline returns the headline for a listener that has no security protocol.
func unmappedHeadline(listener string) string {
	return "listener " + listener + " is not in " + protocolMapKey
}

// conventionalListeners are names that are never mistaken for a misspelling.
var conventionalListeners = []string{
	"BROKER", "CLIENT", "CONTROLLER", "EXTERNAL", "INTERNAL", "PLAINTEXT", "REPLICATION", "SASL_PLAINTEXT", "SASL_SSL",
}

// spelling is a listener name, in upper case, and the keys whose values contain it.
type spelling struct {
	name string
	keys []string
}

// listenerSpellings returns the listener names in the values of the file, in order of appearance.
func (c *checker) listenerSpellings() []spelling {
	const maxNames = 100 // bounds the comparison of all pairs

	var spellings []spelling
	for _, key := range []string{protocolMapKey, listenersKey, advertisedKey, controllerNamesKey, interBrokerKey} {
		value, isSet := c.Props.Get(key)
		if HasReference(value) {
			return nil
		}
		if key == protocolMapKey && !isSet {
			value = "PLAINTEXT,SASL_PLAINTEXT,SASL_SSL" // of the default map
		}

		for _, entry := range java.List(value, ",") {
			name, _, _ := strings.Cut(strings.ToUpper(entry), ":")
			i := slices.IndexFunc(spellings, func(s spelling) bool { return s.name == name })
			if i >= 0 {
				spellings[i].keys = append(spellings[i].keys, key)
			} else if len(spellings) < maxNames {
				spellings = append(spellings, spelling{name: name, keys: []string{key}})
			}
		}
	}
	return spellings
}

// findMisspelling returns the two most similar names that probably mean the same listener.
// Names that appear together in one value, such as INTERNAL and EXTERNAL, are different listeners.
func findMisspelling(spellings []spelling) (wrong, right spelling, found bool) {
	const (
		maxTypos  = 2
		minLength = 4 // shorter names are within maxTypos of unrelated names
		maxLength = 40
	)
	isComparable := func(s spelling) bool { return len(s.name) >= minLength && len(s.name) <= maxLength }

	best := maxTypos + 1
	for i, a := range spellings {
		for _, b := range spellings[i+1:] {
			appearTogether := slices.ContainsFunc(a.keys, func(key string) bool { return slices.Contains(b.keys, key) })
			if appearTogether || !isComparable(a) || !isComparable(b) {
				continue
			}
			if distance := text.Distance(a.name, b.name); distance < best {
				best = distance
				wrong, right = orderSpellings(a, b)
			}
		}
	}
	return wrong, right, best <= maxTypos
}

// orderSpellings decides which of two spellings is wrong. A conventional name is right, or else the
// more frequent name, or else the first.
func orderSpellings(first, second spelling) (wrong, right spelling) {
	isFirstConventional := slices.Contains(conventionalListeners, first.name)
	isSecondConventional := slices.Contains(conventionalListeners, second.name)

	isSecondRight := len(second.keys) > len(first.keys)
	if isFirstConventional != isSecondConventional {
		isSecondRight = isSecondConventional
	}
	if isSecondRight {
		return first, second
	}
	return second, first
}

// blameMisspelling moves a problem with a listener to the misspelled name that causes it, if there
// is one. The usual advice would define the misspelling as one more listener.
func (c *checker) blameMisspelling(problem *Problem) {
	codes := []Code{ListenerUnmapped, InterBrokerListenerMissing, ControllerListenerMissing}
	if !slices.Contains(codes, problem.Code) {
		return
	}
	wrong, right, found := findMisspelling(c.listenerSpellings())
	if !found || !c.IsSet(wrong.keys[0]) {
		return
	}

	// Kafka's message about controller.listener.names is the only one that names no listener.
	isRelated := problem.Code == ControllerListenerMissing ||
		strings.Contains(problem.Message, wrong.name) || strings.Contains(problem.Message, right.name)
	if !isRelated {
		return
	}

	key := wrong.keys[0]
	problem.Key = key
	problem.Pos = c.valuePos(key)
	for _, item := range splitOnCommas(java.Trim(c.original(key))) {
		if name, _, _ := strings.Cut(item.text, ":"); strings.EqualFold(name, wrong.name) {
			problem.Pos = c.valuePosAt(key, item.offset)
		}
	}
	problem.Headline = fmt.Sprintf("unknown listener %s in %s; did you mean %s?", wrong.name, key, right.name)
	problem.Hint = fmt.Sprintf("change %s to %s in %s", wrong.name, right.name, text.And(unique(wrong.keys)))
}
