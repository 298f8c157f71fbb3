//go:build conformance

package conformance

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
)

// statusReport is the part of the JSON report of "kraftctl status" that the tests examine.
type statusReport struct {
	Verdict              string   `json:"verdict"`
	Problems             []string `json:"problems"`
	OfflineCount         int      `json:"offlineCount"`
	UnderReplicatedCount int      `json:"underReplicatedCount"`
}

// mustFollowCrashInStatus kills and restarts victim, and verifies what status reports at each
// stage. Both nodes must be brokers and voters of a healthy cluster that can lose a voter.
func mustFollowCrashInStatus(t *testing.T, survivor, victim *node) {
	t.Helper()
	status := func(args ...string) commandResult {
		return runCommand(t, survivor.dir, kraftctl(t), append([]string{"status"}, args...)...)
	}
	both := []int32{int32(survivor.id), int32(victim.id)}
	createAssignedTopic(t, connect(t, survivor.address()), "status", nil, both, both, both)

	// A broker, a controller and a configuration file all lead to the same state.
	for _, target := range []string{survivor.address(), victim.controllerAddress(), survivor.conf} {
		healthy := status(target, "--wait", "1m").mustSucceed(t, "status of a healthy cluster")
		if !strings.Contains(healthy.stdout, "3 in 1 topic (0 offline, 0 under-replicated)") {
			t.Fatalf("status %s does not count 3 healthy partitions: %v", target, healthy)
		}
	}

	killNodes(victim)
	want := []string{fmt.Sprintf("node %d is down", victim.id), "3 partitions are under-replicated"}
	eventually(t, "status reports the crash", func() error {
		got := status(survivor.conf, "--output", "json")
		var report statusReport
		if err := json.Unmarshal([]byte(got.stdout), &report); err != nil {
			return fmt.Errorf("%w: %v", err, got)
		}
		hasCounts := report.UnderReplicatedCount == 3 && report.OfflineCount == 0
		if got.code != 1 || report.Verdict != "degraded" || !hasCounts || !slices.Equal(report.Problems, want) {
			return fmt.Errorf("got %v\nwant exit code 1 and the problems %q", got, want)
		}
		return nil
	})
	diagnosis := runDoctor(t, nil, "kafka://"+survivor.controllerAddress())
	if !strings.HasPrefix(diagnosis.firstFinding(), "node-down: ") {
		t.Errorf("doctor reports %+v, want node-down first", diagnosis.Findings)
	}

	expired := status(survivor.conf, "--wait", "1s")
	if expired.code != 1 || !strings.Contains(expired.stdout, "kraftctl doctor "+survivor.conf) {
		t.Fatalf("status --wait without a restart: got %v\nwant exit code 1 and doctor as the next step", expired)
	}

	victim.start(t)
	recovered := status(survivor.conf, "--watch", "--wait", "3m").mustSucceed(t, "status --wait after a restart")
	t.Logf("status --watch printed:\n%s", recovered.stdout)
	for _, change := range []string{fmt.Sprintf("node %d is up", victim.id), "0 offline, 0 under-replicated"} {
		if !strings.Contains(recovered.stdout, change) {
			t.Errorf("status --watch does not print %q", change)
		}
	}
}
