package check_test

import (
	"testing"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/source/podstatus"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/kraft/config"
)

func TestFixesReferToWorkloadOfPod(t *testing.T) {
	const address = "k8s://prod/pod/kafka-0"
	pod := &facts.Pod{Status: podstatus.Status{
		Address: address, Workload: "k8s://prod/kafka", ClusterFlags: []string{"--image", "tools"},
	}}
	tests := []struct{ file, wantLocation, wantCommand string }{
		{address, "the manifests of k8s://prod/kafka", "kraftctl doctor k8s://prod/kafka --image tools"},
		{"1.properties", "1.properties", "kraftctl doctor 1.properties"},
	}
	for _, test := range tests {
		parsed := &config.Verdict{Node: &config.Node{File: test.file}}
		node := &facts.Node{Config: facts.Observe(&facts.Config{Verdict: parsed})}

		// The pods are recorded in another cluster if this node has a foreign volume.
		cluster := &facts.Cluster{Nodes: []*facts.Node{node}}
		cluster.Premises.OtherClusters = []*facts.Cluster{
			{ClusterRuntime: facts.ClusterRuntime{Pods: []*facts.Pod{pod}}},
		}

		n := check.NewPass(cluster).AllNodes[0]
		if got := n.SettingsLocation(); got != test.wantLocation {
			t.Errorf("%s: SettingsLocation() = %q, want %q", test.file, got, test.wantLocation)
		}
		if got := n.DoctorCommand().String(); got != test.wantCommand {
			t.Errorf("%s: DoctorCommand() = %q, want %q", test.file, got, test.wantCommand)
		}
	}
}
