package kafka

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
	"strings"
)

// A Rejection is a handshake that failed with the settings of a node's configuration, for a
// reason that does not depend on the machine from which the connection was made.
type Rejection struct {
	Server string        `json:"server"` // HOST:PORT
	Kind   RejectionKind `json:"kind"`
}

// RejectionKind is the reason for a [Rejection].
type RejectionKind string

// The kinds of rejection.
const (
	UntrustedServer RejectionKind = "untrusted-server" // the truststore does not accept the server's certificate
	WrongHostName   RejectionKind = "wrong-host-name"  // the server's certificate is for another host
	UntrustedClient RejectionKind = "untrusted-client" // the server wants another client certificate
	WrongProtocol   RejectionKind = "wrong-protocol"   // only one side uses TLS
)

// rejectionError marks an error for [RejectionOf].
type rejectionError struct {
	rejection Rejection
	error
}

func (e *rejectionError) Unwrap() error { return e.error }

// RejectionOf returns the rejection that caused err, or nil if there is none.
func RejectionOf(err error) *Rejection {
	if rejected, ok := errors.AsType[*rejectionError](err); ok {
		return &rejected.rejection
	}
	return nil
}

// IsCertificateFailure reports whether a TLS handshake failed because one side did not accept the
// certificate of the other. The server is then reachable.
func IsCertificateFailure(err error) bool {
	_, isInvalid := errors.AsType[x509.CertificateInvalidError](err)
	kind := rejectionKindOf(err)
	return isInvalid || kind != "" && kind != WrongProtocol
}

// markRejection returns err, which [RejectionOf] recognizes if a node would get it as well.
func (s *security) markRejection(server string, err error) error {
	kind := rejectionKindOf(err)

	// Without a truststore, Java trusts other authorities than this machine does.
	dependsOnMachine := kind == UntrustedServer && !s.trust.hasTruststore
	if !s.settings.isFromNode() || kind == "" || dependsOnMachine {
		return err
	}
	return &rejectionError{rejection: Rejection{Server: server, Kind: kind}, error: err}
}

// rejectionKindOf classifies the error of a handshake. It returns "" for all other errors, such
// as the lack of a common cipher suite, which may affect only Go's implementation of TLS.
func rejectionKindOf(err error) RejectionKind {
	if _, ok := errors.AsType[x509.UnknownAuthorityError](err); ok {
		return UntrustedServer
	}
	if _, ok := errors.AsType[x509.HostnameError](err); ok {
		return WrongHostName
	}
	if alert, ok := errors.AsType[*net.OpError](err); ok && alert.Op == "remote error" {
		// crypto/tls does not export the type of a received alert.
		if strings.Contains(alert.Err.Error(), "certificate") {
			return UntrustedClient
		}
	}

	_, isNotTLS := errors.AsType[tls.RecordHeaderError](err)
	notKafka, isNotKafka := errors.AsType[*notKafkaError](err)
	if isNotTLS || (isNotKafka && notKafka.isTLSAlert()) {
		return WrongProtocol
	}
	return ""
}
