package kafka

import (
	"context"
	"errors"
	"time"

	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// These errors of [Cluster.ReadRecordsFrom] mean that the leader's newest snapshot must take the
// place of the records before it.
var (
	ErrSendsSnapshot     = errors.New("the quorum leader would send a snapshot instead of the records")
	ErrSnapshotIsSmaller = errors.New("the snapshot of the quorum leader is smaller than the records")
)

// ReadRecordsFrom passes to read the committed records that a node whose log ends at offset will fetch.
// It reads nothing if the leader's newest snapshot replaces more than maxReplaced of them. limit bounds
// the search for the leader, as in [Cluster.ProbeHistory].
func (c *Cluster) ReadRecordsFrom(
	ctx context.Context, offset, maxReplaced int64, limit time.Duration, read func(*metalog.Record),
) error {
	v := &View{leader: leader{cluster: c}, logStart: atOffset(offset)}
	if err := v.leader.discoverPromptly(ctx, limit); err != nil {
		return err
	}
	v.Name = v.leader.server

	state, err := v.leader.fetch(atOffset(offsetPastEnd), smallFetchBytes)
	if err != nil {
		return err
	}
	if offset <= state.LogStartOffset {
		return ErrSendsSnapshot
	}
	if state.HighWatermark-offset > maxReplaced {
		start, err := v.leader.fetchFromStart()
		if err != nil {
			return err
		}
		if snapshotIDOf(start).offset-offset > maxReplaced {
			return ErrSnapshotIsSmaller
		}
	}

	for piece, err := range v.Pieces(Part{Range: metalog.Whole()}) {
		if err != nil {
			return err
		}
		for r, err := range piece.Records(0) {
			// The batches are valid, so an error means a record of a newer Kafka or another distribution.
			if err == nil && r.Offset >= offset {
				read(r)
			}
		}
	}
	return nil
}
