package remote

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"os"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// apiVersionsVersion is the first version of ApiVersions that reports features. The version
// of this request cannot be negotiated, because it is the first request on a connection.
const apiVersionsVersion = 3

// dial opens a TCP connection to a server. It gives up as soon as any attempt of the session has
// waited for the same address for the whole timeout.
func (c *Cluster) dial(ctx context.Context, server string) (net.Conn, error) {
	key := c.options.addressKeyOf(server)
	known := c.session.address(key)
	if known.ignored.Err() != nil {
		return nil, &stageError{stage: stageDial, error: os.ErrDeadlineExceeded}
	}
	attempt, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	stop := context.AfterFunc(known.ignored, func() { cancel(os.ErrDeadlineExceeded) })
	defer stop()

	var raw net.Conn
	var err error
	switch {
	case key.isTunneled:
		raw, err = c.options.Dial(attempt, server)
	case c.options.Network != nil:
		raw, err = c.options.Network(attempt, key.address)
	default:
		raw, err = c.options.Hosts.Dial(attempt, key.address)
	}
	if c.options.OnDial != nil {
		c.options.OnDial(server, key.address, err)
	}
	if err == nil {
		known.markAccepted()
		return raw, nil
	}

	awaitPassedDeadline(ctx)
	if errors.Is(context.Cause(ctx), os.ErrDeadlineExceeded) {
		known.markIgnored()
	}
	return nil, &stageError{stage: stageDial, error: cancellationCause(attempt, err)}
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

// hasPassed reports whether the clock has reached deadline.
func hasPassed(deadline time.Time) bool {
	// The library packages of this module must not call time.Now. A context whose deadline
	// has passed is done from the start, which gives the same answer.
	ctx, cancel := context.WithDeadline(context.Background(), deadline)
	defer cancel()
	return ctx.Err() != nil
}

// cancellationCause returns why ctx was canceled if that caused err, and otherwise err.
// The timeout of a request cancels its context, and must not look like an interrupt.
func cancellationCause(ctx context.Context, err error) error {
	if cause := context.Cause(ctx); cause != nil && errors.Is(err, context.Canceled) {
		return cause
	}
	return err
}

// Probe reports whether a server accepts TCP connections. It sends nothing, so it does not depend
// on the security settings.
func (c *Cluster) Probe(ctx context.Context, server string) error {
	hasAccepted := c.session.address(c.options.addressKeyOf(server)).accepted.Err() != nil
	if hasAccepted {
		return nil //nolint:nilerr // the context ends when the server accepts a connection
	}
	return c.withBareConnection(ctx, server, func(context.Context, net.Conn) error { return nil })
}

// withBareConnection calls use with a TCP connection of its own, and a context that ends at the timeout.
func (c *Cluster) withBareConnection(
	ctx context.Context, server string, use func(context.Context, net.Conn) error,
) error {
	endQuery := c.beginQuery(server)
	defer endQuery()

	ctx, cancel := context.WithTimeoutCause(ctx, c.options.Timeout, os.ErrDeadlineExceeded)
	defer cancel()
	stop := context.AfterFunc(c.session.ctx, cancel)
	defer stop()

	raw, err := c.dial(ctx, server)
	if err == nil {
		defer raw.Close()
		err = use(ctx, raw)
	}
	switch {
	case err != nil && c.session.ctx.Err() != nil:
		return c.sessionEndedError(server)
	case raw == nil:
		return c.explain(ctx, server, err)
	default:
		return err
	}
}

// IgnoresConnections starts to open the connections to servers, which are the addresses of one node.
// It reports whether none of them is accepted, and one is still pending, after a time in which the
// servers that have answered so far would have accepted. A firewall has that effect.
func (c *Cluster) IgnoresConnections(servers []string) bool {
	const spareRoundTrips = 2
	ctx, cancel := context.WithTimeout(context.Background(), c.session.patience(spareRoundTrips))
	defer cancel()

	answers := First(ctx, servers, func(ctx context.Context, server string) (struct{}, error) {
		return struct{}{}, c.serverConn(server).awaitDial(ctx)
	})
	return answers[0].Err != nil && ctx.Err() != nil
}

// open connects to a server and authenticates. It retries once if a tunnel has gone stale. It calls
// onStep whenever the server has completed a step.
func (c *Cluster) open(ctx context.Context, server string, onStep func()) (*conn, error) {
	opened, err := c.openOnce(ctx, server, onStep)
	if isStaleTunnel(err) {
		return c.openOnce(ctx, server, onStep)
	}
	return opened, err
}

// openOnce makes one attempt to connect and authenticate. It dials even if the security
// settings are unusable, so that a server that is down is reported as such.
func (c *Cluster) openOnce(ctx context.Context, server string, onStep func()) (*conn, error) {
	raw, err := c.dial(ctx, server)
	if err != nil {
		return nil, err
	}
	onStep()

	sec := c.securityFor(server)
	if sec.unusable != nil {
		_ = raw.Close() // nothing was sent
		return nil, sec.unusable
	}

	opened := &conn{
		Conn:   raw,
		server: server,
		format: kmsg.NewRequestFormatter(kmsg.FormatterClientID(ClientID)),
		onStep: onStep,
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
		c.onStep()
	}

	if err := c.requestVersions(); err != nil {
		return &stageError{stage: stageVersions, error: err}
	}

	if s.login == nil {
		return nil
	}
	return c.login(ctx, s)
}

func newVersionsRequest() *kmsg.ApiVersionsRequest {
	req := kmsg.NewPtrApiVersionsRequest()
	req.Version = apiVersionsVersion
	req.ClientSoftwareName = ClientID
	req.ClientSoftwareVersion = "1"
	return req
}

// requestVersions sets c.versions.
func (c *conn) requestVersions() error {
	resp, err := c.roundTrip(newVersionsRequest())
	if err != nil {
		return err
	}
	c.versions = resp.(*kmsg.ApiVersionsResponse)
	return nil
}
