package config

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// This file computes the security protocol of each listener, as Kafka does in
// KafkaConfig.effectiveListenerSecurityProtocolMap.

const plaintext = "PLAINTEXT"

// securityProtocols is the set of valid security protocols.
var securityProtocols = map[string]bool{plaintext: true, "SSL": true, "SASL_PLAINTEXT": true, "SASL_SSL": true}

// isSSLOrSASL reports whether name is a security protocol other than PLAINTEXT.
func isSSLOrSASL(name string) bool { return name != plaintext && securityProtocols[name] }

// readProtocolMap sets c.ProtocolMap to the valid entries of listener.security.protocol.map
// and returns the first problem, without reporting it.
//
// Like the other methods in this file, it continues after a problem, so that the map is as
// complete as possible even for a file that Kafka rejects.
func (c *checker) readProtocolMap() *Problem {
	entries, firstProblem := c.parseMap(ProtocolMapKey)

	// If a name is repeated, its last entry wins.
	lastEntry := make(map[string]mapEntry, len(entries))
	for _, entry := range entries {
		lastEntry[entry.key] = entry
	}

	// Kafka reports the first invalid entry that it visits. Since 3.8 it iterates over a
	// Java HashMap. Earlier versions use a Scala map, which keeps the order of a small map.
	names := entryKeys(entries)
	if c.since(release.V3_8) {
		names = java.HashOrder(names, java.StringHash, java.DefaultBuckets)
	}

	c.ProtocolMap = make(map[string]string, len(entries))
	for _, name := range names {
		entry := lastEntry[name]
		problem := c.addProtocol(name, entry.value)
		if problem != nil && firstProblem == nil {
			problem.Key = ProtocolMapKey
			problem.Pos = c.valuePosAt(ProtocolMapKey, entry.offset)
			firstProblem = problem
		}
	}
	if firstProblem != nil {
		return firstProblem
	}

	// Only a KRaft node that uses the default map gets implicit entries.
	if c.isConfigured(ProtocolMapKey) || isZooKeeperBroker(c) {
		return nil
	}
	return c.addImplicitProtocols()
}

// addProtocol adds one entry to c.ProtocolMap, or returns why it is invalid.
func (c *checker) addProtocol(listener, protocol string) *Problem {
	name, problem := c.normalizeListenerName(listener, "write each entry of "+ProtocolMapKey+" as NAME:PROTOCOL")
	if problem != nil {
		return problem
	}

	upper := strings.ToUpper(protocol)
	if !securityProtocols[upper] {
		// The masker does not split values at colons, so it would miss this half of an entry.
		written, isResolved := c.AsWritten(ProtocolMapKey)
		if isResolved && !c.opts.ShowResolved && !strings.Contains(written, ":"+protocol) {
			protocol = written
		}
		return newProblem(fmt.Sprintf("Invalid security protocol `%s` defined in %s", protocol, ProtocolMapKey),
			"map each listener in listener.security.protocol.map to PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL")
	}
	if earlier, ok := c.ProtocolMap[name]; ok && c.since(release.V4_1) {
		return duplicateListenerProblem(name, earlier, upper)
	}

	c.ProtocolMap[name] = upper
	return nil
}

// duplicateListenerProblem returns the exception of Java's Collectors.toMap for a listener
// that is mapped twice.
func duplicateListenerProblem(name, first, second string) *Problem {
	return newProblem(
		fmt.Sprintf("Duplicate key ListenerName(%s) (attempted merging values %s and %s)", name, first, second),
		fmt.Sprintf("list %s only once in listener.security.protocol.map", name))
}

// addImplicitProtocols maps the controller listeners to PLAINTEXT, unless some listener
// is named after an SSL or SASL protocol. It returns the first problem.
func (c *checker) addImplicitProtocols() *Problem {
	if slices.ContainsFunc(c.ControllerListenerNames, isSSLOrSASL) {
		return nil
	}

	hasSecureListener, nameProblem := c.findSecureListener()
	if hasSecureListener {
		return nameProblem
	}

	duplicateProblem := c.mapControllerListenersToPlaintext()
	return cmp.Or(nameProblem, duplicateProblem)
}

// findSecureListener reports whether an entry of listeners is named after an SSL or SASL
// protocol. The search ends at such an entry. It also returns a problem for the first
// visited entry whose name cannot be parsed.
func (c *checker) findSecureListener() (found bool, firstProblem *Problem) {
	for _, item := range c.listItems(ListenersKey) {
		name, ok := c.parseListenerName(item.text)
		if !ok && firstProblem == nil {
			message := "Unable to parse a listener name from " + item.text
			firstProblem = c.problemAt(ListenersKey, item.offset, message, endpointFormHint)
		}
		if isSSLOrSASL(name) {
			return true, firstProblem
		}
	}
	return false, firstProblem
}

// mapControllerListenersToPlaintext adds all controller listeners to c.ProtocolMap. It
// returns a problem for the first repeated name, which Kafka 4.1 and later reject.
func (c *checker) mapControllerListenersToPlaintext() *Problem {
	var firstProblem *Problem
	for i, name := range c.ControllerListenerNames {
		if name == plaintext {
			continue // already in the default map
		}

		isRepeated := slices.Contains(c.ControllerListenerNames[:i], name)
		if isRepeated && c.since(release.V4_1) && firstProblem == nil {
			firstProblem = duplicateListenerProblem(name, plaintext, plaintext)
			firstProblem.Key = ControllerNamesKey
		}

		// Kafka keeps the case of the name here, although it looks names up in uppercase.
		c.ProtocolMap[name] = plaintext
	}
	return firstProblem
}

// parseListenerName returns the uppercase name in an entry of listeners. Up to Kafka 3.8
// the whole entry must be valid; later versions take the text before the first colon.
//
// Source: EndPoint.parseListenerName.
func (c *checker) parseListenerName(entry string) (name string, ok bool) {
	if c.since(release.V3_9) {
		name, _, ok = strings.Cut(entry, ":")
		return strings.ToUpper(name), ok
	}

	match := endpointPattern().FindStringSubmatch(entry)
	if match == nil {
		return "", false
	}
	name = match[1]
	return strings.ToUpper(name), true
}

// unmappedListenerProblem returns a problem with Kafka's message for a listener that has
// no security protocol. Kafka maps controller listeners implicitly, so the real cause can
// be a mistake in controller.listener.names.
func (c *checker) unmappedListenerProblem(name, message string) *Problem {
	// A misspelling differs from name only in case or in surrounding spaces.
	isMisspelling := func(written string) bool {
		return written != name && strings.EqualFold(java.Trim(written), name)
	}
	misspelling, isMisspelled := sliceutil.Find(c.ControllerListenerNames, isMisspelling)
	lacksControllerNames := c.Roles.Controller && len(c.ControllerListenerNames) == 0

	problem := &Problem{Message: message}
	switch {
	case isMisspelled:
		problem.Code = ControllerListenerMissing
		problem.Hint = fmt.Sprintf("change %q to %s in controller.listener.names; the name must match exactly",
			misspelling, name)
	case lacksControllerNames && !c.isConfigured(ProtocolMapKey):
		problem.Code = ControllerNamesMissing
		problem.Hint = "set controller.listener.names to the name of the controllers' listener"
	case isControllerOnly(c) && strings.EqualFold(name, c.value(InterBrokerKey)):
		// The listener belongs to the brokers, so any other protocol would break a migration.
		problem.Code = ListenerUnmapped
		problem.Headline = unmappedHeadline(name)
		problem.Hint = fmt.Sprintf("add %s to %s, with the protocol that the brokers use for that listener",
			name, ProtocolMapKey)
	default:
		problem.Code = ListenerUnmapped
		problem.Headline = unmappedHeadline(name)
		problem.Hint = fmt.Sprintf(
			"add %s:PLAINTEXT (or SSL, SASL_PLAINTEXT, SASL_SSL) to %s, or use a listener name that is already mapped",
			name, ProtocolMapKey)
	}
	return problem
}
