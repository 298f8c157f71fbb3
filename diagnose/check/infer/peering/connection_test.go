package peering_test

import (
	"testing"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/start"
	"github.com/kraftctl/kraftctl/testkit/scenario"
)

// TestConnectionToUnconfiguredController passes a broker's configuration, but only the disk of
// its controller. The controller's listeners are unknown, so no failure can be predicted.
func TestConnectionToUnconfiguredController(t *testing.T) {
	cluster := scenario.Files{
		"facts.yaml":       "{voters: [1], nodes: {1: {}, 2: {}}}",
		"node1.properties": "# unset listeners\n# unset controller.listener.names\n",
	}.Cluster(t)
	controller := cluster.Nodes[0]
	controller.Layout = controller.Config.Value
	controller.Config = facts.Fact[*facts.Config]{}

	if report := check.Run(cluster, start.ClusterChecks()); len(report.Findings) > 0 {
		t.Errorf("got findings %+v, want none", report.Findings)
	}
}
