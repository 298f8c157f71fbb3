// This file measures [facts.LaterRecords.MissedTime].

package online

import (
	"time"

	"github.com/kraftctl/kraftctl/access/collect/facts"
	"github.com/kraftctl/kraftctl/kraft/metadata"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// maxCountedPause limits what the pause between two records adds. An active controller writes a record
// every 500 ms, so a longer pause means that it did not run, or that its clock was changed.
const maxCountedPause = 2 * time.Second

// A missedTimer adds up the time for which the leader's records show a broker as unfenced.
//
// It counts only the quorum epoch in which the broker's own log ends. A controller that takes over can leave
// a dead broker unfenced for any length of time (seen on 3.9.2, while no broker was running).
type missedTimer struct {
	broker      int32
	quorumEpoch int32

	isUnfenced bool
	previous   int64 // the time of the last record in Unix milliseconds, or 0
	total      time.Duration
}

func newMissedTimer(broker int32, own *facts.MetadataLog) missedTimer {
	registration := own.State.Brokers[broker]
	return missedTimer{
		broker:      broker,
		quorumEpoch: own.EndEpoch,
		isUnfenced:  registration != nil && !registration.Fenced,
	}
}

// apply takes the records after the end of the broker's log, in their order. They may begin with a snapshot.
func (m *missedTimer) apply(r *metalog.Record) {
	if r.Epoch != m.quorumEpoch {
		return
	}

	if r.InSnapshot() && m.previous == 0 {
		m.previous = r.Timestamp
		m.isUnfenced = false // the snapshot has the registration, unless the broker was unregistered
	}
	if !r.InSnapshot() {
		if m.isUnfenced && m.previous > 0 {
			pause := min(r.Timestamp-m.previous, maxCountedPause.Milliseconds())
			m.total += time.Duration(max(pause, 0)) * time.Millisecond
		}
		m.previous = r.Timestamp
	}

	if change, found := fencingOf(r.Record); found && change.broker == m.broker {
		m.isUnfenced = !change.isFenced
	}
}

// A fencing is the state in which a record leaves a broker's registration.
type fencing struct {
	broker   int32
	epoch    int64 // the broker epoch
	isFenced bool
}

// fencingOf returns false for a record that neither fences nor unfences a broker.
func fencingOf(record metadata.Record) (change fencing, found bool) {
	const unchanged, fence = 0, 1 // BrokerRegistrationFencingChange

	switch record := record.(type) {
	case *metadata.RegisterBrokerRecord:
		return fencing{broker: record.BrokerId, epoch: record.BrokerEpoch, isFenced: record.Fenced}, true
	case *metadata.BrokerRegistrationChangeRecord:
		change = fencing{broker: record.BrokerId, epoch: record.BrokerEpoch, isFenced: record.Fenced == fence}
		return change, record.Fenced != unchanged
	case *metadata.FenceBrokerRecord:
		return fencing{broker: record.Id, epoch: record.Epoch, isFenced: true}, true
	case *metadata.UnfenceBrokerRecord:
		return fencing{broker: record.Id, epoch: record.Epoch, isFenced: false}, true
	case *metadata.UnregisterBrokerRecord:
		return fencing{broker: record.BrokerId, epoch: record.BrokerEpoch, isFenced: true}, true
	default:
		return fencing{}, false
	}
}
