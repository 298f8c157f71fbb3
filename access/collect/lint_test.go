package collect

import (
	"slices"
	"testing"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/validate"
)

func TestDistributeLintMarksFilesFromKubernetes(t *testing.T) {
	const deployed = "k8s://prod/statefulset/kafka"
	report := &validate.Report{}
	for _, file := range []string{deployed, "staging.yaml", deployed} {
		report.Findings = append(report.Findings, finding.Finding{Place: finding.Place{File: file}})
	}

	var cluster facts.Cluster
	distributeLint(facts.Observe(report), nil, &cluster)
	if got, want := cluster.Lint.Value.FromKubernetes, []string{deployed}; !slices.Equal(got, want) {
		t.Errorf("FromKubernetes = %q, want %q", got, want)
	}
}
