package validate

import (
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// This file has the rules about TLS, SASL and delegation tokens.

const (
	hostCheckKey   = "ssl.endpoint.identification.algorithm"
	jaasConfigKey  = "sasl.jaas.config"
	tokenSecretKey = "delegation.token.secret.key"
	tokenMasterKey = "delegation.token.master.key" // a synonym until Kafka 3.9
)

// hostCheckAlgorithms are the valid values of hostCheckKey, in upper case. The empty value
// disables hostname verification.
var hostCheckAlgorithms = []string{"", "HTTPS", "LDAPS", "LDAP"}

// checkHostCheckUnknown reports an unknown hostname verification algorithm. Only the
// listeners to which the node connects matter, because a server does not verify host
// names.
func checkHostCheckUnknown(n *node, r *Rule) {
	for _, listener := range []string{n.interBroker, n.controllerName()} {
		key, value := n.listenerSetting(listener, hostCheckKey)
		isValid := slices.Contains(hostCheckAlgorithms, strings.ToUpper(value))
		usesTLS := strings.HasSuffix(n.protocol(listener), "SSL")
		if usesTLS && !isValid && !config.HasReference(value) {
			r.at(n, key, "invalid value %q for %s", value, key).edit(finding.SetValue, key, "https")
			return
		}
	}
}

// keystoreKeys are the settings of which any one shows that a listener has a keystore.
var keystoreKeys = []string{
	"ssl.keystore.location", "ssl.keystore.password", "ssl.keystore.certificate.chain", "ssl.engine.factory.class",
}

// checkSSLKeystoreMissing reports TLS listeners without a keystore.
func checkSSLKeystoreMissing(n *node, r *Rule) {
	for _, e := range n.listeners {
		// A broker only connects to the controller listener, which needs no keystore.
		isClientSide := n.onlyBroker() && n.isControllerName(e.Name)
		if !strings.HasSuffix(e.Protocol, "SSL") || isClientSide {
			continue
		}

		hasKeystore := slices.ContainsFunc(keystoreKeys, func(key string) bool {
			_, value := n.listenerSetting(e.Name, key)
			return value != ""
		})
		if !hasKeystore {
			r.at(n, listenersKey, "listener %s uses %s but has no keystore", e.Name, e.Protocol).
				pointAt(listenerEntry(e.Name)).
				advise("Set ssl.keystore.location for all listeners, or "+
					"listener.name.%s.ssl.keystore.location for this listener only.", strings.ToLower(e.Name))
		}
	}
}

// checkLoginUnreadable reports JAAS configurations with a syntax error.
func checkLoginUnreadable(n *node, r *Rule) {
	for _, e := range n.entries {
		listener, key := n.splitListenerKey(e.Key)
		isInFile := !e.KeyPos.IsZero()
		if !isInFile || !strings.HasSuffix(key, jaasConfigKey) {
			continue
		}

		value, _ := n.ExplicitValue(e.Key)
		if config.HasReference(value) {
			continue
		}
		_, err := config.ParseLogin(value)
		if err == nil {
			continue
		}

		f := r.at(n, e.Key, "%s is invalid", e.Key).evidence("JAAS syntax error: %s", err)

		// A listener reads only listener.name.NAME.MECHANISM.sasl.jaas.config.
		hasMechanismPrefix := key != jaasConfigKey
		if !n.usesSASL(listener) || !hasMechanismPrefix {
			f.warn().
				because("No listener uses this JAAS configuration yet. The node will fail to start " +
					"once a listener does.")
		}
	}
}

// checkURLNotAllowed reports the first OAuth URL that Kafka 4 contacts only if a JVM option
// allows it. The finding is informational if the source does not specify a Kafka version.
// That includes properties files, whose JVM options are unknown.
func checkURLNotAllowed(n *node, r *Rule) {
	const option = "org.apache.kafka.sasl.oauthbearer.allowed.urls"
	javaOptions := n.src.Container.JavaOptions
	mayBeAllowed := strings.Contains(javaOptions, option) || config.HasReference(javaOptions)
	if n.Release < release.V4_0 || mayBeAllowed || !n.usesBuiltInOAuth() {
		return
	}

	for _, e := range n.entries {
		isURL := strings.HasSuffix(e.Key, "sasl.oauthbearer.jwks.endpoint.url") ||
			strings.HasSuffix(e.Key, "sasl.oauthbearer.token.endpoint.url")
		if !isURL {
			continue
		}
		url := java.Trim(e.Value)
		r.at(n, e.Key, "Kafka %s will exit unless a JVM option allows this OAuth URL", n.Release).
			evidence("%s is %s", e.Key, url).
			severityIf(n.src.Release == nil, finding.Info).
			advise("Add -D%s=%s to KAFKA_OPTS. Separate multiple URLs with commas.", option, url)
		return
	}
}

// usesBuiltInOAuth reports whether the node has a SASL listener and one of Kafka's own
// OAuth callback handlers.
func (n *node) usesBuiltInOAuth() bool {
	const handlerPrefix = "org.apache.kafka.common.security.oauthbearer.OAuthBearer"
	hasSASL := slices.ContainsFunc(n.listeners, func(e config.Endpoint) bool { return n.usesSASL(e.Name) })
	return hasSASL && slices.ContainsFunc(n.entries, func(e java.Entry) bool {
		return strings.HasSuffix(e.Key, ".callback.handler.class") &&
			strings.HasPrefix(java.Trim(e.Value), handlerPrefix)
	})
}

// checkSecurityProtocolDiffers reports listeners whose security protocol differs between nodes.
func checkSecurityProtocolDiffers(c *cluster, r *Rule) {
	compareControllerProtocols(c, r)
	compareBrokerProtocols(c, r)
}

// compareControllerProtocols reports nodes that connect to the controllers with a protocol
// other than the one that most controllers use.
func compareControllerProtocols(c *cluster, r *Rule) {
	protocolOf := func(n *node) string { return n.protocol(n.controllerName()) }
	forEachDeviating(c.nodes, c.controllers, protocolOf, nil, func(n, ref *node) {
		r.at(n, n.firstSetKey(protocolsKey, controllerKey),
			"this node connects to the controllers with %s, but the controllers use %s", protocolOf(n),
			protocolOf(ref)).
			advise("Map listener %s to %s in listener.security.protocol.map.", n.controllerName(), protocolOf(ref)).
			pointAt(listenerEntry(n.controllerName())).
			compareWith(ref, ref.firstSetKey(protocolsKey, controllerKey),
				"the controllers' security protocol is set here")
	})
}

// compareBrokerProtocols compares the broker listeners that have the same name. A
// difference is an error only for an inter-broker listener.
func compareBrokerProtocols(c *cluster, r *Rule) {
	var names []string // in order of first appearance
	brokersWith := map[string][]*node{}
	isInterBroker := map[string]bool{}
	for _, n := range c.brokers {
		isInterBroker[n.interBroker] = true
		for _, e := range n.brokerEndpoints(n.listeners) {
			if brokersWith[e.Name] == nil {
				names = append(names, e.Name)
			}
			brokersWith[e.Name] = append(brokersWith[e.Name], n)
		}
	}

	for _, name := range names {
		protocolOf := func(n *node) string { return n.protocol(name) }
		forEachDeviating(brokersWith[name], brokersWith[name], protocolOf, nil, func(n, ref *node) {
			r.at(n, n.firstSetKey(protocolsKey, listenersKey),
				"listener %s uses %s on this broker but %s on other brokers",
				name, protocolOf(n), protocolOf(ref)).
				advise("Map listener %s to the same protocol in listener.security.protocol.map on all brokers.", name).
				pointAt(listenerEntry(name)).
				severityIf(!isInterBroker[name], finding.Warning).
				compareWith(ref, ref.firstSetKey(protocolsKey, listenersKey),
					"one of the other brokers, for comparison")
		})
	}
}

// enablesMechanism reports whether a listener accepts a SASL mechanism. It returns true if
// the enabled mechanisms are unknown.
func (n *node) enablesMechanism(listener, mechanism string) bool {
	_, enabled := n.listenerSetting(listener, mechanismsKey)
	return config.HasReference(enabled) || slices.Contains(java.List(enabled, ","), mechanism)
}

// saslLink describes the connections from one set of nodes to another.
type saslLink struct {
	clients, servers []*node
	listenerOf       func(server *node) string // the listener to which the clients connect
	mechanismKey     string                    // the key that selects a client's mechanism
	description      string                    // the start of the message
}

// checkSASLMechanismDiffers reports nodes that authenticate with a mechanism that the
// receiving node does not enable.
func checkSASLMechanismDiffers(c *cluster, r *Rule) {
	// All nodes connect to the controllers.
	r.compareMechanisms(saslLink{
		clients:      sliceutil.Filter(c.nodes, func(n *node) bool { return n.usesSASL(n.controllerName()) }),
		servers:      c.controllers,
		listenerOf:   (*node).controllerName,
		mechanismKey: controllerMechanismKey,
		description:  "this node authenticates to controllers",
	})

	// A broker that does not enable its own mechanism is reported by sasl-mechanism-not-enabled.
	brokers := sliceutil.Filter(c.brokers, func(n *node) bool {
		return n.usesSASL(n.interBroker) && n.enablesMechanism(n.interBroker, n.text(brokerMechanismKey))
	})

	// Each broker connects to the listener that it has configured as its own inter-broker
	// listener, on every broker that has a listener of that name.
	for _, clients := range groupByTrait(brokers, func(n *node) string { return n.interBroker }) {
		listener := clients[0].interBroker
		servers := sliceutil.Filter(c.brokers, func(n *node) bool {
			_, ok := findEndpoint(n.listeners, listener)
			return ok
		})
		r.compareMechanisms(saslLink{
			clients:      clients,
			servers:      servers,
			listenerOf:   func(*node) string { return listener },
			mechanismKey: brokerMechanismKey,
			description:  "this broker authenticates to other brokers",
		})
	}
}

// compareMechanisms reports each client of link whose mechanism one of the servers rejects.
func (r *Rule) compareMechanisms(link saslLink) {
	key := link.mechanismKey
	for _, clients := range groupByTrait(link.clients, func(n *node) string { return n.valueTrait(key) }) {
		mechanism := clients[0].valueTrait(key)
		server, found := sliceutil.Find(link.servers, func(n *node) bool {
			return n.usesSASL(link.listenerOf(n)) && !n.enablesMechanism(link.listenerOf(n), mechanism)
		})
		if !found {
			continue
		}

		setting, enabled := server.listenerSetting(link.listenerOf(server), mechanismsKey)
		for _, n := range clients {
			r.at(n, key, "%s with %s, but the receiving node enables only %s", link.description, mechanism, enabled).
				advise("Add %s to %s in %s, or set %s to an enabled mechanism.", mechanism, setting, server.src.Path,
					key).
				compareWith(server, setting, "%s is not enabled here", mechanism)
		}
	}
}

// checkSCRAMBetweenControllers reports controllers that authenticate to each other with
// SCRAM, which prevents them from electing a leader.
func checkSCRAMBetweenControllers(n *node, r *Rule) {
	mechanism := n.text(controllerMechanismKey)
	usesSCRAM := n.usesSASL(n.controllerName()) && strings.HasPrefix(mechanism, "SCRAM-")
	hasOtherControllers := len(n.Voters)+len(n.BootstrapServers) > 1
	if n.controller && hasOtherControllers && usesSCRAM {
		r.at(n, controllerMechanismKey,
			"no leader can be elected because the controllers authenticate to each other with %s",
			mechanism)
	}
}

// delegationSecret returns the secret for delegation tokens as a [trait].
func delegationSecret(n *node) string {
	if n.Release < release.V4_0 {
		return n.valueTrait(n.firstSetKey(tokenSecretKey, tokenMasterKey))
	}
	return n.valueTrait(tokenSecretKey)
}

// checkDelegationSecretDiffers reports nodes whose secret for delegation tokens differs from
// that of the majority.
func checkDelegationSecretDiffers(c *cluster, r *Rule) {
	r.reportOptionalDifference(c, delegationSecret, delegationSecretKey)
}

// delegationSecretKey returns the key that sets the node's secret for delegation tokens, or
// the current name of that key if none does.
func delegationSecretKey(n *node) string {
	if !n.IsSet(tokenSecretKey) && n.IsSet(tokenMasterKey) {
		return tokenMasterKey
	}
	return tokenSecretKey
}
