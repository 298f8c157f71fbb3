package config

import (
	"cmp"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
)

// This file finds the SASL and TLS settings that fail only when a listener uses them.

// listenerFailures returns at most one SASL failure and one TLS failure of a listener.
func (n *Node) listenerFailures(listener string) []LateFailure {
	settings, _, _ := n.ClientProperties(listener) // each check skips the references that it depends on
	protocol := settings["security.protocol"]

	var failures []LateFailure
	if strings.HasPrefix(protocol, "SASL") {
		if failure, found := n.saslFailure(listener); found {
			failures = append(failures, failure)
		}
	}

	// The rules of a custom engine are unknown.
	if _, hasEngine := settings["ssl.engine.factory.class"]; strings.HasSuffix(protocol, "SSL") && !hasEngine {
		if failure, found := n.tlsFailure(listener, settings); found {
			failures = append(failures, failure)
		}
	}
	return failures
}

// saslFailure returns a failure for the first setting of a listener that names a Kafka
// login module that does not exist, or else for OAuth settings or a login, and whether there is one.
func (n *Node) saslFailure(listener string) (LateFailure, bool) {
	prefix := ListenerPrefix(listener)
	for _, key := range sliceutil.SortedKeys(n.originals) {
		if !strings.HasPrefix(key, prefix) {
			continue
		}

		if problem := findUnknownLoginModule(key, n.originals[key]); problem != nil {
			problem.Pos = n.Pos(key)
			return LateFailure{Problem: problem, Listener: listener, Stops: true}, true
		}
	}
	if failure, found := n.oauthFailure(listener); found {
		return failure, true
	}
	return n.loginFailure(listener)
}

// tlsFailure returns the first TLS failure of a listener, and whether there is one. The
// keys in settings have no listener prefix.
func (n *Node) tlsFailure(listener string, settings map[string]string) (LateFailure, bool) {
	if problem := findTLSSetupProblem(settings); problem != nil {
		hint := n.inheritanceHint(listener, problem)
		n.locateListenerProblem(listener, problem)
		problem.Hint = cmp.Or(hint, problem.Hint)
		return LateFailure{Problem: problem, Listener: listener, Stops: true}, true
	}

	if problem := findTLSHandshakeProblem(settings); problem != nil {
		// At start-up, Kafka tests a handshake only on the inter-broker listener.
		isTestedAtStartup := n.IsBroker() && listener == n.InterBrokerListenerName
		n.locateListenerProblem(listener, problem)
		return LateFailure{Problem: problem, Listener: listener, Stops: isTestedAtStartup}, true
	}
	return LateFailure{}, false
}

// ListenerKey returns the key that decides a setting for a listener: listener.name.LISTENER.KEY if the
// node sets it, and otherwise key itself.
func (n *Node) ListenerKey(listener, key string) string {
	if prefixed := ListenerPrefix(listener) + key; n.IsSet(prefixed) {
		return prefixed
	}
	return key
}

// locateListenerProblem sets the position of a problem. It also adds the listener's
// prefix to the problem's key and to the keys in its hint, if the listener overrides them.
func (n *Node) locateListenerProblem(listener string, problem *Problem) {
	// A new key belongs next to the faulty one. Without the prefix, it would affect the other listeners.
	isOwnSetting := n.IsSet(ListenerPrefix(listener) + problem.Key)
	effectiveKey := func(key string) string {
		isNew := !n.IsSet(key) || strings.HasSuffix(key, ".type")
		if isOwnSetting && isNew {
			return ListenerPrefix(listener) + key
		}
		return n.ListenerKey(listener, key)
	}
	problem.Key = effectiveKey(problem.Key)
	problem.Hint = tlsKeyPattern().ReplaceAllStringFunc(problem.Hint, effectiveKey)
	problem.Pos = n.Pos(problem.Key)
}

// inheritanceHint returns the hint for a problem that a listener has only because it inherits store
// settings that other listeners need. Kafka cannot unset a key for one listener, so the keys have
// to move behind the prefixes of the others. For any other problem, it returns "".
func (n *Node) inheritanceHint(listener string, problem *Problem) string {
	settings, _ := n.securitySettings(listener, "")
	var edits []string
	for _, key := range n.unwantedStoreKeys(listener) {
		var needed []string
		for _, other := range n.UsedListenerNames() {
			otherKey := ListenerPrefix(other) + key
			inherits := strings.HasSuffix(n.ProtocolMap[other], "SSL") && !n.IsSet(otherKey)
			if inherits && !slices.Contains(n.unwantedStoreKeys(other), key) {
				needed = append(needed, otherKey)
			}
		}
		if len(needed) > 0 {
			edits = append(edits, "replace "+key+" with "+text.And(needed))
			delete(settings, key)
		}
	}

	if left := findTLSSetupProblem(settings); len(edits) == 0 || left != nil && left.Message == problem.Message {
		return ""
	}
	return strings.Join(edits, "; ") + ", so that listener " + listener + " does not inherit the value"
}

// unwantedStoreKeys returns the keys without a prefix that contradict the stores of a listener.
func (n *Node) unwantedStoreKeys(listener string) []string {
	settings, sourceKeys := n.securitySettings(listener, "")

	var keys []string
	for _, name := range []string{"ssl.keystore", "ssl.truststore"} {
		s := storeSettings{all: settings, name: name}
		isOwn := func(suffix string) bool { return n.IsSet(ListenerPrefix(listener) + s.key(suffix)) }
		isInline := isOwn("key") || isOwn("certificates")

		var suffixes []string
		if isInline {
			suffixes = append(suffixes, "location")
		} else if isOwn("location") {
			suffixes = append(suffixes, "key", "certificate.chain", "certificates")
		}
		if isInline || s.isPEM() || !s.has("location") {
			suffixes = append(suffixes, "password")
		}

		for _, suffix := range suffixes {
			if key := s.key(suffix); sourceKeys[key] == key {
				keys = append(keys, key)
			}
		}
	}
	return keys
}

var tlsKeyPattern = text.LazyRegexp(`\bssl(?:\.[a-z]+)+`)

// loginPackage is the Java package that contains Kafka's loginModules.
const loginPackage = "org.apache.kafka.common.security."

var loginModules = []string{"plain.PlainLoginModule", "scram.ScramLoginModule", "oauthbearer.OAuthBearerLoginModule"}

// findUnknownLoginModule returns a problem if key is a JAAS configuration whose login
// module is in loginPackage but does not exist, and nil otherwise.
func findUnknownLoginModule(key, value string) *Problem {
	if !strings.HasSuffix(key, ".sasl.jaas.config") {
		return nil
	}
	login, err := ParseLogin(value)
	if err != nil {
		return nil //nolint:nilerr // an invalid value has no module name to check
	}

	module, isKafkaClass := strings.CutPrefix(login.Module, loginPackage)
	if !isKafkaClass || slices.Contains(loginModules, module) {
		return nil
	}
	return &Problem{
		Key:      key,
		Headline: missingClassHeadline(key),
		Message:  "No LoginModule found for " + login.Module,
		Hint:     "correct the login module in " + key + "; Kafka provides " + loginPackage + text.Or(loginModules),
	}
}

var (
	// sslContextNames are Java's values for ssl.protocol, which is case-insensitive.
	sslContextNames = []string{"SSL", "SSLV2", "SSLV3", "TLS", "TLSV1", "TLSV1.1", "TLSV1.2", "TLSV1.3", "DEFAULT"}

	// tlsProtocolNames are Java's values for ssl.enabled.protocols, which is case-sensitive.
	tlsProtocolNames = []string{"SSLv2Hello", "SSLv3", "TLSv1", "TLSv1.1", "TLSv1.2", "TLSv1.3"}
)

// findTLSSetupProblem returns the first setting that prevents Kafka from setting up TLS for
// a listener, or nil.
func findTLSSetupProblem(settings map[string]string) *Problem {
	rules := settings[mappingRulesKey]
	if settings["security.protocol"] == "SSL" && !HasReference(rules) {
		if problem := findInvalidMappingRule(rules); problem != nil {
			return problem
		}
	}

	// A custom provider can define context names of its own.
	name := settings["ssl.protocol"]
	isCheckable := name != "" && !HasReference(name) && settings["ssl.provider"] == ""
	if isCheckable && !slices.Contains(sslContextNames, strings.ToUpper(name)) {
		return &Problem{
			Key:     "ssl.protocol",
			Message: name + " SSLContext not available",
			Hint:    "set ssl.protocol to TLSv1.3 or TLSv1.2, or remove the line",
		}
	}

	for _, store := range []string{"ssl.keystore", "ssl.truststore"} {
		// The rules for a store depend on its type.
		if HasReference(settings[store+".type"]) {
			continue
		}
		if _, problem := StoreOf(settings, store); problem != nil {
			return problem
		}
	}
	return nil
}

const mappingRulesKey = "ssl.principal.mapping.rules"

// Parts of mappingRulePattern.
const (
	textUpToSlash    = `(?:\\.|[^\\/])*/` // a backslash escapes the next character
	validMappingRule = `DEFAULT|RULE:` + textUpToSlash + textUpToSlash + `[LU]?`
)

// mappingRulePattern matches the first principal mapping rule and its separator. Group 1
// is the rule as written, and group 2 is the part of it that is invalid. A valid rule is
// DEFAULT or looks like RULE:^CN=(.*?),.*$/$1/L.
//
// The pattern is not anchored, because Kafka skips the text before a line break that has no
// comma (SslPrincipalMapper; seen on 4.3.1). It therefore matches every string.
var mappingRulePattern = text.LazyRegexp(`\s*((?:` + validMappingRule + `)?(.*?))\s*(?:,\s*|$)`)

// findInvalidMappingRule returns a problem for the first invalid rule, or nil.
func findInvalidMappingRule(rules string) *Problem {
	for _, match := range mappingRulePattern().FindAllStringSubmatch(rules, -1) {
		rule := match[1]
		unmatched := match[2]
		if unmatched != "" {
			return &Problem{
				Key:     mappingRulesKey,
				Message: "Invalid rule: `" + rule + "`, unmatched substring: `" + unmatched + "`",
				Hint: "write each rule in " + mappingRulesKey + " as DEFAULT or RULE:PATTERN/REPLACEMENT/, " +
					"optionally followed by L or U",
			}
		}
	}
	return nil
}

// findTLSHandshakeProblem returns the first setting that makes every connection to a
// listener fail, or nil.
func findTLSHandshakeProblem(settings map[string]string) *Problem {
	const (
		protocolsKey = "ssl.enabled.protocols"
		suitesKey    = "ssl.cipher.suites"
	)

	for _, name := range java.List(settings[protocolsKey], ",") {
		if !HasReference(name) && !slices.Contains(tlsProtocolNames, name) {
			return &Problem{
				Key:     protocolsKey,
				Message: "Unsupported protocol" + name, // Java's message lacks the space
				Hint:    "use Java's protocol names in ssl.enabled.protocols: TLSv1.3 and TLSv1.2",
			}
		}
	}

	for _, name := range java.List(settings[suitesKey], ",") {
		isJavaName := strings.HasPrefix(name, "TLS_") || strings.HasPrefix(name, "SSL_")
		if !HasReference(name) && !isJavaName {
			return &Problem{
				Key:     suitesKey,
				Message: "Unsupported CipherSuite: " + name,
				Hint: "use Java's cipher suite names in ssl.cipher.suites, such as " +
					"TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384",
			}
		}
	}
	return nil
}
