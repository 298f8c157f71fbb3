//go:build conformance

package conformance

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

const leaderHeadline = "THE QUORUM HAS A LEADER"

// TestDoctorLeadsToRecovery recovers a cluster only with the commands that doctor, recover plan
// and recover apply print.
func TestDoctorLeadsToRecovery(t *testing.T) {
	beginParallel(t)
	c := &disasterCase{roles: dedicatedNodes, lost: []int{2, 3}, survivors: []int{1}}
	r := newRescue(t, fetchKafka(t, "4.3.1"), c)
	r.write(t, "orders", 60)

	// A mistake in --dead must not lead to the recovery of a healthy cluster.
	got := runCommand(t, r.dir, kraftctl(t), "recover", "plan", r.nodes[1].conf, "--dead", "2,3")
	if !strings.HasPrefix(got.stdout, leaderHeadline) || !strings.Contains(got.stdout, "does not need a recovery") {
		t.Errorf("before the disaster, recover plan returned %v, want the leader first", got)
	}
	r.inflict(t, c)

	// Any one survivor is enough to learn that the majority may be lost.
	for _, id := range []int{1, 4} {
		eventually(t, "doctor suspects the loss", func() error {
			first, args := r.diagnose(t, r.nodes[id])
			want := []string{r.nodes[id].conf, "--dead", "2,3"}
			if !strings.Contains(first.Message, "may be lost") || !slices.Equal(args, want) {
				return fmt.Errorf("the first finding is %q, with the plan for %q; want %q", first.Message, args, want)
			}
			return nil
		})
	}

	_, args := r.diagnose(t, r.sortedNodes()...)
	r.carryOut(t, r.replan(t, r.requestPlan(t, args)))
	r.mustHaveAllRecords(t)
}

// TestPlanNamesLeaderWithEmptyDisks lets the lost voters bootstrap an empty cluster.
func TestPlanNamesLeaderWithEmptyDisks(t *testing.T) {
	requireFullSuite(t)
	beginParallel(t)
	c := &disasterCase{roles: dedicatedNodes, lost: []int{2, 3}, survivors: []int{1}, outage: true}
	r := newRescue(t, fetchKafka(t, "4.3.1"), c)
	r.write(t, "orders", 60)
	r.inflict(t, c)

	for _, id := range c.lost {
		r.nodes[id].format(t, "--initial-controllers", initialControllers(r.sortedNodes()...))
	}
	r.launch(t, r.nodes[2], r.nodes[3])
	waitForLeader(t, r.restartHost)

	var args []string
	eventually(t, "doctor reports the lost metadata", func() error {
		var first finding.Finding
		if first, args = r.diagnose(t, r.sortedNodes()...); first.Rule != "metadata-lost" {
			return fmt.Errorf("the first finding is %q", first.Message)
		}
		return nil
	})

	got := runCommand(t, r.dir, kraftctl(t), append([]string{"recover", "plan"}, args...)...)
	t.Log(got.stdout)
	if !strings.HasPrefix(got.stdout, leaderHeadline) || !strings.Contains(got.stdout, "stop nodes 2 and 3.") {
		t.Fatalf("recover plan returned %v, want the leader and the nodes to stop first", got)
	}
	r.carryOut(t, r.replan(t, r.requestPlan(t, args)))
	r.mustHaveAllRecords(t)
}

// diagnose runs doctor on the configuration files of nodes. It returns the first finding, and the
// arguments of the recover plan command in its fix, if there is one.
func (r *rescue) diagnose(t *testing.T, nodes ...*node) (first finding.Finding, planArgs []string) {
	t.Helper()
	files := sliceutil.Map(nodes, func(n *node) string { return n.conf })
	got := runCommand(t, r.dir, kraftctl(t), append([]string{"doctor", "--output", "json"}, files...)...)
	var report finding.Report
	if err := json.Unmarshal([]byte(got.stdout), &report); err != nil || len(report.Findings) == 0 {
		t.Fatalf("doctor returned %v, want a finding\nJSON error: %v", got, err)
	}

	first = report.Findings[0]
	t.Logf("doctor: %s\n%s", first.Message, first.Fix)
	for _, command := range first.Commands() {
		if strings.HasPrefix(command.String(), "kraftctl recover plan ") {
			planArgs = command.Args[3:]
		}
	}
	return first, planArgs
}
