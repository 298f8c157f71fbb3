package backup

// This file finds the valid part of a metadata log, and trims the files to that part.

import (
	"cmp"
	"fmt"
	"io"
	"path"
	"slices"
	"time"

	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/inspect/distribution"
	"github.com/kraftctl/kraftctl/internal/archive"
	"github.com/kraftctl/kraftctl/internal/inputfs"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// examinedLog describes the part of a metadata log from which a node could start.
type examinedLog struct {
	extent *copies.Copy // the offsets, epochs and byte ranges of the valid part
	state  *image.Image // the cluster metadata at the end of the valid part

	// damage is the corruption or gap that limits the valid part, or nil. An incomplete last
	// batch is not damage.
	damage *metalog.Damage
}

// examineLog finds and replays the valid part of the log in files. If the node has neither a
// segment nor a snapshot, only the damage is set.
func examineLog(node *nodeReader, files *logFiles) (*examinedLog, error) {
	if !node.hasRecordFiles() {
		damage, err := findMissingEnd(node, 0)
		return &examinedLog{damage: damage}, err
	}

	log, err := openAsLog(node, files.snapshots, files.segments)
	if err != nil {
		return nil, err
	}
	extents, err := copies.Read([]*metalog.Log{log})
	if err != nil {
		return nil, err
	}

	damage, err := findDamage(node, log, extents[0])
	if err != nil {
		return nil, err
	}
	examined := &examinedLog{extent: extents[0], damage: damage}
	err = examined.replay()

	// The records of another distribution can look corrupt, and must not be cut off.
	if examined.damage != nil {
		if unsupported := distribution.CheckLogs(node.log); unsupported != nil {
			return nil, unsupported
		}
	}
	return examined, err
}

// replay sets l.state. It also sets l.damage if an intact batch has a malformed record.
func (l *examinedLog) replay() (err error) {
	// A log without valid records is replayed as it is. It has no damage if the node was
	// only formatted.
	log := l.extent.Log
	if hasValidRecords(l.extent) {
		if log, err = l.extent.ValidLog(); err != nil {
			return err
		}
	}

	states := image.States{Log: log}
	states.Damaged = func(damage *metalog.Damage) {
		if l.damage == nil {
			l.damage = damage
		}
	}
	l.state, err = states.Before(image.End)
	if err != nil && l.damage != nil {
		l.state = image.New()
		return nil //nolint:nilerr // the damage keeps the log from being replayed, and is reported instead
	}
	return err
}

// hasValidRecords reports whether extent has records from which a node could start.
// extent.Prefix may be used only if it does.
func hasValidRecords(extent *copies.Copy) bool {
	return extent.Prefix != nil
}

// openAsLog returns the metadata log that consists of the given open files.
func openAsLog(node *nodeReader, snapshots, segments archive.Files) (*metalog.Log, error) {
	// The presence of leader-epoch-checkpoint marks the log as that of a working node,
	// whose last segment may end in the middle of a batch.
	marker := archive.Files{{Name: epochCheckpointName, Content: inputfs.Bytes(nil, time.Time{})}}
	files := slices.Concat(snapshots, segments, marker)
	return metalog.OpenLog(files.FS(), metalog.PartitionDir, node.log.Path(""))
}

// findDamage returns the corruption or the gap that limits log to its valid part, extent.
// It returns nil if there is neither.
func findDamage(node *nodeReader, log *metalog.Log, extent *copies.Copy) (*metalog.Damage, error) {
	if extent.Damage != nil {
		return extent.Damage, nil
	}

	var validEnd int64
	if hasValidRecords(extent) {
		validEnd = extent.End
	}
	if gap := findLeadingGap(log, validEnd); gap != nil {
		return gap, nil
	}
	return findMissingEnd(node, extent.End)
}

// findLeadingGap returns the gap between validEnd, the end offset of the valid records,
// and the first segment of log. It returns nil if there is no gap.
func findLeadingGap(log *metalog.Log, validEnd int64) *metalog.Damage {
	if len(log.Segments) == 0 || log.Segments[0].Offset <= validEnd {
		return nil
	}

	first := log.Segments[0]
	cause := fmt.Errorf("the log starts at offset %d, but no valid snapshot covers the earlier records", first.Offset)
	return &metalog.Damage{
		File:        log.Path(first.Base),
		Kind:        metalog.Gap,
		FirstOffset: validEnd,
		LastOffset:  first.Offset - 1,
		Err:         cause,
	}
}

// newestSnapshotName returns the base name of the newest valid snapshot, or "" if there is none.
func newestSnapshotName(extent *copies.Copy) string {
	if !hasValidRecords(extent) || len(extent.Prefix.Snapshots) == 0 {
		return ""
	}
	return slices.MaxFunc(extent.Prefix.Snapshots, func(a, b metalog.Name) int {
		return cmp.Compare(a.Offset, b.Offset)
	}).Base
}

// trimFiles returns files with the segments shortened to extent, and with a generated
// leader-epoch-checkpoint. That file has the modification time of the last segment, or defaultTime
// if there is none.
func trimFiles(files *logFiles, extent *copies.Copy, defaultTime time.Time) *logFiles {
	trimmed := *files
	trimmed.segments = nil
	if hasValidRecords(extent) {
		trimmed.segments = trimSegments(files.segments, extent)
	}

	modified := defaultTime
	var epochs []metalog.EpochStart
	if len(trimmed.segments) > 0 {
		modified = trimmed.segments[len(trimmed.segments)-1].Modified
		epochs = extent.EpochStarts()
	}
	trimmed.derived = archive.Files{{
		Name:    epochCheckpointName,
		Mode:    defaultFileMode,
		Content: inputfs.Bytes(metalog.MarshalEpochs(epochs), modified),
	}}
	return &trimmed
}

// trimSegments returns one file for each valid byte range in extent, which must have been
// read from segments.
func trimSegments(segments archive.Files, extent *copies.Copy) archive.Files {
	var trimmed archive.Files
	for _, piece := range extent.Pieces {
		i := slices.IndexFunc(segments, func(file archive.File) bool {
			return path.Base(file.Name) == piece.Segment.Base
		})

		// A range can start in the middle of a segment, which changes the base offset in
		// the file name.
		file := segments[i]
		file.Name = partitionPrefix + metalog.SegmentName(piece.Base)
		file.Size = piece.To - piece.From
		file.R = io.NewSectionReader(file.R, piece.From, file.Size)
		trimmed = append(trimmed, file)
	}
	return trimmed
}

// describeTrimming records which part of files is not in trimmed.
func (d *Details) describeTrimming(files, trimmed *logFiles, extent *copies.Copy) {
	if !hasValidRecords(extent) {
		return
	}

	omittedBytes := extent.Prefix.Cut
	if len(files.segments) > 0 && len(trimmed.segments) == 0 {
		d.warnf("only the snapshot is included, because the log (%d bytes) does not continue from the end of the "+
			"snapshot at offset %d", omittedBytes, extent.End)
	} else if omittedBytes > 0 {
		d.Cut = &Cut{Reason: Unfinished, Bytes: omittedBytes, Message: "the last batch was still being written"}
	}
}
