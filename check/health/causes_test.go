package health

import (
	"slices"
	"testing"

	"github.com/kraftctl/kraftctl/check"
	"github.com/kraftctl/kraftctl/check/disks"
	"github.com/kraftctl/kraftctl/check/start"
	"github.com/kraftctl/kraftctl/internal/finding"
)

func TestGroupByCause(t *testing.T) {
	newFinding := func(rule *finding.Rule, severity finding.Severity, file string) finding.Finding {
		f := rule.At(finding.Place{File: file}, "%s in %s", rule.Slug, file)
		f.Severity = severity
		return f
	}

	tests := []struct {
		name     string
		findings []finding.Finding
		want     []string // the messages; effects are indented
	}{
		{
			name: "severity comes first, then the order of causes, then the file",
			findings: []finding.Finding{
				newFinding(disks.LastReplica, finding.Warning, "a"),
				newFinding(notReady, finding.Error, "b"),
				newFinding(notReady, finding.Error, "a"),
				newFinding(start.OtherCluster, finding.Error, "b"),
			},
			want: []string{"other-cluster in b", "not-ready in a", "not-ready in b", "last-replica in a"},
		},
		{
			name: "a missing leader explains why a node is not ready",
			findings: []finding.Finding{
				newFinding(notReady, finding.Error, "a"),
				newFinding(controllersUnavailable, finding.Error, "b"),
			},
			want: []string{"controllers in b", "  not-ready in a"},
		},
		{
			name: "an unreachable leader precedes log errors, and explains its followers",
			findings: []finding.Finding{
				newFinding(replicasNotInSync, finding.Error, "a"),
				newFinding(nodeLog, finding.Error, "b"),
				newFinding(leaderUnreachable, finding.Error, "c"),
			},
			want: []string{"partition-leader-unreachable in c", "  replicas-not-in-sync in a", "node-log in b"},
		},
		{
			name: "a warning explains nothing",
			findings: []finding.Finding{
				newFinding(notReady, finding.Warning, "a"),
				newFinding(controllersUnavailable, finding.Warning, "b"),
			},
			want: []string{"controllers in b", "not-ready in a"},
		},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			var got []string
			for _, cause := range check.GroupByCause(test.findings, causeAnalysis{}) {
				got = append(got, cause.Message)
				for _, effect := range cause.Related {
					got = append(got, "  "+effect.Message)
				}
			}

			if !slices.Equal(got, test.want) {
				t.Errorf("groupByCause() = %q, want %q", got, test.want)
			}
		})
	}
}
