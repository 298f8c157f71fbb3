package config

// This file derives from the configuration how an authorizer treats the nodes themselves.

import (
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/java"
)

// Anonymous is the principal of a connection that is not authenticated.
const Anonymous = "User:ANONYMOUS"

// UsesStandardAuthorizer reports whether the node uses Kafka's own authorizer, which is the
// only one whose decisions can be predicted.
func (n *Node) UsesStandardAuthorizer() bool {
	return strings.HasSuffix(n.value("authorizer.class.name"), ".StandardAuthorizer")
}

// SuperUsers returns the principals in super.users.
func (n *Node) SuperUsers() []string { return java.List(n.original("super.users"), ";") }

// IsSuperUser reports whether principal is in the node's super.users.
func (n *Node) IsSuperUser(principal string) bool { return slices.Contains(n.SuperUsers(), principal) }

// ClientAuth returns the effective ssl.client.auth of a listener: "required", "requested"
// or "none". A SASL listener uses only the setting with its own prefix (KIP-684).
func (n *Node) ClientAuth(listener string) string {
	const key = "ssl.client.auth"
	value, _ := n.ExplicitValue(ListenerPrefix(listener) + key)
	usesSASL := strings.HasPrefix(n.ProtocolMap[strings.ToUpper(listener)], "SASL")
	if value == "" && !usesSASL {
		value, _ = n.ExplicitValue(key)
	}
	if value == "" {
		return "none"
	}
	return strings.ToLower(value)
}

// PrincipalAt returns the principal that Kafka's default principal builder assigns to n when n
// connects to serverListener of server, with its own settings for listener. The principal is
// empty if the configurations do not determine it. usesCertificate is then true if it comes
// from the certificate of n.
func (n *Node) PrincipalAt(listener string, server *Node, serverListener string) (
	principal string, usesCertificate bool,
) {
	settings, _, err := n.ClientProperties(listener)
	if err != nil || listener == "" {
		return "", false
	}

	switch settings["security.protocol"] {
	case "PLAINTEXT":
		return Anonymous, false
	case "SSL":
		if server.ClientAuth(serverListener) == "none" {
			return Anonymous, false
		}
		return "", true
	case "SASL_PLAINTEXT", "SASL_SSL":
		return saslPrincipal(settings["sasl.mechanism"], settings["sasl.jaas.config"]), false
	}
	return "", false
}

// saslPrincipal returns the principal of a JAAS entry, or "" if it is unknown. Mechanisms other
// than PLAIN and SCRAM get the principal from a ticket or a token.
func saslPrincipal(mechanism, jaasConfig string) string {
	login, err := ParseLogin(jaasConfig)
	if err != nil || mechanism != "PLAIN" && !strings.HasPrefix(mechanism, "SCRAM-") {
		return ""
	}
	if name := login.Options["username"]; name == "" || HasReference(name) {
		return ""
	}
	return "User:" + login.PrintableUsername()
}
