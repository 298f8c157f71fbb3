package doctor

import (
	"slices"
	"testing"

	"github.com/kraftctl/kraftctl/forecast"
	"github.com/kraftctl/kraftctl/forecast/disks"
	"github.com/kraftctl/kraftctl/internal/finding"
)

// Checks run at the same time, and what they find is in the same order every time.
func TestOrder(t *testing.T) {
	found := func(rule *finding.Rule, severity finding.Severity, file string) finding.Finding {
		return finding.Finding{Rule: rule.Slug, Severity: severity, Place: finding.Place{File: file}}
	}
	want := []finding.Finding{
		found(forecast.OtherCluster, finding.Error, "b"), found(notReady, finding.Error, "a"), found(notReady, finding.Error, "b"), found(disks.LastReplica, finding.Warning, "a"),
	}
	got := slices.Clone(want)
	slices.Reverse(got)
	slices.SortStableFunc(got, (&examination{}).inOrder)
	if !slices.EqualFunc(got, want, func(a, b finding.Finding) bool { return a.Rule == b.Rule && a.File == b.File }) {
		t.Errorf("%v", got)
	}
}
