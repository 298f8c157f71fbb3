package timeline

import (
	"fmt"
	"slices"

	"github.com/kraftctl/kraftctl/inspect/early"
	"github.com/kraftctl/kraftctl/inspect/outage"
	"github.com/kraftctl/kraftctl/inspect/selector"
	"github.com/kraftctl/kraftctl/inspect/tree"
	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// An observer applies records to the cluster state in log order, and queues the events that
// they cause. Its observe methods apply the current record and report its events. Its
// report methods only queue events.
type observer struct {
	queue
	builder *image.Builder
	opts    *Options
	recent  *recentSummary // nil except in [ReadRecent]
	history int            // the index of the history that is being read

	// early is nil unless the state lacks everything that precedes the first record.
	early *early.State
	// olderReplicas replaces the selected broker for the topics that such a state lacks.
	olderReplicas *selector.Broker

	step       *metalog.Step // the current record
	consumed   metalog.Step  // the storage for step in observeTransition
	isSelected bool          // the record is in the requested range and not in a snapshot
	isMatch    bool          // [Options.Selection] includes the record
	older      early.Change  // the record's effect on entries that the state lacks

	recordEvents    []*Event      // the events that the record has started or joined, except for folded ones
	partitionChange *sharedChange // the record's change of a partition, or nil; see [observer.diffPartition]
	differ          partitionDiffer

	terms      []Term  // the periods of the leaders so far
	scratchIDs []int32 // reused to avoid an allocation for each ISR change

	// setupOffset is the offset at which the configuration of the newest topic continues, or 0.
	setupOffset int64

	// deletedNames has the names of the deleted topics that have not been created again.
	deletedNames map[string]bool

	outages            *outage.Tracker
	minISRs            minISRJudge
	unknownMinISRs     *unknownMinISRs
	removals           removalRun     // the latest
	uncapped           []int32        // see [image.Image.UncappedBrokers]
	neverUnfenced      map[int32]bool // the brokers whose first registration is still fenced
	judgesAvailability bool           // caches [Options.judgesAvailability]
	listsStalls        bool

	// damagedAfter is the offset of the last record before the latest damage. The next record may not be adjacent.
	damagedAfter int64

	health       healthTracker
	tracksHealth bool // true only for the HTML page
	isFirstPart  bool // no earlier part of the log was read; see samplesCurrentRecord
}

// state returns the cluster state after the last applied record.
func (o *observer) state() *image.Image { return o.builder.Image() }

// apply applies the current record to the state.
func (o *observer) apply() { o.builder.Step(o.step) }

// wants reports whether the current record should produce events of the given kind.
func (o *observer) wants(kind Kind) bool { return o.isSelected && o.isMatch && o.opts.wants(kind) }

// wantsAny is like [observer.wants] for an event that the complete log might show as one of the kinds in mayBe.
func (o *observer) wantsAny(kind Kind, mayBe []Kind) bool {
	return o.wants(kind) || !o.opts.hasExactKinds && slices.ContainsFunc(mayBe, o.wants)
}

// startEvent returns a new event of the current record. It queues the event only if the kind is
// wanted. The caller can complete the event in either case, because an event that is not queued
// is never shown. For mayBe, see [observer.wantsAny].
func (o *observer) startEvent(kind Kind, mayBe ...Kind) *Event {
	e := o.allocateEvent()
	e.Kind = kind
	e.Level = levels[kind]
	o.setPosition(e)
	if o.wantsAny(kind, mayBe) {
		o.push(e)
		o.recordEvents = append(o.recordEvents, e)
	}
	return e
}

// setPosition makes the current record the first and last record of e.
func (o *observer) setPosition(e *Event) {
	r := o.step.Record
	e.Offset = r.Offset
	e.LastOffset = r.Offset
	e.Time = r.Timestamp
	e.LastTime = r.Timestamp
	e.Epoch = r.Epoch
	e.Controller = o.state().Leader.ID
	e.Count = 1
}

// emit queues an event that consists of the current record only, if it is wanted.
func (o *observer) emit(kind Kind, nodes []int32, format string, args ...any) {
	if !o.wants(kind) {
		return
	}
	e := o.startEvent(kind)
	e.Nodes = append(e.Nodes, nodes...)
	e.Text = fmt.Sprintf(format, args...)
}

// advance makes step the current record, and releases the events that it can no longer join.
func (o *observer) advance(step *metalog.Step, isSelected bool) {
	o.releaseComplete(step.Timestamp, step.Epoch)
	o.step = step
	o.isSelected = isSelected
	o.recordEvents = o.recordEvents[:0]
	o.partitionChange = nil
}

// observeTransition is like observe, for a record that the builder has applied without decoding it.
func (o *observer) observeTransition(t *image.Transition, isSelected bool) {
	if !t.Record.InSnapshot() {
		o.outages.Advance(&t.Record)
	}

	// If a topic is selected, nearly all records have no effect, and no event is waiting.
	if t.Topic == nil && len(o.waiting) == 0 && isSelected && o.continuesTerm(&t.Record) {
		o.extendTerm(&t.Record)
		return
	}

	o.consumed.Record = &t.Record
	o.advance(&o.consumed, isSelected)
	switch {
	case t.Topic == nil:
		// The record only shows that the leader was still writing.
	case t.IsNew:
		o.reportNewPartition(t.Topic, &t.After)
	default:
		o.reportTransition(t)
	}
	o.trackTerm()
}

// catchUp observes the transitions that the builder still holds back.
func (o *observer) catchUp() { o.builder.Image() }

// observe applies a record and, if isSelected is true, queues its events.
func (o *observer) observe(step *metalog.Step, isSelected bool) {
	// A quiet cluster writes a NoOpRecord twice a second. It must not force the builder to apply
	// its pending changes, which is faster in groups. The tracker must see those first, and catches up later.
	_, isNoOp := step.Record.Record.(*metadata.NoOpRecord)
	if isNoOp && isSelected && o.continuesTerm(step.Record) && o.outages.HasActiveController(step.Epoch) {
		o.builder.Step(step)
		o.extendTerm(step.Record)
		return
	}
	o.catchUp()
	o.advance(step, isSelected)
	o.isMatch = o.matchesRecord()
	last := o.state().Provenance
	if !step.InSnapshot() {
		o.outages.CatchUp(last)
		o.outages.Advance(step.Record)
	}
	prior := o.notePriorState()
	if o.early != nil {
		o.interpretEarly()
	}

	entries := o.copyAffectedEntries()
	if !o.observeOlder() {
		o.observeRecord()
	}
	o.addChanges(entries)
	o.followRecord(&prior)
	o.followQuorum(last)
	o.trackTerm()
}

// followQuorum reports a gap if the current record begins a term. last is the previous record.
func (o *observer) followQuorum(last image.Provenance) {
	if o.outages.IsFollowing() && !o.step.InSnapshot() && last.Offset != o.damagedAfter {
		addGap(o.outages, last, o.step.Record)
	}
}

// addGap reports a gap in the quorum if next, the record after last, begins a term.
func addGap(tracker *outage.Tracker, last image.Provenance, next *metalog.Record) {
	// Epoch 0 has only the snapshot that formatting wrote.
	if last.Epoch <= 0 || next.Epoch <= last.Epoch {
		return
	}
	election := outage.Election{Epoch: next.Epoch, Leader: unknownNode}
	if message, isElection := next.Control.(*metadata.LeaderChangeMessage); isElection {
		election.Leader = message.LeaderId
	}
	tracker.AddGap(outage.Position{Offset: last.Offset, Time: last.Timestamp},
		outage.Position{Offset: next.Offset, Time: next.Timestamp}, election)
}

// observeRecord applies the current record to a state that has the entry which it changes, and
// queues its events.
func (o *observer) observeRecord() {
	switch r := o.step.Record.Record.(type) {
	case nil:
		o.observeControl()
	case *metadata.PartitionRecord:
		o.observePartition(r)
	case *metadata.PartitionChangeRecord:
		o.observePartitionChange(r)
	case *metadata.ClearElrRecord:
		o.observeELRClearing(r)
	case *metadata.RegisterBrokerRecord:
		o.observeBrokerRegistration(r)
	case *metadata.FenceBrokerRecord:
		o.observeBrokerChange(r.Id)
	case *metadata.UnfenceBrokerRecord:
		o.observeBrokerChange(r.Id)
	case *metadata.BrokerRegistrationChangeRecord:
		o.observeBrokerChange(r.BrokerId)
	case *metadata.ConfigRecord:
		o.reportConfig(r)
		o.apply()
	case *metadata.AccessControlEntryRecord:
		o.observeACL(r)
	case *metadata.ZkMigrationStateRecord:
		o.observeMigration()
	default:
		// The events of all other records need the value that the record will replace.
		o.reportBeforeApply(r)
		o.apply()
	}
}

// observeACL applies and reports a new ACL.
func (o *observer) observeACL(r *metadata.AccessControlEntryRecord) {
	o.apply()
	o.reportACL(ACLAdded, "ACL added: ", r.Id)
}

// reportBeforeApply queues the events that depend only on a record and the state before it.
func (o *observer) reportBeforeApply(record metadata.Record) {
	switch r := record.(type) {
	case *metadata.TopicRecord:
		o.reportTopicCreation(r)
	case *metadata.RemoveTopicRecord:
		o.reportTopicDeletion(r)
	case *metadata.UnregisterBrokerRecord:
		o.trackFencing(r.BrokerId, false) // an unregistered broker no longer counts as fenced
		o.emit(BrokerUnregistered, []int32{r.BrokerId}, "broker %d was unregistered", r.BrokerId)
	case *metadata.AbortTransactionRecord:
		o.reportAbortedTransaction(r)
	case *metadata.RegisterControllerRecord:
		o.reportControllerRegistration(r)
	case *metadata.UnregisterControllerRecord:
		o.emit(ControllerUnregistered, []int32{r.ControllerId}, "controller %d was unregistered", r.ControllerId)
	case *metadata.ClientQuotaRecord:
		o.reportQuota(r)
	case *metadata.FeatureLevelRecord:
		o.reportFeatureLevel(r)
	case *metadata.RemoveAccessControlEntryRecord:
		o.reportACL(ACLRemoved, "ACL removed: ", r.Id)
	case *metadata.UserScramCredentialRecord:
		o.reportCredential(r)
	case *metadata.RemoveUserScramCredentialRecord:
		o.emit(UserChanged, nil, "the %s credential of user %s was removed",
			tree.NameOrNumber(image.Mechanisms, r.Mechanism), r.Name)
	case *metadata.DelegationTokenRecord:
		o.reportToken(r)
	case *metadata.RemoveDelegationTokenRecord:
		o.emit(TokenChanged, nil, "delegation token %s was removed", r.TokenId)
	}
}

// reportAbortedTransaction reports a transaction whose records were discarded.
func (o *observer) reportAbortedTransaction(r *metadata.AbortTransactionRecord) {
	reason := r.Reason.String
	if reason == "" {
		reason = "not recorded"
	}
	size := text.Count(o.step.Dropped, "record")
	if o.step.IsBeginMissing {
		size = "at least " + size
	}
	o.emit(TransactionAborted, nil, "a metadata transaction with %s was aborted (reason: %s)", size, reason)
}
