package remote

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"strings"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kbin"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/text"
)

// ClientID is what servers call us in their logs.
const ClientID = "kraftctl"

const (
	// maxAnswer is more than the largest answer has, in bytes: a leader sends up to 8 MiB of the log, and at least one batch, which has no
	// more. maxOther is the same for all that has no part of the log.
	maxAnswer = 2 * answerSize
	maxOther  = 1 << 20
	least     = 64 << 10 // how many bytes have to arrive for a server not to count as silent
)

// conn is a connection to one server:
//
//	request:  size int32, key int16, version int16, correlation int32, client ID, [tags], body
//	response: size int32, correlation int32, [tags], body
type conn struct {
	net.Conn
	server   string
	versions *kmsg.ApiVersionsResponse
	sent     int32
	format   *kmsg.RequestFormatter
	heard    func() // called whenever a part of a long answer is there
}

// dial opens a TCP connection to a server.
func (c *Cluster) dial(ctx context.Context, server string) (net.Conn, error) {
	address := cmp.Or(c.options.Resolve[server], server)

	var raw net.Conn
	var err error
	if c.options.Dial != nil && c.options.Resolve[server] == "" {
		raw, err = c.options.Dial(ctx, server)
	} else {
		raw, err = new(net.Dialer).DialContext(ctx, "tcp", address)
	}
	if c.options.OnDial != nil {
		c.options.OnDial(server, address, err)
	}
	if err != nil {
		return nil, &stageError{dialing, cancellationCause(ctx, err)}
	}
	return raw, nil
}

// cancellationCause returns why ctx was canceled if that caused err, and otherwise err.
// The timeout of a request cancels its context, and must not look like an interrupt.
func cancellationCause(ctx context.Context, err error) error {
	if errors.Is(err, context.Canceled) {
		return cmp.Or(context.Cause(ctx), err)
	}
	return err
}

// Probe opens a TCP connection to a server and closes it again. It sends nothing, so it
// does not depend on the security settings.
func (c *Cluster) Probe(ctx context.Context, server string) error {
	ctx, cancel := context.WithTimeout(ctx, c.options.Timeout)
	defer cancel()
	raw, err := c.dial(ctx, server)
	if err != nil {
		return c.explain(ctx, server, err)
	}
	return raw.Close()
}

// open connects, asks which requests the server takes, and logs in.
func (c *Cluster) open(ctx context.Context, server string) (*conn, error) {
	opened, err := c.openOnce(ctx, server)
	if isStaleTunnel(err) {
		return c.openOnce(ctx, server)
	}
	return opened, err
}

func (c *Cluster) openOnce(ctx context.Context, server string) (*conn, error) {
	raw, err := c.dial(ctx, server)
	if err != nil {
		return nil, err
	}
	s := c.securityFor(server)
	if s.unusable != nil {
		_ = raw.Close() // nothing was sent
		return nil, s.unusable
	}

	one := &conn{Conn: raw, server: server, format: kmsg.NewRequestFormatter(kmsg.FormatterClientID(ClientID)), heard: func() {}}
	stop := context.AfterFunc(ctx, one.interrupt)
	defer stop()
	if err := one.greet(ctx, s); err != nil {
		_ = raw.Close() // the first error counts
		return nil, err
	}
	return one, nil
}

// greet does all that comes before the first request.
func (c *conn) greet(ctx context.Context, s *security) error {
	if s.tls != nil {
		host, _, _ := net.SplitHostPort(c.server) // Connect checked it
		secure := tls.Client(c.Conn, s.tlsConfigFor(host))
		if err := secure.HandshakeContext(ctx); err != nil {
			return &stageError{securing, cancellationCause(ctx, err)}
		}
		c.Conn = secure
	}
	ask := kmsg.NewPtrApiVersionsRequest()
	ask.Version, ask.ClientSoftwareName, ask.ClientSoftwareVersion = 3, ClientID, "1"
	resp, err := c.exchange(ask)
	if err != nil {
		return &stageError{greeting, err}
	}
	c.versions = resp.(*kmsg.ApiVersionsResponse)
	if s.login == nil {
		return nil
	}
	return c.login(ctx, s)
}

func (c *conn) login(ctx context.Context, s *security) error {
	mechanism := s.login
	hello := kmsg.NewPtrSASLHandshakeRequest()
	hello.Version, hello.Mechanism = 1, mechanism.Name()
	resp, err := c.exchange(hello)
	if err != nil {
		return &stageError{loggingIn, err}
	}
	if offer := resp.(*kmsg.SASLHandshakeResponse); offer.ErrorCode != 0 {
		if len(offer.SupportedMechanisms) == 0 {
			return refusedLogin("set security.protocol to PLAINTEXT or SSL", "%s does not use SASL authentication",
				c.server)
		}
		return refusedLogin("set sasl.mechanism to a mechanism that the server supports",
			"%s does not support SASL mechanism %s; it supports %s",
			c.server, hello.Mechanism, strings.Join(offer.SupportedMechanisms, ", "))
	}
	session, message, err := mechanism.Authenticate(ctx, c.server)
	for done := false; err == nil && !done; {
		say := kmsg.NewPtrSASLAuthenticateRequest()
		say.SASLAuthBytes = message
		if err := c.choose(say); err != nil {
			return err
		}
		if resp, err = c.exchange(say); err != nil {
			break
		}
		answer := resp.(*kmsg.SASLAuthenticateResponse)

		// Kafka rejects a token with a challenge instead of an error code (RFC 7628, section 3.2.2).
		if hello.Mechanism == "OAUTHBEARER" && len(answer.SASLAuthBytes) > 0 {
			return refusedLogin("check that the token has not expired, and has the issuer, audience and scope that "+
				"the listener expects", "%s rejected the OAUTHBEARER token", c.server)
		}
		if answer.ErrorCode != 0 {
			return refusedLogin("check the username and password in "+s.settings.originOf("sasl.jaas.config"),
				"%s rejected the %s credentials: %s",
				c.server, hello.Mechanism, cmp.Or(said(answer.ErrorMessage), "no reason given"))
		}
		done, message, err = session.Challenge(answer.SASLAuthBytes)
	}
	if err != nil {
		return &stageError{loggingIn, err}
	}
	return nil
}

// choose sets the newest version of a request that the server and this program know.
func (c *conn) choose(req kmsg.Request) error {
	for _, key := range c.versions.ApiKeys {
		if key.ApiKey != req.Key() {
			continue
		}
		if req.MaxVersion() < key.MinVersion {
			break
		}
		req.SetVersion(min(req.MaxVersion(), key.MaxVersion))
		return nil
	}
	return fault.New(fault.Usage,
		"if this address is a broker, specify a controller; if it is a controller, specify a broker",
		"%s does not support %s requests", c.server, kmsg.NameForKey(req.Key()))
}

func (c *conn) exchange(req kmsg.Request) (kmsg.Response, error) {
	c.sent++
	if _, err := c.Write(c.format.AppendRequest(nil, req, c.sent)); err != nil {
		return nil, err
	}
	var head [8]byte
	if n, err := io.ReadFull(c, head[:]); n > 0 && err != nil {
		return nil, &foreignError{head} // such as an alert of TLS, which is shorter
	} else if err != nil {
		return nil, err
	}
	limit := uint32(maxOther)
	if fetch, ok := req.(*kmsg.FetchRequest); ok && fetch.Topics[0].Partitions[0].FetchOffset < beyond || req.Key() == int16(kmsg.FetchSnapshot) {
		limit = maxAnswer
	}
	size := binary.BigEndian.Uint32(head[:])
	if size < 4 || size > limit || binary.BigEndian.Uint32(head[4:]) != uint32(c.sent) {
		return nil, &foreignError{head}
	}
	body := kbin.Reader{Src: make([]byte, size-4)}
	for rest := body.Src; len(rest) > 0; {
		part := rest[:min(least, len(rest))]
		if n, err := io.ReadFull(c, part); err != nil {
			return nil, &partError{have: len(body.Src) - len(rest) + n, want: len(body.Src), error: err}
		}
		if rest = rest[len(part):]; len(rest) > 0 {
			c.heard()
		}
	}
	if req.IsFlexible() && req.Key() != 18 { // the answer to ApiVersions has no tags, so that every client can read it
		kmsg.SkipTags(&body)
	}
	resp := req.ResponseKind()
	if err := resp.ReadFrom(body.Src); err != nil {
		return nil, fault.New(fault.Failure, "", "%s sent a malformed %s response: %w",
			c.server, kmsg.NameForKey(req.Key()), err)
	}
	return resp, nil
}

func (c *conn) interrupt() { _ = c.SetDeadline(time.Unix(1, 0)) }

// stage is how far a connection came.
type stage int

const (
	dialing stage = iota + 1
	securing
	greeting
	loggingIn
)

type stageError struct {
	stage stage
	error
}

func (e *stageError) Unwrap() error { return e.error }

// foreignError is an answer that no Kafka server gives; it has the first bytes.
type foreignError struct{ head [8]byte }

func (e *foreignError) Error() string { return fmt.Sprintf("the response begins with %q", e.head[:]) }

// partError is why an answer ended after so many of its bytes.
type partError struct {
	have, want int
	error
}

func (e *partError) Unwrap() error { return e.error }

var (
	errLogin = errors.New("authentication failed")
	errLate  = errors.New("could not be queried before the timeout expired")
)

func refusedLogin(hint, format string, args ...any) error {
	return fault.New(fault.Usage, hint, "%w", &plainError{fmt.Sprintf(format, args...), errLogin})
}

// RefusesLogin reports whether a server could not be asked because it does not take our login.
func RefusesLogin(err error) bool { return errors.Is(err, errLogin) }

// IsLate reports whether a server was asked so late, because others took the time, that nothing follows from its silence.
func IsLate(err error) bool { return errors.Is(err, errLate) }

// plainError is an error in plain words, with its cause.
type plainError struct {
	words string
	cause error
}

func (e *plainError) Error() string { return e.words }
func (e *plainError) Unwrap() error { return e.cause }

// IsUnknownHost reports whether a server could not be asked because its name means nothing here.
func IsUnknownHost(err error) bool {
	name, ok := errors.AsType[*net.DNSError](err)
	return ok && name.IsNotFound
}

// Closed reports whether a server took the connection and closed it. Usually it wants another login, and nothing else is known of it.
func Closed(err error) bool {
	_, begun := errors.AsType[*partError](err)
	return !begun && isClosed(err)
}

func isClosed(err error) bool {
	return errors.Is(err, io.EOF) || errors.Is(err, syscall.ECONNRESET) || errors.Is(err, io.ErrUnexpectedEOF)
}

// explainOpen is like explain, for an error of [Cluster.open].
func (c *Cluster) explainOpen(ctx context.Context, server string, err error) error {
	err = c.explain(ctx, server, err)
	if fault.KindOf(err) == fault.Usage && !IsUnusable(err) {
		return c.securityFor(server).settings.blamePlugin(err)
	}
	return err
}

// explain says in plain words why a server could not be asked.
func (c *Cluster) explain(ctx context.Context, server string, err error) error {
	why := context.Cause(ctx)
	if _, explained := errors.AsType[*fault.Error](err); explained {
		return err
	} else if errors.Is(why, context.Canceled) {
		return why
	}
	if failure, ok := errors.AsType[*TunnelError](err); ok {
		return failure.explain(server)
	}
	known := c.inWords(server, err, why != nil)
	known.Err = &plainError{known.Error(), err}
	return known
}

func (c *Cluster) inWords(server string, err error, timedOut bool) *fault.Error {
	security := c.securityFor(server)
	if other, ok := c.options.Resolve[server]; ok {
		server = fmt.Sprintf("%s (reached as %s)", server, other)
	}
	failed := func(hint, format string, args ...any) *fault.Error {
		return fault.New(fault.Failure, hint, server+" "+format, args...)
	}
	local := IsLocal(err)
	var at stage
	if reached, ok := errors.AsType[*stageError](err); ok {
		at, err = reached.stage, reached.error
	}
	timedOut = timedOut || errors.Is(err, os.ErrDeadlineExceeded)
	alert, isAlert := errors.AsType[*net.OpError](err)
	foreign, isForeign := errors.AsType[*foreignError](err)
	part, begun := errors.AsType[*partError](err)
	switch {
	case local:
		return failed("check the resource limits (ulimit -n), the firewall and the security policy of this machine",
			"was not contacted because of an error on this machine: %w", err)
	case IsUnknownHost(err):
		return failed("check the host name, or map it to an address with --resolve NAME:PORT=ADDRESS:PORT",
			"cannot be resolved: no such host")
	case errors.Is(err, syscall.ECONNREFUSED):
		return failed("check that the server is running and that the port is correct", "refused the connection")
	case timedOut && at == dialing:
		return failed("check that the address is correct, the host is up, and no firewall blocks the port",
			"is unreachable: no connection within %s",
			c.options.Timeout)
	case at == dialing:
		return failed("check that the address is correct and that this machine has a route to it",
			"is unreachable: %w", err)
	case timedOut && at != 0:
		return failed("check that this is the port of a Kafka listener, and whether the listener requires TLS",
			"accepted the connection but did not respond within %s", c.options.Timeout)
	case begun:
		return failed("the connection may be too slow; increase --timeout",
			"sent an incomplete response (%d of %d bytes)", part.have, part.want)
	case timedOut:
		return failed("increase --timeout", "did not respond within %s", c.options.Timeout)
	case isForeign:
		return foreign.explain(server)
	case isAlert && alert.Op == "remote error": // the server checks our certificate when the handshake is over on our side
		what := "requires a client certificate"
		if len(security.tls.Certificates) > 0 {
			what = "rejected the client certificate"
		}
		return fault.New(fault.Usage,
			"set ssl.keystore.location to a keystore with a client certificate that the server trusts",
			"%s %s: %w", server, what, alert.Err)
	case at == securing:
		return notSecured(server, err)
	case isClosed(err):
		return failed(security.missing(at), "closed the connection without responding")
	}
	return failed("", "could not be queried: %w", err)
}

// explain returns what kind of server answers so.
func (e *foreignError) explain(at string) *fault.Error {
	switch {
	case bytes.HasPrefix(e.head[:], []byte("HTTP")):
		return fault.New(fault.Usage, "specify the port of a Kafka listener", "%s is a web server, not Kafka", at)
	case e.head[0] == 0x15 && e.head[1] == 3: // a TLS alert
		return fault.New(fault.Usage, "set security.protocol to SSL or SASL_SSL in the --command-config file",
			"%s requires TLS", at)
	}
	return fault.New(fault.Usage, "specify the port of a Kafka listener",
		"%s did not respond with the Kafka protocol: %w", at, e)
}

// notSecured returns the error for a TLS handshake that failed.
func notSecured(at string, err error) *fault.Error {
	var plain tls.RecordHeaderError
	var unknown x509.UnknownAuthorityError
	var invalid x509.CertificateInvalidError
	var name x509.HostnameError
	usage := func(hint, what string) *fault.Error { return fault.New(fault.Usage, hint, "%s %s: %w", at, what, err) }
	switch {
	case errors.As(err, &plain), errors.Is(err, io.EOF), errors.Is(err, syscall.ECONNRESET):
		return usage("set security.protocol to PLAINTEXT or SASL_PLAINTEXT, or specify the port of a TLS listener",
			"did not accept a TLS handshake")
	case errors.As(err, &unknown):
		return usage(
			"set ssl.truststore.location to a truststore with the CA that signed the server's certificate",
			"has a certificate that is not trusted")
	case errors.As(err, &invalid) && invalid.Reason == x509.Expired:
		return usage("renew the certificate, or check this machine's clock", fmt.Sprintf(
			"is not trusted: the certificate of %s is only valid from %s to %s",
			invalid.Cert.Subject, invalid.Cert.NotBefore.UTC().Format(time.DateOnly), invalid.Cert.NotAfter.UTC().Format(time.DateOnly)))
	case errors.As(err, &name):
		return usage(
			"use a host name from the server's certificate; if that name is unreachable, add --resolve "+
				"NAME:PORT=ADDRESS:PORT",
			"has a certificate that does not match its host name")
	}
	return usage("", "failed the TLS handshake")
}

// Refused returns the error for the code in an answer; nil for 0. right is the operation on the cluster that the request needs: ClusterAction,
// Describe or Alter.
func (c *Cluster) Refused(server, right string, code int16, message *string) error {
	switch code {
	case 0:
		return nil
	case kerr.ClusterAuthorizationFailed.Code:
		return c.denied(server, right)
	}
	err := kerr.ErrorForCode(code)
	if text := said(message); text != "" {
		err = fmt.Errorf("%s (%w)", text, err)
	}
	return fault.New(fault.Failure, "", "%s: %w", server, err)
}

// said returns the text beside an error code; "" when there is none.
func said(message *string) string {
	if message == nil {
		return ""
	}
	return (*message)[:min(len(*message), mostSaid)]
}

// mostSaid is how much of a server's text is shown, in bytes.
const mostSaid = 500

// denied returns which right we lack and how to get it.
func (c *Cluster) denied(server, operation string) error {
	principal := c.securityFor(server).principal
	command := "kafka-acls.sh --bootstrap-server BROKER:9092 --command-config ADMIN.properties --add --cluster --operation " + operation +
		" --allow-principal " + text.ShellQuote(principal)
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
