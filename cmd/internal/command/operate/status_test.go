package operate

import (
	"testing"
	"time"

	"github.com/kraftctl/kraftctl/diagnose/check/verdict"
)

func TestNextPause(t *testing.T) {
	tests := []struct {
		lastPause, took time.Duration
		verdict         verdict.Verdict
		want            time.Duration
	}{
		{verdict: verdict.Unknown, want: time.Second},
		{lastPause: 2 * time.Second, verdict: verdict.Unknown, want: 4 * time.Second},
		{lastPause: 8 * time.Second, verdict: verdict.Unknown, want: 10 * time.Second},
		{lastPause: 8 * time.Second, verdict: verdict.Unhealthy, want: time.Second},
		{took: 3 * time.Second, verdict: verdict.Healthy, want: 6 * time.Second},
	}
	for _, tt := range tests {
		if got := nextPause(tt.lastPause, tt.took, tt.verdict); got != tt.want {
			t.Errorf("nextPause(%v, %v, %s) = %v, want %v", tt.lastPause, tt.took, tt.verdict, got, tt.want)
		}
	}
}
