package config

import (
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/release"
)

const (
	listenersKey        = "listeners"
	advertisedKey       = "advertised.listeners"
	protocolMapKey      = "listener.security.protocol.map"
	controllerKey       = "controller.listener.names"
	emptyListener       = "The provided listener name is null or empty string"
	plaintext           = "PLAINTEXT"
	emptyControllerHint = "remove the extra comma from " + controllerKey + ", or add the missing listener name"
	nonRoutable         = "0.0.0.0"
	endpointForm        = "write each entry of listeners and advertised.listeners as NAME://host:port, separated " +
		"by commas"
	derivedListeners = "all listeners" // marks in config.failed that they could not be read
)

var securityProtocols = map[string]bool{plaintext: true, "SSL": true, "SASL_PLAINTEXT": true, "SASL_SSL": true}

// controllerListenerNames returns the list of controller.listener.names. Up to 4.0 blanks around a comma belong to
// the names, and an empty name is one.
func (c *config) controllerListenerNames() []string {
	if c.since(release.V4_1) {
		return c.List(controllerKey)
	}
	if names := c.value(controllerKey); names != "" {
		return java.Split(names, ",")
	}
	return nil
}

// normalised is ListenerName.normalised: the upper case of a name. Since 3.6 it refuses a blank one.
func (c *config) normalised(name, hint string) (string, *Problem) {
	if java.Trim(name) == "" && c.since(release.V3_6) {
		return "", thrown(emptyListener, hint)
	}
	return strings.ToUpper(name), nil
}

// readProtocolMap computes effectiveListenerSecurityProtocolMap, and returns the first problem.
func (c *config) readProtocolMap() *Problem {
	entries, first := c.readMap(protocolMapKey)
	c.ProtocolMap = make(map[string]string, len(entries))
	written := make(map[string]piece, len(entries))
	for _, e := range entries {
		written[e.key] = piece{e.value, e.at}
	}
	keys := pairKeys(entries)
	if c.since(release.V3_8) { // a Scala map before, which keeps the order of a few entries
		keys = java.HashOrder(keys, java.StringHash, java.DefaultBuckets)
	}
	for _, key := range keys {
		if t := c.mapListener(key, written[key].text); t != nil && first == nil {
			first = t
			first.Key, first.Pos = protocolMapKey, c.placeOf(protocolMapKey, written[key].at)
		}
	}
	if first != nil || c.isSet(protocolMapKey) || c.Roles == (Roles{}) && c.until(release.V3_9) {
		return first
	}
	return c.addImplicitProtocols()
}

func (c *config) mapListener(key, protocol string) *Problem {
	name, t := c.normalised(key, "write each entry of "+protocolMapKey+" as NAME:PROTOCOL")
	if t != nil {
		return t
	}
	upper := strings.ToUpper(protocol)
	if !securityProtocols[upper] {
		return thrown(fmt.Sprintf("Invalid security protocol `%s` defined in %s", protocol, protocolMapKey),
			"map each listener in listener.security.protocol.map to PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL")
	}
	if earlier, ok := c.ProtocolMap[name]; ok && c.since(release.V4_1) {
		return duplicateKey(name, earlier, upper)
	}
	c.ProtocolMap[name] = upper
	return nil
}

// duplicateKey returns what Collectors.toMap throws.
func duplicateKey(name, first, second string) *Problem {
	return thrown(fmt.Sprintf("Duplicate key ListenerName(%s) (attempted merging values %s and %s)", name, first, second),
		fmt.Sprintf("list %s only once in listener.security.protocol.map", name))
}

// addImplicitProtocols maps the controller listeners to PLAINTEXT when no map is given and nothing points to
// another protocol. Names keep their case here, while lookups use upper case.
func (c *config) addImplicitProtocols() (first *Problem) {
	if slices.ContainsFunc(c.ControllerListenerNames, isSSLOrSASL) {
		return nil
	}
	for _, l := range c.pieces(listenersKey) {
		name, ok := c.listenerName(l.text)
		if !ok && first == nil {
			first = c.thrownAt(listenersKey, l.at, "Unable to parse a listener name from "+l.text, endpointForm)
		}
		if isSSLOrSASL(name) {
			return first
		}
	}
	for i, name := range c.ControllerListenerNames {
		if name == plaintext {
			continue
		}
		if first == nil && c.since(release.V4_1) && slices.Contains(c.ControllerListenerNames[:i], name) {
			first = duplicateKey(name, plaintext, plaintext)
			first.Key = controllerKey
		}
		c.ProtocolMap[name] = plaintext
	}
	return first
}

func isSSLOrSASL(name string) bool { return name != plaintext && securityProtocols[name] }

// listenerName is EndPoint.parseListenerName: what stands before the first colon, or up to 3.8 the name in a
// whole endpoint.
func (c *config) listenerName(entry string) (string, bool) {
	if c.until(release.V3_8) {
		if m := endpointPattern().FindStringSubmatch(entry); m != nil {
			return strings.ToUpper(m[1]), true
		}
		return "", false
	}
	name, _, found := strings.Cut(entry, ":")
	return strings.ToUpper(name), found
}

// Address returns a HOST:PORT for a command or a setting that a person copies, or else blank: a log or a server can call a host anything, and a
// shell would run it. Kafka's listeners have no such characters.
func Address(server, blank string) string {
	host, port, err := net.SplitHostPort(server)
	if _, noPort := strconv.ParseUint(port, 10, 16); err != nil || noPort != nil || host == "" || !hostPattern().MatchString(host) {
		return blank
	}
	return server
}

// endpointPattern is EndPoint.uriParseExp: NAME://host:port, the host perhaps in brackets.
var endpointPattern = text.LazyRegexp(`^(` + javaDot + `*)://\[?(` + hostText + `)\]?:(-?[0-9]+)$`)

func (c *config) parseEndpoints(key string) []Endpoint {
	endpoints, t := readEntries(c, key, c.parseEndpoint)
	wrapped := t != nil || c.since(release.V4_3) // in another exception
	if t == nil {
		t = c.checkEndpoints(key, endpoints)
	}
	if t != nil && wrapped {
		t.Message = fmt.Sprintf("Error creating broker listeners from '%s': %s", c.listText(key), t.Message)
	}
	c.accept(key, t)
	return endpoints
}

// listText returns how Kafka prints the whole value: since 4.2 as a list.
func (c *config) listText(key string) string {
	if c.since(release.V4_2) {
		return javaList(c.List(key))
	}
	return c.value(key)
}

// parseEndpoint reads an entry of listeners or advertised.listeners. One without a protocol is a problem, and can be read all the same.
func (c *config) parseEndpoint(entry string, at Position) (Endpoint, *Problem) {
	m := endpointPattern().FindStringSubmatch(entry)
	if m == nil {
		return Endpoint{}, thrown("Unable to parse "+entry+" to a broker endpoint", endpointForm)
	}
	upper, t := c.normalised(m[1], "add a listener name before :// in "+entry)
	if t != nil {
		return Endpoint{}, t
	}
	number, err := java.ParseInt(m[3], 32)
	if err != nil {
		return Endpoint{}, thrown(err.Error(), "use a port from 1 to 65535 for listener "+upper)
	}
	endpoint := Endpoint{Name: upper, HostPort: HostPort{m[2], int(number)}, Protocol: c.ProtocolMap[upper], Pos: at}
	if endpoint.Protocol == "" {
		return endpoint, c.unmapped("No security protocol defined for listener "+upper, upper)
	}
	return endpoint, nil
}

// unmapped returns an exception about a listener without a protocol. Kafka maps the controllers' by itself, if it knows them.
func (c *config) unmapped(message, name string) *Problem {
	for _, written := range c.ControllerListenerNames {
		if written != name && strings.EqualFold(java.Trim(written), name) {
			return thrown(message, fmt.Sprintf(
				"change %q to %s in controller.listener.names; the name must match exactly",
				written, name)).as(ControllerListenerMissing)
		}
	}
	if c.Roles.Controller && len(c.ControllerListenerNames) == 0 && !c.isSet(protocolMapKey) {
		return thrown(message, "set controller.listener.names to the name of the controllers' listener").as(ControllerNamesMissing)
	}
	return thrown(message, fmt.Sprintf(
		"add %s:PLAINTEXT (or SSL, SASL_PLAINTEXT, SASL_SSL) to %s, or use a listener name that is already mapped",
		name, protocolMapKey)).as(ListenerUnmapped)
}

// checkEndpoints wants names, and for listeners ports, to be distinct. Since 3.6 one port may serve an IPv4 and an
// IPv6 address.
//
// Source: CoreUtils.listenerListToEndPoints, since 4.3 AbstractKafkaConfig.validate.
func (c *config) checkEndpoints(key string, endpoints []Endpoint) *Problem {
	names := make(map[string]bool, len(endpoints))
	byPort := make(map[int][]Endpoint, len(endpoints))
	for _, e := range endpoints {
		if names[e.Name] {
			p := thrown("Each listener must have a different name, listeners: "+c.listText(key),
				"use a different name for each entry in "+key)
			p.Pos = e.Pos
			return p
		}
		names[e.Name] = true
		byPort[e.Port] = append(byPort[e.Port], e)
	}
	for _, e := range endpoints {
		if group := byPort[e.Port]; key == listenersKey && e.Port != 0 && len(group) > 1 {
			if p := c.checkSharedPort(key, group); p != nil {
				return p
			}
		}
	}
	return nil
}

func (c *config) checkSharedPort(key string, group []Endpoint) *Problem {
	var addresses []netip.Addr
	for _, e := range group {
		if address, err := netip.ParseAddr(e.Host); err == nil && c.since(release.V3_6) {
			addresses = append(addresses, address)
		}
	}
	last, named := group[len(group)-1], len(group)-len(addresses)
	var message string
	switch text := c.listText(key); {
	case named > 1:
		message = "Each listener must have a different port, listeners: " + text
	case len(addresses) == 2 && named == 0 && addresses[0].Is4() != addresses[1].Is4():
		return nil
	case len(addresses) == 2:
		message = fmt.Sprintf("If you have two listeners on the same port then one needs to be IPv4 and the other IPv6, listeners: %s, port: %d", text, last.Port)
	default:
		message = fmt.Sprintf("Each listener must have a different port unless exactly one listener has an IPv4 address and the other IPv6 address, listeners: %s, port: %d", text, last.Port)
	}
	p := thrown(message,
		"use a different port for each entry in "+key+"; only an IPv4 and an IPv6 address can share a port")
	p.Pos = last.Pos
	if slices.ContainsFunc(group, c.forControllers) {
		p.Code = ControllerPortShared
	}
	return p
}

// IsWildcard reports whether a host of listeners means all addresses of the machine.
func IsWildcard(host string) bool {
	if host == "" || host == "0" {
		return true
	}
	ip, err := netip.ParseAddr(host)
	return err == nil && ip.IsUnspecified()
}
