package quorum

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"
)

func TestRetryUntilDone(t *testing.T) {
	const limit = time.Minute

	type attempt struct {
		duration time.Duration
		retry    bool
		err      error
	}
	var (
		refused     = attempt{retry: true, err: errors.New("connection refused")}
		leaderless  = attempt{retry: true, err: errors.New("no leader")}
		cutShort    = attempt{duration: 2 * limit, retry: true, err: errors.New("cut short")}
		denied      = attempt{err: errors.New("not authorized")}
		lateSuccess = attempt{duration: 2 * limit}
	)

	tests := []struct {
		name       string
		attempts   []attempt
		wantGaveUp bool
		wantErr    error
	}{
		{name: "success after the deadline", attempts: []attempt{refused, lateSuccess}},
		{name: "permanent error", attempts: []attempt{refused, denied}, wantErr: denied.err},
		{name: "only attempt is cut short", attempts: []attempt{cutShort}, wantGaveUp: true, wantErr: cutShort.err},
		{
			name:       "last attempt is cut short",
			attempts:   []attempt{refused, leaderless, cutShort},
			wantGaveUp: true,
			wantErr:    leaderless.err,
		},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				ctx, cancel := context.WithTimeout(t.Context(), limit)
				defer cancel()

				calls := 0
				gaveUp, err := retryUntilDone(ctx, func() (bool, error) {
					current := test.attempts[calls]
					calls++
					time.Sleep(current.duration)
					return current.retry, current.err
				})
				if gaveUp != test.wantGaveUp || !errors.Is(err, test.wantErr) {
					t.Errorf("retryUntilDone = %t, %v; want %t, %v", gaveUp, err, test.wantGaveUp, test.wantErr)
				}
			})
		})
	}
}
