package start

import (
	"crypto/x509"
	"errors"
	"fmt"
	"strings"

	"github.com/kraftctl/kraftctl/cluster/check"
	"github.com/kraftctl/kraftctl/cluster/remote"
)

// stores returns the key store and truststore of a listener. It returns nil if the listener
// does not use TLS, or if its stores could not be opened.
func stores(n *check.Node, listener string) *remote.Stores {
	if replaced, ok := n.ReplacedStores[strings.ToUpper(listener)]; ok {
		return replaced.Value.Opened
	}
	return n.Facts.Stores[strings.ToUpper(listener)].Value.Opened
}

// handshakeFailure returns why the TLS handshake on a link fails. It returns nil if the
// handshake succeeds, or if that cannot be determined.
func handshakeFailure(l Link) *check.ConnectionFailure {
	clientStores := stores(l.client, l.clientListener)
	serverStores := stores(l.server, l.serverListener)
	if clientStores == nil || serverStores == nil {
		return nil
	}

	if len(serverStores.Own) == 0 {
		return &check.ConnectionFailure{
			Detail: l.server.Title() + " has no certificate",
			Fix:    "Set ssl.keystore.location on " + l.server.Title() + ".",
		}
	}
	clientAuth := l.server.ClientAuth(l.serverListener)
	if clientAuth == "required" && len(clientStores.Own) == 0 {
		return &check.ConnectionFailure{
			Detail: fmt.Sprintf("%s has no certificate, but %s has ssl.client.auth=required",
				l.client.Title(), l.server.Title()),
			Fix: "Set ssl.keystore.location on " + l.client.Title() + ".",
		}
	}

	if err := clientStores.VerifyPeer(serverStores, x509.ExtKeyUsageServerAuth, l.client.Now); err != nil {
		return untrustedCertificate(err, l.client, l.server, l.serverListener, "server")
	}
	if clientAuth != "none" && len(clientStores.Own) > 0 {
		if err := serverStores.VerifyPeer(clientStores, x509.ExtKeyUsageClientAuth, l.server.Now); err != nil {
			return untrustedCertificate(err, l.server, l.client, l.clientListener, "client")
		}
	}
	return nil
}

// untrustedCertificate describes the error with which verifier rejects the certificate that
// owner presents in the given role.
func untrustedCertificate(err error, verifier, owner *check.Node, listener, role string) *check.ConnectionFailure {
	failure := &check.ConnectionFailure{
		Detail: fmt.Sprintf("%s does not trust the %s certificate of %s: %v",
			verifier.Title(), role, owner.Title(), err),
		Fix: "Add the CA that signed the certificate to the truststore (ssl.truststore.location) of " +
			verifier.Title() + ".",
		Rejected: &check.RejectedCertificate{Owner: owner, Listener: listener},
	}
	if invalid, ok := errors.AsType[x509.CertificateInvalidError](err); ok {
		failure.Rejected.IsExpired = invalid.Reason == x509.Expired
		if invalid.Reason == x509.IncompatibleUsage {
			failure.Fix = "Reissue the certificate with extendedKeyUsage=serverAuth,clientAuth, or " +
				"without extendedKeyUsage. Kafka nodes act as both TLS servers and TLS clients."
		}
	}
	return failure
}

// controllerHandshakeFailure is like handshakeFailure, and also verifies the host name
// under which the client knows the controller.
func controllerHandshakeFailure(l Link) *check.ConnectionFailure {
	if failure := handshakeFailure(l); failure != nil {
		return failure
	}

	clientStores := stores(l.client, l.clientListener)
	serverStores := stores(l.server, l.serverListener)
	if clientStores == nil || serverStores == nil || clientStores.AnyName {
		return nil
	}
	for _, address := range l.client.Voters {
		if address.ID == l.server.NodeID && !serverStores.MatchesHost(address.Host) {
			return &check.ConnectionFailure{
				Detail: fmt.Sprintf("the certificate of %s does not match the host %s, which %s connects to",
					l.server.Title(), address.Host, l.client.Title()),
				Fix: fmt.Sprintf("Reissue the certificate of %s with %s as a subject alternative name.",
					l.server.Title(), address.Host),
				Rejected: &check.RejectedCertificate{Owner: l.server, Listener: l.serverListener},
			}
		}
	}
	return nil
}
