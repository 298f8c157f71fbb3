package recovery

import (
	"errors"
	"fmt"

	"github.com/kraftctl/kraftctl/access/quorum"
	"github.com/kraftctl/kraftctl/internal/identity"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// Cluster is the running cluster as the quorum leader sees it.
type Cluster struct {
	*quorum.Status

	// State is the metadata at the end of the leader's log.
	State *image.Image
}

// ReadCluster reads the log of the quorum leader. It returns an error if that log does not
// continue the seed (the recovered metadata log), because a node that follows such a leader
// deletes the recovered records.
func (p *Plan) ReadCluster(status *quorum.Status, log *metalog.Log) (*Cluster, error) {
	if identity.Compare(identity.Cluster(status.ClusterID), identity.Of(&p.ClusterID, nil)).IsOtherCluster {
		return nil, conflictError("pass the configuration file of a node in the recovered cluster",
			"the running controllers belong to cluster %s, but the recovery plan is for cluster %s",
			status.ClusterID, p.ClusterID)
	}

	// A corrupt batch already fails the download, so the only damage is a record that cannot be decoded.
	// It must not block a recovery whose leader is running with that log.
	state, _, err := image.LoadSkippingDamage(log, image.End)
	if err != nil {
		return nil, err
	}

	// The seed consists of the source log, which ends at Loss.Kept, and appended batches.
	lastSourceBatch, sourceErr := batchAt(log, p.Loss.Kept-1)
	hasSeedBatches, seedErr := p.continuesSeed(log)
	if err := errors.Join(sourceErr, seedErr); err != nil {
		return nil, err
	}

	// A snapshot does not name the leader, so the epoch may be known only from the
	// snapshot's file name.
	epoch := max(state.Leader.Epoch, state.Provenance.Epoch)
	isPastSeed := epoch > p.Seed.Epoch && state.Provenance.Offset >= p.Seed.EndOffset
	if !isPastSeed || !hasSeedBatches {
		hasSourceLog := lastSourceBatch != nil && lastSourceBatch.LeaderEpoch == p.SourceLog().LastEpoch
		return nil, p.refuseLeader(status.LeaderID, epoch, state.Provenance.Offset, hasSourceLog)
	}
	return &Cluster{Status: status, State: state}, nil
}

// refuseLeader explains why a leader whose log ends at the given epoch and offset must not
// be followed. hasSourceLog reports whether the leader has the last batch of the log that
// the seed was built from.
func (p *Plan) refuseLeader(leader, epoch int32, offset int64, hasSourceLog bool) error {
	isOriginalQuorum := leader != p.Seed.NodeID && hasSourceLog && !p.isAbandoned(epoch)

	switch {
	case isOriginalQuorum:
		return conflictError(fmt.Sprintf("abandon this recovery and start node %d with its old metadata log; "+
			"if the recovered log is already installed, first roll it back as described in "+
			"'kraftctl help roll-back-recovery'",
			p.Seed.NodeID),
			"recovery is no longer needed: the original quorum is running again, with node %d as its leader", leader)
	case epoch > p.Seed.Epoch:
		return conflictError("continue with the plan of the other recovery, or stop all controllers and create a "+
			"new plan from their metadata logs",
			"the quorum leader (node %d) uses the metadata log of a different recovery", leader)
	default:
		return conflictError(fmt.Sprintf("stop node %d and all other controllers immediately, then run "+
			"'kraftctl recover apply' again", leader),
			"node %d was elected leader without the recovered metadata log (its log ends in epoch %d at offset %d)",
			leader, epoch, offset)
	}
}

// batchAt returns the batch that contains an offset, or nil if the log has none.
func batchAt(log *metalog.Log, offset int64) (*metalog.Batch, error) {
	for batch, err := range log.Batches(offset) {
		if err != nil {
			return nil, err
		}
		if batch.BaseOffset > offset {
			break // the log starts after offset
		}
		return &batch, nil
	}
	return nil, nil
}

// IsActiveVoter reports whether the node is a voter that follows the leader.
func (c *Cluster) IsActiveVoter(id int32) bool {
	voter := c.Voter(id)
	return voter != nil && voter.IsCaughtUp()
}

// IsFenced reports whether a broker is fenced or has never registered.
func (c *Cluster) IsFenced(id int32) bool {
	broker := c.State.Brokers[id]
	return broker == nil || broker.Fenced
}

// HasRegisteredSince reports whether a broker has registered at or after a metadata offset.
// A broker's epoch is the offset of its registration.
func (c *Cluster) HasRegisteredSince(id int32, offset int64) bool {
	broker := c.State.Brokers[id]
	return broker != nil && broker.Epoch >= offset
}

// AssignedBrokers returns the set of the brokers that have a replica.
func (c *Cluster) AssignedBrokers() map[int32]bool {
	assigned := map[int32]bool{}
	for _, partition := range c.State.Topics.All() {
		for _, id := range partition.Replicas {
			assigned[id] = true
		}
	}
	return assigned
}
