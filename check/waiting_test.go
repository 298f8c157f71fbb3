package check_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/check/health"
	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/quorum"
	"github.com/kraftctl/kraftctl/kraft/release"
)

func doctorFacts(t *testing.T, name string) *collect.Cluster {
	t.Helper()
	for _, s := range loadScenarios(t) {
		if strings.HasSuffix(s.path, name+".txtar") {
			return s.facts(t, "doctor")
		}
	}
	t.Fatalf("scenario %s is missing", name)
	return nil
}

func makeWaiting(n *collect.Node) {
	n.Readiness = collect.Observe(collect.Readiness{
		Listening: true, ControllerResponds: true,
		UnreadyRoles: []quorum.Check{{Role: "broker", State: quorum.NotReady}},
	})
}

func TestWaitingNodeIsStoppedFirst(t *testing.T) {
	signs := map[string]func(*collect.Node){
		"listener": makeWaiting,
		"lock":     func(n *collect.Node) { n.IsLocked = true },
		"remote":   func(n *collect.Node) { n.Running, n.RunningDirectories = true, n.Directories },
	}
	for name, mustStop := range map[string][]bool{
		"crash-followers-lag":   {false, false, false},
		"crash-leader-behind":   {true, false, false},
		"crash-majority-behind": {true, true, true},
	} {
		for sign, apply := range signs {
			for i, want := range mustStop {
				cluster := doctorFacts(t, name)
				for _, n := range cluster.Nodes {
					n.Readiness = collect.Fact[collect.Readiness]{}
				}
				apply(cluster.Nodes[i])
				cluster.Partial = !cluster.HasAllControllers()

				kills := false
				for _, f := range health.Diagnose([]*collect.Cluster{cluster}).Findings {
					kills = kills || f.HasCommand(fmt.Sprintf("fuser -k -KILL /data/%d/.lock", i+1))
					needsStop := f.Prohibits(finding.Start(int32(i+1))) || strings.Contains(f.Fix.Text, "Start ")
					if want && needsStop && f.Steps()[0].Action.Verb != finding.VerbStop {
						t.Errorf("%s, %s of node %d: the fix does not begin with a stop: %s", name, sign, i+1, f.Fix)
					}
				}
				if kills != want {
					t.Errorf("%s, %s of node %d: kills = %t, want %t", name, sign, i+1, kills, want)
				}
			}
		}
	}
}

func TestReplicaIsSetAsideUnderUnusedName(t *testing.T) {
	cluster := doctorFacts(t, "crash-majority-behind")
	for _, n := range cluster.Nodes {
		n.MetadataLog.Value.State.Image.Features[image.MetadataVersionFeature] = release.LevelStray
	}
	cluster.Nodes[0].Directories[0].Contents.Value.Inactive = []collect.InactiveReplica{
		{Directory: "orders-0.shorter-stray", Partition: "orders-0", Suffix: "stray"},
	}
	fix := health.Diagnose([]*collect.Cluster{cluster}).Findings[0].Fix
	if !fix.HasCommand("mv -T /data/1/orders-0 /data/1/orders-0.shorter2-stray") {
		t.Errorf("the fix is %q, want a new name", fix)
	}
}
