package recovery

import (
	"errors"
	"slices"

	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/rescue/reconcile"
)

// replayed is the state at the end of a metadata log, as a node that starts from the log
// would load it.
type replayed struct {
	state *image.Image
	// open is the offset at which an unfinished transaction begins, or -1 if there is none.
	open int64
	// left maps a partition to the last broker that left its ISR during a controlled shutdown.
	left map[reconcile.PartitionID]int32
	// stopping lists the brokers that are in controlled shutdown.
	stopping []int32
	// undecodable counts the records that cannot be decoded although their batch is valid.
	undecodable int
}

// replay applies the newest snapshot of log and the records that follow it. It skips
// damaged records, and fails only if the log cannot be read.
func replay(log *metalog.Log) (*replayed, error) {
	result := &replayed{open: -1, left: map[reconcile.PartitionID]int32{}}
	builder := image.NewBuilder(image.Options{})
	span := metalog.Span{From: metalog.End, To: metalog.End, AsKafka: true, LeaveEncoded: builder.IsRepeatedPartition}

	for step, err := range log.Replay(span) {
		if err != nil {
			damage, ok := errors.AsType[*metalog.Damage](err)
			if !ok {
				return nil, err
			}
			if damage.Kind == metalog.Undecodable {
				result.undecodable++
			}
			continue
		}

		// The change is compared with the previous ISR, so this must precede Step.
		change, isChange := step.Record.Record.(*metadata.PartitionChangeRecord)
		if isChange && change.Isr != nil && len(result.stopping) > 0 {
			result.noteShutdownDepartures(builder.Image(), change)
		}
		builder.Step(step)

		switch step.Record.Record.(type) {
		case *metadata.RegisterBrokerRecord, *metadata.UnregisterBrokerRecord, *metadata.BrokerRegistrationChangeRecord:
			result.stopping = result.stopping[:0]
			for id, broker := range builder.Image().Brokers {
				if broker.InControlledShutdown {
					result.stopping = append(result.stopping, id)
				}
			}
		}
	}

	if offset, ok := builder.InTransaction(); ok {
		result.open = offset
	}
	builder.Finish()
	result.state = builder.Image()
	return result, nil
}

// noteShutdownDepartures records in r.left any broker that change removes from the ISR
// while the broker is in controlled shutdown. state is the metadata before the change.
func (r *replayed) noteShutdownDepartures(state *image.Image, change *metadata.PartitionChangeRecord) {
	topic := state.Topics.ByID(change.TopicId)
	if topic == nil {
		return
	}

	partition, _ := topic.Partition(change.PartitionId)
	for _, id := range partition.ISR {
		if slices.Contains(r.stopping, id) && !slices.Contains(change.Isr, id) {
			r.left[reconcile.PartitionID{Topic: change.TopicId, Number: change.PartitionId}] = id
		}
	}
}
