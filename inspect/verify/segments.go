// This file checks that the segments of a log form a contiguous range of offsets.

package verify

import (
	"fmt"
	"strings"

	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// votersRecord is the name of the control record that sets the voters of a dynamic quorum.
const votersRecord = "KRAFT_VOTERS"

// checkSegment verifies a segment and its indexes, and that its offsets and epochs continue
// those of the previous segment. It advances v.endOffset to the end of the segment.
func (v *verifier) checkSegment(name metalog.Name) {
	stem := strings.TrimSuffix(name.Base, ".log")
	indexes := v.openIndexes(stem+".index", stem+".timeindex")
	segment := v.openAndCheck(name, indexes)
	if segment == nil {
		return // a running node has deleted the segment
	}
	v.addFile(segment)

	summary := segment.Summary
	if summary == nil {
		// The end of an unreadable segment is unknown, so the next segment cannot be
		// checked for a gap.
		v.endOffset = unknown
		v.addIndexesWithoutSegment(indexes)
		return
	}

	isFirst := name == v.log.Segments[0]
	if isFirst {
		v.startOffset = name.Offset
	}
	v.checkBaseOffset(segment, name.Offset, isFirst)
	if !v.isTopicLog {
		v.addEpochs(segment, isFirst)
	}
	if summary.Types[votersRecord] > 0 {
		v.hasVotersRecord = true
	}

	hasRecords := summary.NextOffset >= 0
	if hasRecords {
		v.endOffset = summary.NextOffset
	} else if v.endOffset == unknown {
		v.endOffset = name.Offset
	}

	isLast := name == v.log.Segments[len(v.log.Segments)-1]
	if isLast && segment.Verdict != Damaged && !v.wasStoppedCleanly() {
		size := summary.Size
		if summary.Tail != nil {
			size = summary.Tail.Position
		}
		indexes.dropEntriesAhead(size, max(summary.NextOffset, name.Offset))
	}
	v.addIndexes(indexes, summary.Size, summary.NextOffset)
}

// checkBaseOffset checks that a segment starts where the previous segment ends. The
// records before the first segment must be in a snapshot.
func (v *verifier) checkBaseOffset(segment *File, base int64, isFirst bool) {
	previousLast := v.endOffset - 1
	missingStart := v.log.MissingStart()
	switch {
	case base < v.endOffset:
		p := segment.addProblemAt(metalog.Overlap, base, previousLast,
			"the previous segment ends at offset %d, but this segment starts at offset %d", previousLast, base)
		p.Position = 0
	case v.isTopicLog:
		// The offsets of a topic may have gaps.
	case isFirst && missingStart != nil:
		p := segment.addProblemAt(MissingStart, 0, base-1, "%v", missingStart.Err)
		p.Lost = fmt.Sprintf("the metadata before offset %d", base)
	case v.endOffset != unknown && base > v.endOffset:
		lost := fmt.Sprintf("offsets %d to %d", v.endOffset, base-1)
		p := segment.addProblemAt(metalog.Gap, v.endOffset, base-1,
			"the previous segment ends at offset %d, so %s are missing", previousLast, lost)
		p.Position = 0
		p.Lost = lost
	}
}
