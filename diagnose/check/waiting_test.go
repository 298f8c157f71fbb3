package check_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/quorum"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/health"
	"github.com/kraftctl/kraftctl/diagnose/start"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/release"
)

func doctorFacts(t *testing.T, name string) *facts.Cluster {
	t.Helper()
	for _, s := range loadScenarios(t) {
		if strings.HasSuffix(s.path, name+".txtar") {
			return s.facts(t, "doctor")
		}
	}
	t.Fatalf("scenario %s is missing", name)
	return nil
}

func makeWaiting(n *facts.Node) {
	n.Readiness = facts.Observe(facts.Readiness{
		Listening: true, ControllerResponds: true,
		UnreadyRoles: []quorum.Check{{Role: "broker", State: quorum.NotReady}},
	})
}

func TestWaitingNodeIsStoppedFirst(t *testing.T) {
	signs := map[string]func(*facts.Node){
		"listener": makeWaiting,
		"lock":     func(n *facts.Node) { n.IsLocked = true },
		"remote":   func(n *facts.Node) { n.Running, n.RunningDirectories = true, n.Directories },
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
					n.Readiness = facts.Fact[facts.Readiness]{}
				}
				apply(cluster.Nodes[i])
				cluster.Partial = !cluster.HasAllControllers()

				kills := false
				for _, f := range health.Diagnose([]*facts.Cluster{cluster}).Findings {
					kills = kills || strings.Contains(f.Fix.Text, fmt.Sprintf("fuser -k -KILL /data/%d/.lock", i+1))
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

// TestWaitingPodIsHeldBack checks preflight, which knows a pod only by the address of its node.
func TestWaitingPodIsHeldBack(t *testing.T) {
	cluster := doctorFacts(t, "crash-leader-behind")
	makeWaiting(cluster.Nodes[0])
	cluster.Nodes[0].Settings().File = "k8s://prod/pod/kafka-1"

	fix := check.Merge([]*check.Report{check.Run(cluster, start.ClusterChecks())}).Findings[0].Fix
	if fix.Steps()[0].Command.String() != "kraftctl help cluster-crash" || strings.Contains(fix.Text, "fuser") {
		t.Errorf("the fix is %q, want it to begin with the runbook", fix)
	}
}

// TestOnlyWaitingBrokerIsKilled passes one node, without a clean shutdown marker, of a cluster without a leader.
func TestOnlyWaitingBrokerIsKilled(t *testing.T) {
	tests := []struct {
		name                         string
		responds, isSilent           bool
		controllerResponds, wantKill bool
	}{
		{name: "serving", responds: true, controllerResponds: true},
		{name: "hung", isSilent: true},
		{name: "port closed", controllerResponds: true, wantKill: true},
		{name: "port bound before the start completes", isSilent: true, controllerResponds: true, wantKill: true},
	}
	for _, test := range tests {
		cluster := doctorFacts(t, "doctor-survivor-keeps-running")
		n := cluster.Nodes[0]
		n.BrokerResponds = test.responds
		n.Readiness.Value.ControllerResponds = test.controllerResponds
		n.Readiness.Value.UnreadyRoles[0].IsSilent = test.isSilent

		kills := false
		for _, f := range health.Diagnose([]*facts.Cluster{cluster}).Findings {
			kills = kills || strings.Contains(f.Fix.Text, "fuser -k -KILL /data/1/.lock")
		}
		if kills != test.wantKill {
			t.Errorf("%s: kills = %t, want %t", test.name, kills, test.wantKill)
		}
	}
}

// TestStoppedNodeIsNotAlsoUnreachable adds the view of a local broker, which still lists a killed node.
func TestStoppedNodeIsNotAlsoUnreachable(t *testing.T) {
	files := doctorFacts(t, "doctor-majority-stopped")
	query := &facts.QuorumQuery{
		Address: "kafka://kafka1:9092", IsViaLocalBroker: true, Status: files.Quorums[0].Status,
	}
	files.Quorums = append(files.Quorums, query)

	view := &facts.Cluster{LiveMetadata: doctorFacts(t, "doctor-healthy").LiveMetadata}
	view.BrokerView = &facts.BrokerView{Server: "kafka1:9092"}
	view.Quorums = []*facts.QuorumQuery{query}
	view.LiveMetadata.Value.Brokers[2].Fenced = true
	view.Contacts = []*facts.Contact{
		{NodeID: 1, Address: "kafka1:9092"},
		{NodeID: 3, Address: "kafka3:9092", Failure: &facts.Reason{Cause: facts.NoAnswer, Message: "refused"}},
	}
	for _, f := range health.Diagnose([]*facts.Cluster{files, view}).Findings {
		if f.Rule == "advertised-address-unreachable" || f.Rule == "broker-down" {
			t.Errorf("a stopped node is reported again: %s", f.Message)
		}
	}

	for _, f := range health.Diagnose([]*facts.Cluster{view}).Findings {
		if strings.Contains(f.Fix.Text, "kafka://CONTROLLER") {
			t.Errorf("the fix of %s needs a quorum leader: %s", f.Rule, f.Fix)
		}
	}
}

func TestReplicaIsSetAsideUnderUnusedName(t *testing.T) {
	cluster := doctorFacts(t, "crash-majority-behind")
	for _, n := range cluster.Nodes {
		n.MetadataLog.Value.State.Image.Features[image.MetadataVersionFeature] = release.LevelStray
	}
	cluster.Nodes[0].Directories[0].Contents.Value.Inactive = []facts.InactiveReplica{
		{Directory: "orders-0.shorter-stray", Partition: "orders-0", Suffix: "stray"},
	}
	fix := health.Diagnose([]*facts.Cluster{cluster}).Findings[0].Fix
	if !strings.Contains(fix.Text, "sh -s /data/1 /data/1/ .shorter2-stray") {
		t.Errorf("the fix is %q, want a new name", fix)
	}
}
