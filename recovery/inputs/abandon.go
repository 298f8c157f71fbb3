package inputs

import (
	"errors"
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/access/source"
	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/recovery"
)

// hideAbandonedRecords implements --abandon-epoch. It makes the targets show their metadata
// logs as they were before the recoveries that started in the given Raft epochs. No file is
// modified.
func hideAbandonedRecords(targets *source.Targets, epochs []int32) error {
	if len(epochs) == 0 {
		return nil
	}
	if err := recovery.CheckAbandonedEpochs(epochs); err != nil {
		return err
	}

	firstEpoch := slices.Min(epochs)
	var withoutHistory []*metalog.Log
	isAnyRewound := false
	for i := range targets.List {
		for _, log := range targets.List[i].Logs {
			err := rewindToEpoch(targets, i, log, firstEpoch)
			if _, recordsAreGone := errors.AsType[*metalog.UnknownError](err); recordsAreGone {
				withoutHistory = append(withoutHistory, log)
			} else if err != nil {
				return err
			}
		}
		isAnyRewound = isAnyRewound || targets.List[i].Earlier
	}

	// A node that has fetched the seed's snapshot has no earlier records. Its log can count as
	// empty if another node, such as the seed node, still has the records that the seed was built from.
	for _, log := range withoutHistory {
		if !isAnyRewound {
			return earlierRecordsGoneError(log)
		}
		log.Segments = nil
		log.Snapshots = nil
	}
	return nil
}

// rewindToEpoch hides the records of log from the start of epoch onward, if it has any. log
// belongs to the target with the given index.
func rewindToEpoch(targets *source.Targets, index int, log *metalog.Log, epoch int32) error {
	offset, hasEpoch, err := recovery.FindEpochStart(log, epoch)
	if err != nil || !hasEpoch {
		return err
	}
	return targets.Rewind(index, log, offset)
}

// earlierRecordsGoneError returns the error for a log that cannot be rewound far enough.
func earlierRecordsGoneError(log *metalog.Log) error {
	err := fmt.Errorf("the metadata log in %s no longer contains the records from before the abandoned recovery",
		log.LogDir().Path)
	const unknownMetadataVersion = 0
	hint := fmt.Sprintf("in that directory, run: %s; if the directory contains %[2]s.HASH-stray from the recovery, "+
		"rename that to %[2]s", copies.MoveAsideCommand("", unknownMetadataVersion), metalog.PartitionDir)
	return fault.AsUsage(err, hint)
}
