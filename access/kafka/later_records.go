package kafka

import (
	"context"
	"errors"
	"time"

	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// ErrSendsSnapshot means that the leader no longer has the records for [Cluster.ReadRecordsFrom], so the node
// will load the leader's newest snapshot instead.
var ErrSendsSnapshot = errors.New("the quorum leader would send a snapshot instead of the records")

// ReadRecordsFrom passes to read the committed records that a node whose log ends at offset will fetch.
// limit bounds the search for the leader, as in [Cluster.ProbeHistory].
func (c *Cluster) ReadRecordsFrom(
	ctx context.Context, offset int64, limit time.Duration, read func(*metalog.Record),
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
