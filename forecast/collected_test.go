package forecast

import (
	"slices"
	"testing"

	"github.com/kraftctl/kraftctl/collect"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/kraft/release"
)

func TestDiagnoseCollectedRunningBrokersWithEqualPaths(t *testing.T) {
	cluster := &collect.Cluster{Version: collect.Observe(release.Newest())}
	for _, id := range []int32{4, 5} {
		dir := &collect.Directory{
			Path:         "/data",
			Meta:         collect.Observe(collect.Meta{State: collect.Formatted, NodeID: &id}),
			UsedByBroker: true,
			TotalBytes:   1 << 40,
		}
		node := collect.NodeOfDirectories([]*collect.Directory{dir}, release.Newest(), nil)
		node.Running = true
		cluster.Nodes = append(cluster.Nodes, node)
	}

	cluster.Combined = true
	report := Diagnose([]*collect.Cluster{cluster})
	if f := report.Findings; len(f) != 1 || f[0].Rule != DiskFull.Slug || len(f[0].Related) != 1 {
		t.Errorf("got %+v, want a finding about one full disk, with the other broker's disk related to it", f)
	}
	isBroker5 := func(skipped finding.Skipped) bool { return skipped.What == "the replicas of broker 5" }
	if !slices.ContainsFunc(report.NotChecked, isBroker5) {
		t.Errorf("got %+v, want the replicas of broker 5 to be listed as not checked", report.NotChecked)
	}
}
