package rules

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/connection"
)

// This file words the results of [connection.Connect], for the linter and for the checks of whole nodes.

// An Explanation describes an obstacle to a connection. It never contains a password.
type Explanation struct {
	Cause  string // a few words for a headline
	Detail string // one sentence without a period that names the nodes and the values
	Fix    string // one step per line; empty if the obstacle only prevents a prediction
}

// Explain describes the failure or a doubt of r. client and server name the two nodes, such as "node 1".
func Explain(r connection.Result, o connection.Obstacle, client, server string) Explanation {
	e := explainer{Result: r, obstacle: o, client: client, server: server, at: server}
	if o.At == &r.Client.End {
		e.at = client
	}

	switch o.Reason {
	case connection.UnknownValue:
		return Explanation{Detail: fmt.Sprintf("the value of %s on %s is unknown", o.Key, e.at)}
	case connection.UsesPlugin:
		return Explanation{Detail: "kraftctl cannot run the plugin in " + o.Key}
	case connection.NeedsStores:
		return Explanation{Detail: "the keystores and truststores were not opened"}
	case connection.NeedsMetadata:
		return Explanation{Detail: "the cluster's metadata is not available"}
	case connection.ExternalProvider:
		return Explanation{Detail: "another service checks the credentials for " + r.Client.Mechanism.Value}
	case connection.UnknownPrincipal:
		return Explanation{Detail: fmt.Sprintf("the principal of %s on %s is unknown", client, server)}
	}

	switch o.Step {
	case connection.StepListener:
		return e.listener()
	case connection.StepProtocol:
		return e.protocol()
	case connection.StepTLS, connection.StepCertificate:
		return e.handshake()
	case connection.StepMechanism:
		return e.mechanism()
	case connection.StepLogin:
		return e.login()
	case connection.StepCredentials:
		return e.credentials()
	}
	return e.authorization()
}

// An explainer holds the arguments of [Explain].
type explainer struct {
	connection.Result
	obstacle connection.Obstacle

	client, server string
	at             string // the name of the obstacle's end
}

func (e explainer) listener() Explanation {
	name := e.Client.Listener
	x := Explanation{
		Cause:  "listener " + name + " is missing",
		Detail: fmt.Sprintf("%s looks for controller listener %s, which %s does not have", e.client, name, e.server),
		Fix:    RenameListenerFix(e.client, name, e.Server.Node.ControllerListenerName()),
	}
	if e.Kind == connection.ToBroker {
		x.Detail = fmt.Sprintf("%s replicates through listener %s, which %s does not advertise",
			e.client, name, e.server)
		x.Fix = fmt.Sprintf("Set %s to a listener that all brokers advertise.", config.InterBrokerKey)
	}
	return x
}

// RenameListenerFix returns the step that renames a listener of the named node. If only one key
// changes, the other keys outvote it, and the next finding reverses the edit.
func RenameListenerFix(node, from, to string) string {
	return fmt.Sprintf("On %s, rename listener %s to %s in all keys and values.", node, from, to)
}

func (e explainer) protocol() Explanation {
	x := Explanation{
		Cause: "security protocol mismatch",
		Detail: fmt.Sprintf("%s connects with %s, but %s expects %s",
			e.client, e.Client.Protocol.Value, e.server, e.Server.Protocol.Value),
		Fix: fmt.Sprintf("Map listener %s to the same protocol in %s on %s and %s.",
			e.Client.Listener, config.ProtocolMapKey, e.client, e.server),
	}
	if e.obstacle.Key == config.InterBrokerProtocolKey {
		x.Fix = fmt.Sprintf("On %s, set %s=%s, and remove %s if it is set.",
			e.client, config.InterBrokerKey, e.Client.Listener, config.InterBrokerProtocolKey)
	}
	return x
}

func (e explainer) handshake() Explanation {
	o := e.obstacle
	switch o.Reason {
	case connection.NoCommonTLSVersion:
		other := &e.Server.End
		if o.At == other {
			other = &e.Client.End
		}
		return Explanation{
			Cause: "no common TLS version",
			Detail: fmt.Sprintf("%s offers %s, but %s accepts only %s",
				e.client, e.Client.TLSVersions().Value, e.server, e.Server.TLSVersions().Value),
			Fix: fmt.Sprintf("Add %s to %s on %s.", text.Or(other.TLSVersions().List()), o.Key, e.at),
		}

	case connection.CertificateRejected:
		return Explanation{
			Cause:  "a certificate is rejected",
			Detail: fmt.Sprintf("the certificate of %s for listener %s is rejected", e.at, o.At.Listener),
			Fix:    "Add the CA that signed the certificate to the truststore of the other node.",
		}
	}

	x := Explanation{
		Cause:  "a keystore is missing",
		Detail: fmt.Sprintf("%s has no certificate for listener %s", e.at, o.At.Listener),
		Fix:    keystoreFix(e.at, o.At.Listener),
	}
	if o.Step == connection.StepCertificate {
		x.Detail += fmt.Sprintf(", but %s has %s=required", e.server, e.Server.ClientAuth().Key)
	}
	return x
}

// keystoreFix returns the steps that give a listener of the named node a keystore. The node exits if a
// JKS or PKCS12 keystore has no password, or if a PEM keystore has one. A broker also exits if it does not
// trust its own certificate on the inter-broker listener.
func keystoreFix(node, listener string) string {
	return fmt.Sprintf("On %s, set %[2]s.location, %[2]s.type and %[2]s.password.\n"+
		"Unless the node already trusts the CA of the nodes' certificates, set the same keys for the truststore.\n"+
		"For a PEM store, omit the password.", node, config.ListenerPrefix(listener)+"ssl.keystore")
}

func (e explainer) mechanism() Explanation {
	mechanism := e.Client.Mechanism
	enabled := e.Server.Mechanisms

	if e.obstacle.Reason == connection.SCRAMWithoutLeader {
		return Explanation{
			Cause: "authentication will fail",
			Detail: fmt.Sprintf("%s authenticates with %s, but SCRAM credentials are stored in the metadata log and "+
				"are unavailable until a leader is elected", e.client, mechanism.Value),
			Fix: strings.TrimSpace(fmt.Sprintf("On every controller, set %s=PLAIN.\n%s",
				mechanism.Key, EnableMechanismFix(e.Server, "PLAIN", "every controller"))),
		}
	}

	x := Explanation{
		Cause: "SASL mechanism mismatch",
		Detail: fmt.Sprintf("%s authenticates with %s, but %s enables only %s",
			e.client, mechanism.Value, e.server, cmp.Or(enabled.Value, "no mechanism")),
		Fix: EnableMechanismFix(e.Server, mechanism.Value, e.server),
	}

	// GSSAPI is then only the client's default, so the nodes have no Kerberos credentials.
	if !mechanism.IsSet && enabled.Value != "" {
		x.Fix = fmt.Sprintf("On %s, set %s to %s, because its default is %s.",
			e.client, mechanism.Key, text.Or(enabled.List()), mechanism.Value)
	}
	return x
}

// EnableMechanismFix returns the steps that enable a SASL mechanism on a listener of the named node. A
// node exits if an enabled mechanism has no JAAS entry, and the key without a prefix applies to all
// listeners. The steps therefore use the listener's own key, and include the entry.
func EnableMechanismFix(s *connection.Server, mechanism, node string) string {
	var mechanisms, steps []string
	if s.Mechanisms.IsSet {
		mechanisms = s.Mechanisms.List()
	}
	if !slices.Contains(mechanisms, mechanism) {
		key := config.ListenerPrefix(s.Listener) + config.EnabledMechanismsKey
		value := strings.Join(append(mechanisms, mechanism), ",")
		steps = append(steps, fmt.Sprintf("On %s, set %s=%s.", node, key, value))
	}
	if !s.Node.IsSet(connection.LoginKey(s.Listener, mechanism)) {
		steps = append(steps, "Unless a JAAS file has the entry, also set "+loginExample(s.Listener, mechanism))
	}
	if connection.IsSCRAM(mechanism) {
		steps = append(steps, fmt.Sprintf("Create the %s user if it does not exist. %s", mechanism, addSCRAMAdvice))
	}
	return strings.Join(steps, "\n")
}

// addSCRAMAdvice is needed because no client can create a SCRAM user while the nodes cannot connect.
const addSCRAMAdvice = "For a new cluster, pass --add-scram to 'kraftctl format' on every controller."

// loginExample returns a line with the JAAS entry for a mechanism of a listener, with placeholders for
// the credentials. For a mechanism without a password, it returns only the key.
func loginExample(listener, mechanism string) string {
	key := connection.LoginKey(listener, mechanism)
	const credentials = ` required username="USER" password="PASSWORD"`
	switch {
	case mechanism == "PLAIN":
		return key + "=" + connection.PlainLoginModule + credentials + ` user_USER="PASSWORD";`
	case connection.IsSCRAM(mechanism):
		return key + "=" + connection.ScramLoginModule + credentials + ";"
	}
	return key + "."
}

func (e explainer) login() Explanation {
	o := e.obstacle
	mechanism := e.Client.Mechanism.Value
	if o.Reason == connection.LoginInvalid {
		return Explanation{
			Cause:  "a JAAS configuration is invalid",
			Detail: fmt.Sprintf("%s cannot parse %s", e.at, o.Key),
			Fix:    fmt.Sprintf("On %s, set %s", e.at, loginExample(o.At.Listener, mechanism)),
		}
	}
	return Explanation{
		Cause: "a JAAS configuration is missing",
		Detail: fmt.Sprintf("%s has no JAAS configuration for SASL mechanism %s on listener %s",
			e.at, mechanism, o.At.Listener),
		Fix: fmt.Sprintf("On %s, set %s", e.at, loginExample(o.At.Listener, mechanism)),
	}
}

func (e explainer) credentials() Explanation {
	o := e.obstacle
	user := e.Client.Username()
	mechanism := e.Client.Mechanism.Value
	isSCRAM := connection.IsSCRAM(mechanism)

	x := Explanation{Cause: "authentication will fail"}
	switch {
	case o.Reason == connection.CredentialsMissing:
		x.Detail = fmt.Sprintf("the JAAS entry of %s lacks the option username or password", e.client)
		x.Fix = fmt.Sprintf("On %s, add the options username and password to %s.", e.client, o.Key)

	case o.Reason == connection.WrongLoginModule:
		x.Detail = fmt.Sprintf("the JAAS entry for PLAIN on %s does not use PlainLoginModule", e.server)
		x.Fix = fmt.Sprintf("On %s, set %s", e.server, loginExample(o.At.Listener, mechanism))

	case o.Reason == connection.UnknownUser && isSCRAM:
		x.Detail = fmt.Sprintf("%s authenticates as %s user %s, which does not exist in the cluster metadata",
			e.client, mechanism, user)
		x.Fix = fmt.Sprintf("Create the %s user %s, or correct the username in %s on %s.\n%s",
			mechanism, user, o.Key, e.client, addSCRAMAdvice)

	case o.Reason == connection.UnknownUser:
		x.Detail = fmt.Sprintf("%s authenticates as user %s, which is not defined on %s", e.client, user, e.server)
		x.Fix = fmt.Sprintf("On %s, add the option user_%s with that user's password to %s.", e.server, user, o.Key)

	case isSCRAM:
		x.Detail = fmt.Sprintf("%s has a password for %s user %s that does not match the cluster metadata",
			e.client, mechanism, user)
		x.Fix = fmt.Sprintf("Correct the password in %s on %s.", o.Key, e.client)

	case e.Client.Node == e.Server.Node:
		x.Detail = fmt.Sprintf("the options password and user_%s differ in the JAAS entry of %s", user, e.client)
		x.Fix = fmt.Sprintf("In %s on %s, set the options password and user_%s to the same value.",
			o.Key, e.client, user)

	default:
		x.Detail = fmt.Sprintf("%s and %s have different passwords for user %s", e.client, e.server, user)

		// A node also connects to itself, so it cannot simply adopt the password of its peer.
		x.Fix = fmt.Sprintf("In %[1]s, give user %[2]s the same password on all nodes: in the option user_%[2]s, "+
			"and in the option password wherever the username is %[2]s.", o.Key, user)
	}
	return x
}

func (e explainer) authorization() Explanation {
	x := Explanation{
		Cause:  "a node is not in super.users",
		Detail: fmt.Sprintf("the principal of %s is not in super.users on %s", e.client, e.server),
		Fix:    AddSuperUsersFix,
	}
	if e.Principal != "" {
		x.Detail = fmt.Sprintf("%s connects as %s, which is not in super.users on %s", e.client, e.Principal, e.server)
		x.Fix = SuperUsersFix([]string{e.Principal})
	}
	return x
}
