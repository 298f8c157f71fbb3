package kafka

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"

	"github.com/kraftctl/kraftctl/internal/fault"
)

// The IDs of the security protocols in the registration of a node (SecurityProtocol.java).
const (
	ProtocolPlaintext int16 = iota
	ProtocolSSL
	ProtocolSASLPlaintext
	ProtocolSASLSSL
)

// IsTLS reports whether a security protocol is SSL or SASL_SSL.
func IsTLS(protocol int16) bool {
	return protocol == ProtocolSSL || protocol == ProtocolSASLSSL
}

// Protocol returns the ID of the security protocol that the connections use.
func (c *Cluster) Protocol() int16 {
	usesTLS := c.security.tls != nil
	usesSASL := c.security.login != nil
	switch {
	case usesTLS && usesSASL:
		return ProtocolSASLSSL
	case usesSASL:
		return ProtocolSASLPlaintext
	case usesTLS:
		return ProtocolSSL
	default:
		return ProtocolPlaintext
	}
}

// ServedCertificate returns the certificate that a TLS listener presents, without verifying
// it. It does not complete the handshake, so it needs no credentials and sends none.
func (c *Cluster) ServedCertificate(ctx context.Context, server string) (served *x509.Certificate, err error) {
	err = c.withBareConnection(ctx, server, func(ctx context.Context, raw net.Conn) error {
		served, err = readCertificate(ctx, raw, server)
		return err
	})
	return served, err
}

// readCertificate begins a TLS handshake on raw, and abandons it when the certificate has arrived.
func readCertificate(ctx context.Context, raw net.Conn, server string) (*x509.Certificate, error) {
	var served *x509.Certificate
	host, _, _ := net.SplitHostPort(server) // cannot fail, because the dial has succeeded
	config := &tls.Config{
		ServerName:         host,
		InsecureSkipVerify: true, //nolint:gosec // the certificate is only inspected
		VerifyConnection: func(state tls.ConnectionState) error {
			served = state.PeerCertificates[0] // crypto/tls rejects an empty chain

			// Returning an error sends a TLS alert, which Kafka would log as a failed
			// authentication. Closing the connection first prevents that.
			return errors.Join(errors.New("handshake abandoned"), raw.Close())
		},
	}
	err := tls.Client(raw, config).HandshakeContext(ctx)
	switch {
	case served != nil:
		// err is the result of abandoning the handshake above.
		return served, nil
	case errors.Is(err, context.DeadlineExceeded):
		return nil, fault.New(fault.Failure, TimeoutHint, "%s did not present a certificate in time", server).
			Recommending(TimeoutFlag)
	default:
		return nil, fmt.Errorf("%s did not present a certificate: %w", server, err)
	}
}
