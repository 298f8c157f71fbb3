package kafka

import (
	"os"
	"testing"
	"time"
)

// TestTimeoutsRecommendFlag checks that callers can recognize a timeout without reading its hint.
func TestTimeoutsRecommendFlag(t *testing.T) {
	for _, cause := range []error{os.ErrDeadlineExceeded, &partialResponseError{have: 1, want: 2}} {
		if got := explainTimeout("a:9092", stageOpen, cause, time.Second); got.HintFlag != TimeoutFlag {
			t.Errorf("explainTimeout(%T) recommends the flag %q, want %q", cause, got.HintFlag, TimeoutFlag)
		}
	}
}
