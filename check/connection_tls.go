package check

import (
	"crypto/x509"
	"errors"
	"fmt"
	"strings"

	"github.com/kraftctl/kraftctl/kraft/remote"
)

// stores returns the key store and truststore of a listener. It returns nil if the listener
// does not use TLS, or if its stores could not be opened.
func (n *node) stores(listener string) *remote.Stores {
	if replaced, ok := n.replacedStores[strings.ToUpper(listener)]; ok {
		return replaced.Value.Opened
	}
	return n.facts.Stores[strings.ToUpper(listener)].Value.Opened
}

// clientAuth returns the effective ssl.client.auth of a listener: "required", "requested"
// or "none". A SASL listener uses only the setting with its own prefix (KIP-684).
func (n *node) clientAuth(listener string) string {
	const key = "ssl.client.auth"
	value, _ := n.ExplicitValue(listenerPrefix(listener) + key)
	usesSASL := strings.HasPrefix(n.ProtocolMap[strings.ToUpper(listener)], "SASL")
	if value == "" && !usesSASL {
		value, _ = n.ExplicitValue(key)
	}
	if value == "" {
		return "none"
	}
	return strings.ToLower(value)
}

// handshakeFailure returns why the TLS handshake on a link fails. It returns nil if the
// handshake succeeds, or if that cannot be determined.
func handshakeFailure(l link) *connectionFailure {
	clientStores := l.client.stores(l.clientListener)
	serverStores := l.server.stores(l.serverListener)
	if clientStores == nil || serverStores == nil {
		return nil
	}

	if len(serverStores.Own) == 0 {
		return &connectionFailure{
			detail: l.server.Title() + " has no certificate",
			fix:    "Set ssl.keystore.location on " + l.server.Title() + ".",
		}
	}
	clientAuth := l.server.clientAuth(l.serverListener)
	if clientAuth == "required" && len(clientStores.Own) == 0 {
		return &connectionFailure{
			detail: fmt.Sprintf("%s has no certificate, but %s has ssl.client.auth=required",
				l.client.Title(), l.server.Title()),
			fix: "Set ssl.keystore.location on " + l.client.Title() + ".",
		}
	}

	if err := clientStores.VerifyPeer(serverStores, x509.ExtKeyUsageServerAuth, l.client.now); err != nil {
		return untrustedCertificate(err, l.client, l.server, l.serverListener, "server")
	}
	if clientAuth != "none" && len(clientStores.Own) > 0 {
		if err := serverStores.VerifyPeer(clientStores, x509.ExtKeyUsageClientAuth, l.server.now); err != nil {
			return untrustedCertificate(err, l.server, l.client, l.clientListener, "client")
		}
	}
	return nil
}

// untrustedCertificate describes the error with which verifier rejects the certificate that
// owner presents in the given role.
func untrustedCertificate(err error, verifier, owner *node, listener, role string) *connectionFailure {
	failure := &connectionFailure{
		detail: fmt.Sprintf("%s does not trust the %s certificate of %s: %v",
			verifier.Title(), role, owner.Title(), err),
		fix: "Add the CA that signed the certificate to the truststore (ssl.truststore.location) of " +
			verifier.Title() + ".",
		rejected: &rejectedCertificate{owner: owner, listener: listener},
	}
	if invalid, ok := errors.AsType[x509.CertificateInvalidError](err); ok {
		failure.rejected.isExpired = invalid.Reason == x509.Expired
		if invalid.Reason == x509.IncompatibleUsage {
			failure.fix = "Reissue the certificate with extendedKeyUsage=serverAuth,clientAuth, or without " +
				"extendedKeyUsage. Kafka nodes act as both TLS servers and TLS clients."
		}
	}
	return failure
}

// controllerHandshakeFailure is like handshakeFailure, and also verifies the host name
// under which the client knows the controller.
func controllerHandshakeFailure(l link) *connectionFailure {
	if failure := handshakeFailure(l); failure != nil {
		return failure
	}

	clientStores := l.client.stores(l.clientListener)
	serverStores := l.server.stores(l.serverListener)
	if clientStores == nil || serverStores == nil || clientStores.AnyName {
		return nil
	}
	for _, address := range l.client.Voters {
		if address.ID == l.server.NodeID && !serverStores.MatchesHost(address.Host) {
			return &connectionFailure{
				detail: fmt.Sprintf("the certificate of %s does not match the host %s, which %s connects to",
					l.server.Title(), address.Host, l.client.Title()),
				fix: fmt.Sprintf("Reissue the certificate of %s with %s as a subject alternative name.",
					l.server.Title(), address.Host),
				rejected: &rejectedCertificate{owner: l.server, listener: l.serverListener},
			}
		}
	}
	return nil
}
