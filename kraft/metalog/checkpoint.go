package metalog

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
)

// This file parses Kafka's text checkpoint files. The first line of such a file is the version,
// which is 0, and the second is the number of entries. Each following line is one entry
// (org.apache.kafka.server.common.CheckpointFile).

// ErrCheckpointNumber reports that an entry of a checkpoint file has an invalid number. Kafka
// handles other faults in leader-epoch-checkpoint as storage errors, but not this one.
var ErrCheckpointNumber = errors.New("invalid number")

// EpochStart is the offset at which a leader epoch begins in a log.
type EpochStart struct {
	Epoch  int32 `json:"epoch"`
	Offset int64 `json:"firstOffset"`
}

// ParseEpochs parses a leader-epoch-checkpoint file, whose entries have the form "EPOCH OFFSET".
// An empty file has no entries. An error names the invalid line and may wrap [ErrCheckpointNumber].
func ParseEpochs(data []byte) ([]EpochStart, error) {
	var epochs []EpochStart
	err := parseCheckpoint(data, "EPOCH OFFSET", func(_ []string, epoch int32, offset int64) {
		epochs = append(epochs, EpochStart{Epoch: epoch, Offset: offset})
	})
	if err != nil {
		return nil, err
	}
	return epochs, nil
}

// MarshalEpochs returns the content of a leader-epoch-checkpoint file.
func MarshalEpochs(epochs []EpochStart) []byte {
	out := fmt.Appendf(nil, "0\n%d\n", len(epochs))
	for _, start := range epochs {
		out = fmt.Appendf(out, "%d %d\n", start.Epoch, start.Offset)
	}
	return out
}

// ParsePartitionOffsets parses a file such as recovery-point-offset-checkpoint, whose entries
// have the form "TOPIC PARTITION OFFSET". The keys of the result are partition names such as
// "orders-0". It returns the same errors as [ParseEpochs].
func ParsePartitionOffsets(data []byte) (map[string]int64, error) {
	offsets := map[string]int64{}
	err := parseCheckpoint(data, "TOPIC PARTITION OFFSET", func(fields []string, partition int32, offset int64) {
		offsets[fields[0]+"-"+strconv.Itoa(int(partition))] = offset
	})
	if err != nil {
		return nil, err
	}
	return offsets, nil
}

// parseCheckpoint calls add for each entry. The layout names the fields of an entry, of which
// the last two are a 32-bit number and an offset.
func parseCheckpoint(data []byte, layout string, add func(fields []string, number int32, offset int64)) error {
	if len(data) == 0 {
		return nil
	}

	content := strings.ReplaceAll(string(data), "\r\n", "\n")
	lines := strings.Split(strings.TrimSuffix(content, "\n"), "\n")
	if lines[0] != "0" {
		return fmt.Errorf("line 1: unsupported version %.40q (expected 0)", lines[0])
	}
	if len(lines) == 1 {
		return nil // Kafka 4.3.1 accepts a file that ends after the version
	}

	const headerLines = 2
	count, err := strconv.Atoi(lines[1])
	if err != nil || count < 0 {
		return fmt.Errorf("line 2: invalid entry count %.40q", lines[1])
	}
	entries := lines[headerLines:]

	// Kafka parses all entries before it compares their number with the count.
	fieldCount := strings.Count(layout, " ") + 1
	for i, entry := range entries {
		lineNumber := headerLines + i + 1
		fields := strings.Fields(entry)
		if len(fields) != fieldCount {
			return fmt.Errorf("line %d: invalid entry %.40q (expected %s)", lineNumber, entry, layout)
		}

		number, numberErr := strconv.ParseInt(fields[fieldCount-2], 10, 32)
		offset, offsetErr := strconv.ParseInt(fields[fieldCount-1], 10, 64)
		if numberErr != nil || offsetErr != nil {
			return fmt.Errorf("line %d: %w in entry %.40q (expected %s)",
				lineNumber, ErrCheckpointNumber, entry, layout)
		}
		add(fields, int32(number), offset)
	}

	if len(entries) != count {
		return fmt.Errorf("line 2: the entry count is %d, but the file contains %d", count, len(entries))
	}
	return nil
}
