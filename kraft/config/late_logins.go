package config

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/java"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
)

// This file finds the SASL mechanisms and JAAS entries with which a login fails, whatever the other
// end does.

// SASLMechanisms returns the mechanisms for which the node logs in on a listener when it starts: the
// enabled ones if it has the listener, and its own if it is the controller listener. It omits those
// that depend on a reference.
func (n *Node) SASLMechanisms(listener string) []string {
	listener = strings.ToUpper(listener)
	if !strings.HasPrefix(n.ProtocolMap[listener], "SASL") {
		return nil
	}

	var mechanisms []string
	if enabled := n.enabledMechanisms(listener); n.hasListener(listener) && !HasReference(enabled) {
		mechanisms = java.List(enabled, ",")
	}
	if strings.EqualFold(listener, n.ControllerListenerName()) {
		own := n.value(ControllerMechanismKey)
		isOwn := func(mechanism string) bool { return strings.EqualFold(mechanism, own) } // the same JAAS entry
		if own != "" && !HasReference(own) && !slices.ContainsFunc(mechanisms, isOwn) {
			mechanisms = append(mechanisms, own)
		}
	}
	return mechanisms
}

func (n *Node) enabledMechanisms(listener string) string {
	key := n.ListenerKey(listener, EnabledMechanismsKey)
	if n.IsSet(key) {
		return n.original(key)
	}
	return n.value(key)
}

// loginFailure returns a failure among the mechanisms of a listener, and whether there is one. It
// prefers a failure that stops the node.
func (n *Node) loginFailure(listener string) (result LateFailure, found bool) {
	for _, mechanism := range n.SASLMechanisms(listener) {
		entry := n.readJAASEntry(listener, mechanism)
		if failure, isUnknown := entry.mechanismFailure(); isUnknown && (!found || result.HasOtherMechanisms) {
			result, found = failure, true
		}
		if problem := cmp.Or(entry.findMissingOAuthHandler(), entry.findMissingServiceName()); problem != nil {
			problem.Key = entry.key
			problem.Pos = n.Pos(entry.key)
			return LateFailure{Problem: problem, Listener: listener, Stops: true}, true
		}
	}
	return result, found
}

// A jaasEntry is what a node has for one mechanism of a listener.
type jaasEntry struct {
	node                *Node
	listener, mechanism string
	prefix              string // of the keys for this listener and mechanism
	key                 string
	login               *Login // nil unless key is set and can be parsed
}

func (n *Node) readJAASEntry(listener, mechanism string) jaasEntry {
	e := jaasEntry{node: n, listener: listener, mechanism: mechanism}
	e.prefix = ListenerPrefix(listener) + strings.ToLower(mechanism) + "."
	e.key = e.prefix + "sasl.jaas.config"
	if login, err := ParseLogin(n.originals[e.key]); err == nil {
		e.login = login
	}
	return e
}

// hasKnownOptions reports whether the entry has the given module, no reference can add options to it,
// and no plugin performs the login.
func (e jaasEntry) hasKnownOptions(module string) bool {
	return e.login != nil && e.login.Module == module && !e.node.IsSet(e.prefix+"sasl.login.class") &&
		!slices.ContainsFunc(sliceutil.SortedKeys(e.login.Options), HasReference)
}

const (
	kerberosMechanism = "GSSAPI"
	kerberosModule    = "com.sun.security.auth.module.Krb5LoginModule"
	oauthModule       = oauthPackage + "OAuthBearerLoginModule"
)

// moduleMechanisms has the mechanisms that each of Kafka's own login modules provides.
var moduleMechanisms = map[string][]string{
	loginPackage + "plain.PlainLoginModule": {"PLAIN"},
	loginPackage + "scram.ScramLoginModule": {"SCRAM-SHA-256", "SCRAM-SHA-512"},
	oauthModule:                             {oauthMechanism},
	kerberosModule:                          {kerberosMechanism},
}

// mechanismFailure returns a failure if the mechanism does not exist, and whether it does not. Names
// are case-sensitive. A vendor can add a mechanism, but only with a login module or provider of its own.
func (e jaasEntry) mechanismFailure() (LateFailure, bool) {
	n := e.node
	var known []string
	for _, module := range sliceutil.SortedKeys(moduleMechanisms) {
		known = append(known, moduleMechanisms[module]...)
	}
	if slices.Contains(known, e.mechanism) || n.IsSet("security.providers") {
		return LateFailure{}, false
	}

	lettersOf := strings.NewReplacer("-", "", "_", "").Replace
	intended := sliceutil.Filter(known, func(name string) bool {
		return strings.EqualFold(lettersOf(name), lettersOf(e.mechanism))
	})
	if e.login != nil {
		provided, isOwnModule := moduleMechanisms[e.login.Module]
		if !isOwnModule {
			return LateFailure{}, false
		}
		if len(intended) == 0 {
			intended = provided
		}
	}
	if len(intended) == 0 {
		return LateFailure{}, false
	}

	// Without a connection to the controllers, a broker exits when its registration times out.
	isForControllers := strings.EqualFold(e.listener, n.ControllerListenerName()) &&
		n.value(ControllerMechanismKey) == e.mechanism
	isForBrokers := e.listener == n.InterBrokerListenerName && n.value(BrokerMechanismKey) == e.mechanism
	key := n.ListenerKey(e.listener, EnabledMechanismsKey)
	if isForControllers {
		key = ControllerMechanismKey
	}
	problem := &Problem{
		Key:      key,
		Pos:      n.Pos(key),
		Headline: fmt.Sprintf("Kafka has no SASL mechanism %q", e.mechanism),
		Message:  "Failed to create SaslClient with mechanism " + e.mechanism,
		Hint: fmt.Sprintf("on all nodes, rename the mechanism to %s in every value, and to its lower-case form "+
			"in every key", text.Or(intended)),
	}
	isEnabled := func(name string) bool { return slices.Contains(n.SASLMechanisms(e.listener), name) }
	if !isForControllers && !isForBrokers && slices.ContainsFunc(intended, isEnabled) && len(intended) == 1 {
		problem.Hint = "remove " + e.mechanism + " from " + key // renaming would replace the working entry
	}
	return LateFailure{
		Problem:            problem,
		Listener:           e.listener,
		Stops:              isForControllers && n.IsBroker(),
		HasOtherMechanisms: len(n.SASLMechanisms(e.listener)) > 1 && !isForControllers && !isForBrokers,
	}, true
}

// findMissingOAuthHandler returns a problem if Kafka's default handler must log in with options that are
// meant for another. That handler accepts an entry only if it is empty or names a subject.
//
// Source: OAuthBearerUnsecuredLoginCallbackHandler and LoginManager.
func (e jaasEntry) findMissingOAuthHandler() *Problem {
	handlerKey := e.prefix + "sasl.login.callback.handler.class"
	if e.mechanism != oauthMechanism || !e.hasKnownOptions(oauthModule) || e.node.IsSet(handlerKey) {
		return nil
	}

	claim := cmp.Or(e.login.Options["unsecuredLoginPrincipalClaimName"], "sub")
	_, hasSubject := e.login.Options["unsecuredLoginStringClaim_"+claim]
	if len(e.login.Options) == 0 || hasSubject || HasReference(claim) {
		return nil
	}
	return &Problem{
		Headline: e.key + " has options, but no login callback handler",
		Message:  "An internal error occurred while retrieving token from callback handler",
		Hint:     "set " + handlerKey + " to the class that logs in with these options",
	}
}

// findMissingServiceName returns a problem if nothing names the service of a Kerberos entry.
//
// Source: KerberosLogin.getServiceName.
func (e jaasEntry) findMissingServiceName() *Problem {
	const key = "sasl.kerberos.service.name"
	if e.mechanism != kerberosMechanism || !e.hasKnownOptions(kerberosModule) {
		return nil
	}

	_, hasOption := e.login.Options["serviceName"]
	if hasOption || e.node.IsSet(e.node.ListenerKey(e.listener, key)) {
		return nil
	}
	return &Problem{
		Headline: e.key + " has no Kerberos service name",
		Message:  "No serviceName defined in either JAAS or Kafka config",
		Hint:     "set " + key + " to the first part of the principal's name, which is usually kafka",
	}
}
