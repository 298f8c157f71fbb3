package kafka

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"syscall"
	"time"

	"github.com/kraftctl/kraftctl/internal/fault"
)

// This file turns the errors of a connection into messages and hints for the user.

// explain converts the error of a request to server into a [fault.Error] with a hint. If the
// caller has canceled ctx, it returns the cause of the cancellation instead.
func (c *Cluster) explain(ctx context.Context, server string, err error) error {
	if _, isExplained := errors.AsType[*fault.Error](err); isExplained {
		return err
	}
	cause := context.Cause(ctx)
	if errors.Is(cause, context.Canceled) {
		return cause
	}
	if failure, ok := errors.AsType[*TunnelError](err); ok {
		return failure.explain(server)
	}

	// Any other cause of a cancellation is a time limit.
	timeIsUp := cause != nil
	explained := c.describeFailure(server, err, timeIsUp)

	// Keep err in the chain, so that IsUnreachable and related functions can classify it.
	marked := c.securityFor(server).markRejection(server, err)
	if IsSilent(explained) {
		marked = errors.Join(marked, errSilent)
	}
	explained.Err = &describedError{message: explained.Error(), cause: marked}
	return explained
}

// explainOpen is like explain, for an error of a handshake. In addition, it attributes
// a TLS or SASL failure to a Java plugin if the settings name one, because kraftctl has
// connected without that plugin.
func (c *Cluster) explainOpen(server string, err error) error {
	explained := c.explain(context.Background(), server, err)

	// Network failures have the kind fault.Failure. Opening a connection yields a usage error
	// in two cases: the handshake (TLS, API versions, SASL) shows that the settings do not
	// suit the server, or the settings are unusable, so that no handshake was attempted.
	handshakeFailed := fault.KindOf(explained) == fault.Usage && !IsUnusable(explained)
	if handshakeFailed {
		return c.securityFor(server).settings.blamePlugin(explained)
	}
	return explained
}

// describeFailure chooses the message and the hint for a failed request. The checks are
// ordered from the most specific cause to the least specific. timeIsUp is true if a time
// limit has ended the request's context.
func (c *Cluster) describeFailure(server string, err error, timeIsUp bool) *fault.Error {
	name := server
	if address, ok := c.options.Resolve[server]; ok && address != server {
		name = fmt.Sprintf("%s (reached as %s)", server, address)
	}
	failedStage, cause := splitStage(err)
	timedOut := timeIsUp || errors.Is(cause, os.ErrDeadlineExceeded)

	switch {
	case IsLocal(err):
		return serverFailure(name,
			"check the resource limits (ulimit -n), the firewall and the security policy of this machine",
			"was not contacted because of an error on this machine: %w", cause)
	case IsUnknownHost(cause):
		return serverFailure(name, "check the host name, or map it to an address with --resolve NAME:PORT=ADDRESS:PORT",
			"cannot be resolved: no such host")
	case errors.Is(cause, syscall.ECONNREFUSED):
		return serverFailure(name, "check that the server is running and that the port is correct",
			"refused the connection")
	case timedOut:
		return explainTimeout(name, failedStage, cause, c.options.Timeout)
	case failedStage == stageDial:
		return serverFailure(name, "check that the address is correct and that this machine has a route to it",
			"is unreachable: %w", cause)
	}
	return c.securityFor(server).explainBrokenConnection(name, failedStage, cause)
}

// splitStage returns the stage at which err occurred, and the underlying error.
func splitStage(err error) (stage, error) {
	if staged, ok := errors.AsType[*stageError](err); ok {
		return staged.stage, staged.error
	}
	return stageOpen, err
}

// serverFailure returns an error whose message starts with the name of the server and
// continues with format and args. hint tells the user what to do next, and may be empty.
func serverFailure(server, hint, format string, args ...any) *fault.Error {
	// server must not be part of the format: an IPv6 address with a zone contains a %.
	return fault.New(fault.Failure, hint, "%s %w", server, fmt.Errorf(format, args...))
}

const (
	// TimeoutFlag is the [fault.Error.HintFlag] of an error for a request that needed more time.
	TimeoutFlag = "--timeout"
	// TimeoutHint is the usual hint of such an error.
	TimeoutHint = "increase " + TimeoutFlag
)

// explainTimeout returns the error for a server that made no progress within timeout.
func explainTimeout(server string, failedStage stage, err error, timeout time.Duration) *fault.Error {
	if failedStage == stageDial {
		return serverFailure(server,
			"check that the address is correct, the host is up, and no firewall blocks the port",
			"is unreachable: no connection within %s", timeout)
	}
	if failedStage != stageOpen {
		return serverFailure(server,
			"check that this is the port of a Kafka listener, whether the listener requires TLS, and whether the "+
				"process is suspended or overloaded",
			"%w within %s", errSilent, timeout)
	}
	if partial, ok := errors.AsType[*partialResponseError](err); ok {
		return partial.explain(server)
	}
	return serverFailure(server, TimeoutHint, "did not respond within %s", timeout).Recommending(TimeoutFlag)
}

// explainBrokenConnection returns the error for a server that accepted the connection, and
// then closed it or sent something unexpected.
func (s *security) explainBrokenConnection(server string, failedStage stage, err error) *fault.Error {
	if partial, ok := errors.AsType[*partialResponseError](err); ok {
		return partial.explain(server)
	}
	if notKafka, ok := errors.AsType[*notKafkaError](err); ok {
		return notKafka.explain(server)
	}

	// The server verifies the client certificate after the client has finished the handshake,
	// so its TLS alert can arrive at any stage. crypto/tls reports it as a "remote error".
	if alert, ok := errors.AsType[*net.OpError](err); ok && alert.Op == "remote error" {
		problem := "requires a client certificate"
		if len(s.tls.Certificates) > 0 {
			problem = "rejected the client certificate"
		}
		return fault.New(fault.Usage,
			"set ssl.keystore.location to a keystore with a client certificate that the server trusts",
			"%s %s: %w", server, problem, alert.Err)
	}

	if failedStage == stageTLS {
		return explainTLSFailure(server, err)
	}
	if isClosed(err) {
		return serverFailure(server, s.closedConnectionHint(failedStage), "closed the connection without responding")
	}
	return serverFailure(server, "", "could not be queried: %w", err)
}

// explain reports how much of the response has arrived from server.
func (e *partialResponseError) explain(server string) *fault.Error {
	return serverFailure(server, "the connection may be too slow; increase --timeout",
		"sent an incomplete response (%d of %d bytes)", e.have, e.want).Recommending(TimeoutFlag)
}

// explain identifies the protocol that server speaks, if possible.
func (e *notKafkaError) explain(server string) *fault.Error {
	switch {
	case bytes.HasPrefix(e.head[:], []byte("HTTP")):
		return fault.New(fault.Usage, "specify the port of a Kafka listener", "%s is a web server, not Kafka", server)
	case e.isTLSAlert():
		return fault.New(fault.Usage, "set security.protocol to SSL or SASL_SSL in the --command-config file",
			"%s requires TLS", server).Recommending(ClientFileFlag)
	}
	return fault.New(fault.Usage, "specify the port of a Kafka listener",
		"%s did not respond with the Kafka protocol: %w", server, e)
}

// isTLSAlert reports whether the response came from a listener that requires TLS.
func (e *notKafkaError) isTLSAlert() bool {
	const tlsAlertPrefix = "\x15\x03" // the record type and the major version
	return bytes.HasPrefix(e.head[:], []byte(tlsAlertPrefix))
}

// explainTLSFailure returns the error for a failed TLS handshake with server.
func explainTLSFailure(server string, err error) *fault.Error {
	problem, hint := describeTLSFailure(err)
	return fault.New(fault.Usage, hint, "%s %s: %w", server, problem, err)
}

// describeTLSFailure returns what went wrong in a TLS handshake, as text that follows the name
// of the server, and how to fix it. The hint is empty if the cause is not recognized.
func describeTLSFailure(err error) (problem, hint string) {
	_, isNotTLS := errors.AsType[tls.RecordHeaderError](err)
	wasClosed := errors.Is(err, io.EOF) || errors.Is(err, syscall.ECONNRESET)
	if isNotTLS || wasClosed {
		return "did not accept a TLS handshake",
			"set security.protocol to PLAINTEXT or SASL_PLAINTEXT, or specify the port of a TLS listener"
	}

	if _, ok := errors.AsType[x509.UnknownAuthorityError](err); ok {
		return "has a certificate that is not trusted",
			"set ssl.truststore.location to a truststore with the CA that signed the server's certificate"
	}

	if invalid, ok := errors.AsType[x509.CertificateInvalidError](err); ok && invalid.Reason == x509.Expired {
		cert := invalid.Cert
		problem = fmt.Sprintf("is not trusted: the certificate of %s is only valid from %s to %s",
			cert.Subject, cert.NotBefore.UTC().Format(time.DateOnly), cert.NotAfter.UTC().Format(time.DateOnly))
		return problem, "renew the certificate, or check this machine's clock"
	}

	if _, ok := errors.AsType[x509.HostnameError](err); ok {
		return "has a certificate that does not match its host name",
			"reissue the certificate for this host, or use a host name from the server's certificate; if that " +
				"name is unreachable, add --resolve NAME:PORT=ADDRESS:PORT"
	}
	return "failed the TLS handshake", ""
}

// closedConnectionHint suggests why a server may have closed the connection without responding.
func (s *security) closedConnectionHint(failedStage stage) string {
	switch {
	case failedStage == stageVersions && s.tls == nil:
		return "the listener may require TLS; set security.protocol in the --command-config file"
	case s.login == nil:
		return "the listener may require SASL authentication (configure it in the --command-config file), or the " +
			"server may have just stopped"
	case failedStage != stageVersions && s.login.Name() == "GSSAPI":
		// Kafka logs NoMatchingRule, but sends no error. The default rule covers only the default realm.
		return "the server's sasl.kerberos.principal.to.local.rules may have no rule for your principal, or the " +
			"server may have just stopped"
	}
	return "the server may have just stopped; try again"
}
