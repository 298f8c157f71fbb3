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
			r.at(n, key, "invalid value %q for %s", value, key)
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

// A credentialKind is a group of settings with which a node proves its identity.
type credentialKind struct {
	protocol string   // a part of the names of the security protocols that need the settings
	suffixes []string // the ends of the keys, which may have the prefix of a listener
}

var (
	jaasSettings     = credentialKind{protocol: "SASL", suffixes: []string{jaasConfigKey}}
	keystoreSettings = credentialKind{
		protocol: "SSL",
		suffixes: append([]string{"ssl.keystore.key"}, keystoreKeys...),
	}
)

// keysOf returns the node's keys of this kind.
func (k credentialKind) keysOf(n *node) []string {
	var keys []string
	for _, e := range n.entries {
		if slices.ContainsFunc(k.suffixes, func(suffix string) bool { return strings.HasSuffix(e.Key, suffix) }) {
			keys = append(keys, e.Key)
		}
	}
	return keys
}

// isNeededBy reports whether key applies to a listener of n whose protocol needs this kind.
func (k credentialKind) isNeededBy(n *node, key string) bool {
	prefix, _ := n.splitListenerKey(key)
	return slices.ContainsFunc(n.listenerNames(), func(listener string) bool {
		applies := prefix == "" || strings.EqualFold(prefix, listener)
		return applies && strings.Contains(n.protocol(listener), k.protocol)
	})
}

// checkSecuritySettingMissing reports a node that lacks a JAAS configuration that it certainly needs,
// or a JAAS or keystore setting of all its peers.
func checkSecuritySettingMissing(c *cluster, r *Rule) {
	const minNodes = 3 // of two nodes, neither is the exception

	nodes := sliceutil.Filter(c.nodes, func(n *node) bool { return n.kraft })
	for _, n := range nodes {
		reportMissingJAAS(n, r)
	}

	for _, peers := range sliceutil.GroupBy(nodes, (*node).roles) {
		if len(peers) >= minNodes {
			reportMissingCredentials(r, peers, jaasSettings)
			reportMissingCredentials(r, peers, keystoreSettings)
		}
	}
}

// reportMissingJAAS reports the keys of [node.missingJAASKeys], except those that the node misspells.
// unknown-key has the better fix for them.
func reportMissingJAAS(n *node, r *Rule) {
	for _, key := range n.missingJAASKeys() {
		isMisspelled := slices.ContainsFunc(n.entries, func(e java.Entry) bool {
			intended, _ := n.intendedListenerKey(e.Key)
			return intended == key
		})
		if isMisspelled {
			continue
		}

		listener, setting := n.splitListenerKey(key)
		mechanism := strings.ToUpper(strings.TrimSuffix(setting, "."+jaasConfigKey))
		f := r.at(n, key, "listener %s has no JAAS configuration for SASL mechanism %s",
			strings.ToUpper(listener), mechanism)
		f.Place = n.place(n.firstSetKey(mechanismsKey, protocolsKey, listenersKey))
		f.Severity = finding.Error
		f.because("The node will fail to start, because KAFKA_OPTS does not specify a JAAS file either.").
			advise("Set %s, or list only the mechanisms that you use in %s.", n.src.spelling(key), mechanismsKey)
	}
}

// missingJAASKeys returns the keys without which the node's SASL listeners cannot start
// (JaasContext.loadServerContext). It is empty if the node may have a JAAS file.
func (n *node) missingJAASKeys() []string {
	if !n.src.Container.HasNoJAASFile || n.verdict.Refusal != nil {
		return nil
	}

	var keys []string
	for _, e := range n.listeners {
		_, mechanisms := n.listenerSetting(e.Name, mechanismsKey)
		if !n.usesSASL(e.Name) || config.HasReference(mechanisms) {
			continue
		}
		for _, mechanism := range java.List(mechanisms, ",") {
			keys = append(keys, config.ListenerPrefix(e.Name)+strings.ToLower(mechanism)+"."+jaasConfigKey)
		}
	}
	return sliceutil.Reject(keys, n.IsSet)
}

// reportMissingCredentials reports each of peers that is the only one without a key of a kind.
func reportMissingCredentials(r *Rule, peers []*node, kind credentialKind) {
	users := map[string]int{} // the number of nodes that set each key
	for _, n := range peers {
		for _, key := range kind.keysOf(n) {
			users[key]++
		}
	}

	for i, n := range peers {
		// A key that no peer has, or a JAAS file, may replace the missing key.
		hasOwnKey := slices.ContainsFunc(kind.keysOf(n), func(key string) bool { return users[key] == 1 })
		options := n.src.Container.JavaOptions
		mayHaveFile := kind.protocol == jaasSettings.protocol &&
			(strings.Contains(options, "java.security.auth.login.config") || config.HasReference(options))

		// An error about the node itself, such as ssl-keystore-missing, is the better explanation.
		hasError := n.verdict.Refusal != nil ||
			slices.ContainsFunc(n.findings, func(f *draft) bool { return f.Severity == finding.Error })
		if hasOwnKey || mayHaveFile || hasError {
			continue
		}

		peer := peers[(i+1)%len(peers)]
		for _, key := range kind.keysOf(peer) {
			if users[key] == len(peers)-1 && !n.IsSet(key) && kind.isNeededBy(n, key) {
				r.at(n, key, "%s is not set on this node", key).
					evidence("the %d other nodes with the same roles set it", users[key]).
					advise("Set %s, with the credentials of this node.", key).
					compareWith(peer, key, otherNodeLabel)
				break
			}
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
			because("Kafka accepts only the OAuth URLs in that option. kraftctl sees only the JVM options "+
				"that a Compose file or a manifest sets.").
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

// enablesMechanism reports whether a listener accepts a SASL mechanism. It returns true if
// the enabled mechanisms are unknown.
func (n *node) enablesMechanism(listener, mechanism string) bool {
	_, enabled := n.listenerSetting(listener, mechanismsKey)
	return config.HasReference(enabled) || slices.Contains(java.List(enabled, ","), mechanism)
}

// checkSCRAMBetweenControllers reports controllers that authenticate to each other with
// SCRAM, which prevents them from electing a leader.
func checkSCRAMBetweenControllers(n *node, r *Rule) {
	mechanism := n.text(controllerMechanismKey)
	usesSCRAM := n.usesSASL(n.controllerName()) && strings.HasPrefix(mechanism, "SCRAM-")
	if n.controller && n.listsSeveralControllers() && usesSCRAM {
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
