package peering

import (
	"crypto/x509"
	"errors"
	"fmt"
	"strings"

	"github.com/kraftctl/kraftctl/access/kafka"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/kraft/connection"
)

// stores returns the key store and truststore of a listener. It returns nil if the listener
// does not use TLS, or if its stores could not be opened.
func stores(n *check.Node, listener string) *kafka.Stores {
	if replaced, ok := n.ReplacedStores[strings.ToUpper(listener)]; ok {
		return replaced.Value.Opened
	}
	return n.Facts.Stores[strings.ToUpper(listener)].Value.Opened
}

// findKeystore tells whether an end of n has a certificate, given its opened and its dynamic stores.
func findKeystore(n *check.Node, end *connection.End) connection.Presence {
	opened := stores(n, end.Listener)
	_, isReplaced := n.ReplacedStores[strings.ToUpper(end.Listener)]
	switch {
	case opened != nil && len(opened.Own) > 0:
		return connection.Exists
	case opened != nil && end.Keystore == connection.Exists:
		return connection.Missing // the keystore is empty
	case opened == nil && isReplaced:
		return connection.MayExist
	}
	return end.Keystore
}

// compareStores verifies the certificate of each end with the truststore of the other. It returns nil
// if the stores of an end were not opened.
func compareStores(
	client, server *check.Node, clientListener, serverListener string, kind connection.Kind,
) *connection.Stores {
	clientStores := stores(client, clientListener)
	serverStores := stores(server, serverListener)
	if clientStores == nil || serverStores == nil || len(serverStores.Own) == 0 {
		return nil
	}

	result := &connection.Stores{
		ServerRejection: clientStores.VerifyPeer(serverStores, x509.ExtKeyUsageServerAuth, client.Now),
	}
	if len(clientStores.Own) > 0 {
		result.ClientRejection = serverStores.VerifyPeer(clientStores, x509.ExtKeyUsageClientAuth, server.Now)
		result.ClientPrincipal = clientStores.Principal()
	}

	// network.checkAdvertisedHosts verifies the host names under which brokers know each other.
	if result.ServerRejection == nil && kind != connection.ToBroker && !clientStores.AnyName {
		for _, address := range client.Voters {
			if address.ID == server.NodeID && !serverStores.MatchesHost(address.Host) {
				result.ServerRejection = wrongHostError{address.Host}
			}
		}
	}
	return result
}

// wrongHostError reports that a certificate does not cover the host that a client connects to.
type wrongHostError struct{ host string }

func (e wrongHostError) Error() string { return "does not match the host " + e.host }

// HandshakeFailure returns why the TLS handshake of a connection fails. It returns nil if the
// handshake succeeds, or if that cannot be determined.
func HandshakeFailure(client, server *check.Node, kind connection.Kind) *check.ConnectionFailure {
	if a := Connect(client, server, kind, nil); a.FailsAt(connection.StepTLS) || a.FailsAt(connection.StepCertificate) {
		return a.DescribeFailure()
	}
	return nil
}

// certificateFailure describes the rejected certificate that makes the connection fail.
func (a *Attempt) certificateFailure() *check.ConnectionFailure {
	if a.FailsAt(connection.StepCertificate) {
		return untrustedCertificate(a.Stores.ClientRejection, a.ServerNode, a.ClientNode, a.Client.Listener, "client")
	}

	wrongHost, isWrongHost := errors.AsType[wrongHostError](a.Stores.ServerRejection)
	if !isWrongHost {
		return untrustedCertificate(a.Stores.ServerRejection, a.ClientNode, a.ServerNode, a.Server.Listener, "server")
	}
	return &check.ConnectionFailure{
		Detail: fmt.Sprintf("the certificate of %s %v, which %s connects to",
			a.ServerNode.Title(), wrongHost, a.ClientNode.Title()),
		Fix: fmt.Sprintf("Reissue the certificate of %s with %s as a subject alternative name.",
			a.ServerNode.Title(), wrongHost.host),
		Rejected: &check.RejectedCertificate{Owner: a.ServerNode, Listener: a.Server.Listener},
	}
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
