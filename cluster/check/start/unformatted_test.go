package start

import (
	"testing"

	"github.com/kraftctl/kraftctl/cluster/check"
	"github.com/kraftctl/kraftctl/cluster/check/loadrules"
	"github.com/kraftctl/kraftctl/cluster/testkit/scenario"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// TestReplicasAreRepairedBeforeEmptyDisk covers a broker without any meta.properties. ensure formats
// its empty metadata disk only after the directory with the replicas has been identified.
func TestReplicasAreRepairedBeforeEmptyDisk(t *testing.T) {
	cluster := scenario.Files{
		"facts.yaml":       "voters: [2, 3]\npartial: true\n" + withOnlyPartitions,
		"node1.properties": "metadata.log.dir=/metadata/1\n",
	}.Cluster(t)

	findings := check.Run(cluster, ClusterChecks()).Findings
	f, _ := sliceutil.Find(findings, func(f finding.Finding) bool { return check.HasRule(f, loadrules.NotFormatted) })
	if want := "/data/1"; f.File != want {
		t.Errorf("%s is reported for %q, want %q", loadrules.NotFormatted.Slug, f.File, want)
	}
}
