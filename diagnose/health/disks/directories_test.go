package disks_test

import (
	"testing"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/diagnose/health"
	"github.com/kraftctl/kraftctl/diagnose/start/storage"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// Brokers on different machines may use the same path. Their full disks must be grouped in
// one finding, without losing either broker.
func TestDiagnoseCollectedRunningBrokersWithEqualPaths(t *testing.T) {
	cluster := &facts.Cluster{Version: facts.Observe(release.Newest())}
	for _, id := range []int32{4, 5} {
		dir := &facts.Directory{
			Path:         "/data",
			Meta:         facts.Observe(facts.Meta{State: facts.Formatted, ClusterID: "cluster", NodeID: &id}),
			UsedByBroker: true,
			TotalBytes:   1 << 40, // no bytes are free
		}
		node := facts.NodeOfDirectories([]*facts.Directory{dir}, release.Newest(), nil)
		node.Running = true
		node.IsRemote = true
		cluster.Nodes = append(cluster.Nodes, node)
	}

	report := health.Diagnose([]*facts.Cluster{cluster})
	if len(report.Findings) != 1 {
		t.Fatalf("Diagnose() found %+v, want 1 finding", report.Findings)
	}
	got := report.Findings[0]
	if got.Rule != storage.DiskFull.Slug {
		t.Errorf("Rule = %s, want %s", got.Rule, storage.DiskFull.Slug)
	}
	if len(got.Related) != 1 {
		t.Errorf("Related = %+v, want 1 finding about the other broker's disk", got.Related)
	}
}
