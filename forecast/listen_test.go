package forecast_test

import (
	"testing"
	"testing/fstest"

	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/forecast"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// TestNameOfLoopback has a machine whose own name leads to 127.0.1.1. That matters when others connect to it.
func TestNameOfLoopback(t *testing.T) {
	files := fstest.MapFS{"d/meta.properties": {Data: []byte("version=1\ncluster.id=XcZZOzUqS4yHOjhMQB6JLQ\nnode.id=1\n")}}
	for voters, want := range map[string]finding.Severity{"1@node1:9093": finding.Warning, "1@node1:9093,2@node2:9093,3@node3:9093": finding.Error} {
		text := "process.roles=controller\nnode.id=1\nlisteners=CONTROLLER://node1:9093\ncontroller.listener.names=CONTROLLER\nlog.dirs=/d\ncontroller.quorum.voters=" + voters
		options := config.Options{File: "server.properties", Release: release.V4_3, Disk: memory{files: files}}
		cluster := collectFacts(release.V4_3, collect.ParseConfig([]byte(text), options))
		cluster.Partial = true
		cluster.Nodes[0].Network = collect.Observe(&collect.NodeNetwork{Listeners: map[string]collect.Fact[collect.Bind]{
			"CONTROLLER": collect.Observe(collect.Bind{Result: collect.BindsToLoopback, Detail: "127.0.1.1"}),
		}})

		r := forecast.Run(cluster, forecast.Preflight)
		if len(r.Findings) != 1 || r.Findings[0].Rule != "cannot-listen" || r.Findings[0].Severity != want || r.Nodes[0].Outcome != forecast.Starts {
			t.Errorf("%s: %+v %+v", voters, r.Nodes, r.Findings)
		}
	}
}
