package start_test

import (
	"testing"

	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/start"
	"github.com/kraftctl/kraftctl/diagnose/start/metadatalog"
	"github.com/kraftctl/kraftctl/diagnose/start/partitions"
	"github.com/kraftctl/kraftctl/internal/finding"
)

func TestIsSafe(t *testing.T) {
	warning := finding.Finding{Severity: finding.Warning}
	forbidding := warning
	forbidding.Fix = finding.Forbidf(finding.Start(1), "Do not start node 1 yet.")
	danger := warning
	danger.Impact = finding.Danger
	note := danger
	note.Severity = finding.Info

	tests := []struct {
		name    string
		finding finding.Finding
		want    bool
	}{
		{"plain warning", warning, true},
		{"note", note, true},
		{"forbidden start", forbidding, false},
		{"predicted loss", danger, false},
		{"unflushed records", partitions.UnflushedRecords.At(finding.Place{}, "lost records"), false},
		{"snapshot with wrong voters", metadatalog.SnapshotVotersDiffer.At(finding.Place{}, "wrong voters"), false},
	}
	for _, test := range tests {
		report := &check.Report{Report: finding.NewReport([]finding.Finding{test.finding}, nil)}
		if got := start.IsSafe(report); got != test.want {
			t.Errorf("IsSafe with a %s = %t, want %t", test.name, got, test.want)
		}
	}
}
