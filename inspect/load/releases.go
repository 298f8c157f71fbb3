// This file records which snapshots each Kafka release loads. The facts were observed on 3.3.2,
// 3.4.1, 3.5.2, 3.6.2, 3.7.2, 3.8.1, 3.9.2, 4.0.2, 4.1.2, 4.2.1, 4.3.1 and 4.4.0.

package load

import (
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// Each of these variables is the range of releases that has a behavior.
var (
	// ReplaysFromZero releases ignore snapshots if the log begins at offset 0.
	ReplaysFromZero = release.Until(release.V3_5)

	// skipsBootstrapSnapshot releases load only the voters from the bootstrap snapshot.
	skipsBootstrapSnapshot = release.Since(release.V4_3)
)

// IsBootstrapSnapshot reports whether the snapshot called name is the bootstrap snapshot.
func IsBootstrapSnapshot(name metalog.Name) bool { return name.Offset == 0 && name.Epoch == 0 }

// visibleLog returns a copy of log without the snapshots that rel skips.
func visibleLog(log *metalog.Log, rel release.Release) *metalog.Log {
	visible := *log
	switch {
	case ReplaysFromZero.Contains(rel) && startsAtOffsetZero(log):
		visible.Snapshots = nil
	case skipsBootstrapSnapshot.Contains(rel):
		visible.Snapshots = sliceutil.Reject(visible.Snapshots, IsBootstrapSnapshot)
	}
	return &visible
}

// startsAtOffsetZero reports whether the first offset of log is 0. A log without segments
// starts where its newest snapshot ends.
func startsAtOffsetZero(log *metalog.Log) bool {
	if len(log.Segments) > 0 {
		return log.Segments[0].Offset == 0
	}
	newest, hasSnapshot := log.SnapshotBefore(metalog.End)
	return hasSnapshot && newest.Offset == 0
}

// hasRegularSnapshot reports whether log has a snapshot other than the bootstrap snapshot.
func hasRegularSnapshot(log *metalog.Log) bool {
	newest, hasSnapshot := log.SnapshotBefore(metalog.End)
	return hasSnapshot && !IsBootstrapSnapshot(newest)
}
