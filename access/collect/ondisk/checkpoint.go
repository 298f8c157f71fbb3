package ondisk

import (
	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// The checkpoint files of a log directory. Each maps partitions to offsets.
const (
	recoveryPointFile = "recovery-point-offset-checkpoint"
	highWatermarkFile = "replication-offset-checkpoint"
	logStartFile      = "log-start-offset-checkpoint"
	cleanerFile       = "cleaner-offset-checkpoint"
)

// readCheckpoints reads the checkpoint files at the top of the log directory, and sets
// r.checkpoints. Only two of the files provide offsets for a [facts.Checkpoint].
// The log start offsets identify tiered partitions, and the cleaner's file is parsed only to
// detect corruption.
func (r *contentsReader) readCheckpoints() error {
	offsetsByFile := map[string]map[string]int64{}
	for _, name := range []string{recoveryPointFile, highWatermarkFile, logStartFile, cleanerFile} {
		data, _, err := r.readOptionalFile(name)
		if err != nil {
			return err
		}
		offsetsByFile[name], err = metalog.ParsePartitionOffsets(data)
		if err != nil {
			r.addBadFile(name, "", facts.CorruptCheckpoint, err)
		}
		if name == logStartFile && len(data) > 0 {
			r.logStartOffsets = offsetsByFile[name]
		}
	}

	checkpoints := make(map[string]facts.Checkpoint, len(offsetsByFile[recoveryPointFile]))
	for partition, offset := range offsetsByFile[recoveryPointFile] {
		checkpoints[partition] = facts.Checkpoint{RecoveryPoint: offset}
	}
	for partition, offset := range offsetsByFile[highWatermarkFile] {
		checkpoint := checkpoints[partition]
		checkpoint.HighWatermark = offset
		checkpoints[partition] = checkpoint
	}
	r.checkpoints = checkpoints
	return nil
}
