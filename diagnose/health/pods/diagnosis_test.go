package pods_test

import (
	"slices"
	"testing"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/access/source/podstatus"
	"github.com/kraftctl/kraftctl/diagnose/check/clusterrules"
	"github.com/kraftctl/kraftctl/diagnose/health"
	"github.com/kraftctl/kraftctl/diagnose/health/pods"
	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

func TestOrderOfFindingsForFailedSurvivor(t *testing.T) {
	tests := []struct {
		logged    string
		wantRules []string
	}{
		{
			logged:    "Exiting Kafka due to fatal exception",
			wantRules: []string{clusterrules.MetadataLost.Slug, clusterrules.NodeStopped.Slug},
		},

		// A voter with another cluster ID cannot join the empty quorum, so it cannot truncate its log.
		{logged: pods.InvalidClusterID, wantRules: []string{clusterrules.StrimziClusterID.Slug}},
	}
	for _, test := range tests {
		cluster := &podstatus.Strimzi{Name: "shop"}
		voters := []*facts.Pod{
			pods.ExitedStrimziVoter(cluster, test.logged), pods.StrimziVoter(cluster, 1), pods.StrimziVoter(cluster, 2),
		}

		findings := health.Diagnose([]*facts.Cluster{{ClusterRuntime: facts.ClusterRuntime{Pods: voters}}}).Findings
		rules := sliceutil.Map(findings, func(f finding.Finding) string { return f.Rule })
		if !slices.Equal(rules, test.wantRules) {
			t.Errorf("after %q, the findings are %q, want %q", test.logged, rules, test.wantRules)
		}
	}
}
