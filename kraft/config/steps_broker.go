package config

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// brokerSteps returns the last checks of KafkaConfig.validateValues, which concern the
// advertised listeners, the inter-broker listener and the connection limits.
func brokerSteps() []step {
	return []step{
		{
			releases: always,
			onlyIf:   isAnyBroker,
			needs:    []string{derivedAdvertised, ControllerNamesKey},
			run:      (*checker).checkHasBrokerListener,
		},
		{
			releases: always,
			onlyIf:   isAnyBroker,
			needs:    []string{derivedAdvertised, InterBrokerKey, InterBrokerProtocolKey, ControllerNamesKey},
			code:     InterBrokerListenerMissing,
			run:      (*checker).checkInterBrokerListenerIsAdvertised,
		},
		{
			releases: always,
			onlyIf:   isAnyBroker,
			needs:    []string{derivedAdvertised, ControllerNamesKey},
			run:      (*checker).checkAdvertisedListenersExist,
		},
		{
			releases: since43,
			onlyIf:   hasBrokerRole,
			needs:    []string{cordonedKey, LogDirsKey, LogDirKey},
			run:      (*checker).checkCordonedLogDirs,
		},
		{
			releases: always,
			needs:    []string{derivedAdvertised, ControllerNamesKey},
			code:     AdvertisedUnroutable,
			run:      (*checker).checkAdvertisedHostsAreRoutable,
		},
		{
			releases: always,
			needs:    []string{InterBrokerKey, InterBrokerProtocolKey, derivedListeners},
			run:      (*checker).checkInterBrokerValues,
		},
		{
			releases: always,
			needs: []string{
				InterBrokerKey, InterBrokerProtocolKey, derivedListeners, BrokerMechanismKey, EnabledMechanismsKey,
			},
			code: SASLMechanismDisabled,
			run:  (*checker).checkInterBrokerMechanism,
		},
		{
			releases: always,
			needs:    []string{queuedBytesKey, requestBytesKey},
			run:      (*checker).checkQueuedRequestBytes,
		},
		{
			releases: since41,
			needs:    []string{ipOverridesKey},
			run:      (*checker).checkIPOverrideLimits,
		},
		{
			releases: always,
			needs:    []string{connectionsPerIPKey, ipOverridesKey},
			run:      (*checker).checkConnectionsPerIP,
		},
		{
			releases: always,
			needs:    []string{ipOverridesKey},
			run:      (*checker).checkIPOverrideHosts,
		},
		{
			releases: always,
			needs:    []string{authDelayKey, maxIdleKey},
			run:      (*checker).checkAuthenticationDelay,
		},
		{
			releases: always,
			needs:    []string{principalBuilderKey},
			run:      (*checker).checkPrincipalBuilder,
		},
	}
}

// checkHasBrokerListener requires a broker to advertise at least one listener to clients.
func (c *checker) checkHasBrokerListener() {
	if len(c.advertisedToClients()) > 0 {
		return
	}

	message := "There must be at least one broker advertised listener."
	if c.until(release.V3_8) {
		message = "There must be at least one advertised listener."
	}
	if c.Roles.Broker {
		message += " Perhaps all listeners appear in controller.listener.names?"
	}

	key := c.firstSetKey(AdvertisedKey, ListenersKey)
	problem := c.fail(key, message, "add a broker listener to "+key+", with a name that is not in "+ControllerNamesKey)
	if c.Roles.Controller {
		// On a combined node, the broker has only the controller's listeners.
		problem.Code = ControllerPortShared
	}

	// Skip the later checks of the advertised listeners, which would repeat this mistake.
	c.failed[derivedAdvertised] = true
}

// checkInterBrokerListenerIsAdvertised requires the inter-broker listener to be one of the
// listeners that the broker advertises.
func (c *checker) checkInterBrokerListenerIsAdvertised() {
	if !c.readInterBrokerListener() {
		return
	}
	names := endpointNames(c.advertisedToClients())
	if slices.Contains(names, c.InterBrokerListenerName) {
		return
	}

	hint := fmt.Sprintf("the inter-broker listener %s is not advertised; set inter.broker.listener.name to one of %s",
		c.InterBrokerListenerName, strings.Join(names, ", "))
	if c.isConfigured(InterBrokerProtocolKey) {
		hint += ", and remove " + InterBrokerProtocolKey // Kafka allows only one of the two keys
	}
	c.fail(c.firstSetKey(InterBrokerKey, InterBrokerProtocolKey),
		"inter.broker.listener.name must be a listener name defined in advertised.listeners. The valid options "+
			"based on currently configured listeners are "+strings.Join(names, ","),
		hint)

	// Skip the later checks of the inter-broker listener, whichever key was reported.
	c.failed[InterBrokerKey] = true
}

// checkAdvertisedListenersExist requires each advertised listener to be in listeners.
func (c *checker) checkAdvertisedListenersExist() {
	advertised := c.advertisedToClients()
	unknown, found := sliceutil.Find(advertised, func(e Endpoint) bool { return !c.hasListener(e.Name) })
	if !found {
		return
	}

	problem := c.failAt(AdvertisedKey, unknown.Pos,
		fmt.Sprintf("advertised.listeners listener names must be equal to or a subset of the ones defined in "+
			"listeners. Found %s. The valid options based on the current configuration are %s",
			strings.Join(endpointNames(advertised), ","), strings.Join(endpointNames(c.Listeners), ",")),
		"add "+unknown.Name+" to listeners"+c.offerToUnadvertise(unknown.Name))
	problem.Headline = "listener " + unknown.Name + " is in advertised.listeners but not in listeners"
	problem.isUnboundListener = true
}

// offerToUnadvertise returns the alternative that ends the hint for an advertised listener that is not
// in listeners. It returns "" if the broker must advertise that listener.
func (c *checker) offerToUnadvertise(name string) string {
	if name == c.InterBrokerListenerName || len(c.advertisedToClients()) == 1 {
		return ""
	}
	return ", or remove " + name + " from " + AdvertisedKey
}

// checkCordonedLogDirs requires either a list of log directories or a single *, which
// stands for all of them.
func (c *checker) checkCordonedLogDirs() {
	cordoned := c.List(cordonedKey)
	if slices.Contains(cordoned, "*") {
		c.require(len(cordoned) == 1, cordonedKey,
			"When cordoned.log.dirs is set to *, it must not contain other values",
			"set cordoned.log.dirs to either * or a list of directories")
		return
	}

	dirs, _ := c.effectiveLogDirs()
	missing := sliceutil.Reject(cordoned, func(dir string) bool { return slices.Contains(dirs, dir) })
	c.require(len(missing) == 0, cordonedKey,
		"All entries in cordoned.log.dirs must be present in log.dirs or log.dir. Missing entries : "+
			strings.Join(missing, ", "),
		"list only the node's log directories in cordoned.log.dirs, with exactly the same spelling")
}

// checkAdvertisedHostsAreRoutable rejects 0.0.0.0 as an advertised host. Since Kafka 3.9
// the check includes the controller listeners.
func (c *checker) checkAdvertisedHostsAreRoutable() {
	endpoints := c.advertisedToClients()
	if c.since(release.V3_9) {
		controllers, ok := c.resolveControllerEndpoints()
		if !ok {
			return
		}
		endpoints = slices.Concat(endpoints, controllers)
	}

	endpoint, found := sliceutil.Find(endpoints, func(e Endpoint) bool { return e.Host == nonRoutableHost })
	if !found {
		return
	}

	const message = "advertised.listeners cannot use the nonroutable meta-address 0.0.0.0. Use a routable IP address."

	// Some versions advertise the wildcard host of a controller listener by mistake.
	isExplicit := c.hasAdvertised && slices.Contains(c.Advertised, endpoint)
	if c.isControllerEndpoint(endpoint) && !isExplicit {
		defect := release.AdvertisesWildcardController
		problem := c.failAt(ListenersKey, endpoint.Pos, message,
			fmt.Sprintf("use %s://:%d (without 0.0.0.0) in listeners, or upgrade to Kafka %s, which fixes %s",
				endpoint.Name, endpoint.Port, defect.FixedIn(), defect.Issue))
		problem.Headline = fmt.Sprintf("controller listener %s binds to 0.0.0.0, which Kafka %s.0 rejects",
			endpoint.Name, c.Release)
		return
	}
	c.failAt(c.firstSetKey(AdvertisedKey, ListenersKey), endpoint.Pos, message,
		"set advertised.listeners to a host name or address that other nodes can reach; use 0.0.0.0 "+
			"only in listeners")
}

// checkInterBrokerMechanism requires the SASL mechanism that brokers use among themselves
// to be enabled on the inter-broker listener.
func (c *checker) checkInterBrokerMechanism() {
	if !c.readInterBrokerListener() {
		return
	}
	if !strings.HasPrefix(c.interBrokerProtocol, "SASL_") {
		return
	}

	// The listener's own setting, if there is one, overrides the general key.
	listenerKey := ListenerPrefix(c.InterBrokerListenerName) + EnabledMechanismsKey
	if c.failed[listenerKey] {
		return
	}

	key := EnabledMechanismsKey
	enabled := c.List(EnabledMechanismsKey)
	if c.isConfigured(listenerKey) {
		key = listenerKey
		enabled = itemTexts(splitOnCommas(c.original(listenerKey)))
	}

	mechanism := c.value(BrokerMechanismKey)
	if slices.Contains(enabled, mechanism) {
		return
	}

	// A broker exits if any listener enables a mechanism without a JAAS entry, so the hint names the
	// listener's own key and the entry.
	loginKey := ListenerPrefix(c.InterBrokerListenerName) + strings.ToLower(mechanism) + ".sasl.jaas.config"
	hint := fmt.Sprintf("set %s to an enabled mechanism, or enable %s in %s and put its JAAS entry in %s",
		BrokerMechanismKey, mechanism, listenerKey, loginKey)

	// The default is GSSAPI. Enabling it would satisfy this check, but the broker would then
	// fail for lack of a Kerberos login.
	if !c.isConfigured(BrokerMechanismKey) && len(enabled) > 0 {
		hint = fmt.Sprintf("set %s to %s, because its default is %s", BrokerMechanismKey, text.Or(enabled), mechanism)
	}
	c.fail(key, "sasl.mechanism.inter.broker.protocol must be included in sasl.enabled.mechanisms when SASL is "+
		"used for inter-broker communication", hint)
}

// checkQueuedRequestBytes requires the request queue to have room for the largest request.
func (c *checker) checkQueuedRequestBytes() {
	queuedBytes := c.integer(queuedBytesKey)
	requestBytes := c.integer(requestBytesKey)
	isUnlimited := queuedBytes <= 0
	c.require(isUnlimited || queuedBytes >= requestBytes, c.firstSetKey(queuedBytesKey, requestBytesKey),
		"queued.max.request.bytes must be larger or equal to socket.request.max.bytes",
		fmt.Sprintf("set queued.max.request.bytes to %d or more, or to -1 for no limit", requestBytes))
}

// checkConnectionsPerIP allows a limit of 0 connections only if some hosts override it.
func (c *checker) checkConnectionsPerIP() {
	overrides, _ := c.parseMap(ipOverridesKey) // checkIPOverrideLimits reports errors
	allowsSomeHost := c.integer(connectionsPerIPKey) != 0 || len(overrides) > 0
	c.require(allowsSomeHost, connectionsPerIPKey,
		"max.connections.per.ip can be set to zero only if max.connections.per.ip.overrides property is set.",
		"set max.connections.per.ip to 1 or more, or list the allowed hosts in max.connections.per.ip.overrides")
}

// checkIPOverrideHosts requires each per-IP override to name a host or an IP address.
func (c *checker) checkIPOverrideHosts() {
	overrides, _ := c.parseMap(ipOverridesKey) // checkIPOverrideLimits reports errors
	invalid := sliceutil.Reject(entryKeys(overrides), isValidHost)
	c.require(len(invalid) == 0, ipOverridesKey,
		"max.connections.per.ip.overrides contains invalid addresses : "+strings.Join(invalid, ","),
		"use host names or IP addresses in max.connections.per.ip.overrides, and write IPv6 addresses "+
			"without brackets")
}

// checkAuthenticationDelay requires the response to a failed authentication to be sent
// before the idle connection is closed.
func (c *checker) checkAuthenticationDelay() {
	delay := c.integer(authDelayKey)
	maxIdle := c.integer(maxIdleKey)
	neverTimesOut := maxIdle < 0
	c.require(neverTimesOut || delay < maxIdle, c.firstSetKey(authDelayKey, maxIdleKey),
		fmt.Sprintf("connection.failed.authentication.delay.ms=%d should always be less than "+
			"connections.max.idle.ms=%d to prevent failed authentication responses from timing out", delay, maxIdle),
		fmt.Sprintf("set connections.max.idle.ms to more than %d, or to -1 for no limit", delay))
}

// checkPrincipalBuilder requires a class that can serialize principals. The node's
// classpath is unknown, so only JDK classes are rejected; they implement no Kafka interface.
func (c *checker) checkPrincipalBuilder() {
	c.require(!isJDKClass(c.value(principalBuilderKey)), principalBuilderKey,
		principalBuilderKey+" must implement KafkaPrincipalSerde",
		"set principal.builder.class to "+
			"org.apache.kafka.common.security.authenticator.DefaultKafkaPrincipalBuilder or another class "+
			"that implements KafkaPrincipalSerde")
}
