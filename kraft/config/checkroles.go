package config

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/release"
)

const (
	interBrokerKey = "inter.broker.listener.name"
	interProtoKey  = "security.inter.broker.protocol"
	mechanismKey   = "sasl.mechanism.inter.broker.protocol"
	mechanismsKey  = "sasl.enabled.mechanisms"
	queuedKey      = "queued.max.request.bytes"
	requestKey     = "socket.request.max.bytes"
	perIPKey       = "max.connections.per.ip"
	authDelayKey   = "connection.failed.authentication.delay.ms"
	idleKey        = "connections.max.idle.ms"
	cordonedKey    = "cordoned.log.dirs"
)

// brokerSteps are the checks of validateValues about advertised and inter-broker listeners, and its last ones.
var brokerSteps = []step{
	{in: always, who: servesBrokers, needs: []string{derivedAdvertised, controllerKey}, run: func(c *config) {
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
		p := c.fail(c.given(advertisedKey, listenersKey), message,
			"add a broker listener to listeners, with a name that is not in controller.listener.names")
		if c.Roles.Controller {
			p.Code = ControllerPortShared
		}
		c.failed[derivedAdvertised] = true
	}},
	{in: always, who: servesBrokers, code: InterBrokerListenerMissing, needs: []string{
		derivedAdvertised, interBrokerKey, interProtoKey, controllerKey,
	}, run: func(c *config) {
		if !c.parseInterBroker() {
			return
		}
		names := endpointNames(c.advertisedToClients())
		if !c.require(slices.Contains(names, c.InterBrokerListenerName), c.given(interBrokerKey, interProtoKey),
			"inter.broker.listener.name must be a listener name defined in advertised.listeners. The valid options based on currently configured listeners are "+strings.Join(names, ","),
			fmt.Sprintf(
				"the inter-broker listener %s is not advertised; set inter.broker.listener.name to one of %s",
				c.InterBrokerListenerName, strings.Join(names, ", "))) {
			c.failed[interBrokerKey] = true
		}
	}},
	{in: always, who: servesBrokers, needs: []string{derivedAdvertised, controllerKey}, run: func(c *config) {
		served, names := endpointNames(c.Listeners), endpointNames(c.advertisedToClients())
		if e, ok := find(c.advertisedToClients(), func(e Endpoint) bool { return !c.listens(e.Name) }); ok {
			c.fail(advertisedKey, fmt.Sprintf("advertised.listeners listener names must be equal to or a subset of the ones defined in listeners. Found %s. The valid options based on the current configuration are %s",
				strings.Join(names, ","), strings.Join(served, ",")), fmt.Sprintf("add %s to listeners, or remove it from advertised.listeners", e.Name)).Pos = e.Pos
		}
	}},
	{in: release.Since(release.V4_3), who: asBroker, needs: []string{cordonedKey, logDirsKey, logDirKey}, run: func(c *config) { // * alone means all
		cordoned := c.List(cordonedKey)
		if slices.Contains(cordoned, "*") {
			c.require(len(cordoned) == 1, cordonedKey, "When cordoned.log.dirs is set to *, it must not contain other values",
				"set cordoned.log.dirs to either * or a list of directories")
			return
		}
		dirs, _ := c.logDirs()
		missing := slices.DeleteFunc(cordoned, func(dir string) bool { return slices.Contains(dirs, dir) })
		c.require(len(missing) == 0, cordonedKey, "All entries in cordoned.log.dirs must be present in log.dirs or log.dir. Missing entries : "+strings.Join(missing, ", "),
			"list each directory in cordoned.log.dirs exactly as it appears in log.dirs")
	}},
	{in: always, needs: []string{derivedAdvertised, controllerKey}, code: AdvertisedUnroutable, run: func(c *config) {
		endpoints := c.advertisedToClients()
		if c.since(release.V3_9) {
			controllers, ok := c.advertisedControllers()
			if !ok {
				return
			}
			endpoints = slices.Concat(endpoints, controllers)
		}
		if e, ok := find(endpoints, func(e Endpoint) bool { return e.Host == nonRoutable }); ok {
			const message = "advertised.listeners cannot use the nonroutable meta-address 0.0.0.0. " +
				"Use a routable IP address."
			key := c.given(advertisedKey, listenersKey)
			hint := "set advertised.listeners to a host name or address that other nodes can reach; use 0.0.0.0 " +
				"only in listeners"
			if isAdvertised := c.hasAdvert && slices.Contains(c.Advertised, e); c.forControllers(e) && !isAdvertised {
				key = listenersKey
				hint = fmt.Sprintf("use %s://:%d in listeners, or upgrade to Kafka %s",
					e.Name, e.Port, release.AdvertisesWildcardController.FixedIn())
			}
			c.fail(key, message, hint).Pos = e.Pos
		}
	}},
	{in: always, code: SASLMechanismDisabled, needs: []string{
		interBrokerKey, interProtoKey, derivedListeners, mechanismKey, mechanismsKey,
	}, run: func(c *config) {
		if !c.parseInterBroker() || !strings.HasPrefix(c.interBrokerProtocol, "SASL_") {
			return
		}
		mechanism := c.value(mechanismKey)
		key, mechanisms := mechanismsKey, c.List(mechanismsKey)
		if override := "listener.name." + strings.ToLower(c.InterBrokerListenerName) + "." + mechanismsKey; c.failed[override] {
			return
		} else if c.isSet(override) {
			key, mechanisms = override, texts(splitOnCommas(java.Trim(c.set[override])))
		}
		c.require(slices.Contains(mechanisms, mechanism), key,
			"sasl.mechanism.inter.broker.protocol must be included in sasl.enabled.mechanisms when SASL is used for inter-broker communication",
			fmt.Sprintf("add %s to %s, or set sasl.mechanism.inter.broker.protocol to an enabled mechanism",
				mechanism, key))
	}},
	{in: always, needs: []string{queuedKey, requestKey}, run: func(c *config) {
		queued, request := c.integer(queuedKey), c.integer(requestKey)
		c.require(queued <= 0 || queued >= request, c.given(queuedKey, requestKey), "queued.max.request.bytes must be larger or equal to socket.request.max.bytes",
			fmt.Sprintf("set queued.max.request.bytes to %d or more, or to -1 for no limit", request))
	}},
	{in: release.Since(release.V4_1), needs: []string{overridesKey}, run: (*config).checkOverrides},
	{in: always, needs: []string{perIPKey, overridesKey}, run: func(c *config) {
		overrides, _ := c.readMap(overridesKey)
		c.require(c.integer(perIPKey) != 0 || len(overrides) > 0, perIPKey, "max.connections.per.ip can be set to zero only if max.connections.per.ip.overrides property is set.",
			"set max.connections.per.ip to 1 or more, or list the allowed hosts in max.connections.per.ip.overrides")
	}},
	{in: always, needs: []string{overridesKey}, run: func(c *config) {
		overrides, _ := c.readMap(overridesKey)
		invalid := slices.DeleteFunc(pairKeys(overrides), func(host string) bool { return hostPattern().MatchString(host) })
		c.require(len(invalid) == 0, overridesKey,
			"max.connections.per.ip.overrides contains invalid addresses : "+strings.Join(invalid, ","),
			"use host names or IP addresses in max.connections.per.ip.overrides, and write IPv6 addresses "+
				"without brackets")
	}},
	{in: always, needs: []string{authDelayKey, idleKey}, run: func(c *config) {
		delay, idle := c.integer(authDelayKey), c.integer(idleKey)
		c.require(idle < 0 || delay < idle, c.given(authDelayKey, idleKey), fmt.Sprintf("connection.failed.authentication.delay.ms=%d should always be less than connections.max.idle.ms=%d to prevent failed authentication responses from timing out", delay, idle),
			fmt.Sprintf("set connections.max.idle.ms to more than %d, or to -1 for no limit", delay))
	}},
	{in: always, needs: []string{principalKey}, run: func(c *config) { // wants a class that can also serialize principals
		c.require(!isJDKClass(c.value(principalKey)), principalKey, principalKey+" must implement KafkaPrincipalSerde",
			"set principal.builder.class to "+
				"org.apache.kafka.common.security.authenticator.DefaultKafkaPrincipalBuilder or another class "+
				"that implements KafkaPrincipalSerde")
	}},
}

// advertisedToClients returns the endpoints that clients and brokers use. Up to 3.8 what advertised.listeners names is
// taken as it is.
func (c *config) advertisedToClients() []Endpoint {
	if c.hasAdvert && c.until(release.V3_8) {
		return c.Advertised
	}
	return slices.DeleteFunc(slices.Clone(c.Advertised), c.forControllers)
}

// parseInterBroker computes the inter-broker listener and its protocol.
//
// Source: KafkaConfig.getInterBrokerListenerNameAndSecurityProtocol.
func (c *config) parseInterBroker() bool {
	if c.InterBrokerListenerName != "" {
		return true
	}
	text, ok := c.Text(interBrokerKey)
	if !ok {
		c.InterBrokerListenerName, c.interBrokerProtocol = c.value(interProtoKey), c.value(interProtoKey)
		return true
	}
	if c.isSet(interProtoKey) {
		c.fail(interProtoKey, "Only one of inter.broker.listener.name and security.inter.broker.protocol should be set.",
			"remove security.inter.broker.protocol; listener.security.protocol.map sets the listener's protocol")
		c.failed[interBrokerKey] = true
		return false
	}
	name, t := c.normalised(text, "set "+interBrokerKey+" to a listener name, or remove the line")
	if t == nil && c.ProtocolMap[name] == "" {
		t = c.unmapped(fmt.Sprintf("Listener with name %s defined in %s not found in %s.", name, interBrokerKey, protocolMapKey), name)
	}
	if !c.accept(interBrokerKey, t) {
		t.Code = InterBrokerListenerMissing
		return false
	}
	c.InterBrokerListenerName, c.interBrokerProtocol = name, c.ProtocolMap[name]
	return true
}

func endpointNames(endpoints []Endpoint) []string {
	return unique(text.Each(endpoints, func(e Endpoint) string { return e.Name }))
}

// noControllerListener returns the code of problems that come from controller.listener.names naming no listener of a controller.
func (c *config) noControllerListener() Code {
	if len(c.ControllerListenerNames) == 0 {
		return ControllerNamesMissing
	}
	return ControllerListenerMissing
}

// advertisedControllers is effectiveAdvertisedControllerListeners (3.9 onward): for each controller listener name its
// advertised endpoint, or else the listener, which loses the host 0.0.0.0. It is false when a name is blank, which
// is then reported.
func (c *config) advertisedControllers() (found []Endpoint, ok bool) {
	var advertised []Endpoint
	if c.hasAdvert {
		advertised = c.Advertised
	}
	if !slices.ContainsFunc(slices.Concat(c.Listeners, advertised), c.forControllers) {
		return nil, true
	}
	for _, written := range c.ControllerListenerNames {
		name, t := c.normalised(written, emptyControllerHint)
		if !c.accept(controllerKey, t) {
			return nil, false
		}
		named := func(e Endpoint) bool { return e.Name == name && c.isController(name) }
		if e, ok := find(advertised, named); ok {
			found = append(found, e)
		} else if l, ok := find(c.Listeners, named); ok {
			keepsWildcard := release.AdvertisesWildcardController.Affects(c.Release, c.opts.Patch)
			if l.Host == "" || l.Host == nonRoutable && !keepsWildcard {
				l.Host = ""
				if written == c.ControllerListenerName() && c.since(release.V4_2) && !c.votersRoutable() {
					return nil, false
				}
			}
			found = append(found, l)
		}
	}
	return found, true
}

// votersRoutable wants no voter to have the host 0.0.0.0. Since 4.2 the first controller listener, bound to all addresses, is advertised with the
// address that the voters give this node.
func (c *config) votersRoutable() bool {
	if v, ok := find(c.Voters, func(v Voter) bool { return v.Host == nonRoutable }); ok && !c.failed[votersKey] {
		c.fail(votersKey, "Host string (0.0.0.0) is not routeable",
			"replace 0.0.0.0 in controller.quorum.voters with an address at which other nodes can reach the voter").as(VoterUnroutable).Pos = v.Pos
	}
	return !c.failed[votersKey]
}

func (c *config) checkMigrationQuorum() bool {
	if len(c.Voters) > 0 || c.since(release.V3_9) && len(c.List(bootstrapKey)) > 0 {
		return true
	}
	message := "If using zookeeper.metadata.migration.enable, controller.quorum.voters must contain a parseable set of voters."
	if c.since(release.V3_9) {
		message = "If using zookeeper.metadata.migration.enable, either controller.quorum.bootstrap.servers must contain the set of bootstrap controllers or controller.quorum.voters must contain a parseable set of controllers."
	}
	c.fail(votersKey, message, "list the KRaft controllers in controller.quorum.voters").Code = MigrationIncomplete
	return false
}

func (c *config) checkMigrationDirs() {
	dirs, key := c.logDirs()
	switch {
	case len(dirs) <= 1 || c.until(release.V3_4):
	case c.until(release.V3_6):
		c.fail(key, "Cannot enable ZooKeeper migration when multiple log directories (aka JBOD) are in use.",
			"upgrade to Kafka 3.7 or later before you migrate a broker with multiple directories in log.dirs")
	default:
		c.require(c.protocolAtLeast(release.LevelDirectories), ibpKey, "Cannot enable ZooKeeper migration with multiple log directories (aka JBOD) without setting 'inter.broker.protocol.version' to 3.7-IV2 or higher",
			"set inter.broker.protocol.version to 3.7 or later before you migrate")
	}
}
