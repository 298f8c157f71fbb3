package backup

import (
	"fmt"

	"github.com/kraftctl/kraftctl/inspect/verify"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/rescue/archive"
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

	endOffset := noOffset
	for _, dir := range dirs {
		endOffset, err = findings.checkLog(dir.Log)
		if err != nil {
			return findings, err
		}
	}

	// A valid backup has exactly one log, so the last end offset is the only one.
	if a.Manifest.Kind == archive.Backup {
		findings.checkManifest(&a.Manifest, dirs, endOffset)
	}
	return findings, nil
}

// checkLog verifies the files of a log, and replays the log unless a problem is already
// known. It returns the offset after the last record, or noOffset if there is no segment.
func (f *Findings) checkLog(log *metalog.Log) (int64, error) {
	endOffset := noOffset
	for _, file := range verify.Log(log).Files {
		for _, problem := range file.Problems {
			message := fmt.Sprintf("%s: %s", file.Path, problem.Message)
			if isTolerable(problem.Kind) {
				f.Notes = append(f.Notes, message)
			} else {
				f.Problems = append(f.Problems, message)
			}
		}

		if file.Summary != nil && file.Kind == metalog.Segment {
			endOffset = max(endOffset, file.Summary.NextOffset)
		}
		if file.Verdict == verify.Unfinished {
			f.addProblem("%s ends in the middle of a record batch", file.Path)
		}
	}

	if len(f.Problems) > 0 {
		return endOffset, nil
	}

	// Replaying the log reveals problems that involve several files, such as gaps.
	_, err := image.Load(log, image.End, func(damage *metalog.Damage) {
		f.addProblem("%s", describeDamage(damage))
	})
	return endOffset, err
}

// checkManifest compares the details in the manifest of a backup with the log directories
// in the archive. segmentsEnd is the offset after the last record in the segments, or
// noOffset if there are no segments.
func (f *Findings) checkManifest(manifest *archive.Manifest, dirs []metalog.LogDir, segmentsEnd int64) {
	details, err := ParseDetails(manifest)
	if err != nil {
		f.addProblem("%v", err)
		return
	}
	if len(dirs) != 1 || dirs[0].Log.Dir != metalog.PartitionDir {
		f.addProblem("expected exactly one metadata log, in %s", metalog.PartitionDir)
		return
	}

	f.checkIdentity(dirs[0], details)

	// A backup without segments ends where its snapshot ends.
	snapshotEnd := metalog.ParseName(details.Snapshot).Offset
	logEnd := max(segmentsEnd, snapshotEnd)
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

// isTolerable reports whether a file with a problem of this kind, as reported by package
// verify, is still as usable as when Kafka wrote it. That is the case for records from a
// newer Kafka version, names that are not valid text, and irregular elections.
func isTolerable(kind metalog.DamageKind) bool {
	switch kind {
	case "unknown-record", "invalid-text", "no-leader-change", "quorum-epoch":
		return true
	default:
		return false
	}
}
