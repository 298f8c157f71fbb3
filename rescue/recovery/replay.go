package recovery

import (
	"errors"
	"slices"

	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/rescue/reconcile"
)

// replayed is the state at the end of a log: what a node that starts from the seed loads.
type replayed struct {
	state *image.Image
	open  int64 // the offset at which a transaction begins that does not end, -1 for none
	// left are the brokers that were the last to leave the in-sync replicas of a partition because they were being stopped.
	left        map[reconcile.PartitionID]int32
	stopping    []int32 // the brokers that are being stopped
	undecodable int     // counts records that cannot be read, although the batch checks out
}

// replay applies the records of a log: those of its newest snapshot, and what follows.
func replay(log *metalog.Log) (*replayed, error) {
	out := &replayed{open: -1, left: map[reconcile.PartitionID]int32{}}
	b := image.NewBuilder(image.Options{})
	for s, err := range log.Replay(metalog.Span{From: metalog.End, To: metalog.End, AsKafka: true, LeaveEncoded: b.Repeated}) {
		if err != nil {
			d, ok := errors.AsType[*metalog.Damage](err)
			if !ok {
				return nil, err
			}
			if d.Kind == metalog.Undecodable {
				out.undecodable++
			}
			continue
		}
		if change, ok := s.Record.Record.(*metadata.PartitionChangeRecord); ok && change.Isr != nil && len(out.stopping) > 0 {
			out.watchShutdown(b.Image(), change)
		}
		b.Step(s)
		switch s.Record.Record.(type) {
		case *metadata.RegisterBrokerRecord, *metadata.UnregisterBrokerRecord, *metadata.BrokerRegistrationChangeRecord:
			out.stopping = out.stopping[:0]
			for id, broker := range b.Image().Brokers {
				if broker.InControlledShutdown {
					out.stopping = append(out.stopping, id)
				}
			}
		}
	}
	if at, ok := b.InTransaction(); ok {
		out.open = at
	}
	b.Finish()
	out.state = b.Image()
	return out, nil
}

// watchShutdown notes who leaves the in-sync replicas of a partition while it is being stopped.
func (out *replayed) watchShutdown(state *image.Image, change *metadata.PartitionChangeRecord) {
	topic := state.Topics.ByID(change.TopicId)
	if topic == nil {
		return
	}
	part, _ := topic.Partition(change.PartitionId)
	for _, id := range part.ISR {
		if slices.Contains(out.stopping, id) && !slices.Contains(change.Isr, id) {
			out.left[reconcile.PartitionID{Topic: change.TopicId, Number: change.PartitionId}] = id
		}
	}
}
