package collect

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
)

// Checkpoint holds the offsets that a broker last recorded for a partition. Kafka syncs
// the checkpoint files but not the logs, so after a power failure HighWatermark can be
// beyond the end of the log. RecoveryPoint cannot.
type Checkpoint struct {
	// RecoveryPoint is the offset up to which the log has been flushed to disk.
	RecoveryPoint int64 `json:"recoveryPoint,omitempty"`
	// HighWatermark is the offset up to which the records were committed.
	HighWatermark int64 `json:"highWatermark,omitempty"`
}

const (
	recoveryPointFile = "recovery-point-offset-checkpoint"
	highWatermarkFile = "replication-offset-checkpoint"
	logStartFile      = "log-start-offset-checkpoint"
	cleanerFile       = "cleaner-offset-checkpoint"
)

// The number of fields in each line of a checkpoint file.
const (
	offsetCheckpointFields = 3 // TOPIC PARTITION OFFSET
	epochCheckpointFields  = 2 // EPOCH OFFSET
)

// readCheckpoints reads the checkpoint files at the top of the log directory.
func (r *contentsReader) readCheckpoints() error {
	offsets := map[string]map[string]int64{}
	for _, name := range []string{recoveryPointFile, highWatermarkFile, logStartFile, cleanerFile} {
		data, _, err := r.readOptionalFile(name)
		if err != nil {
			return err
		}
		offsets[name], err = parseCheckpoint(data, offsetCheckpointFields)
		if err != nil {
			r.addBadFile(name, "", CorruptCheckpoint, err)
		}
	}

	checkpoints := map[string]Checkpoint{}
	for partition, offset := range offsets[recoveryPointFile] {
		checkpoints[partition] = Checkpoint{RecoveryPoint: offset}
	}
	for partition, offset := range offsets[highWatermarkFile] {
		checkpoint := checkpoints[partition]
		checkpoint.HighWatermark = offset
		checkpoints[partition] = checkpoint
	}
	r.contents.Checkpoints = checkpoints
	return nil
}

// errNotANumber is the one fault in a checkpoint file that Kafka does not handle.
var errNotANumber = errors.New("expected a number")

// parseCheckpoint returns the offsets in a checkpoint file. The key of each offset is the
// fields that precede it, joined by hyphens.
//
// The first line of the file is the version, 0, and the second is the number of entries.
// An empty file has no entries
// (org.apache.kafka.server.common.CheckpointFile.CheckpointReadBuffer).
func parseCheckpoint(data []byte, fieldsPerLine int) (map[string]int64, error) {
	offsets := map[string]int64{}
	if len(data) == 0 {
		return offsets, nil
	}

	content := strings.ReplaceAll(string(data), "\r\n", "\n")
	lines := strings.Split(strings.TrimSuffix(content, "\n"), "\n")
	if lines[0] != "0" {
		return nil, fmt.Errorf("invalid checkpoint version %.40q on the first line: expected 0", lines[0])
	}
	if len(lines) == 1 {
		return offsets, nil
	}

	entries := lines[2:]
	for _, line := range entries {
		fields := strings.Fields(line)
		if len(fields) != fieldsPerLine {
			return nil, fmt.Errorf("malformed checkpoint line %.40q", line)
		}
		last := fieldsPerLine - 1
		_, keyErr := strconv.ParseInt(fields[last-1], 10, 64)
		offset, offsetErr := strconv.ParseInt(fields[last], 10, 64)
		if keyErr != nil || offsetErr != nil {
			return nil, fmt.Errorf("malformed checkpoint line %.40q: %w", line, errNotANumber)
		}
		offsets[strings.Join(fields[:last], "-")] = offset
	}

	if declared, err := strconv.Atoi(lines[1]); err != nil || declared != len(entries) {
		return nil, fmt.Errorf("the checkpoint declares an entry count of %.40q but contains %d", lines[1], len(entries))
	}
	return offsets, nil
}
