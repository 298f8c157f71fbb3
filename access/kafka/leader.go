package kafka

import (
	"context"
	"errors"
	"time"
)

// leader is a client for the quorum leader, the only node that serves the metadata log. It
// follows changes of leadership.
type leader struct {
	cluster *Cluster

	// leaderInfo identifies the current leader. While that is unknown, server is empty, and
	// id and epoch describe the previous leader.
	leaderInfo

	following bool // whether to wait longer for a new leader; see View.Follow

	// corruption remembers invalid data in the log, so that it is not requested again: the
	// leader logs an error for each such request. It is nil if none has been found.
	corruption *logCorruption
}

const (
	// initialBackoff is the first delay between attempts. It grows because the leader may
	// log an error for each attempt.
	initialBackoff = 200 * time.Millisecond
	maxBackoff     = time.Second

	// followTimeoutFactor extends the wait for a new leader; see View.Follow.
	followTimeoutFactor = 6
)

// retry calls request with the leader's address until it succeeds, fails in a way that
// waiting cannot fix, or has failed for the duration of [Options.Timeout].
func (l *leader) retry(request func(ctx context.Context, server string) error) error {
	var giveUp <-chan time.Time // nil until the first failure starts the timer
	for backoff := initialBackoff; ; backoff = min(2*backoff, maxBackoff) {
		retriable, err := l.attempt(context.Background(), request)
		if err == nil || !retriable {
			return err
		}

		if giveUp == nil {
			giveUp = time.After(l.retryTimeout())
		}
		select {
		case <-giveUp:
			return err
		case <-l.cluster.session.ctx.Done():
			return err
		case <-time.After(backoff):
		}
	}
}

// attempt locates the leader if necessary and calls request once. retriable reports whether
// a failure may be temporary.
func (l *leader) attempt(
	ctx context.Context, request func(ctx context.Context, server string) error,
) (retriable bool, err error) {
	if retriable, err := l.discover(ctx); err != nil {
		return retriable, err
	}
	if err := request(ctx, l.server); err != nil {
		l.server = "" // The leader may have changed, so the next attempt locates it again.

		// After errNotServed, the caller must first find out whether the snapshot still exists.
		isPermanent := IsClientError(err) || errors.Is(err, errNotServed)
		return !isPermanent, err
	}
	return false, nil
}

// retryTimeout returns how long retry continues after the first failure.
func (l *leader) retryTimeout() time.Duration {
	if l.following {
		return followTimeoutFactor * l.cluster.options.Timeout
	}
	return l.cluster.options.Timeout
}
