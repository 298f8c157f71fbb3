package kafka

import (
	"context"
	"errors"
	"net"
	"os"
	"time"
)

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
		err = cancellationCause(ctx, err)
	}
	return nil, &stageError{stage: stageDial, error: cancellationCause(attempt, err)}
}

// awaitPassedDeadline waits for ctx to be done if its deadline has already passed.
//
// A [net.Dialer] compares the deadline with the clock, so it can time out before the timer of
// ctx has run. Callers rely on ctx.Err to distinguish their own deadline from an unreachable
// server.
func awaitPassedDeadline(ctx context.Context) {
	//nolint:forbidigo // a deadline refers to the real clock
	if deadline, ok := ctx.Deadline(); ok && !time.Now().Before(deadline) {
		<-ctx.Done()
	}
}

// withTimeout returns a context for one step of opening a connection.
func (c *Cluster) withTimeout(ctx context.Context) (context.Context, context.CancelFunc) {
	return context.WithTimeoutCause(ctx, c.options.Timeout, os.ErrDeadlineExceeded)
}

// cancellationCause returns why ctx has ended if that caused err, and otherwise err. A timeout
// must not look like an interrupt.
func cancellationCause(ctx context.Context, err error) error {
	isFromContext := errors.Is(err, context.Canceled) || errors.Is(err, context.DeadlineExceeded)
	if cause := context.Cause(ctx); cause != nil && isFromContext {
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

	ctx, cancel := c.withTimeout(ctx)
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
