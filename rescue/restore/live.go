package restore

import (
	"github.com/kraftctl/kraftctl/internal/fault"
	"github.com/kraftctl/kraftctl/kraft/quorum"
)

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
	isOtherCluster := running.ClusterID != "" && running.ClusterID != p.ClusterID
	isAlreadyRestored := running.LeaderEpoch >= p.continuation.epoch
	if isOtherCluster || isAlreadyRestored {
		return nil
	}
	return fault.New(fault.Conflict,
		"to replace one controller, format it with 'kraftctl format' and let it replicate the log from the leader; "+
			"to roll the whole cluster back to the backup, stop every controller first",
		"the quorum is still running (leader: controller %d at %s), and a restored voter would erase the quorum's "+
			"newer metadata",
		running.LeaderID, running.Answered)
}
