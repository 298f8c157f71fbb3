package start_test

import (
	"testing"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/cluster/check"
	"github.com/kraftctl/kraftctl/cluster/check/start"
	"github.com/kraftctl/kraftctl/cluster/collect/facts"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// TestListenerOnLoopbackName checks a controller whose host name resolves to 127.0.1.1. The
// node starts, so this is an error only if other voters have to connect to it.
func TestListenerOnLoopbackName(t *testing.T) {
	const settings = `process.roles=controller
node.id=1
listeners=CONTROLLER://node1:9093
controller.listener.names=CONTROLLER
log.dirs=/d
`
	files := fstest.MapFS{
		"d/meta.properties": {Data: []byte("version=1\ncluster.id=XcZZOzUqS4yHOjhMQB6JLQ\nnode.id=1\n")},
	}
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
			text := settings + "controller.quorum.voters=" + test.voters
			options := config.Options{File: "server.properties", Release: release.V4_3, Disk: memoryDisk{files: files}}
			cluster := collectFacts(release.V4_3, facts.ParseConfig([]byte(text), options))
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
