package remote

import (
	"context"
	"crypto/tls"
	"errors"
	"net"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// apiVersionsVersion is the first version of ApiVersions that reports features. The version
// of this request cannot be negotiated, because it is the first request on a connection.
const apiVersionsVersion = 3

// dial opens a TCP connection to a server. An address in [Options.Resolve] takes precedence
// over the tunnel of [Options.Dial].
func (c *Cluster) dial(ctx context.Context, server string) (net.Conn, error) {
	address := c.options.addressOf(server)

	var raw net.Conn
	var err error
	isMapped := c.options.Resolve[server] != ""
	switch {
	case c.options.Dial != nil && !isMapped:
		raw, err = c.options.Dial(ctx, server)
	case c.options.Network != nil:
		raw, err = c.options.Network(ctx, address)
	default:
		raw, err = new(net.Dialer).DialContext(ctx, "tcp", address)
	}
	if c.options.OnDial != nil {
		c.options.OnDial(server, address, err)
	}
	if err != nil {
		awaitPassedDeadline(ctx)
		return nil, &stageError{stage: stageDial, error: cancellationCause(ctx, err)}
	}
	return raw, nil
}

// awaitPassedDeadline waits for ctx to be done if its deadline has already passed.
//
// A [net.Dialer] compares the deadline with the clock, so it can time out before the timer of
// ctx has run. Callers rely on ctx.Err to distinguish their own deadline from an unreachable
// server.
func awaitPassedDeadline(ctx context.Context) {
	if deadline, ok := ctx.Deadline(); ok && hasPassed(deadline) {
		<-ctx.Done()
	}
}

// cancellationCause returns why ctx was canceled if that caused err, and otherwise err.
// The timeout of a request cancels its context, and must not look like an interrupt.
func cancellationCause(ctx context.Context, err error) error {
	if cause := context.Cause(ctx); cause != nil && errors.Is(err, context.Canceled) {
		return cause
	}
	return err
}

// Probe opens a TCP connection to a server and closes it again. It sends nothing, so it
// does not depend on the security settings.
func (c *Cluster) Probe(ctx context.Context, server string) error {
	done := c.options.beginQuery(server)
	defer done()

	ctx, cancel := context.WithTimeout(ctx, c.options.Timeout)
	defer cancel()
	raw, err := c.dial(ctx, server)
	if err != nil {
		return c.explain(ctx, server, err)
	}
	return raw.Close()
}

// open connects to a server and authenticates. It retries once if a tunnel has gone stale.
func (c *Cluster) open(ctx context.Context, server string) (*conn, error) {
	opened, err := c.openOnce(ctx, server)
	if isStaleTunnel(err) {
		return c.openOnce(ctx, server)
	}
	return opened, err
}

// openOnce makes one attempt to connect and authenticate. It dials even if the security
// settings are unusable, so that a server that is down is reported as such.
func (c *Cluster) openOnce(ctx context.Context, server string) (*conn, error) {
	raw, err := c.dial(ctx, server)
	if err != nil {
		return nil, err
	}
	sec := c.securityFor(server)
	if sec.unusable != nil {
		_ = raw.Close() // nothing was sent
		return nil, sec.unusable
	}

	opened := &conn{
		Conn:       raw,
		server:     server,
		format:     kmsg.NewRequestFormatter(kmsg.FormatterClientID(ClientID)),
		onProgress: func() {},
	}
	stop := context.AfterFunc(ctx, opened.interrupt)
	defer stop()
	if err := opened.handshake(ctx, sec); err != nil {
		_ = raw.Close() // the handshake error is more useful
		return nil, err
	}
	return opened, nil
}

// handshake sets up TLS, requests the supported API versions, and authenticates with SASL.
func (c *conn) handshake(ctx context.Context, s *security) error {
	if s.tls != nil {
		host, _, _ := net.SplitHostPort(c.server) // validated by Connect
		secure := tls.Client(c.Conn, s.tlsConfigFor(host))
		if err := secure.HandshakeContext(ctx); err != nil {
			return &stageError{stage: stageTLS, error: cancellationCause(ctx, err)}
		}
		c.Conn = secure
	}

	if err := c.requestVersions(); err != nil {
		return &stageError{stage: stageVersions, error: err}
	}

	if s.login == nil {
		return nil
	}
	return c.login(ctx, s)
}

// requestVersions sets c.versions.
func (c *conn) requestVersions() error {
	req := kmsg.NewPtrApiVersionsRequest()
	req.Version = apiVersionsVersion
	req.ClientSoftwareName = ClientID
	req.ClientSoftwareVersion = "1"
	resp, err := c.roundTrip(req)
	if err != nil {
		return err
	}
	c.versions = resp.(*kmsg.ApiVersionsResponse)
	return nil
}
