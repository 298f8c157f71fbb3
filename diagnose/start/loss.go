package start

import (
	"slices"

	"github.com/kraftctl/kraftctl/diagnose/check"
	"github.com/kraftctl/kraftctl/diagnose/start/metadatalog"
	"github.com/kraftctl/kraftctl/diagnose/start/partitions"
	"github.com/kraftctl/kraftctl/internal/finding"
)

// IsSafe reports whether the nodes in a report of [ClusterChecks] can simply be started. That also
// rules out a warning that forbids a start or predicts a loss, because a script reads only the exit code.
func IsSafe(report *check.Report) bool {
	return report.OK() && !slices.ContainsFunc(report.Findings, IsUnsafe)
}

// IsUnsafe reports whether a finding forbids a start, or predicts a loss of records or metadata.
func IsUnsafe(f finding.Finding) bool {
	if f.Prohibits(finding.Start()) {
		return true
	}
	if f.Severity <= finding.Info {
		return false // the finding asks for no action
	}

	// These two rules predict a loss although their impact is lower.
	if check.HasRule(f, partitions.UnflushedRecords, metadatalog.SnapshotVotersDiffer) {
		return true
	}
	return f.Impact >= finding.Danger
}
