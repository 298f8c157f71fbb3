package backup

// This file finds the valid part of a metadata log, and decides whether a backup of that
// part is acceptable.

import (
	"fmt"
	"io"
	"path"
	"slices"
	"time"

	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/inspect/verify"
	"github.com/kraftctl/kraftctl/internal/inputfs"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/source/archive"
)

// trimmedLog is the part of a metadata log from which a node could start.
type trimmedLog struct {
	extent    *copies.Copy  // the offsets, epochs and byte ranges of the valid part
	snapshots archive.Files // the valid snapshots, from oldest to newest
	segments  archive.Files // the valid byte ranges of the segments
	cut       *Cut          // the omitted end of the log, or nil
}

// trimToValidLog shortens the segments to the part from which a node could start. It fails
// if the log is corrupt, unless opts.UntilDamage is set and a valid part exists. An
// incomplete last batch does not count as corruption.
func trimToValidLog(node *nodeReader, snapshots, segments archive.Files, opts Options) (*trimmedLog, error) {
	log, err := openAsLog(node, snapshots, segments)
	if err != nil {
		return nil, err
	}
	extents, err := copies.Read([]*metalog.Log{log})
	if err != nil {
		return nil, err
	}
	extent := extents[0]

	damage := findDamage(log, extent)
	if err := checkUsable(node, extent, damage, opts); err != nil {
		return nil, err
	}

	trimmed := &trimmedLog{extent: extent, snapshots: snapshots}
	if !hasValidRecords(extent) {
		return trimmed, nil
	}

	trimmed.segments = trimSegments(segments, extent)
	omittedBytes := extent.Prefix.Cut
	omitsAllSegments := len(segments) > 0 && len(trimmed.segments) == 0
	if omitsAllSegments {
		node.warnf("only the snapshot is included, because the log (%d bytes) does not continue from the end of the "+
			"snapshot at offset %d", omittedBytes, extent.End)
	} else if omittedBytes > 0 {
		trimmed.cut = newCut(omittedBytes, damage)
	}
	return trimmed, nil
}

// hasValidRecords reports whether extent has records from which a node could start.
// extent.Prefix may be used only if it does.
func hasValidRecords(extent *copies.Copy) bool {
	return extent.Prefix != nil
}

// newCut describes the omitted end of a log. If damage is nil, the omitted bytes are an
// incomplete last batch.
func newCut(omittedBytes int64, damage *metalog.Damage) *Cut {
	if damage != nil {
		return &Cut{Reason: Damaged, Bytes: omittedBytes, Message: describeDamage(damage)}
	}
	return &Cut{Reason: Unfinished, Bytes: omittedBytes, Message: "the last batch was still being written"}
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
func findDamage(log *metalog.Log, extent *copies.Copy) *metalog.Damage {
	if extent.Damage != nil {
		return extent.Damage
	}

	var validEnd int64
	if hasValidRecords(extent) {
		validEnd = extent.End
	}
	return findLeadingGap(log, validEnd)
}

// checkUsable returns an error if opts does not allow a backup of extent, the valid part
// of a log. damage is the result of findDamage.
func checkUsable(node *nodeReader, extent *copies.Copy, damage *metalog.Damage, opts Options) error {
	if damage != nil {
		if !hasValidRecords(extent) {
			return corruptLogError(damage, noOffset)
		}
		if !opts.UntilDamage {
			return corruptLogError(damage, extent.End)
		}
		return nil
	}

	// If the last batch is incomplete, the node was still writing to this segment, so no
	// later segment can be missing.
	if hasValidRecords(extent) && extent.Prefix.Truncated {
		return nil
	}
	return checkMissingSegments(node, extent.End, opts)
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

// checkMissingSegments rejects a log that ends at endOffset only because its newest
// segments were deleted. The remaining files are valid, so their backup would otherwise be
// mistaken for a current one. With opts.UntilDamage, a log that has records is accepted
// with a warning.
func checkMissingSegments(node *nodeReader, endOffset int64, opts Options) error {
	missing := verify.FindMissingSegments(node.log, endOffset)
	switch {
	case missing == nil:
		return nil
	case endOffset == 0:
		return corruptLogError(missing, noOffset)
	case !opts.UntilDamage:
		return corruptLogError(missing, endOffset)
	}

	node.warnf("the backup ends at offset %d because the log is corrupt; %s", endOffset-1, describeDamage(missing))
	return nil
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

// replay returns the cluster metadata at the end of the log.
func (l *trimmedLog) replay() (*image.Image, error) {
	// A log without valid records passes checkUsable only if it has no damage, as on a node
	// that was only formatted. Such a log is replayed as it is.
	log := l.extent.Log
	if hasValidRecords(l.extent) {
		valid, err := l.extent.ValidLog()
		if err != nil {
			return nil, err
		}
		log = valid
	}

	var firstDamage *metalog.Damage
	state, err := image.Load(log, image.End, func(damage *metalog.Damage) {
		if firstDamage == nil {
			firstDamage = damage
		}
	})

	// Damage takes precedence over err, because it determines whether Take retries.
	switch {
	case firstDamage == nil:
		return state, err
	case firstDamage.Kind == metalog.Undecodable:
		// The batch is intact but contains a malformed record.
		return nil, corruptLogError(firstDamage, noOffset)
	default:
		// These batches were valid when the log was trimmed, so the node has changed them.
		return nil, changedError(describeDamage(firstDamage))
	}
}
