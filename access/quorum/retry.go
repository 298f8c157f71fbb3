package quorum

import (
	"context"
	"time"
)

// retryInterval is the delay before a failed change is attempted again.
const retryInterval = 500 * time.Millisecond

// retryUntilDone calls attempt until it returns false for retry, and returns that call's error.
//
// If ctx is done first, gaveUp is true. An attempt that ctx has cut short does not show why
// the change failed, so its error is returned only if there was no earlier attempt.
func retryUntilDone(ctx context.Context, attempt func() (retry bool, err error)) (gaveUp bool, err error) {
	var lastErr error
	for {
		retry, err := attempt()
		if !retry {
			return false, err
		}
		if lastErr == nil || ctx.Err() == nil {
			lastErr = err
		}

		select {
		case <-ctx.Done():
			return true, lastErr
		case <-time.After(retryInterval):
		}
	}
}
