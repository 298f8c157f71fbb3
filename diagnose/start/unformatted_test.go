package start

import (
	"testing"

	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/check/loadrules"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/testkit/scenario"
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
