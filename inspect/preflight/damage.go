package preflight

import (
	"cmp"
	"slices"

	"github.com/kraftctl/kraftctl/inspect/verify"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// renameAdvice holds the fix for each kind of file that a node can start without
// (observed on Kafka 4.3.1).
var renameAdvice = map[metalog.Kind]string{
	metalog.QuorumState: "Start the other controllers first, because quorum-state holds this node's last vote. " +
		"Then rename the corrupt file",
	metalog.EpochCheckpoint: "Rename the corrupt file so that Kafka rebuilds it from the metadata log",
}

// checkDamage adds a finding for each damaged file in report, which is the result of
// [verify.Log]. If report is nil, it verifies the log first. Otherwise it overwrites the
// predicted consequences in report with those for the release.
func (c *checker) checkDamage(report *verify.Report) error {
	if report == nil {
		report = verify.Log(c.log)
	}
	if report.Valid {
		return nil
	}

	// The effect of damage depends on which files the release loads, so let Forecast
	// update the problems in report.Files for this release.
	if !c.isDataDirectory() {
		if _, err := verify.Forecast(c.visibleLog(), report.Files); err != nil {
			return err
		}
	}

	for _, file := range report.Files {
		if file.Verdict == verify.Damaged && !c.isReportedElsewhere(file) {
			c.reportDamagedFile(file)
		}
	}
	return nil
}

// isReportedElsewhere reports whether checkQuorumState or checkMetaProperties has already
// reported the problems of file.
func (c *checker) isReportedElsewhere(file *verify.File) bool {
	if file.Kind == metalog.QuorumState {
		return c.quorumIsTooNewToParse
	}
	return file.Kind == metalog.MetaProperties
}

// reportDamagedFile adds a finding for the most severe problem of file. It disregards records
// of unknown types, which the scanner reports.
func (c *checker) reportDamagedFile(file *verify.File) {
	problems := sliceutil.Reject(file.Problems, func(p *verify.Problem) bool { return p.Kind == "unknown-record" })
	if len(problems) == 0 {
		return
	}

	worst := slices.MaxFunc(problems, func(a, b *verify.Problem) int { return cmp.Compare(a.Effect, b.Effect) })
	f := damageFinding(file.Path, file.Kind, worst)
	f.Count = file.Count

	// Kafka needs the voters in the bootstrap snapshot even if it skips the other records.
	holdsVoters := c.bootstrapSnapshot.Base != "" && file.Path == c.log.Path(c.bootstrapSnapshot.Base)
	if worst.Effect == verify.Harmless && !holdsVoters {
		f.Effect = Note
	}
	c.addFindings(f)
}

// damageFinding describes a problem in the file at path. The finding has a specific fix if
// the file can be renamed or a segment is missing, and otherwise the rule's general advice.
func damageFinding(path string, kind metalog.Kind, problem *verify.Problem) Finding {
	f := damage.at(path, "%s", problem.Message)
	f.Type = string(problem.Kind)
	if problem.FirstOffset >= 0 {
		f.Offset = new(int64(problem.FirstOffset))
	}

	if advice, ok := renameAdvice[kind]; ok {
		f.Fix = advice + ": " + text.MoveAsideCommand(path)
	}
	if problem.Kind == verify.MissingSegment {
		f.Fix = "If the active controller has the complete metadata log, start this node to fetch the missing " +
			"records. Otherwise, keep the node stopped until you have restored the missing segment files, or " +
			"restored a backup with 'kraftctl restore'."
	}

	if problem.Lost != "" {
		f.Details = append(f.Details, "lost from the metadata log: "+problem.Lost)
	}
	f.Details = append(f.Details, "at startup, Kafka "+problem.Kafka)
	return f
}
