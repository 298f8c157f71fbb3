package operate

import (
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/access/quorum"
	"github.com/kraftctl/kraftctl/cmd/internal/output"
	"github.com/kraftctl/kraftctl/internal/finding"
)

func TestStatusPrintsReportLikeOtherCommands(t *testing.T) {
	f := quorum.SecondCluster.At(finding.Place{File: "kafka://c1:9093"}, "c2:9093 belongs to a second cluster")
	skipped := finding.Skipped{What: "the controllers at c3:9093", Because: "timeout"}
	report := quorumStatusJSON{
		Status: &quorum.Status{},
		Report: finding.NewReport([]finding.Finding{f}, []finding.Skipped{skipped}),
	}

	got := formatQuorumStatus(report, output.Renderer{}, 0)
	if want := (output.Renderer{}).Report(report.Report); !strings.HasSuffix(got, "\n\n"+want) {
		t.Errorf("formatQuorumStatus() returned:\n%s\nwant it to end with:\n%s", got, want)
	}
}
