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

// This file parses the entries of listeners and advertised.listeners.

const endpointFormHint = "write each entry of listeners and advertised.listeners as NAME://host:port, separated " +
	"by commas"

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

// normalizeListenerName returns name in uppercase. Since Kafka 3.6, it returns a problem
// with the given hint if the name is blank.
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

// endpointPattern matches NAME://host:port, with optional brackets around the host. Its
// groups are the name, the host and the port.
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
	seenNames := make(map[string]bool, len(endpoints))
	for _, endpoint := range endpoints {
		if seenNames[endpoint.Name] {
			return &Problem{
				Message: "Each listener must have a different name, listeners: " + c.formatListeners(key),
				Hint:    "use a different name for each entry in " + key,
				Pos:     endpoint.Pos,
			}
		}
		seenNames[endpoint.Name] = true
	}
	if key != ListenersKey {
		return nil
	}

	const anyFreePort = 0 // the operating system chooses the port
	for _, group := range sliceutil.GroupBy(endpoints, func(e Endpoint) int { return e.Port }) {
		if len(group) == 1 || group[0].Port == anyFreePort {
			continue
		}
		if problem := c.findPortConflict(group); problem != nil {
			return problem
		}
	}
	return nil
}

// findPortConflict returns a problem for a group of listeners that have the same port. It
// returns nil only for one IPv4 and one IPv6 address, which can share a port since Kafka 3.6.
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
		Hint:    c.portConflictHint(group),
	}
	if slices.ContainsFunc(group, c.isControllerEndpoint) {
		problem.Code = ControllerPortShared
	}
	return problem
}

// portConflictHint explains how to separate listeners that have the same port.
func (c *checker) portConflictHint(group []Endpoint) string {
	// If the addresses already differ, only listeners is wrong.
	for _, listener := range group {
		for _, entry := range java.List(strings.ToUpper(c.original(AdvertisedKey)), ",") {
			hasOtherPort := !strings.HasSuffix(entry, fmt.Sprint(":", listener.Port))
			if strings.HasPrefix(entry, listener.Name+":") && hasOtherPort {
				return "give each entry in listeners its own port, to which its advertised address must lead"
			}
		}
	}

	// Clients keep their address if the controller listener moves.
	if controller, found := sliceutil.Find(group, c.isControllerEndpoint); found {
		hint := "move listener " + controller.Name + " to an unused port in listeners"
		if keys := sliceutil.Filter([]string{AdvertisedKey, VotersKey, BootstrapKey}, c.IsSet); len(keys) > 0 {
			hint += ", and use that port wherever any node has the listener's address in " + text.Or(keys)
		}
		return hint
	}
	if c.IsSet(AdvertisedKey) {
		return "use a different port for each listener, in both listeners and " + AdvertisedKey
	}
	return "use a different port for each entry in listeners; only an IPv4 and an IPv6 address can share a port"
}

// portConflictMessage returns Kafka's message for a port that is shared by the given
// numbers of host names and IP addresses.
func (c *checker) portConflictMessage(port, hostNameCount, ipCount int) string {
	listeners := c.formatListeners(ListenersKey)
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
