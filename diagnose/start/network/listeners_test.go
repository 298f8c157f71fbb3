package network_test

import (
	"testing"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/start"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/testkit/scenario"
)

// TestListenerOnLoopbackName checks a controller whose host name resolves to 127.0.1.1. The
// node starts, so this is an error only if other voters have to connect to it.
func TestListenerOnLoopbackName(t *testing.T) {
	network := &facts.NodeNetwork{Listeners: map[string]facts.Fact[facts.Bind]{
		"CONTROLLER": facts.Observe(facts.Bind{Result: facts.BindsToLoopback, Detail: "127.0.1.1"}),
	}}

	tests := []struct {
		name   string
		voters string
		want   finding.Severity
	}{
		{name: "only voter", voters: "1@node1:9093", want: finding.Warning},
		{name: "one of three voters", voters: "1@node1:9093,2@node2:9093,3@node3:9093", want: finding.Error},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			cluster := scenario.Files{
				"facts.yaml":       "voters: [1]\nnodes: {1: {roles: controller, disk: formatted}}",
				"node1.properties": "listeners=CONTROLLER://node1:9093\ncontroller.quorum.voters=" + test.voters + "\n",
			}.Cluster(t)
			cluster.Partial = true
			cluster.Nodes[0].Network = facts.Observe(network)

			report := check.Run(cluster, start.ClusterChecks())

			if got := report.Nodes[0].Outcome; got != check.Starts {
				t.Errorf("outcome = %v, want %v", got, check.Starts)
			}
			if len(report.Findings) != 1 {
				t.Fatalf("findings = %+v, want exactly one", report.Findings)
			}
			got := report.Findings[0]
			if want := "listener-cannot-bind"; got.Rule != want {
				t.Errorf("rule = %s, want %s", got.Rule, want)
			}
			if got.Severity != test.want {
				t.Errorf("severity = %v, want %v", got.Severity, test.want)
			}
		})
	}
}
