package operate

import (
	"strings"
	"testing"
	"time"

	"github.com/kraftctl/kraftctl/cmd/internal/output"
	"github.com/kraftctl/kraftctl/diagnose/check/nodestate"
	"github.com/kraftctl/kraftctl/diagnose/check/verdict"
	"github.com/kraftctl/kraftctl/diagnose/status"
	"github.com/kraftctl/kraftctl/internal/finding"
)

func TestStatusOfLargeClusterFitsOneScreen(t *testing.T) {
	summary := &status.Summary{
		Assessment: verdict.Assessment{Verdict: verdict.Unhealthy},
		Problems:   []string{"node 59 is down", "1 partition is offline", "6 partitions are under-replicated"},
		Partitions: &status.Partitions{},
	}
	for id := range int32(60) {
		node := nodestate.Node{ID: id, Roles: []string{"broker"}, State: nodestate.Up}
		summary.Nodes = append(summary.Nodes, node)
	}
	summary.Nodes[59].State = nodestate.Down
	summary.Nodes[59].IsNeeded = true

	got := formatOverview(output.Renderer{}, summary, time.Time{}, finding.NewCommand("kraftctl", "doctor"), 0)
	if lines := strings.Count(got, "\n"); lines > 24 {
		t.Errorf("got %d lines, want at most 24:\n%s", lines, got)
	}
	for _, want := range []string{"\n59    broker  down", "and 49 more nodes (49 up)"} {
		if !strings.Contains(got, want) {
			t.Errorf("the overview does not contain %q:\n%s", want, got)
		}
	}
}
