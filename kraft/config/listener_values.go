package config

import (
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/kraft/release"
)

// This file checks the values behind a listener's prefix. Whenever Kafka reads the settings of a
// listener, it checks the type and range of every server key behind the prefix, even of a key that
// has no effect on the listener. It never reads the prefix of a listener that the node does not use.
//
// Source: AbstractConfig.valuesWithPrefixOverride. testdata/listener-values has Kafka's verdicts.

// checkInterBrokerValues checks the values of the inter-broker listener if it uses SASL, because
// KafkaConfig then reads the listener's settings to find the enabled mechanisms.
func (c *checker) checkInterBrokerValues() {
	if !c.readInterBrokerListener() || !strings.HasPrefix(c.interBrokerProtocol, "SASL_") {
		return
	}
	for _, failure := range c.findInvalidListenerValues(c.InterBrokerListenerName) {
		c.report(failure.Key, failure.Problem)
	}
}

// readInvalidListenerValues records the values that Kafka rejects only when it starts a listener
// or connects to one. kafka-storage does neither, so they are not problems of the Verdict.
func (c *checker) readInvalidListenerValues() {
	for _, listener := range c.UsedListenerNames() {
		for _, failure := range c.findInvalidListenerValues(listener) {
			c.hideSecrets(failure.Problem)
			c.invalidListenerValues = append(c.invalidListenerValues, failure)
		}
	}
}

// findInvalidListenerValues returns a failure for each invalid value behind the prefix of a
// listener. It skips the keys that are unknown or have already been reported.
func (c *checker) findInvalidListenerValues(listener string) []LateFailure {
	var failures []LateFailure
	for _, entry := range c.Props.EffectiveEntries() {
		suffix, hasPrefix := strings.CutPrefix(entry.Key, ListenerPrefix(listener))
		value := c.originals[entry.Key]
		if !hasPrefix || c.failed[entry.Key] || HasReference(value) {
			continue
		}

		baseKey := trimMechanism(c.Release, suffix)
		problem := findInvalidValue(c.Release, baseKey, value)
		if problem == nil {
			continue
		}

		// Kafka's message has the key without its prefix, but the user must edit the whole key.
		problem.Key = entry.Key
		problem.Pos = c.Pos(entry.Key)
		problem.Hint = strings.Replace(problem.Hint, " "+baseKey, " "+entry.Key, 1)
		problem.Headline = "invalid value for " + entry.Key
		if Definition(c.Release, baseKey).Type == release.TypeClass {
			problem.Headline = missingClassHeadline(entry.Key)
		}

		acceptedEarlier := func(version release.Release) bool {
			return version < c.Release && findInvalidValue(version, baseKey, value) == nil
		}
		failures = append(failures, LateFailure{
			Problem:      problem,
			Listener:     listener,
			Stops:        true,
			WorkedBefore: slices.ContainsFunc(release.All(), acceptedEarlier),
		})
	}
	return failures
}

// trimMechanism removes the first segment of key unless key is defined. The segment is meant
// for a SASL mechanism, as in plain.connections.max.reauth.ms, but Kafka accepts any word.
func trimMechanism(version release.Release, key string) string {
	if _, isDefined := release.LookupConfigKey(version, key); isDefined {
		return key
	}
	_, baseKey, _ := strings.Cut(key, ".")
	return baseKey
}
