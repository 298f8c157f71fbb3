// This file opens a connection in the background, and pipelines the requests on it.

package remote

import (
	"context"
	"errors"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/internal/fault"
)

// link is a connection that several callers use at once. It belongs to none of them, so a caller
// that stops waiting does not waste a handshake or a part of a timeout.
type link struct {
	state *serverState

	// ctx ends when the connection is closed. Its cause is [os.ErrDeadlineExceeded] after a timeout.
	ctx    context.Context // the lifetime of the connection
	cancel context.CancelCauseFunc

	dialed  chan struct{} // closed when the server has accepted the TCP connection
	opened  chan struct{} // closed when conn or openErr is set
	conn    *conn
	openErr error

	users int // the number of unreleased results of serverState.acquire; guarded by state.mu

	// isRetired is set by close. A connection that has timed out is not replaced until then, so that
	// no request starts to wait again before the timeout has been recorded.
	isRetired atomic.Bool

	// mayBeDead is true from [Session.Refresh] until the next response. The server may have restarted.
	mayBeDead atomic.Bool

	mu   sync.Mutex // guards last, and the correlation ID of conn
	last *turn      // of the most recent request
}

// turn is the place of a request in the queue of a connection.
type turn struct {
	sent     chan struct{} // closed when the request has been written
	received chan struct{} // closed when its response has been read, or never will be
}

func newTurn() *turn { return &turn{sent: make(chan struct{}), received: make(chan struct{})} }

// openLink starts to connect to server and to authenticate.
func (c *Cluster) openLink(state *serverState, server string) *link {
	l := &link{state: state, dialed: make(chan struct{}), opened: make(chan struct{}), last: newTurn()}
	l.ctx, l.cancel = context.WithCancelCause(c.session.ctx)
	close(l.last.sent)
	close(l.last.received)

	go func() {
		c.session.opening.RLock()
		defer c.session.opening.RUnlock()
		defer close(l.opened)

		l.conn, l.openErr = l.open(c, server)
		if l.openErr != nil {
			l.close()
			return
		}
		context.AfterFunc(l.ctx, func() { _ = l.conn.Close() }) // a pending read reports the failure
	}()
	return l
}

// open connects and authenticates. Each step has the full timeout.
func (l *link) open(c *Cluster, server string) (*conn, error) {
	if l.ctx.Err() != nil {
		return nil, errDisconnected
	}
	restartTimer, stopTimer := l.startTimer(c.options.Timeout)
	defer stopTimer()

	start := c.session.now()
	onDial := sync.OnceFunc(func() {
		l.state.noteDial(c.session.now().Sub(start))
		close(l.dialed)
	})
	opened, err := c.open(l.ctx, server, func() {
		onDial() // the TCP handshake is the first step
		restartTimer()
	})
	switch {
	case err == nil:
		l.state.noteResponse(opened.versions, 0)
		return opened, nil
	case l.ctx.Err() != nil && !l.hasTimedOut():
		return nil, errDisconnected
	}

	explained := c.explainOpen(l.ctx, server, err)
	l.state.noteOpenFailure(explained, l.hasTimedOut() || errors.Is(err, os.ErrDeadlineExceeded))
	return nil, explained
}

// startTimer closes the connection unless restart or stop is called within timeout.
func (l *link) startTimer(timeout time.Duration) (restart, stop func()) {
	timer := time.AfterFunc(timeout, func() { l.cancel(os.ErrDeadlineExceeded) })
	return func() { timer.Reset(timeout) }, func() { timer.Stop() }
}

func (l *link) hasTimedOut() bool { return errors.Is(context.Cause(l.ctx), os.ErrDeadlineExceeded) }

// isOpen reports whether the connection can carry a request now.
func (l *link) isOpen() bool { return hasHappened(l.opened) && l.ctx.Err() == nil }

// close closes the connection, and lets another one replace it.
func (l *link) close() {
	l.cancel(errDisconnected)
	l.isRetired.Store(true)
}

// roundTrip sends req and returns its response. The timeout starts when the response to the previous
// request has arrived. ctx matters only in a private session.
func (l *link) roundTrip(ctx context.Context, c *Cluster, req kmsg.Request) (kmsg.Response, error) {
	own := newTurn()
	defer close(own.received)

	l.mu.Lock()
	previous := l.last
	l.last = own
	encoded, correlationID := l.conn.encode(req)
	l.mu.Unlock()

	// Outside a shared session, a request can change the cluster, and must not be sent twice.
	// It is therefore not written to a connection that an earlier request may yet break.
	if !c.session.isShared {
		<-previous.received
		if ctx.Err() != nil || l.ctx.Err() != nil {
			l.close()
			close(own.sent)
			return nil, errDisconnected
		}
	}
	start := c.session.now()
	isQueued := !hasHappened(previous.received)
	go func() {
		defer close(own.sent)
		<-previous.sent
		_, _ = l.conn.Write(encoded) // after an error, the read fails too, and can report a TLS alert
	}()

	<-previous.received
	if c.session.isShared && l.ctx.Err() != nil {
		l.close()
		return nil, errDisconnected
	}
	restartTimer, stopTimer := l.startTimer(c.options.Timeout)
	defer stopTimer()
	if !c.session.isShared {
		stop := context.AfterFunc(ctx, l.close) // nobody else needs the response
		defer func() {
			if !stop() {
				l.close() // before the next request takes its turn
			}
		}()
	}

	resp, err := l.conn.receive(req, correlationID, restartTimer)
	if err != nil {
		return nil, l.fail(c, kmsg.Key(req.Key()), err)
	}

	var took time.Duration
	if !isQueued {
		took = c.session.now().Sub(start)
	}
	l.state.noteResponse(resp, took)
	l.mayBeDead.Store(false)
	return resp, nil
}

// fail converts the error of a read into a message for the user, and closes the connection if necessary.
func (l *link) fail(c *Cluster, key kmsg.Key, err error) error {
	// After an I/O error, the position in the stream is unknown. A *fault.Error is returned only
	// for a response that was read completely, so it leaves the connection usable.
	if _, isFault := errors.AsType[*fault.Error](err); isFault {
		return err
	}
	defer l.close()

	switch {
	case l.hasTimedOut():
		explained := c.explain(l.ctx, l.conn.server, err)
		l.state.noteTimeout(key, explained)
		return explained
	case l.mayBeDead.Load():
		return errDisconnected
	default:
		return c.explain(context.Background(), l.conn.server, err)
	}
}
