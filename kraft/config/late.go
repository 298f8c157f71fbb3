package config

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// Late is a setting that KafkaConfig accepts, and that a part of the node refuses once it starts.
type Late struct {
	*Problem
	Listener string // the listener whose part it is; empty for others
	Stops    bool   // the node's process ends; else nobody can connect to the listener
	Removed  bool   // earlier releases than the node's accept it
}

// RefusedLater returns the settings that the node does not start with, or does not serve with, although Kafka accepts the file. Those whose
// values are not known here are left out.
//
// Source: SslChannelBuilder, SslPrincipalMapper, DefaultSslEngineFactory, and SslFactory for the listener of the brokers.
func (n *Node) RefusedLater() []Late {
	found := n.refusedSettings()
	names := endpointNames(n.Listeners)
	if len(n.ControllerListenerNames) > 0 { // brokers connect to it, and do not open it
		names = append(names, strings.ToUpper(n.ControllerListenerName()))
	}
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		settings, err := n.ClientProperties(name)
		if p, removed := n.missingClass("listener.name." + strings.ToLower(name) + "."); p != nil && strings.HasPrefix(settings["security.protocol"], "SASL") {
			found = append(found, Late{p, name, true, removed})
		}
		if err != nil || !strings.HasSuffix(settings["security.protocol"], "SSL") || n.IsSet("ssl.engine.factory.class") {
			continue
		}
		p, stops := refusedTLS(settings), true
		if p == nil {
			p, stops = refusedConnection(settings), n.IsBroker() && name == n.InterBrokerListenerName // which Kafka tries out when it starts
		}
		if p != nil {
			found = append(found, Late{n.at(p, "listener.name."+strings.ToLower(name)+"."+p.Key, p.Key), name, stops, false})
		}
	}
	return found
}

// at places a problem at the first of some keys that the file has, or else at the last.
func (n *Node) at(p *Problem, keys ...string) *Problem {
	for _, p.Key = range keys {
		if p.Pos = n.Pos(p.Key); n.IsSet(p.Key) {
			break
		}
	}
	return p
}

// ownClasses are the one class that Kafka has for a key. KafkaConfig takes the names for texts.
var ownClasses = []struct{ key, class string }{
	{"authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer"},
	{"replica.selector.class", "org.apache.kafka.common.replica.RackAwareReplicaSelector"},
	{"metric.reporters", "org.apache.kafka.common.metrics.JmxReporter"},
}

// refusedSettings returns the settings that a part of the node reads when it starts, each with the message of the exception that ends the process.
func (n *Node) refusedSettings() (found []Late) {
	const usersKey, levelKey, listenerKey = "super.users", "metrics.recording.level", "remote.log.metadata.manager.listener.name"
	given := func(key string) string { return java.Trim(n.set[key]) }
	refuse := func(wrong bool, key, message, hint string) {
		if wrong && n.IsSet(key) && !HasReference(given(key)) {
			found = append(found, Late{Problem: n.at(thrown(message, hint), key), Stops: true})
		}
	}
	for _, own := range ownClasses {
		name, ok := find(java.List(given(own.key), ","), func(name string) bool { return strings.HasPrefix(name, "org.apache.kafka.") && name != own.class })
		refuse(ok, own.key, "ClassNotFoundException: "+name,
			"correct the class name in "+own.key+"; Kafka's built-in class is "+own.class)
	}
	// Source: StandardAuthorizer.getConfiguredSuperUsers.
	user, ok := find(java.List(given(usersKey), ";"), func(user string) bool { return !strings.Contains(user, ":") })
	refuse(ok && strings.HasSuffix(n.value("authorizer.class.name"), ".StandardAuthorizer"), usersKey,
		"expected a string in format principalType:principalName but got "+user,
		"add the principal type in super.users, as in User:"+user)
	level := strings.ToUpper(given(levelKey))
	refuse(level != "INFO" && level != "DEBUG" && level != "TRACE", levelKey,
		"No enum constant org.apache.kafka.common.metrics.Sensor.RecordingLevel."+level,
		"set metrics.recording.level to INFO, DEBUG or TRACE")
	tiered := n.Bool(tieredKey) && n.IsBroker()
	refuse(tiered && n.Release >= release.V3_6 && !n.IsSet("remote.log.storage.manager.class.name"), tieredKey, "java.lang.NullPointerException",
		"set remote.log.storage.manager.class.name to the tiered storage plugin's class, and "+
			"remote.log.storage.manager.class.path to its JAR files")
	named := func(l Endpoint) bool { return strings.EqualFold(l.Name, given(listenerKey)) && !n.isController(l.Name) }
	refuse(tiered && !slices.ContainsFunc(n.Listeners, named), listenerKey,
		"Should be set as a listener name within valid broker listener name list",
		"set "+listenerKey+" to a broker listener, such as "+n.InterBrokerListenerName)
	for _, key := range []string{"log.flush.interval.ms", "log.flush.scheduler.interval.ms"} {
		refuse(strings.HasPrefix(given(key), "-"), key, "Invalid value "+given(key)+" for configuration flush.ms: Value must be at least 0",
			"remove "+key+" to let the operating system decide when to flush")
	}
	const sendKey, receiveKey = "socket.send.buffer.bytes", "socket.receive.buffer.bytes"
	const bySystem = "=-1 to use the operating system default"
	refuse(given(sendKey) == "0", sendKey, "Invalid send size", "set "+sendKey+bySystem)
	refuse(given(receiveKey) == "0", receiveKey, "size cannot be 0 or negative", "set "+receiveKey+bySystem)
	return found
}

// missingClass returns the problem with a login below a prefix, of which a class looks like one of Kafka's and is not there.
func (n *Node) missingClass(prefix string) (p *Problem, removed bool) {
	for _, key := range slices.Sorted(maps.Keys(n.set)) {
		if class := n.set[key]; n.Release >= release.V4_0 && strings.HasPrefix(key, prefix) && strings.HasPrefix(class, movedPackage) {
			return n.at(thrown("Class "+class+" could not be found.", movedHint(class)), key), true
		}
		if !strings.HasPrefix(key, prefix) || !strings.HasSuffix(key, ".sasl.jaas.config") {
			continue
		}
		login, err := ParseLogin(n.set[key])
		if err != nil || !strings.HasPrefix(login.Module, loginPackage) {
			continue
		}
		if name := strings.TrimPrefix(login.Module, loginPackage); !slices.Contains(loginModules, name) {
			return n.at(thrown("No LoginModule found for "+login.Module,
				"correct the login module in "+key+"; Kafka provides "+loginPackage+text.Or(loginModules)), key), false
		}
	}
	return nil, false
}

const loginPackage = "org.apache.kafka.common.security."

var loginModules = []string{"plain.PlainLoginModule", "scram.ScramLoginModule", "oauthbearer.OAuthBearerLoginModule"}

// Java's names for versions of TLS: contexts (ssl.protocol) in any case, and protocols (ssl.enabled.protocols) as they are.
var (
	contexts  = []string{"SSL", "SSLV2", "SSLV3", "TLS", "TLSV1", "TLSV1.1", "TLSV1.2", "TLSV1.3", "DEFAULT"}
	protocols = []string{"SSLv2Hello", "SSLv3", "TLSv1", "TLSv1.1", "TLSv1.2", "TLSv1.3"}
)

// refusedTLS returns the first setting of a listener without which it has no TLS.
func refusedTLS(settings map[string]string) *Problem {
	const rulesKey, protocolKey = "ssl.principal.mapping.rules", "ssl.protocol"
	if rules := settings[rulesKey]; settings["security.protocol"] == "SSL" && !HasReference(rules) {
		for rest := rules; rest != ""; {
			rule := mappingRule().FindStringSubmatch(rest)
			if rule[2] != "" {
				return &Problem{
					Key: rulesKey, Message: "Invalid rule: `" + rule[1] + "`, unmatched substring: `" + rule[2] + "`",
					Hint: "write each rule in " + rulesKey + " as DEFAULT or RULE:PATTERN/REPLACEMENT/, optionally " +
						"followed by L or U",
				}
			}
			rest = rest[len(rule[0]):]
		}
	}
	if name := settings[protocolKey]; name != "" && !HasReference(name) && !slices.Contains(contexts, strings.ToUpper(name)) && settings["ssl.provider"] == "" {
		return &Problem{Key: protocolKey, Message: name + " SSLContext not available", Hint: "set ssl.protocol to TLSv1.3 " +
			"or TLSv1.2, or remove the line"}
	}
	for _, name := range []string{"ssl.keystore", "ssl.truststore"} {
		if _, p := StoreOf(settings, name); p != nil && !HasReference(settings[name+".type"]) {
			return p
		}
	}
	return nil
}

// mappingRule is the first rule of ssl.principal.mapping.rules, and what follows the last character that belongs there.
var mappingRule = text.LazyRegexp(`^\s*((?:DEFAULT|RULE:(?:\\.|[^\\/])*/(?:\\.|[^\\/])*/[LU]?)?(.*?))\s*(?:,\s*|$)`)

// refusedConnection returns the first setting with which every connection to a listener fails.
func refusedConnection(settings map[string]string) *Problem {
	const enabledKey, suitesKey = "ssl.enabled.protocols", "ssl.cipher.suites"
	for _, name := range java.List(settings[enabledKey], ",") {
		if !HasReference(name) && !slices.Contains(protocols, name) {
			return &Problem{Key: enabledKey, Message: "Unsupported protocol" + name, Hint: "use Java's protocol names in " +
				"ssl.enabled.protocols: TLSv1.3 and TLSv1.2"} // it says so without a blank
		}
	}
	for _, name := range java.List(settings[suitesKey], ",") {
		if !HasReference(name) && !strings.HasPrefix(name, "TLS_") && !strings.HasPrefix(name, "SSL_") {
			return &Problem{Key: suitesKey, Message: "Unsupported CipherSuite: " + name, Hint: "use Java's cipher suite names " +
				"in ssl.cipher.suites, such as TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384"}
		}
	}
	return nil
}

// HasReference reports whether a value refers to a config provider, a variable or a template: then it is another one where the node runs.
func HasReference(value string) bool {
	return strings.Contains(value, "${") || strings.Contains(value, "{{")
}

// Store is how settings give a key store or truststore: as a file, or as text.
type Store struct {
	Key, File, Text string // Key is the setting that has the name of the file, or the text
	Password        string
	PEM             bool // its form is PEM; all else is JKS or PKCS12
}

// StoreOf returns the store called name, ssl.keystore or ssl.truststore, in the settings of a client or a listener; nil when there is none. Settings
// that contradict each other are a problem: a client does not connect with them, and a node does not start.
//
// Source: DefaultSslEngineFactory.createKeystore, createTruststore.
func StoreOf(settings map[string]string, name string) (*Store, *Problem) {
	has := func(part string) bool { _, ok := settings[name+"."+part]; return ok }
	form := cmp.Or(settings[name+".type"], "JKS")
	own, file, locked, isPEM := name == "ssl.keystore", has("location"), has("password"), form == "PEM"
	key, chain, trusted := has("key"), has("certificate.chain"), has("certificates")
	refused := func(part, message, hint string) (*Store, *Problem) {
		return nil, &Problem{Key: name + "." + part, Message: message, Hint: hint}
	}
	const noPassword = "; PEM stores have no password (for an encrypted key, use ssl.key.password)"
	switch {
	case key && !isPEM:
		return refused("key", "SSL private key can be specified only for PEM, but key store type is "+form+".", "set ssl.keystore.type=PEM")
	case key && !chain:
		return refused("key", "SSL private key is specified, but certificate chain is not specified.", "set ssl.keystore.certificate.chain as well")
	case key && file:
		return refused("location", "Both SSL key store location and separate private key are specified.",
			"remove either ssl.keystore.location or ssl.keystore.key")
	case chain && !key:
		return refused("certificate.chain", "SSL certificate chain is specified, but private key is not specified", "set ssl.keystore.key as well")
	case own && locked && isPEM && (key || file):
		return refused("password", "SSL key store password cannot be specified with PEM format, only key password may be specified",
			"remove ssl.keystore.password"+noPassword)
	case own && locked && !file:
		return refused("password", "SSL key store is not specified, but key store password is specified.",
			"set ssl.keystore.location, or remove ssl.keystore.password")
	case own && file && !locked && !isPEM:
		return refused("location", "SSL key store is specified, but key store password is not specified.", "set ssl.keystore.password")
	case trusted && !isPEM:
		return refused("certificates", "SSL trust store certs can be specified only for PEM, but trust store type is "+form+".", "set ssl.truststore.type=PEM")
	case trusted && file:
		return refused("location", "Both SSL trust store location and separate trust certificates are specified.",
			"remove either ssl.truststore.location or ssl.truststore.certificates")
	case !own && locked && isPEM && (trusted || file):
		return refused("password", "SSL trust store password cannot be specified for PEM format.",
			"remove ssl.truststore.password"+noPassword)
	case !own && locked && !file:
		return refused("password", "SSL trust store is not specified, but trust store password is specified.",
			"set ssl.truststore.location, or remove ssl.truststore.password")
	case file:
		return &Store{Key: name + ".location", File: settings[name+".location"], Password: settings[name+".password"], PEM: isPEM}, nil
	case key:
		return &Store{Key: name + ".key", Text: settings[name+".certificate.chain"] + "\n" + settings[name+".key"], PEM: true}, nil
	case trusted:
		return &Store{Key: name + ".certificates", Text: settings[name+".certificates"], PEM: true}, nil
	}
	return nil, nil //nolint:nilnil // there is no store
}
