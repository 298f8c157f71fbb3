package config

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// nonRoutableHost is valid in listeners, but Kafka refuses to advertise it.
const nonRoutableHost = "0.0.0.0"

const (
	emptyControllerNameHint = "remove the extra comma from " + controllerNamesKey + ", or add the missing listener name"
	endpointFormHint        = "write each entry of listeners and advertised.listeners as NAME://host:port, separated " +
		"by commas"
)

// Endpoint is one entry of listeners or advertised.listeners.
type Endpoint struct {
	Name string // the listener name, in uppercase

	// HostPort is the address as written. An empty host means all interfaces in listeners,
	// and the canonical host name in advertised.listeners. Kafka does not check the port.
	HostPort

	Protocol string   // PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL
	Pos      Position // the position of the entry; zero for a default
}

// String returns the endpoint as NAME://host:port.
func (e Endpoint) String() string { return e.Name + "://" + e.HostPort.String() }

// endpointNames returns the distinct listener names of endpoints.
func endpointNames(endpoints []Endpoint) []string {
	return unique(sliceutil.Map(endpoints, func(e Endpoint) string { return e.Name }))
}

// listenerPrefix returns the prefix of the keys that apply to only one listener.
func listenerPrefix(name string) string { return "listener.name." + strings.ToLower(name) + "." }

// controllerListenerNames parses controller.listener.names. Up to Kafka 4.0, spaces around
// a comma are part of the names, and an empty name counts as an entry.
func (c *checker) controllerListenerNames() []string {
	if c.since(release.V4_1) {
		return c.List(controllerNamesKey)
	}
	if names := c.value(controllerNamesKey); names != "" {
		return java.Split(names, ",")
	}
	return nil
}

// normalizeListenerName returns name in uppercase. Since Kafka 3.6 a blank name is a
// problem, which gets the given hint.
//
// Source: ListenerName.normalised.
func (c *checker) normalizeListenerName(name, hint string) (string, *Problem) {
	if java.Trim(name) == "" && c.since(release.V3_6) {
		return "", newProblem("The provided listener name is null or empty string", hint)
	}
	return strings.ToUpper(name), nil
}

// parseEndpoints returns the readable entries of listeners or advertised.listeners, and
// reports the first problem.
func (c *checker) parseEndpoints(key string) []Endpoint {
	endpoints, problem := parseList(c, key, c.parseEndpoint)
	isParseError := problem != nil
	if !isParseError {
		problem = c.findEndpointConflict(key, endpoints)
	}
	if problem == nil {
		return endpoints
	}

	// Kafka wraps parse errors in another exception, and since 4.3 also conflicts.
	if isParseError || c.since(release.V4_3) {
		problem.Message = fmt.Sprintf("Error creating broker listeners from '%s': %s",
			c.formatListeners(key), problem.Message)
	}
	c.report(key, problem)
	return endpoints
}

// formatListeners returns the value of key as Kafka prints it, which is a list since 4.2.
func (c *checker) formatListeners(key string) string {
	if c.since(release.V4_2) {
		return javaList(c.List(key))
	}
	return c.value(key)
}

// endpointPattern matches NAME://host:port, with optional brackets around the host.
//
// Source: EndPoint.uriParseExp.
var endpointPattern = text.LazyRegexp(`^(` + javaDot + `*)://\[?(` + hostChars + `)\]?:(-?[0-9]+)$`)

// parseEndpoint parses an entry of listeners or advertised.listeners. If the listener has
// no security protocol, it returns both the endpoint and a problem.
func (c *checker) parseEndpoint(entry string, pos Position) (Endpoint, *Problem) {
	match := endpointPattern().FindStringSubmatch(entry)
	if match == nil {
		return Endpoint{}, newProblem("Unable to parse "+entry+" to a broker endpoint", endpointFormHint)
	}
	writtenName := match[1]
	host := match[2]
	writtenPort := match[3]

	name, problem := c.normalizeListenerName(writtenName, "add a listener name before :// in "+entry)
	if problem != nil {
		return Endpoint{}, problem
	}
	port, err := java.ParseInt(writtenPort, 32)
	if err != nil {
		return Endpoint{}, newProblem(err.Error(), "use a port from 1 to 65535 for listener "+name)
	}

	endpoint := Endpoint{
		Name:     name,
		HostPort: HostPort{Host: host, Port: int(port)},
		Protocol: c.ProtocolMap[name],
		Pos:      pos,
	}
	if endpoint.Protocol == "" {
		return endpoint, c.unmappedListenerProblem(name, "No security protocol defined for listener "+name)
	}
	return endpoint, nil
}

// findEndpointConflict returns a problem if two endpoints have the same name or, in
// listeners only, conflicting ports.
//
// Source: CoreUtils.listenerListToEndPoints, since 4.3 AbstractKafkaConfig.validate.
func (c *checker) findEndpointConflict(key string, endpoints []Endpoint) *Problem {
	seen := make(map[string]bool, len(endpoints))
	byPort := make(map[int][]Endpoint, len(endpoints))
	for _, endpoint := range endpoints {
		if seen[endpoint.Name] {
			return &Problem{
				Message: "Each listener must have a different name, listeners: " + c.formatListeners(key),
				Hint:    "use a different name for each entry in " + key,
				Pos:     endpoint.Pos,
			}
		}
		seen[endpoint.Name] = true
		byPort[endpoint.Port] = append(byPort[endpoint.Port], endpoint)
	}
	if key != listenersKey {
		return nil
	}

	for _, endpoint := range endpoints {
		// Port 0 lets the operating system choose a free port.
		group := byPort[endpoint.Port]
		if endpoint.Port == 0 || len(group) == 1 {
			continue
		}
		if problem := c.findPortConflict(group); problem != nil {
			return problem
		}
	}
	return nil
}

// findPortConflict returns a problem unless the listeners in group may share their port.
// Since Kafka 3.6, one IPv4 address and one IPv6 address may.
func (c *checker) findPortConflict(group []Endpoint) *Problem {
	// Earlier versions do not distinguish IP addresses from host names.
	var ips []netip.Addr
	if c.since(release.V3_6) {
		for _, endpoint := range group {
			if ip, err := netip.ParseAddr(endpoint.Host); err == nil {
				ips = append(ips, ip)
			}
		}
	}
	hostNameCount := len(group) - len(ips)
	isDualStack := len(ips) == 2 && ips[0].Is4() != ips[1].Is4()
	if hostNameCount == 0 && isDualStack {
		return nil
	}

	last := group[len(group)-1]
	problem := &Problem{
		Message: c.portConflictMessage(last.Port, hostNameCount, len(ips)),
		Pos:     last.Pos,
		Hint:    "use a different port for each entry in listeners; only an IPv4 and an IPv6 address can share a port",
	}
	if slices.ContainsFunc(group, c.isControllerEndpoint) {
		problem.Code = ControllerPortShared
	}
	return problem
}

// portConflictMessage returns Kafka's message for a port that is shared by the given
// numbers of host names and IP addresses.
func (c *checker) portConflictMessage(port, hostNameCount, ipCount int) string {
	listeners := c.formatListeners(listenersKey)
	switch {
	case hostNameCount > 1:
		return "Each listener must have a different port, listeners: " + listeners
	case ipCount == 2:
		return fmt.Sprintf("If you have two listeners on the same port then one needs to be IPv4 and the "+
			"other IPv6, listeners: %s, port: %d", listeners, port)
	default:
		return fmt.Sprintf("Each listener must have a different port unless exactly one listener has an "+
			"IPv4 address and the other IPv6 address, listeners: %s, port: %d", listeners, port)
	}
}

// readInterBrokerListener sets the name and the security protocol of the inter-broker
// listener, if they are not set yet. It returns false if it reported a problem.
//
// Source: KafkaConfig.getInterBrokerListenerNameAndSecurityProtocol.
func (c *checker) readInterBrokerListener() bool {
	if c.InterBrokerListenerName != "" {
		return true
	}

	value, ok := c.Text(interBrokerKey)
	if !ok {
		// By default, the listener is named after its protocol.
		c.interBrokerProtocol = c.value(interBrokerProtocolKey)
		c.InterBrokerListenerName = c.interBrokerProtocol
		return true
	}
	if c.isSet(interBrokerProtocolKey) {
		c.fail(interBrokerProtocolKey,
			"Only one of inter.broker.listener.name and security.inter.broker.protocol should be set.",
			"remove security.inter.broker.protocol; listener.security.protocol.map sets the listener's protocol")
		c.failed[interBrokerKey] = true
		return false
	}

	name, problem := c.normalizeListenerName(value, "set "+interBrokerKey+" to a listener name, or remove the line")
	if problem == nil && c.ProtocolMap[name] == "" {
		problem = c.unmappedListenerProblem(name,
			fmt.Sprintf("Listener with name %s defined in %s not found in %s.", name, interBrokerKey, protocolMapKey))
	}
	if problem != nil {
		problem.Code = InterBrokerListenerMissing
		c.report(interBrokerKey, problem)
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
	return slices.DeleteFunc(slices.Clone(c.Advertised), c.isControllerEndpoint)
}

// advertisedControllerListeners returns the endpoint that Kafka 3.9 and later advertise
// for each controller listener. It returns false if a name or a voter is invalid, in
// which case the problem has been reported.
//
// Source: KafkaConfig.effectiveAdvertisedControllerListeners.
func (c *checker) advertisedControllerListeners() (endpoints []Endpoint, ok bool) {
	var explicit []Endpoint
	if c.hasAdvertised {
		explicit = c.Advertised
	}
	if !slices.ContainsFunc(slices.Concat(c.Listeners, explicit), c.isControllerEndpoint) {
		return nil, true
	}

	keepsWildcard := release.AdvertisesWildcardController.Affects(c.Release, c.opts.Patch)
	for _, written := range c.ControllerListenerNames {
		name, problem := c.normalizeListenerName(written, emptyControllerNameHint)
		if !c.requireNoProblem(controllerNamesKey, problem) {
			return nil, false
		}

		hasName := func(e Endpoint) bool { return e.Name == name && c.isControllerName(name) }
		if endpoint, found := sliceutil.Find(explicit, hasName); found {
			endpoints = append(endpoints, endpoint)
			continue
		}
		listener, found := sliceutil.Find(c.Listeners, hasName)
		if !found {
			continue
		}

		// Kafka replaces 0.0.0.0 with the empty host, except in versions with the defect.
		if listener.Host == nonRoutableHost && !keepsWildcard {
			listener.Host = ""
		}

		// Since 4.2, if the first controller listener is bound to all addresses, Kafka
		// advertises the node's address from controller.quorum.voters. Only the check of the
		// voters is reproduced here; the endpoint keeps its empty host.
		usesVoterAddress := listener.Host == "" && written == c.ControllerListenerName() && c.since(release.V4_2)
		if usesVoterAddress && !c.checkVotersAreRoutable() {
			return nil, false
		}
		endpoints = append(endpoints, listener)
	}
	return endpoints, true
}

// checkVotersAreRoutable rejects 0.0.0.0 as the host of a voter. It reports whether the
// voters are valid.
func (c *checker) checkVotersAreRoutable() bool {
	if c.failed[votersKey] {
		return false
	}
	voter, found := sliceutil.Find(c.Voters, func(v Voter) bool { return v.Host == nonRoutableHost })
	if !found {
		return true
	}

	problem := c.failAt(votersKey, voter.Pos,
		"Host string (0.0.0.0) is not routeable",
		"replace 0.0.0.0 in controller.quorum.voters with an address at which other nodes can reach the voter")
	problem.Code = VoterUnroutable
	return false
}
