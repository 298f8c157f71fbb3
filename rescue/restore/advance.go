package restore

import (
	"io"
	"path"

	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/internal/stage"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/rescue/recovery"
)

const epochCheckpointName = metalog.PartitionDir + "/leader-epoch-checkpoint"

// continuation is what a restore adds to the log of the backup.
type continuation struct {
	epoch int32 // the new Raft epoch
	// files are the new segment and the leader-epoch-checkpoint that includes its epoch.
	files []stage.File
	// controllers are the HOST:PORT addresses of the controllers in the backup.
	controllers []string
}

func (p *Plan) openLog() (*metalog.Log, error) {
	return metalog.OpenLog(p.archive.FS, metalog.PartitionDir, path.Join(p.opts.File, metalog.PartitionDir))
}

// planAdvance adds the records that advance producer IDs and epochs to the log of a node
// that may be elected leader. Other nodes replicate these records from the leader. They
// must not start in the new epoch, or they could not follow a quorum that was never lost.
func (p *Plan) planAdvance() error {
	if !p.votes() && p.Role != Unknown {
		return nil
	}

	log, err := p.openLog()
	if err != nil {
		return err
	}
	all, err := copies.Read([]*metalog.Log{log})
	if err != nil {
		return err
	}
	var voters []int32
	for _, v := range p.details.Voters {
		voters = append(voters, v.ID)
	}
	tail, err := recovery.RestoreTail(all[0], voters)
	if err != nil || tail == nil {
		return err
	}

	segment := stage.File{
		Path: path.Join(metalog.PartitionDir, metalog.SegmentName(tail.Offset)),
		Mode: stage.Shared,
		Open: func() (io.ReadCloser, error) { return tail.Open(), nil },
	}
	if segment.Size, segment.SHA256, err = stage.Copy(io.Discard, segment.Open); err != nil {
		return err
	}
	epochs := append(all[0].EpochStarts(), metalog.EpochStart{Epoch: tail.Epoch, Offset: tail.Offset})
	checkpoint := stage.Bytes(epochCheckpointName, stage.Shared, metalog.MarshalEpochs(epochs))

	p.Advance = tail.Advance
	p.continuation = continuation{
		epoch:       tail.Epoch,
		files:       []stage.File{checkpoint, segment},
		controllers: tail.ControllerAddresses(),
	}
	return nil
}

// advances reports whether the restored log advances producer IDs and epochs.
func (p *Plan) advances() bool { return p.Advance != recovery.Advance{} }
