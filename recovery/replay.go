package recovery

import (
	"errors"
	"slices"

	"github.com/kraftctl/kraftctl/inspect/load"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
	"github.com/kraftctl/kraftctl/kraft/release"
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
	lastToLeaveISR map[metadata.TopicIDPartition]int32
	// stoppingBrokers lists the brokers that are in controlled shutdown.
	stoppingBrokers []int32
	// fatal is the first record that cannot be replayed, or nil.
	fatal *fatalRecord
}

// replayOptions configures replaySpan.
type replayOptions struct {
	// isExact disables the fast path, which can attribute a problem to a later offset.
	isExact bool
}

// replay applies the newest snapshot of log and the records that follow it. It fails only if
// the log cannot be read; see replayed.fatal for a record that cannot be applied.
func replay(log *metalog.Log) (*replayed, error) {
	result, err := replaySpan(log, load.WholeLog, replayOptions{})
	if err == nil && result.fatal != nil {
		return replaySpan(log, load.WholeLog, replayOptions{isExact: true})
	}
	return result, err
}

// replaySpan applies the records in a span of log.
func replaySpan(log *metalog.Log, span metalog.Span, opts replayOptions) (*replayed, error) {
	result := &replayed{openTransaction: -1, lastToLeaveISR: map[metadata.TopicIDPartition]int32{}}
	builder := image.NewBuilder(image.Options{
		Release:       release.Newest(),
		OnProblem:     result.noteProblem,
		IgnoreLeaders: true,
	})
	span.Consume = func(r *metalog.Record, value []byte) bool {
		// While a broker is stopping, the loop below must see each change of an ISR.
		needsInspection := len(result.stoppingBrokers) > 0 && metadata.IsPartitionChange(value)
		return !opts.isExact && !needsInspection && builder.Consume(r, value)
	}

	for step, err := range log.Replay(span, metalog.SkipNoOps()) {
		if err != nil {
			damage, ok := errors.AsType[*metalog.Damage](err)
			if !ok {
				return nil, err
			}
			if damage.Kind == metalog.Undecodable && result.fatal == nil {
				result.fatal = &fatalRecord{offset: damage.FirstOffset, message: damage.Error()}
			}
			continue
		}

		// The change is compared with the previous ISR, so this must precede Step.
		change, isChange := step.Record.Record.(*metadata.PartitionChangeRecord)
		if isChange && change.Isr != nil && len(result.stoppingBrokers) > 0 {
			result.noteShutdownDepartures(builder.Image(), change)
		}
		builder.Step(step)
		if result.fatal == nil && (step.IsUnknown() || step.HasNewerVersion()) {
			result.noteUnknownRecord(step.Offset, builder.Image())
		}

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

// noteProblem sets r.fatal if p is the first fatal problem.
func (r *replayed) noteProblem(p image.Problem) {
	if r.fatal == nil && isFatalProblem(p) {
		r.fatal = &fatalRecord{offset: p.Offset, message: p.Message}
	}
}

// noteUnknownRecord sets r.fatal for the first unknown record, after which the metadata is state.
// A newer version counts even if it can be decoded, because the seed would lack what is new in it.
func (r *replayed) noteUnknownRecord(offset int64, state *image.Image) {
	if r.fatal == nil { // an earlier partition change may just have turned out to be fatal
		unknown := state.Extensions.Only(metalog.UnknownType, metalog.UnknownVersion, metalog.NewerVersion)
		r.fatal = &fatalRecord{offset: offset, message: unknown.String(), isUnknown: true}
	}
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
			r.lastToLeaveISR[metadata.TopicIDPartition{TopicID: change.TopicId, Partition: change.PartitionId}] = id
		}
	}
}
