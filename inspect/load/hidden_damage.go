// This file finds the damage of a metadata log that loading its newest snapshot and the later
// records does not reveal.

package load

import (
	"fmt"

	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// checkUnreplayedFiles compares the newest snapshot with the segments before it. hasDamage reports
// whether those segments may affect log recovery, or a node would resume before the offset that the log
// reached. Kafka checks all segments at every start (seen on 4.3.1). end is the offset of [metalog.Log.End].
func checkUnreplayedFiles(log *metalog.Log, end int64) (fault *metalog.SnapshotFault, hasDamage bool, err error) {
	fault, err = log.FindSnapshotFault(func(d *metalog.Damage) {
		// Recovery also fails on an offset that is out of range for its segment.
		hasDamage = hasDamage || d.Truncates() || d.HasWrongOffset()
	})
	wereSegmentsSkipped := fault.Is(metalog.OtherHistory)
	return fault, hasDamage || wereSegmentsSkipped || log.Reach().Offset > end, err
}

// describeEarlierRecords returns [Prediction.EarlierRecords] for a log without records.
// An empty segment does not count, because a node that stops before the first election leaves one.
func describeEarlierRecords(log *metalog.Log, files stateFiles) string {
	if epoch := files.lastEpoch; epoch != nil {
		return fmt.Sprintf("leader-epoch-checkpoint shows that the metadata log had records of epoch %d", epoch.Epoch)
	}
	return log.Reach().Evidence
}
