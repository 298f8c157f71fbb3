package backup

// This file selects and opens the files of a metadata log.

import (
	"slices"
	"time"

	"github.com/kraftctl/kraftctl/inspect/load"
	"github.com/kraftctl/kraftctl/internal/archive"
	"github.com/kraftctl/kraftctl/internal/inputfs"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// logFiles are the open files of a metadata log, without meta.properties.
type logFiles struct {
	static    archive.Files // bootstrap.checkpoint, partition.metadata, and files with foreign names
	derived   archive.Files // leader-epoch-checkpoint, indexes and producer snapshots
	quorum    *smallFile    // nil if quorum-state is missing
	snapshots archive.Files // from oldest to newest
	segments  archive.Files // from oldest to newest
}

// list returns the files in the order of the archive.
func (f *logFiles) list() archive.Files {
	var quorum archive.Files
	if f.quorum != nil {
		quorum = archive.Files{f.quorum.File}
	}
	return slices.Concat(f.static, f.derived, quorum, f.snapshots, f.segments)
}

// A selection specifies which files of a log to open.
type selection int

const (
	neededFiles selection = iota // the newest snapshot, and the segments that continue from it
	recordFiles                  // all snapshots and segments
	allFiles                     // also the files that Kafka derives from the segments
)

// openLogFiles opens the selected files of the node's log.
func openLogFiles(node *nodeReader, selected selection) (*logFiles, error) {
	files := &logFiles{}
	for _, name := range []string{metalog.BootstrapName, topicIDName} {
		file, exists, err := node.openIfExists(name)
		if err != nil {
			return nil, err
		}
		if exists {
			files.static = append(files.static, file)
		}
	}
	if node.log == nil {
		return files, nil
	}
	files.static = append(files.static, foreignPlaceholders(node.log)...)

	snapshots := node.log.Snapshots
	segments := node.log.Segments
	if selected == neededFiles && len(snapshots) > 0 {
		snapshots = snapshots[len(snapshots)-1:]
		segments = dropCoveredSegments(segments, snapshots[0].Offset)
	}

	var err error
	if files.snapshots, err = openNames(node, snapshots); err != nil {
		return nil, err
	}
	if files.segments, err = openNames(node, segments); err != nil {
		return nil, err
	}
	if selected == allFiles {
		if files.derived, err = openNames(node, derivedNames(node)); err != nil {
			return nil, err
		}
	}

	// quorum-state is read after the log, so that it is at least as recent as the log.
	files.quorum, err = node.readSmallFile(quorumStateName)
	return files, err
}

// openNames opens the given files of the log. It skips those with foreign names.
func openNames(node *nodeReader, names []metalog.Name) (archive.Files, error) {
	var files archive.Files
	for _, name := range names {
		if load.IsForeignName(name.Base) {
			continue
		}
		file, err := node.open(partitionPrefix + name.Base)
		if err != nil {
			return nil, err
		}
		files = append(files, file)
	}
	return files, nil
}

// foreignPlaceholders returns an empty file for each file whose name keeps Kafka from starting. The
// content could be anything, so it stays on the node.
func foreignPlaceholders(log *metalog.Log) archive.Files {
	var files archive.Files
	for _, name := range log.Files {
		if load.IsForeignName(name.Base) {
			empty := inputfs.Bytes(nil, time.Unix(0, 0))
			placeholder := archive.File{Name: partitionPrefix + name.Base, Mode: defaultFileMode, Content: empty}
			files = append(files, placeholder)
		}
	}
	return files
}

// derivedNames returns the remaining files that Kafka has written in the log's directory.
func derivedNames(node *nodeReader) []metalog.Name {
	isRunning := node.Facts != nil && node.Facts.Node.Running

	var names []metalog.Name
	for _, name := range node.log.Files {
		var isIncluded bool
		switch name.Kind {
		case metalog.Other, metalog.MetaProperties, metalog.QuorumState, metalog.PartitionMetadata:
		case metalog.Bootstrap:
			isIncluded = node.log.LogDir().Nested // in a flat copy, it is the file of the log directory
		case metalog.EpochCheckpoint:
			isIncluded = true
		case metalog.Segment, metalog.Snapshot:
			isIncluded = (name.Deleted || name.Partial) && !isRunning
		default:
			// Indexes and producer snapshots can prove that a segment is missing. A running node
			// keeps writing them, however, so their copies would not match the segments.
			isIncluded = !isRunning
		}
		if isIncluded {
			names = append(names, name)
		}
	}
	return names
}

// dropCoveredSegments removes the leading segments whose records are all in a snapshot that
// ends at snapshotEnd. A segment ends where the next one begins, so the last segment is
// always kept.
func dropCoveredSegments(segments []metalog.Name, snapshotEnd int64) []metalog.Name {
	first := 0
	for first+1 < len(segments) && segments[first+1].Offset <= snapshotEnd {
		first++
	}
	return segments[first:]
}
