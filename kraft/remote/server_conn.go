package remote

import (
	"context"
	"errors"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/kraftctl/kraftctl/internal/fault"
)

// serverConn serializes the requests to one server, and connects on demand.
type serverConn struct {
	cluster *Cluster
	server  string

	mu   sync.Mutex // held for the duration of a request
	conn *conn      // nil if not connected
}

// isOpen reports whether there is an open connection.
func (s *serverConn) isOpen() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.conn != nil
}

// close closes the connection, if one is open. A later request opens a new connection.
func (s *serverConn) close() error {
	s.mu.Lock()
	defer s.mu.Unlock()

	if s.conn == nil {
		return nil
	}
	err := s.conn.Close()
	s.conn = nil
	return err
}

// Request implements [kmsg.Requestor]. It does not send a request that the server does not support.
func (s *serverConn) Request(ctx context.Context, req kmsg.Request) (kmsg.Response, error) {
	done := s.cluster.options.beginQuery(s.server)
	defer done()

	var resp kmsg.Response
	err := s.use(ctx, func(conn *conn) (err error) {
		if err := conn.negotiateVersion(req); err != nil {
			return err
		}
		resp, err = conn.roundTrip(req)
		return err
	})
	return resp, err
}

// use calls do with an open connection, enforces the time limits, and converts any error into
// a message for the user.
func (s *serverConn) use(ctx context.Context, do func(*conn) error) error {
	if slices.Contains(s.cluster.options.Skipped, s.server) {
		return fault.New(fault.Failure, "", "%s %w", s.server, errLate).Recommending(TimeoutFlag)
	}

	s.mu.Lock()
	defer s.mu.Unlock()

	ctx, cancel := s.cluster.withDeadline(ctx)
	defer cancel()
	startedLate := s.cluster.isNearDeadline()

	err := s.useLocked(ctx, do)
	if err == nil {
		return nil
	}

	// A request that had almost no time proves nothing about the server; see IsLate.
	if startedLate && errors.Is(ctx.Err(), context.DeadlineExceeded) {
		return fault.New(fault.Failure, TimeoutHint, "%s %w", s.server, errLate).Recommending(TimeoutFlag)
	}
	return err
}

// useLocked connects if necessary and calls do. It interrupts either step if that step makes
// no progress for [Options.Timeout]. The caller must hold s.mu.
func (s *serverConn) useLocked(ctx context.Context, do func(*conn) error) error {
	// The timer restarts whenever a large response makes progress.
	timeout := s.cluster.options.Timeout
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	stallTimer := time.AfterFunc(timeout, func() { cancel(os.ErrDeadlineExceeded) })
	defer stallTimer.Stop()

	if s.conn == nil {
		opened, err := s.cluster.open(ctx, s.server)
		if err != nil {
			return s.cluster.explainOpen(ctx, s.server, err)
		}
		s.conn = opened
		s.cluster.handshakes.Store(s.server, opened.versions)
	}
	s.conn.onProgress = func() { stallTimer.Reset(timeout) }
	stallTimer.Reset(timeout)

	stop := context.AfterFunc(ctx, s.conn.interrupt)
	err := do(s.conn)
	wasInterrupted := !stop()

	if wasInterrupted || breaksConnection(err) {
		_ = s.conn.Close() // the connection has already failed
		s.conn = nil
	}
	if err != nil {
		return s.cluster.explain(ctx, s.server, err)
	}
	return nil
}

// breaksConnection reports whether a connection is unusable after a request has returned err.
// After an I/O error, the position in the stream is unknown. A *fault.Error is returned only
// when no response is pending, so it leaves the connection usable.
func breaksConnection(err error) bool {
	_, isFault := errors.AsType[*fault.Error](err)
	return err != nil && !isFault
}

// isNearDeadline reports whether so little time remains until [Options.Until] that even a
// healthy server may not respond.
func (c *Cluster) isNearDeadline() bool {
	if c.options.Until.IsZero() {
		return false
	}
	margin := min(time.Second, c.options.Timeout/2)
	return hasPassed(c.options.Until.Add(-margin))
}

// hasPassed reports whether the clock has reached deadline.
func hasPassed(deadline time.Time) bool {
	// The library packages of this module must not call time.Now. A context whose deadline
	// has passed is done from the start, which gives the same answer.
	ctx, cancel := context.WithDeadline(context.Background(), deadline)
	defer cancel()
	return ctx.Err() != nil
}
