package connection

import (
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// Keys that a listener's prefix can override.
const (
	KeystoreKey    = "ssl.keystore.location"
	TruststoreKey  = "ssl.truststore.location"
	TLSVersionsKey = "ssl.enabled.protocols"
	ClientAuthKey  = "ssl.client.auth"

	mappingRulesKey     = "ssl.principal.mapping.rules"
	principalBuilderKey = "principal.builder.class"
)

// AllowEveryoneKey makes the authorizer allow all access to a resource without ACLs.
const AllowEveryoneKey = "allow.everyone.if.no.acl.found"

// Kind is the purpose of a connection.
type Kind int

const (
	// ToController is a connection to a controller of a quorum that has a leader.
	ToController Kind = iota
	// BetweenVoters is a request for a vote. Neither end has loaded SCRAM credentials or ACLs yet.
	BetweenVoters
	// ToBroker is a connection to the inter-broker listener, as from a follower to a leader.
	ToBroker
)

// Presence tells whether something exists. The zero value means that this is unknown.
type Presence int

// The values of a [Presence].
const (
	MayExist Presence = iota
	Exists
	Missing
)

// A Setting is the effective value of a key at one end.
type Setting struct {
	// Key has the listener's prefix if the node sets the key with that prefix.
	Key string
	// Value is the explicit value or the default. It is empty if it is unknown, and can be a secret.
	Value string

	IsSet     bool // the node sets Key
	IsUnknown bool // the value has an unresolved reference
}

// List returns the entries of a comma-separated value.
func (s Setting) List() []string { return java.List(s.Value, ",") }

// ListenerSetting returns the value of a key for one listener: that of listener.name.LISTENER.KEY if
// the node sets it, and otherwise that of the key itself.
func ListenerSetting(n *config.Node, listener, key string) Setting {
	return nodeSetting(n, n.ListenerKey(listener, key))
}

func nodeSetting(n *config.Node, key string) Setting {
	value, isSet := n.ExplicitValue(key)
	if !isSet {
		value, _ = n.Text(key)
	}
	if config.HasReference(value) {
		return Setting{Key: key, IsSet: isSet, IsUnknown: true}
	}
	return Setting{Key: key, Value: value, IsSet: isSet}
}

// An End is one side of a connection, with the settings that apply to it. A caller that knows more
// than the configuration may correct Keystore and JAASFile.
type End struct {
	Node     *config.Node
	Listener string  // this node's name for the listener
	Protocol Setting // the value is the security protocol, such as SASL_SSL, and is empty if unknown

	Keystore Presence
	JAASFile Presence // the file in java.security.auth.login.config, which no configuration shows

	tlsVersions Setting

	// logins has the inline JAAS entry for each of the end's SASL mechanisms.
	logins map[string]login
}

// UsesTLS reports whether the end's protocol is known to be SSL or SASL_SSL.
func (e *End) UsesTLS() bool { return strings.HasSuffix(e.Protocol.Value, "SSL") }

// UsesSASL reports whether the end's protocol is known to be SASL_PLAINTEXT or SASL_SSL.
func (e *End) UsesSASL() bool { return strings.HasPrefix(e.Protocol.Value, "SASL_") }

// TLSVersions returns the end's ssl.enabled.protocols.
func (e *End) TLSVersions() Setting { return e.tlsVersions }

// key returns the key that sets name for this end, or name if none does.
func (e *End) key(name string) string { return ListenerSetting(e.Node, e.Listener, name).Key }

// A Client is the end that opens a connection.
type Client struct {
	End
	Mechanism Setting
}

// A Server is a listener of a node.
type Server struct {
	End
	Mechanisms Setting // sasl.enabled.mechanisms

	// IsMissing is true if the node lacks the listener that the client looks for; see [Ends].
	IsMissing bool

	clientAuth       Setting
	mappingRules     Setting
	principalBuilder Setting
	authorizer       authorizer
}

// Ends returns both ends of a connection between two nodes, which may be the same node.
func Ends(client, server *config.Node, kind Kind) (*Client, *Server) {
	listener, exists := FindListener(client, server, kind)
	s := NewServer(server, listener)
	s.IsMissing = !exists
	return NewClient(client, kind), s
}

// NewClient returns the end from which a node opens connections of a kind.
func NewClient(n *config.Node, kind Kind) *Client {
	c := &Client{
		End:       newEnd(n, clientListener(n, kind)),
		Mechanism: nodeSetting(n, config.ControllerMechanismKey),
	}

	if kind == ToBroker {
		c.Mechanism = nodeSetting(n, config.BrokerMechanismKey)

		// Without a listener name, Kafka uses security.inter.broker.protocol as both the name and
		// the protocol, and does not consult the protocol map.
		if !n.IsSet(config.InterBrokerKey) && c.Protocol.Value != "" && c.Protocol.Value != c.Listener {
			c.Protocol = nodeSetting(n, config.InterBrokerProtocolKey)
			c.Keystore = findKeystore(&c.End)
		}
	}

	if c.UsesSASL() {
		c.logins = readLogins(&c.End, c.Mechanism.List(), clientHandlerKey)
	}
	return c
}

// NewServer returns the end for one of a node's listeners.
func NewServer(n *config.Node, listener string) *Server {
	s := &Server{
		End:              newEnd(n, listener),
		Mechanisms:       ListenerSetting(n, listener, config.EnabledMechanismsKey),
		clientAuth:       ListenerSetting(n, listener, ClientAuthKey),
		mappingRules:     ListenerSetting(n, listener, mappingRulesKey),
		principalBuilder: ListenerSetting(n, listener, principalBuilderKey),
		authorizer:       readAuthorizer(n),
	}
	if s.UsesSASL() {
		s.logins = readLogins(&s.End, s.Mechanisms.List(), serverHandlerKey)

		// A SASL listener reads this key only with its own prefix (KIP-684).
		s.clientAuth = nodeSetting(n, config.ListenerPrefix(listener)+ClientAuthKey)
	}
	return s
}

func newEnd(n *config.Node, listener string) End {
	e := End{
		Node:        n,
		Listener:    listener,
		Protocol:    nodeSetting(n, config.ProtocolMapKey),
		tlsVersions: ListenerSetting(n, listener, TLSVersionsKey),
	}
	if !e.Protocol.IsUnknown {
		e.Protocol.Value = n.ProtocolMap[strings.ToUpper(listener)]
	}
	e.Keystore = findKeystore(&e)
	return e
}

// findKeystore tells whether the configuration gives the end a certificate.
func findKeystore(e *End) Presence {
	if !e.UsesTLS() {
		return Missing
	}

	isSet := func(key string) bool {
		setting := ListenerSetting(e.Node, e.Listener, key)
		return setting.Value != "" || setting.IsUnknown
	}
	switch {
	case isSet("ssl.engine.factory.class") || isSet("security.providers"):
		return MayExist // a plugin can obtain the certificate in any way
	case isSet(KeystoreKey) || isSet("ssl.keystore.certificate.chain"):
		return Exists
	}
	return Missing
}

// ClientAuth returns the listener's effective ssl.client.auth. The value is "required", "requested"
// or "none", unless it is unknown or invalid.
func (s *Server) ClientAuth() Setting {
	setting := s.clientAuth
	setting.Value = strings.ToLower(setting.Value)
	if setting.Value == "" && !setting.IsUnknown {
		setting.Value = "none"
	}
	return setting
}

// clientListener returns the listener whose settings a node uses to open connections of a kind, or
// "" if it is unknown.
func clientListener(n *config.Node, kind Kind) string {
	listener := n.ControllerListenerName()
	if kind == ToBroker {
		listener = n.InterBrokerListenerName
	}
	if config.HasReference(listener) {
		return ""
	}
	return listener
}

// listenerKey returns the key that names the client's listener for connections of a kind.
func listenerKey(kind Kind) string {
	if kind == ToBroker {
		return config.InterBrokerKey
	}
	return config.ControllerNamesKey
}

// FindListener returns the listener of server at which a connection from client arrives, or "" if
// that is unknown. If the client looks up a name that the server certainly lacks, FindListener
// returns that name and false.
func FindListener(client, server *config.Node, kind Kind) (listener string, exists bool) {
	name := clientListener(client, kind)
	if name == "" {
		return "", true
	}
	if kind == ToBroker {
		return findBrokerListener(server, name)
	}

	if server.ControllerListenerName() == "" || nodeSetting(server, config.ControllerNamesKey).IsUnknown {
		return "", true
	}
	if looksUpControllersByName(client, server) && !server.IsControllerListener(name) {
		return name, false
	}

	// The port in the client's voters or bootstrap servers selects among several listeners.
	candidates := contactedListeners(client, server)
	if len(candidates) == 0 {
		candidates = server.ControllerListenerNames
	}
	i := slices.IndexFunc(candidates, func(candidate string) bool { return strings.EqualFold(candidate, name) })
	return candidates[max(i, 0)], true
}

// findBrokerListener looks up a follower's own listener name among the listeners that a leader
// advertises, whichever of them the leader replicates through.
func findBrokerListener(leader *config.Node, name string) (listener string, exists bool) {
	if slices.ContainsFunc(leader.Advertised, func(e config.Endpoint) bool { return strings.EqualFold(e.Name, name) }) {
		return name, true
	}

	// Advertised lacks the entries that cannot be parsed, and a reference can stand for several.
	written := nodeSetting(leader, config.AdvertisedKey)
	if !written.IsSet {
		written = nodeSetting(leader, config.ListenersKey)
	}
	if written.IsUnknown || len(leader.Advertised) == 0 || len(leader.Advertised) < len(written.List()) {
		return "", true
	}
	return name, false
}

// looksUpControllersByName reports whether a node finds the leader's address by the name of its own
// controller listener, as nodes do since KIP-853. Only the brokers of a static quorum can use any name.
func looksUpControllersByName(client, controller *config.Node) bool {
	isDynamic := !client.IsSet(config.VotersKey) && !controller.IsSet(config.VotersKey)
	return client.Release >= release.V3_9 && (client.IsController() || isDynamic)
}

// contactedListeners returns the controller listeners of a controller that bind or advertise a port at
// which client looks for that controller.
func contactedListeners(client, controller *config.Node) []string {
	var ports []int
	for _, address := range client.ControllerAddresses() {
		if address.ID == controller.NodeID || address.ID == config.AnyVoterID {
			ports = append(ports, address.Port)
		}
	}

	var names []string
	for _, e := range slices.Concat(controller.AdvertisedControllerListeners, controller.Listeners) {
		if controller.IsControllerListener(e.Name) && slices.Contains(ports, e.Port) {
			names = append(names, e.Name)
		}
	}
	return names
}
