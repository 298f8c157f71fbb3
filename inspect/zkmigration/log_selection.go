// Each node has its own copy of the metadata log. This file selects the most recent copy,
// on which the report is based, and finds the copies that conflict with it.

package zkmigration

import (
	"slices"

	"github.com/kraftctl/kraftctl/inspect/compare"
	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// CopyRead describes how one node's metadata log relates to the most recent log.
type CopyRead struct {
	Name      string           `json:"name"`
	EndOffset int64            `json:"endOffset"` // offset after the last record
	LastEpoch int32            `json:"lastEpoch"`
	Relation  compare.Relation `json:"relation"`
}

// selectLatestLog compares logs, and returns the most recent one and the comparison.
func selectLatestLog(logs []*metalog.Log) (*metalog.Log, *compare.Report, error) {
	logCopies, err := copies.ReadIfSupported(logs)
	if err != nil {
		return nil, nil, err
	}
	report, err := compare.Copies(logCopies, compare.Options{NoStates: true})
	if err != nil {
		return nil, nil, err
	}

	// The reference is the most recent log, and report.Copies is ordered like logCopies.
	latest := slices.IndexFunc(report.Copies, func(c compare.CopyReport) bool { return c.Name == report.Reference })
	return logCopies[latest].Log, report, nil
}

// classifyCopies returns all compared logs, and those that conflict with the most recent.
// Damage in the most recent log is not a conflict, and is listed in [History.Problems].
func classifyCopies(comparison *compare.Report) (all, conflicting []CopyRead) {
	all = []CopyRead{} // never null in JSON
	for _, c := range comparison.Copies {
		entry := CopyRead{Name: c.Name, EndOffset: c.EndOffset, LastEpoch: c.LastEpoch, Relation: c.Relation}
		isCorrupt := c.Name != comparison.Reference && c.Damages > 0
		if isCorrupt {
			entry.Relation = compare.Damaged
		}

		all = append(all, entry)
		if isCorrupt || c.Relation == compare.Diverged {
			conflicting = append(conflicting, entry)
		}
	}
	return all, conflicting
}
