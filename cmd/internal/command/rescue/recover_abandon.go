package rescue

import (
	"errors"
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/cmd/internal/command/cli"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/rescue/recovery"
)

// hideAbandonedRecords makes the targets show their metadata logs as they were before the
// recoveries that started in the given Raft epochs. No file is modified.
func hideAbandonedRecords(targets *cli.Targets, epochs []int32) error {
	if len(epochs) == 0 {
		return nil
	}
	if err := recovery.CheckAbandonedEpochs(epochs); err != nil {
		return err
	}

	for i := range targets.List {
		for _, log := range targets.List[i].Logs {
			offset, isAffected, err := recovery.FindEpochStart(log, slices.Min(epochs))
			if err == nil && isAffected {
				err = targets.Rewind(i, log, offset)
			}

			if _, isGone := errors.AsType[*metalog.UnknownError](err); isGone {
				return cli.UsageError(
					fmt.Errorf(
						"the metadata log in %s no longer contains the records from before the abandoned recovery",
						log.LogDir().Path),
					fmt.Sprintf("move %[1]s out of that directory; if the directory contains %[1]s.HASH-stray, "+
						"rename that to %[1]s", metalog.PartitionDir))
			}
			if err != nil {
				return err
			}
		}
	}
	return nil
}
