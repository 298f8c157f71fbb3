package load

import (
	"errors"
	"io/fs"

	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// stateFiles holds what a node reads from the small files next to its segments.
type stateFiles struct {
	quorum    *metalog.Quorum     // nil if quorum-state is missing or corrupt
	lastEpoch *metalog.EpochStart // nil if leader-epoch-checkpoint is missing, empty or corrupt

	// areCorrupt is true if a file exists but is not valid. A power failure can leave the files
	// empty or filled with zeros.
	areCorrupt bool
}

// readStateFiles reads quorum-state, partition.metadata and leader-epoch-checkpoint.
func readStateFiles(log *metalog.Log) stateFiles {
	var files stateFiles
	isValid := func(err error) bool {
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			files.areCorrupt = true
		}
		return err == nil
	}

	if quorum, err := log.Quorum(); isValid(err) {
		files.quorum = &quorum
	}
	if data, err := log.ReadFile("partition.metadata"); isValid(err) {
		if id, err := metalog.ParsePartitionMetadata(data); isValid(err) && id != metalog.TopicID {
			files.areCorrupt = true
		}
	}
	if data, err := log.ReadFile("leader-epoch-checkpoint"); isValid(err) {
		if epochs, err := metalog.ParseEpochs(data); isValid(err) && len(epochs) > 0 {
			files.lastEpoch = &epochs[len(epochs)-1]
		}
	}
	return files
}
