package remote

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

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/text"
)

// This file defines the errors of a connection and turns them into messages for the user.

// stage is the step of opening a connection at which an error occurred.
type stage int

const (
	stageOpen     stage = iota // none; the connection was already open
	stageDial                  // the TCP handshake
	stageTLS                   // the TLS handshake
	stageVersions              // the ApiVersions request
	stageSASL                  // SASL authentication
)

// stageError is a failure to open a connection.
type stageError struct {
	stage stage
	error
}

func (e *stageError) Unwrap() error { return e.error }

// notKafkaError reports a response that does not follow the Kafka protocol.
type notKafkaError struct {
	head [8]byte // the first bytes of the response
}

func (e *notKafkaError) Error() string { return fmt.Sprintf("the response begins with %q", e.head[:]) }

// partialResponseError reports a response that ended early.
type partialResponseError struct {
	have, want int // in bytes
	error
}

func (e *partialResponseError) Unwrap() error { return e.error }

// describedError replaces the message of an error, but keeps it available to [errors.Is].
type describedError struct {
	message string
	cause   error
}

func (e *describedError) Error() string { return e.message }
func (e *describedError) Unwrap() error { return e.cause }

var (
	errLogin = errors.New("authentication failed")
	errLate  = errors.New("could not be queried before the timeout expired")
)

// loginError returns a usage error that satisfies [IsAuthenticationFailure].
func loginError(hint, format string, args ...any) error {
	return fault.New(fault.Usage, hint, "%w", &describedError{message: fmt.Sprintf(format, args...), cause: errLogin})
}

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

	contextEnded := cause != nil
	explained := c.describeFailure(server, err, contextEnded)
	explained.Err = &describedError{message: explained.Error(), cause: err}
	return explained
}

// explainOpen is like explain, for an error of [Cluster.open]. In addition, it attributes
// a TLS or SASL failure to a Java plugin if the settings name one.
func (c *Cluster) explainOpen(ctx context.Context, server string, err error) error {
	err = c.explain(ctx, server, err)
	if fault.KindOf(err) == fault.Usage && !IsUnusable(err) {
		return c.securityFor(server).settings.blamePlugin(err)
	}
	return err
}

// describeFailure chooses the message and the hint for a failed request. The checks are
// ordered from the most specific cause to the least specific.
func (c *Cluster) describeFailure(server string, err error, contextEnded bool) *fault.Error {
	name := server
	if address, ok := c.options.Resolve[server]; ok {
		name = fmt.Sprintf("%s (reached as %s)", server, address)
	}
	failedStage, cause := splitStage(err)
	timedOut := contextEnded || errors.Is(cause, os.ErrDeadlineExceeded)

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

// serverFailure returns an error whose message starts with the name of the server.
func serverFailure(server, hint, format string, args ...any) *fault.Error {
	return fault.New(fault.Failure, hint, server+" "+format, args...)
}

// explainTimeout returns the error for a server that made no progress within timeout.
func explainTimeout(server string, failedStage stage, err error, timeout time.Duration) *fault.Error {
	if failedStage == stageDial {
		return serverFailure(server,
			"check that the address is correct, the host is up, and no firewall blocks the port",
			"is unreachable: no connection within %s", timeout)
	}
	if failedStage != stageOpen {
		return serverFailure(server,
			"check that this is the port of a Kafka listener, and whether the listener requires TLS",
			"accepted the connection but did not respond within %s", timeout)
	}
	if partial, ok := errors.AsType[*partialResponseError](err); ok {
		return partial.explain(server)
	}
	return serverFailure(server, "increase --timeout", "did not respond within %s", timeout)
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
		"sent an incomplete response (%d of %d bytes)", e.have, e.want)
}

// explain identifies the protocol that server speaks, if possible.
func (e *notKafkaError) explain(server string) *fault.Error {
	const tlsAlertPrefix = "\x15\x03" // the record type and the major version

	switch {
	case bytes.HasPrefix(e.head[:], []byte("HTTP")):
		return fault.New(fault.Usage, "specify the port of a Kafka listener", "%s is a web server, not Kafka", server)
	case bytes.HasPrefix(e.head[:], []byte(tlsAlertPrefix)):
		return fault.New(fault.Usage, "set security.protocol to SSL or SASL_SSL in the --command-config file",
			"%s requires TLS", server)
	}
	return fault.New(fault.Usage, "specify the port of a Kafka listener",
		"%s did not respond with the Kafka protocol: %w", server, e)
}

// explainTLSFailure returns the error for a failed TLS handshake with server.
func explainTLSFailure(server string, err error) *fault.Error {
	var notTLS tls.RecordHeaderError
	var untrusted x509.UnknownAuthorityError
	var invalid x509.CertificateInvalidError
	var wrongHost x509.HostnameError
	usageError := func(hint, problem string) *fault.Error {
		return fault.New(fault.Usage, hint, "%s %s: %w", server, problem, err)
	}

	wasClosed := errors.Is(err, io.EOF) || errors.Is(err, syscall.ECONNRESET)
	switch {
	case errors.As(err, &notTLS) || wasClosed:
		return usageError("set security.protocol to PLAINTEXT or SASL_PLAINTEXT, or specify the port of a TLS listener",
			"did not accept a TLS handshake")
	case errors.As(err, &untrusted):
		return usageError(
			"set ssl.truststore.location to a truststore with the CA that signed the server's certificate",
			"has a certificate that is not trusted")
	case errors.As(err, &invalid) && invalid.Reason == x509.Expired:
		problem := fmt.Sprintf("is not trusted: the certificate of %s is only valid from %s to %s",
			invalid.Cert.Subject,
			invalid.Cert.NotBefore.UTC().Format(time.DateOnly), invalid.Cert.NotAfter.UTC().Format(time.DateOnly))
		return usageError("renew the certificate, or check this machine's clock", problem)
	case errors.As(err, &wrongHost):
		return usageError(
			"use a host name from the server's certificate; if that name is unreachable, add --resolve "+
				"NAME:PORT=ADDRESS:PORT",
			"has a certificate that does not match its host name")
	}
	return usageError("", "failed the TLS handshake")
}

// ResponseError converts the error code and message of a response into an error, or nil for code 0.
// operation is the ACL operation on the cluster that the request requires, such as Describe,
// Alter or ClusterAction.
func (c *Cluster) ResponseError(server, operation string, code int16, message *string) error {
	switch code {
	case 0:
		return nil
	case kerr.ClusterAuthorizationFailed.Code:
		return c.denied(server, operation)
	}
	err := kerr.ErrorForCode(code)
	if detail := truncateMessage(message); detail != "" {
		err = fmt.Errorf("%s (%w)", detail, err)
	}
	return fault.New(fault.Failure, "", "%s: %w", server, err)
}

// truncateMessage limits the length of a nullable string from a server. It returns "" for nil.
func truncateMessage(message *string) string {
	if message == nil {
		return ""
	}
	return (*message)[:min(len(*message), maxMessageBytes)]
}

// maxMessageBytes is the length up to which text from a server is shown.
const maxMessageBytes = 500

// denied returns the error for a missing permission, with the command that grants it.
func (c *Cluster) denied(server, operation string) error {
	principal := c.securityFor(server).principal
	command := "kafka-acls.sh --bootstrap-server BROKER:9092 --command-config ADMIN.properties --add --cluster " +
		"--operation " + operation + " --allow-principal " + text.ShellQuote(principal)
	denied := fault.New(fault.Usage, "ask an administrator to run: "+command,
		"%s: %s lacks the %s permission on the cluster", server, principal, operation)
	if operation == "ClusterAction" {
		denied.Details = []string{
			"A principal with ClusterAction can also act as a broker. Revoke the permission after use by running " +
				"the same command with --remove instead of --add.",
		}
	}
	return denied
}
