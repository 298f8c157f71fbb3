package finding_test

import (
	"encoding/json"
	"testing"

	"github.com/kraftctl/kraftctl/internal/finding"
)

func TestReportCounts(t *testing.T) {
	report := finding.NewReport([]finding.Finding{{Severity: finding.Info}, {Severity: finding.Warning}}, nil)
	if got := report.Problems(); got != 1 {
		t.Errorf("Problems() = %d for an info and a warning, want 1", got)
	}
	if !report.Reaches(finding.Warning) || report.Reaches(finding.Error) {
		t.Errorf("Reaches() = %t for Warning and %t for Error, want true and false",
			report.Reaches(finding.Warning), report.Reaches(finding.Error))
	}
}

func TestEmptyReportHasBothLists(t *testing.T) {
	const want = `{"findings":[],"notChecked":[]}`
	if got, err := json.Marshal(finding.NewReport(nil, nil)); err != nil || string(got) != want {
		t.Errorf("an empty report is encoded as %s (error: %v), want %s", got, err, want)
	}
}
