package config

import (
	"fmt"
	"strings"

	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// This file determines the listeners that have a special purpose: the inter-broker
// listener, the controller listeners, and the listeners that are advertised to clients.

// nonRoutableHost is valid in listeners, but Kafka refuses to advertise it.
const nonRoutableHost = "0.0.0.0"

const emptyControllerNameHint = "remove the extra comma from " + ControllerNamesKey +
	", or add the missing listener name"

// ListenerPrefix returns the prefix of the keys that apply to only one listener.
func ListenerPrefix(name string) string { return "listener.name." + strings.ToLower(name) + "." }

// parseControllerListenerNames parses controller.listener.names. Up to Kafka 4.0, spaces around
// a comma are part of the names, and an empty name counts as an entry.
func (c *checker) parseControllerListenerNames() []string {
	if c.since(release.V4_1) {
		return c.List(ControllerNamesKey)
	}
	if names := c.value(ControllerNamesKey); names != "" {
		return java.Split(names, ",")
	}
	return nil
}

// readInterBrokerListener sets the name and the security protocol of the inter-broker
// listener, if they are not set yet. It returns false if it reported a problem.
//
// Source: KafkaConfig.getInterBrokerListenerNameAndSecurityProtocol.
func (c *checker) readInterBrokerListener() bool {
	if c.InterBrokerListenerName != "" {
		return true
	}

	value, ok := c.Text(InterBrokerKey)
	if !ok {
		// By default, the listener is named after its protocol.
		c.interBrokerProtocol = c.value(InterBrokerProtocolKey)
		c.InterBrokerListenerName = c.interBrokerProtocol
		return true
	}
	if c.isConfigured(InterBrokerProtocolKey) {
		problem := c.fail(InterBrokerProtocolKey,
			"Only one of inter.broker.listener.name and security.inter.broker.protocol should be set.",
			"remove security.inter.broker.protocol; listener.security.protocol.map sets the listener's protocol")
		problem.Headline = InterBrokerKey + " and " + InterBrokerProtocolKey + " must not both be set"
		c.failed[InterBrokerKey] = true // later steps cannot rely on either key
		return false
	}

	name, problem := c.normalizeListenerName(value, "set "+InterBrokerKey+" to the name of a broker listener")
	if problem == nil && c.ProtocolMap[name] == "" {
		problem = c.unmappedListenerProblem(name,
			fmt.Sprintf("Listener with name %s defined in %s not found in %s.", name, InterBrokerKey, ProtocolMapKey))
	}
	if problem != nil {
		problem.Code = InterBrokerListenerMissing
		c.report(InterBrokerKey, problem)
		return false
	}

	c.InterBrokerListenerName = name
	c.interBrokerProtocol = c.ProtocolMap[name]
	return true
}

// advertisedToClients returns the endpoints that clients and other brokers connect to.
// Up to 3.8, Kafka does not remove controller listeners from advertised.listeners.
func (c *checker) advertisedToClients() []Endpoint {
	if c.hasAdvertised && c.until(release.V3_8) {
		return c.Advertised
	}
	return sliceutil.Reject(c.Advertised, c.isControllerEndpoint)
}

// resolveControllerEndpoints returns the endpoint that Kafka 3.9 and later advertise for
// each controller listener. If a listener name or a voter is invalid, it reports the
// problem and returns false.
//
// Source: KafkaConfig.effectiveAdvertisedControllerListeners.
func (c *checker) resolveControllerEndpoints() (endpoints []Endpoint, ok bool) {
	var advertised []Endpoint
	if c.hasAdvertised {
		advertised = sliceutil.Filter(c.Advertised, c.isControllerEndpoint)
	}
	bound := sliceutil.Filter(c.Listeners, c.isControllerEndpoint)
	if len(advertised) == 0 && len(bound) == 0 {
		return nil, true
	}

	for _, writtenName := range c.ControllerListenerNames {
		name, problem := c.normalizeListenerName(writtenName, emptyControllerNameHint)
		if problem != nil {
			c.report(ControllerNamesKey, problem)
			return nil, false
		}

		// An entry in advertised.listeners takes precedence over the one in listeners.
		hasName := func(e Endpoint) bool { return e.Name == name }
		if endpoint, found := sliceutil.Find(advertised, hasName); found {
			endpoints = append(endpoints, endpoint)
			continue
		}
		listener, found := sliceutil.Find(bound, hasName)
		if !found {
			continue
		}
		listener.Host = c.advertisedControllerHost(listener.Host)

		// Since 4.2, if the first controller listener is bound to all addresses, Kafka
		// advertises the node's address from controller.quorum.voters. Only the check of the
		// voters is reproduced here; the endpoint keeps its empty host.
		isFirst := writtenName == c.ControllerListenerName()
		if c.since(release.V4_2) && isFirst && listener.Host == "" {
			if !c.checkVotersAreRoutable() {
				return nil, false
			}
		}
		endpoints = append(endpoints, listener)
	}
	return endpoints, true
}

// advertisedControllerHost returns the host that Kafka advertises for a controller listener
// that is missing from advertised.listeners. Kafka replaces 0.0.0.0 with the empty host,
// except in the versions that have the defect [release.AdvertisesWildcardController].
func (c *checker) advertisedControllerHost(boundHost string) string {
	hasDefect := release.AdvertisesWildcardController.Affects(c.Release, c.opts.Patch)
	if boundHost == nonRoutableHost && !hasDefect {
		return ""
	}
	return boundHost
}

// checkVotersAreRoutable rejects 0.0.0.0 as the host of a voter. It reports whether the
// voters are valid.
func (c *checker) checkVotersAreRoutable() bool {
	if c.failed[VotersKey] {
		return false
	}
	voter, found := sliceutil.Find(c.Voters, func(v Voter) bool { return v.Host == nonRoutableHost })
	if !found {
		return true
	}

	problem := c.failAt(VotersKey, voter.Pos,
		"Host string (0.0.0.0) is not routeable",
		"replace 0.0.0.0 in controller.quorum.voters with an address at which other nodes can reach the voter")
	problem.Code = VoterUnroutable
	return false
}
