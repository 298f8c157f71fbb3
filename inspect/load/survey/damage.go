package survey

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/inspect/load"
	"github.com/kraftctl/kraftctl/inspect/verify"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// checkDamage adds an obstacle for each damaged file.
func (c *surveyor) checkDamage() {
	for _, file := range c.prediction.Damaged {
		if !c.isReportedElsewhere(file.File) {
			c.reportDamagedFile(file)
		}
	}
}

// checkReplay adds an obstacle for the first record that contradicts the records before it,
// unless a damaged file already explains that the node will fail.
func (c *surveyor) checkReplay() {
	failure := c.prediction.Failure
	if failure == nil || failure.Cause != load.Inconsistent {
		return
	}
	for _, file := range c.prediction.Damaged {
		if slices.ContainsFunc(file.Faults, func(p *load.Fault) bool { return p.Effect == load.Stops }) {
			return
		}
	}

	// The replay has applied records that the release cannot decode, and may skip.
	if c.result.HasKind(RecordType) || c.result.HasKind(RecordLayout) {
		return
	}

	o := InconsistentRecord.in(c.log.Path(failure.File.Base))
	o.Cause = failure.Message
	o.batchOffset = inSnapshot
	if failure.File.Kind == metalog.Segment {
		o.Offset = failure.Offset
		o.batchOffset = *failure.Offset
	}
	if c.isBrokerOnly() {
		o.Effect = Hides
	}
	c.addObstacles(o)
}

// checkFileNames adds an obstacle for each file whose name Kafka cannot parse.
func (c *surveyor) checkFileNames() {
	for _, path := range load.ForeignFiles(c.log) {
		o := ForeignFile.in(path)
		if kafkaMessage := ForeignFileMessage(path); kafkaMessage != "" {
			o.Log = []string{kafkaMessage}
		}
		c.addObstacles(o)
	}
}

// ForeignFileMessage returns what Kafka logs about a file in a partition's directory whose name it
// cannot parse, or "" if that is unknown.
func ForeignFileMessage(path string) string {
	name := filepath.Base(path)

	// Kafka's error for a .checkpoint file depends on the name's length, and is not predicted.
	if strings.Contains(name, ".checkpoint") {
		return ""
	}
	prefix, _, _ := strings.Cut(name, ".")
	return fmt.Sprintf("NumberFormatException: For input string: %q", prefix)
}

// isReportedElsewhere reports whether checkQuorumState or checkMetaProperties has already
// reported the problems of file.
func (c *surveyor) isReportedElsewhere(file *verify.File) bool {
	if file.Kind == metalog.QuorumState {
		return c.quorumIsTooNewToParse
	}
	return file.Kind == metalog.MetaProperties
}

// reportDamagedFile adds an obstacle for the most severe problem of file. It disregards
// [load.Prediction.SnapshotFault], which has its own rules.
func (c *surveyor) reportDamagedFile(file load.DamagedFile) {
	problems := sliceutil.Reject(file.Faults, func(p *load.Fault) bool { return c.prediction.SnapshotFault.Is(p.Kind) })
	if len(problems) == 0 {
		return
	}

	worst := slices.MaxFunc(problems, func(a, b *load.Fault) int { return cmp.Compare(a.Effect, b.Effect) })
	o := damageObstacle(file.Path, worst.Problem)
	o.Count = file.Count

	// Kafka needs the voters in the bootstrap snapshot even if it skips the other records.
	holdsVoters := c.bootstrapSnapshot.Base != "" && file.Path == c.log.Path(c.bootstrapSnapshot.Base)
	if worst.Effect == load.Harmless && !holdsVoters {
		o.Effect = Note
	}
	c.addObstacles(o)
}

// damageObstacle describes a problem in the file at path.
func damageObstacle(path string, problem *verify.Problem) Obstacle {
	o := DamagedFile.in(path)
	o.Headline = problem.Headline(path)
	o.Cause = problem.Message
	o.Type = string(problem.Kind)

	// The offsets in a snapshot are positions in that file, and the segments may have the same metadata.
	isSnapshot := metalog.ParseName(filepath.Base(path)).Kind == metalog.Snapshot
	if problem.FirstOffset >= 0 && !isSnapshot {
		o.Offset = new(int64(problem.FirstOffset))
	}

	if problem.Deleted != "" {
		o.Headline = "starting this node will delete metadata " + problem.Deleted
		o.Cause = "the segment is corrupt: " + problem.Message
	} else if problem.Lost != "" && !isSnapshot {
		o.Details = append(o.Details, "lost from the metadata log: "+problem.Lost)
	}
	if problem.Kafka != "" {
		o.Details = append(o.Details, "at startup, Kafka "+problem.Kafka)
	}
	return o
}
