package restore

import (
	"io"
	"path"

	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/stage"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/quorum"
	"github.com/kraftctl/kraftctl/rescue/backup"
	"github.com/kraftctl/kraftctl/rescue/recovery"
	"github.com/kraftctl/kraftctl/source/archive"
)

const epochCheckpointName = metalog.PartitionDir + "/leader-epoch-checkpoint"

// continuation holds the records that a restore appends to the log of the backup. They
// start a new Raft epoch and advance producer IDs, leader epochs and partition epochs, so
// that the cluster does not reuse the values that it assigned after the backup was taken.
// The zero value appends nothing.
type continuation struct {
	epoch   int32            // the new Raft epoch
	advance recovery.Advance // how far the records advance producer IDs and epochs
	// files are the new segment and a leader-epoch-checkpoint that includes its epoch.
	files []stage.File
	// controllers are the HOST:PORT addresses of the controllers in the backup.
	controllers []string
}

// planContinuation returns the continuation of the log in the archive, or the zero value
// if the log has no metadata or nothing to advance. archiveName is used in error messages.
func planContinuation(a *archive.Archive, details *backup.Details, archiveName string) (continuation, error) {
	log, err := metalog.OpenLog(a.FS, metalog.PartitionDir, path.Join(archiveName, metalog.PartitionDir))
	if err != nil {
		return continuation{}, err
	}
	logCopies, err := copies.Read([]*metalog.Log{log})
	if err != nil {
		return continuation{}, err
	}
	backupLog := logCopies[0]

	voterIDs := sliceutil.Map(details.Voters, func(voter backup.Voter) int32 { return voter.ID })
	tail, err := recovery.RestoreTail(backupLog, voterIDs)
	if err != nil {
		return continuation{}, err
	}
	if tail == nil {
		return continuation{}, nil // nothing to advance
	}

	segment, err := stageSegment(tail)
	if err != nil {
		return continuation{}, err
	}

	epochs := backupLog.EpochStarts()
	epochs = append(epochs, metalog.EpochStart{Epoch: tail.Epoch, Offset: tail.Offset})
	checkpoint := stage.Bytes(epochCheckpointName, stage.Shared, metalog.MarshalEpochs(epochs))
	return continuation{
		epoch:       tail.Epoch,
		advance:     tail.Advance,
		files:       []stage.File{checkpoint, segment},
		controllers: tail.ControllerAddresses(),
	}, nil
}

// stageSegment returns the log segment that contains the records of tail.
func stageSegment(tail *recovery.Tail) (stage.File, error) {
	open := func() (io.ReadCloser, error) { return tail.Open(), nil }

	// The segment is generated on demand, so it is read once here for its size and checksum.
	size, checksum, err := stage.Copy(io.Discard, open)
	if err != nil {
		return stage.File{}, err
	}
	return stage.File{
		Path:   path.Join(metalog.PartitionDir, metalog.SegmentName(tail.Offset)),
		Size:   size,
		SHA256: checksum,
		Mode:   stage.Shared,
		Open:   open,
	}, nil
}

// advancesCounters reports whether the restored log advances producer IDs and epochs.
func (p *Plan) advancesCounters() bool {
	return p.Advance != recovery.Advance{}
}

// StartsNewEpoch reports whether the restored log ends in a new Raft epoch. Only such a log
// can replace the log of the original quorum.
func (p *Plan) StartsNewEpoch() bool { return p.continuation.epoch != 0 }

// ControllerAddresses returns the HOST:PORT addresses at which the original quorum may still
// be running. It is empty if the restored log cannot replace that quorum's log, or if the
// backup has no controller addresses, as is the case before metadata.version 3.7.
func (p *Plan) ControllerAddresses() []string { return p.continuation.controllers }

// CheckRunningQuorum returns a conflict if the restored voter would replace the log of a
// running quorum. The restored log ends in a higher Raft epoch than the original one, so it
// would win the next election, and the other voters would truncate their newer records.
func (p *Plan) CheckRunningQuorum(running *quorum.Status) error {
	// A quorum that does not report its cluster ID is assumed to be the original one.
	if running.ClusterID != "" && running.ClusterID != p.ClusterID {
		return nil
	}

	// The restored log cannot win against a quorum that has reached its epoch, such as
	// one whose voters were already restored from the same backup.
	if running.LeaderEpoch >= p.continuation.epoch {
		return nil
	}

	return fault.New(fault.Conflict,
		"to replace one controller, format it with 'kraftctl format' and let it replicate the log from the leader; "+
			"to roll the whole cluster back to the backup, stop every controller first",
		"the quorum is still running (leader: controller %d at %s), and a restored voter would erase the quorum's "+
			"newer metadata",
		running.LeaderID, running.Answered)
}
