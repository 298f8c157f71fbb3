package kafka

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/internal/fault"
)

// handshakeRoundTrips is how many round trips it takes to get a response on a new TCP connection
// with TLS 1.2 and SCRAM.
const handshakeRoundTrips = 7

// serverConn sends the requests of one client to one server, and connects on demand.
type serverConn struct {
	cluster *Cluster
	server  string
	state   *serverState
}

// Request implements [kmsg.Requestor]. It does not send a request that the server does not support.
func (s *serverConn) Request(ctx context.Context, req kmsg.Request) (kmsg.Response, error) {
	key := kmsg.Key(req.Key())
	return s.await(ctx, key, func() *call {
		send := func(ctx context.Context) (kmsg.Response, error) {
			return s.use(ctx, key, func(l *link) (kmsg.Response, error) { return l.send(req) })
		}
		if !s.cluster.session.isShared || !isRepeatable(req) {
			return startCall(func() (kmsg.Response, error) { return send(ctx) })
		}

		// Other callers may wait longer than this one.
		return s.state.callOnce(req, s.cluster.options.Fresh, func() (kmsg.Response, error) {
			return send(context.WithoutCancel(ctx))
		})
	})
}

// versions returns an ApiVersions response, which can be an earlier one.
func (s *serverConn) versions(ctx context.Context) (*kmsg.ApiVersionsResponse, error) {
	earlier, isCurrent := s.state.lastVersions()
	if isCurrent && s.cluster.session.isShared {
		return earlier, nil
	}
	return s.versionsOtherThan(ctx, nil) // a private session must still have a connection
}

// freshVersions returns an ApiVersions response that arrives after the call.
func (s *serverConn) freshVersions(ctx context.Context) (*kmsg.ApiVersionsResponse, error) {
	earlier, _ := s.state.lastVersions()
	return s.versionsOtherThan(ctx, earlier)
}

// versionsOtherThan connects if necessary, and returns a current ApiVersions response that is not outdated.
func (s *serverConn) versionsOtherThan(
	ctx context.Context, outdated *kmsg.ApiVersionsResponse,
) (*kmsg.ApiVersionsResponse, error) {
	resp, err := s.await(ctx, kmsg.ApiVersions, func() *call {
		return startCall(func() (kmsg.Response, error) {
			return s.use(ctx, kmsg.ApiVersions, func(l *link) (kmsg.Response, error) {
				// The handshake of a new connection has the same request.
				if latest, isCurrent := s.state.lastVersions(); isCurrent && latest != outdated {
					return latest, nil
				}
				return l.send(newVersionsRequest())
			})
		})
	})
	if err != nil {
		return nil, err
	}
	return resp.(*kmsg.ApiVersionsResponse), nil
}

// await returns the result of the call that start returns, unless ctx or the session ends first.
func (s *serverConn) await(ctx context.Context, key kmsg.Key, start func() *call) (kmsg.Response, error) {
	c := s.cluster
	if slices.Contains(c.options.Skipped, s.server) {
		skipped := &describedError{message: s.server + " did not accept a connection promptly", cause: errLate}
		return nil, fault.New(fault.Failure, "", "%w", skipped)
	}
	endQuery := c.beginQuery(s.server)
	defer endQuery()

	// A server that was silent before has had its timeout.
	var impatience <-chan struct{}
	earlierErr := s.state.earlierTimeout(key)
	if earlierErr != nil {
		limit, cancel := context.WithTimeout(context.Background(), c.session.patience(handshakeRoundTrips))
		defer cancel()
		impatience = limit.Done()
	}

	pending := start()
	select {
	case <-pending.done:
	case <-ctx.Done():
	case <-c.session.ctx.Done():
	case <-impatience:
		return nil, earlierErr
	}

	switch isDone := hasHappened(pending.done); {
	case isDone && pending.err == nil:
		return pending.resp, nil
	case c.session.ctx.Err() != nil:
		return nil, c.sessionEndedError(s.server)
	case ctx.Err() == nil:
		return nil, pending.err
	}

	err := &stageError{stage: s.state.pendingStage(), error: context.Cause(ctx)}
	return nil, c.explain(ctx, s.server, err)
}

// use calls do with an open link for a type of request, unless ctx has ended by then. It starts over
// once if a tunnel has gone stale, or if another request has broken the link.
func (s *serverConn) use(
	ctx context.Context, key kmsg.Key, do func(*link) (kmsg.Response, error),
) (kmsg.Response, error) {
	mayRepeat := true
	attempt := func() (kmsg.Response, error) {
		l, err := s.acquire(ctx, key)
		if err != nil {
			return nil, err
		}
		defer s.state.release(l)

		if err := cmp.Or(l.awaitOpen(), ctx.Err()); err != nil {
			return nil, err
		}
		mayRepeat = s.cluster.session.isShared // any other request can change the cluster
		return do(l)
	}

	resp, err := attempt()
	if mayRepeat && ctx.Err() == nil && (isStaleTunnel(err) || errors.Is(err, errDisconnected)) {
		return attempt()
	}
	return resp, err
}

// awaitDial waits until the server has accepted or refused a connection, which later requests can use.
func (s *serverConn) awaitDial(ctx context.Context) error {
	l, err := s.acquire(ctx, kmsg.ApiVersions)
	if err != nil {
		return err
	}
	defer s.state.release(l)

	select {
	case <-l.dialed.Done():
		if l.closed.Err() != nil {
			return l.awaitOpen()
		}
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// acquire returns the link for a type of request. It does not open a link after ctx has ended.
func (s *serverConn) acquire(ctx context.Context, key kmsg.Key) (*link, error) {
	if s.cluster.options.addressKeyOf(s.server).isTunneled {
		s.cluster.session.noteTunnelUse(s.state)
	}
	return s.state.acquire(key, func() (*link, error) {
		// The goroutine of an abandoned request can get here after Close has closed the links. Close would
		// then wait for the new link. The check runs under the lock that Close takes, so it cannot race.
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		return s.cluster.openLink(s.state, s.server)
	})
}

// sessionEndedError returns the error for a request that the time limit of the session has ended.
func (c *Cluster) sessionEndedError(server string) error {
	return fault.New(fault.Failure, TimeoutHint, "%s %w of %s", server, errLate, SessionTimeouts*c.options.Timeout).
		Recommending(TimeoutFlag)
}
