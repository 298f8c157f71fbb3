package timeline

// This file tells the tracker of outages what the records about brokers have changed.

import (
	"maps"
	"slices"

	"github.com/kraftctl/kraftctl/inspect/early"
	"github.com/kraftctl/kraftctl/inspect/outage"
	"github.com/kraftctl/kraftctl/internal/recoveryepoch"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// A brokerState is what the records so far prove about a broker.
type brokerState struct {
	image.Broker
	isKnown bool // the broker is registered, and the records show whether it is fenced
}

func (b *brokerState) isUnfenced() bool { return b.isKnown && !b.Fenced }

// brokerStateIn returns a copy of the state of a broker. older is nil if state is complete.
func brokerStateIn(state *image.Image, older *early.State, id int32) brokerState {
	if broker := state.Brokers[id]; broker != nil {
		return brokerState{Broker: *broker, isKnown: true}
	}
	if older != nil {
		if broker, exists := older.Broker(state, id); exists {
			return brokerState{Broker: broker.Broker, isKnown: broker.Known.Has(early.Fenced)}
		}
	}
	return brokerState{Broker: image.Broker{ID: id}}
}

// isServing reports whether a broker is known to be unfenced, and is not in controlled shutdown.
func isServing(state *image.Image, older *early.State, id int32) bool {
	if broker := state.Brokers[id]; broker != nil {
		return !broker.Fenced && !broker.InControlledShutdown // the usual case needs no copy
	}
	broker := brokerStateIn(state, older, id)
	return broker.isUnfenced() && !broker.InControlledShutdown
}

// selectsBroker reports whether the records about a broker are selected.
func (o *Options) selectsBroker(id int32) bool {
	return o.MatchesRecord(&metadata.FenceBrokerRecord{Id: id}, 0)
}

// isDown reports whether a broker has an outage. A new broker has none before it first serves clients.
func (o *observer) isDown(b *brokerState) bool {
	return b.isKnown && b.Fenced && !o.neverUnfenced[b.ID]
}

// examineBroker states whether a broker is down. cause applies if that begins an outage, and outcome if it ends one.
func (o *observer) examineBroker(b *brokerState, at outage.Position, cause outage.Cause, outcome outage.Outcome) {
	if !o.isDown(b) {
		o.outages.EndBrokerOutage(b.ID, at, outcome)
	} else if o.opts.selectsBroker(b.ID) {
		o.outages.SetBrokerDown(b.ID, at, cause)
	}
}

// examineDirectories passes the failed log directories to the tracker. unsettled scans all partitions,
// so it is called only if necessary.
func (o *observer) examineDirectories(unsettled func() []*image.Topic, at outage.Position, cause outage.Cause) {
	if !o.outages.Lists(outage.DirectoryFailed) {
		return
	}
	failed := outage.FindFailedDirectories(o.state(), unsettled())
	maps.DeleteFunc(failed, func(dir outage.Directory, _ int) bool { return !o.opts.selectsBroker(dir.Broker) })
	o.outages.SetDirectories(failed, o.state(), at, cause)
}

// examineFencedMembers passes the partitions to the tracker that have a leader, and one of the given fenced
// brokers in their ISR. beganEarlier is true if the current record has not fenced them.
func (o *observer) examineFencedMembers(brokers []int32, at outage.Position, beganEarlier bool) {
	if len(brokers) == 0 || !o.outages.Lists(outage.PartitionStalled) {
		return
	}
	for topic, p := range o.state().Topics.WithInSync(brokers...) {
		if p.Offline() || !o.opts.MatchesPartition(topic, &p) {
			continue
		}
		update := outage.PartitionUpdate{At: at, Topic: topic, ID: p.ID, BeganEarlier: beganEarlier}
		for _, id := range p.ISR {
			if slices.Contains(brokers, id) {
				o.outages.KeepInISR(&update, id)
			}
		}
	}
}

// followBroker examines the broker that the current record has changed. before is its previous state.
func (o *observer) followBroker(before *brokerState) {
	after := brokerStateIn(o.state(), o.early, before.ID)
	at := o.position()
	record := o.step.Record.Record
	_, isRegistration := record.(*metadata.RegisterBrokerRecord)

	// If the previous state is unknown, the removal of the broker from ISRs proves that it was unfenced.
	isUnknown := o.early != nil && !before.isKnown
	wasUnfenced := before.isUnfenced() || isUnknown && o.removals.includes(before.ID, at.Time)
	if isRegistration && !before.isKnown && !wasUnfenced {
		o.neverUnfenced[after.ID] = true
	}
	if !after.isKnown || after.isUnfenced() {
		delete(o.neverUnfenced, after.ID)
	}

	cause := outage.CauseNotShown
	switch {
	case wasUnfenced && o.isDown(&after):
		cause = o.followDeparture(&before.Broker, isRegistration)
	case o.recent != nil:
		o.recent.departures.observeReturn(&after, isRegistration, at.Time)
	}
	if after.InControlledShutdown && !before.InControlledShutdown {
		o.outages.BeginShutdown(after.ID, at)
	}
	if isRegistration && before.Incarnation != after.Incarnation && (before.isKnown || wasUnfenced) {
		o.outages.AddRestart(after.ID, at)
	}

	outcome := outage.Recovered
	if !after.isKnown {
		outcome = outage.Removed
	}
	o.examineBroker(&after, at, cause, outcome)
	if before.Fenced && !after.Fenced && o.outages.Unfence(after.ID) {
		for topic, p := range o.state().Topics.WithInSync(after.ID) {
			update := o.examine(topic, &p, at)
			o.outages.SetPartition(&update)
		}
	}

	if slices.Equal(before.Directories, after.Directories) && before.isKnown == after.isKnown {
		return
	}
	// Kafka changes the directories of a registration only if one has failed.
	if r, isChange := record.(*metadata.BrokerRegistrationChangeRecord); isChange && len(r.LogDirs) > 0 {
		o.outages.FailDirectory(after.ID, at)
	}
	o.examineDirectories(o.state().Topics.UnsettledTopics, at, outage.DirectoryFailure)
}

// followDeparture notes that the current record has ended the unfenced registration old, and returns the cause.
func (o *observer) followDeparture(old *image.Broker, isReplaced bool) outage.Cause {
	at := o.position()
	if o.recent != nil && o.outages.IsFollowing() {
		o.recent.departures.observeDeparture(old, isReplaced, o.removals, at.Time)
	}
	o.removals = removalRun{}

	if old.InControlledShutdown {
		o.outages.EndShutdown(old.ID, at)
		return outage.ControlledShutdown
	}
	o.outages.Fence(old.ID, at, isReplaced)

	// Before it fences a broker, Kafka changes every partition that has the broker in its ISR. The search
	// through all partitions is therefore needed only if something else has ended the registration.
	if isReplaced || recoveryepoch.IsSeed(o.step.Epoch) {
		o.examineFencedMembers([]int32{old.ID}, at, false)
	}
	return outage.Fencing
}
