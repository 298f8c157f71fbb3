package backup

import (
	"fmt"

	"github.com/kraftctl/kraftctl/access/collect/ondisk"
	"github.com/kraftctl/kraftctl/inspect/verify"
	"github.com/kraftctl/kraftctl/internal/archive"
	"github.com/kraftctl/kraftctl/internal/identity"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// Findings is the result of checking the metadata logs in an archive.
type Findings struct {
	Logs     int      `json:"logCount,omitempty"` // number of metadata logs in the archive
	Problems []string `json:"problems"`           // defects that make the archive invalid
	Notes    []string `json:"notes"`              // anomalies that do not make it invalid

	// LacksReplicas is true if the backup has listed a broker's replicas, but they cannot be decoded. That is
	// one of the Problems.
	LacksReplicas bool `json:"-"`
}

// checker collects the findings about one archive.
type checker struct {
	Findings

	// mayEndInBatch is true for an exact copy of a node's files, which can end in the middle of a batch
	// after a power failure. Kafka truncates that batch when it starts.
	mayEndInBatch bool
}

// Verify verifies an archive that [Plan.Write] wrote. If [Check] finds a problem that the plan did
// not have, the node has changed its files, and the error makes [Take] start over.
func Verify(a *archive.Archive) error {
	details, err := ParseDetails(&a.Manifest)
	if err != nil {
		return err
	}

	// The plan has checked these files, and they are archived as they are.
	if len(details.Problems) > 0 || details.isOfStoppedNode() {
		return nil
	}

	// Check tolerates the facts of another version, but this version must be able to read its own.
	if err := decodeFactsOf(a); err != nil {
		return err
	}
	findings, err := checkArchivedLogs(a)
	if err != nil {
		return err
	}
	if len(findings.Problems) > 0 {
		return changedError(findings.Problems[0])
	}
	return nil
}

// Check verifies that each metadata log in an archive is valid and has no gap between its
// snapshot and its end. For a backup, it also verifies that the manifest describes the log, and
// that the facts can be decoded. Defects are reported as findings; an error means that nothing
// in the archive can be used.
func Check(a *archive.Archive) (*Findings, error) {
	factsErr := decodeFactsOf(a)
	logOnly, isLogOnly := ondisk.AsLogOnly(factsErr)
	if factsErr != nil && !isLogOnly {
		return nil, factsErr
	}

	findings, err := checkArchivedLogs(a)
	if err != nil {
		return findings, err
	}
	if details, err := ParseDetails(&a.Manifest); err == nil && details.HasEmptyLog() {
		findings.addProblem("%s", EmptyLogProblem)
	}
	if isLogOnly {
		findings.addUndecodedFacts(&a.Manifest, logOnly)
	}
	return findings, nil
}

// decodeFactsOf returns the error of [ondisk.ReadBackup], or nil if the archive has no facts.
func decodeFactsOf(a *archive.Archive) error {
	if !a.Manifest.HasFacts() {
		return nil
	}
	_, err := ondisk.ReadBackup(a.FS, &a.Manifest, a.DisplayPath)
	return err
}

// addUndecodedFacts reports that only the metadata log of a backup can be used. That is all that a
// recovery needs from a controller, but a broker is backed up for its replicas.
func (f *Findings) addUndecodedFacts(manifest *archive.Manifest, logOnly *ondisk.LogOnlyError) {
	details, err := ParseDetails(manifest)
	isController := err == nil && details.Disks != nil && len(details.Disks.Directories) == 0
	if isController {
		f.Notes = append(f.Notes, "only the metadata log can be used; "+logOnly.Reason().Message)
		return
	}
	f.LacksReplicas = true
	f.addProblem("%s", logOnly.Reason())
}

// checkArchivedLogs is the part of [Check] that concerns the metadata logs.
func checkArchivedLogs(a *archive.Archive) (*Findings, error) {
	c := &checker{Findings: Findings{Problems: []string{}, Notes: []string{}}}
	findings := &c.Findings

	dirs, err := metalog.Find(a.FS, ".", a.DisplayPath)
	if err != nil {
		return findings, err
	}
	details, detailsErr := ParseDetails(&a.Manifest)
	if detailsErr == nil && details.LacksLog {
		findings.Problems = append(findings.Problems, details.Problems...)
		findings.Notes = append(findings.Notes, "the backup has no metadata log")
		return findings, nil
	}

	c.mayEndInBatch = a.Manifest.Kind == archive.Collection || (detailsErr == nil && details.isOfStoppedNode())
	logs, err := c.checkLogs(dirs)
	switch {
	case err != nil || a.Manifest.Kind != archive.Backup:
	case detailsErr != nil:
		findings.addProblem("%v", detailsErr)
	case len(details.Problems) == 0:
		findings.checkManifest(details, logs)
	case len(findings.Problems) == 0:
		// The evidence, such as an index of a running node, is not in the archive.
		findings.Problems = details.Problems
	}
	return findings, err
}

// checkLogs verifies the metadata log in each directory.
func (c *checker) checkLogs(dirs []metalog.LogDir) ([]checkedLog, error) {
	c.Logs = len(dirs)

	var logs []checkedLog
	for _, dir := range dirs {
		segmentsEnd := c.checkFiles(dir.Log)
		logs = append(logs, checkedLog{dir: dir, segmentsEnd: segmentsEnd})

		// The replay would report the problems of single files a second time.
		if len(c.Problems) > 0 {
			continue
		}
		if err := c.checkReplay(dir.Log); err != nil {
			return nil, err
		}
	}
	return logs, nil
}

// checkedLog is a metadata log whose files have been verified.
type checkedLog struct {
	dir         metalog.LogDir
	segmentsEnd int64 // the offset after the last record, or noOffset if there is no segment
}

// checkFiles verifies each file of log separately. It returns the offset after the last
// record in the segments, or noOffset if there is no segment.
func (c *checker) checkFiles(log *metalog.Log) int64 {
	segmentsEnd := noOffset
	for _, file := range verify.Log(log).Files {
		for _, problem := range file.Problems {
			message := fmt.Sprintf("%s: %s", file.Path, problem.Message)
			if isTolerable(problem.Kind) || isRebuilt(file.Kind) {
				c.Notes = append(c.Notes, message)
			} else {
				c.Problems = append(c.Problems, message)
			}
		}

		if file.Verdict == verify.Unfinished {
			message := file.Path + " ends in the middle of a record batch"
			if c.mayEndInBatch {
				c.Notes = append(c.Notes, message)
			} else {
				c.Problems = append(c.Problems, message)
			}
		}
		if file.Kind == metalog.Segment && file.Summary != nil {
			segmentsEnd = max(segmentsEnd, file.Summary.NextOffset)
		}
	}
	return segmentsEnd
}

// checkReplay replays log to find the problems that involve several files, such as gaps.
func (c *checker) checkReplay(log *metalog.Log) error {
	states := image.States{Log: log}
	states.Damaged = func(damage *metalog.Damage) {
		if !c.mayEndInBatch || !damage.Tail {
			c.addProblem("%s", describeDamage(damage))
		}
	}
	_, err := states.Before(image.End)
	return err
}

// checkManifest checks that a backup has exactly one log, and that the details in its
// manifest describe that log.
func (f *Findings) checkManifest(details *Details, logs []checkedLog) {
	if len(logs) != 1 || logs[0].dir.Log.Dir != metalog.PartitionDir {
		f.addProblem("expected exactly one metadata log, in %s", metalog.PartitionDir)
		return
	}

	log := logs[0]
	f.checkIdentity(log.dir, details)

	// A backup without segments ends where its snapshot ends.
	snapshotEnd := metalog.ParseName(details.Snapshot).Offset
	logEnd := max(log.segmentsEnd, snapshotEnd)

	// The files of a stopped node can include segments that a newer snapshot has replaced.
	hasReplacedSegments := details.isOfStoppedNode() && details.EndOffset == snapshotEnd
	if logEnd != details.EndOffset && !hasReplacedSegments {
		f.addProblem("the log ends at offset %d, but the manifest lists offset %d", logEnd, details.EndOffset)
	}
}

// checkIdentity compares the IDs in details with those in the meta.properties of dir.
func (f *Findings) checkIdentity(dir metalog.LogDir, details *Details) {
	stored, err := dir.Properties()
	if err != nil {
		f.addProblem("%v", err)
		return
	}

	isSameNode := stored.NodeID == details.NodeID && identity.SameCluster(stored.ClusterID, details.ClusterID)
	if !isSameNode || stored.Directory() != details.DirectoryID {
		f.addProblem("meta.properties belongs to node %d of cluster %s, but the manifest lists node %d of cluster %s",
			stored.NodeID, stored.ClusterID, details.NodeID, details.ClusterID)
	}
}

func (f *Findings) addProblem(format string, args ...any) {
	f.Problems = append(f.Problems, fmt.Sprintf(format, args...))
}

// isRebuilt reports whether Kafka rebuilds the files of a kind when it loads the metadata log.
func isRebuilt(kind metalog.Kind) bool {
	switch kind {
	case metalog.OffsetIndex, metalog.TimeIndex, metalog.ProducerState:
		return true
	default:
		return false
	}
}

// isTolerable reports whether a problem that package verify found is an anomaly that Kafka
// itself can write, so that the file is not corrupt.
func isTolerable(kind metalog.DamageKind) bool {
	switch kind {
	case "invalid-text", // a string is not valid UTF-8
		"no-leader-change", // an epoch has no LeaderChange record
		"quorum-epoch":     // the epoch in quorum-state is behind the log
		return true
	default:
		return false
	}
}
