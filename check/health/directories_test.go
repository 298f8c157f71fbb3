package health

import (
	"testing"

	"github.com/kraftctl/kraftctl/check/start"
	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// Brokers on different machines may use the same path. Their full disks must be grouped in
// one finding, without losing either broker.
func TestDiagnoseCollectedRunningBrokersWithEqualPaths(t *testing.T) {
	cluster := &collect.Cluster{Version: collect.Observe(release.Newest())}
	for _, id := range []int32{4, 5} {
		dir := &collect.Directory{
			Path:         "/data",
			Meta:         collect.Observe(collect.Meta{State: collect.Formatted, ClusterID: "cluster", NodeID: &id}),
			UsedByBroker: true,
			TotalBytes:   1 << 40, // no bytes are free
		}
		node := collect.NodeOfDirectories([]*collect.Directory{dir}, release.Newest(), nil)
		node.Running = true
		node.IsRemote = true
		cluster.Nodes = append(cluster.Nodes, node)
	}

	report := Diagnose([]*collect.Cluster{cluster})
	if len(report.Findings) != 1 {
		t.Fatalf("Diagnose() found %+v, want 1 finding", report.Findings)
	}
	got := report.Findings[0]
	if got.Rule != start.DiskFull.Slug {
		t.Errorf("Rule = %s, want %s", got.Rule, start.DiskFull.Slug)
	}
	if len(got.Related) != 1 {
		t.Errorf("Related = %+v, want 1 finding about the other broker's disk", got.Related)
	}
}
