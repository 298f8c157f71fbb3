package metalog

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/kraft/metadata"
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
	entries, err := parseCheckpoint(data, "EPOCH OFFSET")
	if err != nil {
		return nil, err
	}

	var epochs []EpochStart
	for _, entry := range entries {
		epochs = append(epochs, EpochStart{Epoch: entry.number, Offset: entry.offset})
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
	entries, err := parseCheckpoint(data, "TOPIC PARTITION OFFSET")
	if err != nil {
		return nil, err
	}

	offsets := make(map[string]int64, len(entries))
	for _, entry := range entries {
		offsets[metadata.PartitionName(entry.topic, entry.number)] = entry.offset
	}
	return offsets, nil
}

// checkpointEntry is an entry of a checkpoint file, in the form "[TOPIC] NUMBER OFFSET".
type checkpointEntry struct {
	topic  string // empty in leader-epoch-checkpoint
	number int32  // leader epoch or partition number
	offset int64
}

// parseCheckpoint returns the entries of a checkpoint file. The layout lists the names of an
// entry's fields, separated by spaces, such as "EPOCH OFFSET".
func parseCheckpoint(data []byte, layout string) ([]checkpointEntry, error) {
	if len(data) == 0 {
		return nil, nil
	}

	content := strings.ReplaceAll(string(data), "\r\n", "\n")
	lines := strings.Split(strings.TrimSuffix(content, "\n"), "\n")
	if version := lines[0]; version != "0" {
		return nil, fmt.Errorf("line 1: unsupported version %.40q (expected 0)", version)
	}

	const headerLines = 2 // version and entry count
	if len(lines) < headerLines {
		return nil, nil // Kafka 4.3.1 accepts a file that ends after the version.
	}
	count, err := strconv.Atoi(lines[1])
	if err != nil || count < 0 {
		return nil, fmt.Errorf("line 2: invalid entry count %.40q", lines[1])
	}

	// Kafka parses all entries before it compares their number with the count.
	entries := make([]checkpointEntry, len(lines)-headerLines)
	for i, line := range lines[headerLines:] {
		entries[i], err = parseCheckpointEntry(line, headerLines+i+1, layout)
		if err != nil {
			return nil, err
		}
	}
	if len(entries) != count {
		return nil, fmt.Errorf("line 2: the entry count is %d, but the file contains %d", count, len(entries))
	}
	return entries, nil
}

// parseCheckpointEntry parses a line that must have as many fields as layout.
func parseCheckpointEntry(line string, lineNumber int, layout string) (checkpointEntry, error) {
	fields := strings.Fields(line)
	if len(fields) != strings.Count(layout, " ")+1 {
		return checkpointEntry{}, fmt.Errorf("line %d: invalid entry %.40q (expected %s)", lineNumber, line, layout)
	}

	var topic string
	if hasTopic := len(fields) > 2; hasTopic {
		topic = fields[0]
		fields = fields[1:]
	}

	number, numberErr := strconv.ParseInt(fields[0], 10, 32)
	offset, offsetErr := strconv.ParseInt(fields[1], 10, 64)
	if numberErr != nil || offsetErr != nil {
		return checkpointEntry{}, fmt.Errorf("line %d: %w in entry %.40q (expected %s)",
			lineNumber, ErrCheckpointNumber, line, layout)
	}
	return checkpointEntry{topic: topic, number: int32(number), offset: offset}, nil
}

// EndOfCommonEpochs returns the offset up to which a replica that ends at end has the same records as a
// leader, by the rule with which a follower truncates its log (KIP-279). epochs and leaderEpochs are their
// leader epoch checkpoints. If they share no epoch, isExact is false, and the logs may differ earlier.
func EndOfCommonEpochs(
	epochs []EpochStart, end OffsetAndEpoch, leaderEpochs []EpochStart, leaderEnd int64,
) (offset int64, isExact bool) {
	for _, start := range slices.Backward(epochs) {
		isSameEpoch := func(other EpochStart) bool { return other.Epoch == start.Epoch }
		if start.Epoch <= end.Epoch && slices.ContainsFunc(leaderEpochs, isSameEpoch) {
			ownEnd := endOfEpoch(start.Epoch, epochs, end.Offset)
			return min(ownEnd, endOfEpoch(start.Epoch, leaderEpochs, leaderEnd)), true
		}
	}
	return endOfEpoch(end.Epoch, leaderEpochs, leaderEnd), false
}

// endOfEpoch returns the offset at which the first later epoch in epochs starts, or else logEnd.
func endOfEpoch(epoch int32, epochs []EpochStart, logEnd int64) int64 {
	for _, start := range epochs {
		if start.Epoch > epoch {
			return min(start.Offset, logEnd)
		}
	}
	return logEnd
}
