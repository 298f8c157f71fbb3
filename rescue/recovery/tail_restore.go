package recovery

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"iter"
	"slices"

	"github.com/kraftctl/kraftctl/inspect/copies"
	"github.com/kraftctl/kraftctl/kraft/config"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/rescue/reconcile"
)

// RestoreTail returns the tail that advances producer IDs and epochs in a restored backup
// of a quorum with the given voters. It returns nil if the backup has no metadata.
//
// Every voter is restored separately, and Raft assumes that two logs with the same epoch
// at the same offset are identical up to there. The tail therefore depends only on the
// backup, never on the node or the time of the restore.
func RestoreTail(backup *copies.Copy, voters []int32) (*Tail, error) {
	if !isUsableLog(backup) {
		return nil, nil
	}
	valid, err := backup.ValidLog()
	if err != nil {
		return nil, err
	}
	base, err := replay(valid)
	if err != nil {
		return nil, err
	}
	seedEpoch, err := nextSeedEpoch(backup.CurrentEpoch())
	if err != nil {
		return nil, err
	}

	voterIDs := sortedDistinct(voters)
	if len(voterIDs) == 0 {
		voterIDs = []int32{backup.NodeID}
	}

	epoch := seedEpoch + restoreEpochOffset(backup, voterIDs)
	advance := planAdvance(base.state, unchangedPartitions(base.state), backup.LastEpoch, epoch)
	if advance == (Advance{}) {
		return nil, nil // the log has only control records
	}
	return &Tail{
		Offset:  backup.End,
		Epoch:   epoch,
		Advance: advance,
		time:    max(backup.LastTime, 0),
		control: []metadata.Control{leaderChange(voterIDs[0], voterIDs)},
		base:    base,

		partitions: unchangedPartitions(base.state),
	}, nil
}

// restoreEpochOffset returns a number from 1 to epochStep/2 that is derived from the backup.
// Voters that are restored from different backups by mistake get different tails. Separate
// epochs let Raft detect that, so that one log replaces the others.
func restoreEpochOffset(backup *copies.Copy, voters []int32) int32 {
	sum := sha256.Sum256(fmt.Appendf(nil, "%d %d %d %v", backup.End, backup.LastEpoch, backup.LastTime, voters))
	return 1 + int32(binary.BigEndian.Uint32(sum[:])%(epochStep/2))
}

// unchangedPartitions yields the partitions as they are in state.
func unchangedPartitions(state *image.Image) iter.Seq[reconcile.Partition] {
	return func(yield func(reconcile.Partition) bool) {
		for topic, partition := range state.Topics.All() {
			if !yield(reconcile.Partition{Topic: topic.Name, TopicID: topic.ID, Partition: partition}) {
				return
			}
		}
	}
}

// ControllerAddresses returns the sorted HOST:PORT addresses of the controllers that are
// registered in the log before the tail. Controllers register since metadata.version 3.7 (KIP-919).
func (t *Tail) ControllerAddresses() []string {
	var addresses []string
	for _, controller := range t.base.state.Controllers {
		for _, endpoint := range controller.Endpoints {
			// A listener without a host binds every interface and has no address to connect to.
			if endpoint.Host != "" && endpoint.Port != 0 {
				addresses = append(addresses, config.HostPort{Host: endpoint.Host, Port: int(endpoint.Port)}.String())
			}
		}
	}
	slices.Sort(addresses)
	return slices.Compact(addresses)
}
