package backup

import (
	"fmt"

	"github.com/kraftctl/kraftctl/inspect/verify"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/source/archive"
)

// Findings is the result of checking the metadata logs in an archive.
type Findings struct {
	Logs     int      `json:"logCount,omitempty"` // number of metadata logs in the archive
	Problems []string `json:"problems"`           // defects that make the archive invalid
	Notes    []string `json:"notes"`              // anomalies that do not make it invalid
}

// Verify verifies an archive that [Plan.Write] wrote. It returns a [fault.Findings] error
// for the first problem that [Check] finds.
func Verify(a *archive.Archive) error {
	findings, err := Check(a)
	if err != nil {
		return err
	}
	if len(findings.Problems) > 0 {
		return fault.New(fault.Findings, "run 'kraftctl inspect verify' for details, or back up another node",
			"the backup failed verification: %s", findings.Problems[0])
	}
	return nil
}

// Check verifies that each metadata log in an archive is valid and has no gap between its
// snapshot and its end. For a backup, it also verifies that the manifest describes the log.
// Defects are reported as findings; an error means that the archive could not be read.
func Check(a *archive.Archive) (*Findings, error) {
	findings := &Findings{Problems: []string{}, Notes: []string{}}
	dirs, err := metalog.Find(a.FS, ".", a.DisplayPath)
	if err != nil {
		return findings, err
	}
	findings.Logs = len(dirs)

	var logs []checkedLog
	for _, dir := range dirs {
		segmentsEnd := findings.checkFiles(dir.Log)
		logs = append(logs, checkedLog{dir: dir, segmentsEnd: segmentsEnd})

		// The replay would report the problems of single files a second time.
		if len(findings.Problems) > 0 {
			continue
		}
		if err := findings.checkReplay(dir.Log); err != nil {
			return findings, err
		}
	}

	if a.Manifest.Kind == archive.Backup {
		findings.checkManifest(&a.Manifest, logs)
	}
	return findings, nil
}

// checkedLog is a metadata log whose files have been verified.
type checkedLog struct {
	dir         metalog.LogDir
	segmentsEnd int64 // the offset after the last record, or noOffset if there is no segment
}

// checkFiles verifies each file of log separately. It returns the offset after the last
// record in the segments, or noOffset if there is no segment.
func (f *Findings) checkFiles(log *metalog.Log) int64 {
	segmentsEnd := noOffset
	for _, file := range verify.Log(log).Files {
		for _, problem := range file.Problems {
			message := fmt.Sprintf("%s: %s", file.Path, problem.Message)
			if isTolerable(problem.Kind) {
				f.Notes = append(f.Notes, message)
			} else {
				f.Problems = append(f.Problems, message)
			}
		}

		if file.Verdict == verify.Unfinished {
			f.addProblem("%s ends in the middle of a record batch", file.Path)
		}
		if file.Kind == metalog.Segment && file.Summary != nil {
			segmentsEnd = max(segmentsEnd, file.Summary.NextOffset)
		}
	}
	return segmentsEnd
}

// checkReplay replays log to find the problems that involve several files, such as gaps.
func (f *Findings) checkReplay(log *metalog.Log) error {
	_, err := image.Load(log, image.End, func(damage *metalog.Damage) {
		f.addProblem("%s", describeDamage(damage))
	})
	return err
}

// checkManifest checks that a backup has exactly one log, and that the details in its
// manifest describe that log.
func (f *Findings) checkManifest(manifest *archive.Manifest, logs []checkedLog) {
	details, err := ParseDetails(manifest)
	if err != nil {
		f.addProblem("%v", err)
		return
	}
	if len(logs) != 1 || logs[0].dir.Log.Dir != metalog.PartitionDir {
		f.addProblem("expected exactly one metadata log, in %s", metalog.PartitionDir)
		return
	}

	log := logs[0]
	f.checkIdentity(log.dir, details)

	// A backup without segments ends where its snapshot ends.
	snapshotEnd := metalog.ParseName(details.Snapshot).Offset
	logEnd := max(log.segmentsEnd, snapshotEnd)
	if logEnd != details.EndOffset {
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

	isSameNode := stored.NodeID == details.NodeID && stored.ClusterID == details.ClusterID
	if !isSameNode || stored.Directory() != details.DirectoryID {
		f.addProblem("meta.properties belongs to node %d of cluster %s, but the manifest lists node %d of cluster %s",
			stored.NodeID, stored.ClusterID, details.NodeID, details.ClusterID)
	}
}

func (f *Findings) addProblem(format string, args ...any) {
	f.Problems = append(f.Problems, fmt.Sprintf(format, args...))
}

// isTolerable reports whether a problem that package verify found is an anomaly that Kafka
// itself can write, so that the file is not corrupt.
func isTolerable(kind metalog.DamageKind) bool {
	switch kind {
	case "unknown-record", // a record is from a newer Kafka version
		"invalid-text",     // a string is not valid UTF-8
		"no-leader-change", // an epoch has no LeaderChange record
		"quorum-epoch":     // the epoch in quorum-state is behind the log
		return true
	default:
		return false
	}
}
