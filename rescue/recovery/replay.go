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
	// openTransaction is the offset at which an unfinished transaction begins, or -1
	// if there is none.
	openTransaction int64
	// lastToLeaveISR maps a partition to the last broker that left its ISR during a
	// controlled shutdown.
	lastToLeaveISR map[reconcile.PartitionID]int32
	// stoppingBrokers lists the brokers that are in controlled shutdown.
	stoppingBrokers []int32
	// undecodableCount counts the records that cannot be decoded although their batch is valid.
	undecodableCount int
}

// replay applies the newest snapshot of log and the records that follow it. It skips
// damaged records, and fails only if the log cannot be read.
func replay(log *metalog.Log) (*replayed, error) {
	result := &replayed{openTransaction: -1, lastToLeaveISR: map[reconcile.PartitionID]int32{}}
	builder := image.NewBuilder(image.Options{})
	span := metalog.Span{
		From:    metalog.End,
		To:      metalog.End,
		AsKafka: true,
		Consume: func(r *metalog.Record, value []byte) bool {
			// While a broker is stopping, the loop below must see each change of an ISR.
			needsInspection := len(result.stoppingBrokers) > 0 && metadata.IsPartitionChange(value)
			return !needsInspection && builder.Consume(r, value)
		},
	}

	for step, err := range log.Replay(span) {
		if err != nil {
			damage, ok := errors.AsType[*metalog.Damage](err)
			if !ok {
				return nil, err
			}
			if damage.Kind == metalog.Undecodable {
				result.undecodableCount++
			}
			continue
		}

		// The change is compared with the previous ISR, so this must precede Step.
		change, isChange := step.Record.Record.(*metadata.PartitionChangeRecord)
		if isChange && change.Isr != nil && len(result.stoppingBrokers) > 0 {
			result.noteShutdownDepartures(builder.Image(), change)
		}
		builder.Step(step)

		switch step.Record.Record.(type) {
		case *metadata.RegisterBrokerRecord, *metadata.UnregisterBrokerRecord, *metadata.BrokerRegistrationChangeRecord:
			result.updateStoppingBrokers(builder.Image())
		}
	}

	if offset, ok := builder.InTransaction(); ok {
		result.openTransaction = offset
	}
	builder.Finish()
	result.state = builder.Image()
	return result, nil
}

// updateStoppingBrokers sets r.stoppingBrokers from the broker registrations in state.
func (r *replayed) updateStoppingBrokers(state *image.Image) {
	r.stoppingBrokers = r.stoppingBrokers[:0]
	for id, broker := range state.Brokers {
		if broker.InControlledShutdown {
			r.stoppingBrokers = append(r.stoppingBrokers, id)
		}
	}
}

// noteShutdownDepartures records in r.lastToLeaveISR any broker that change removes from the
// ISR while the broker is in controlled shutdown. state is the metadata before the change.
func (r *replayed) noteShutdownDepartures(state *image.Image, change *metadata.PartitionChangeRecord) {
	topic := state.Topics.ByID(change.TopicId)
	if topic == nil {
		return
	}

	partition, _ := topic.Partition(change.PartitionId) // an unknown partition has an empty ISR
	for _, id := range partition.ISR {
		if slices.Contains(r.stoppingBrokers, id) && !slices.Contains(change.Isr, id) {
			r.lastToLeaveISR[reconcile.PartitionID{Topic: change.TopicId, Number: change.PartitionId}] = id
		}
	}
}
