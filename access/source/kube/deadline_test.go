package kube

import (
	"testing"
	"time"

	"github.com/kraftctl/kraftctl/access/quorum"
)

func TestFirstDeploymentDeadline(t *testing.T) {
	for value, want := range map[string]time.Time{
		"2026-01-31T12:00:00Z": time.Date(2026, time.January, 31, 12, 0, 0, 0, time.UTC),
		"past":                 quorum.PastDeadline(),
		"$(UNDEFINED)":         {},
	} {
		member := &Member{pod: &pod{}, kafka: &container{Args: []string{"ensure", "--first-deployment-until=" + value}}}
		if got := new(Workload).FirstDeploymentDeadline(member); !got.Equal(want) {
			t.Errorf("the deadline for %q = %v, want %v", value, got, want)
		}
	}
}
