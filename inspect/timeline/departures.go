package timeline

// This file decides whether a broker has crashed, for the interruptions that doctor reports.

import (
	"github.com/kraftctl/kraftctl/inspect/outage"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// minCleanRestartMillis is the least time that a broker needs from its fencing to exit, start a
// new JVM and register. After a crash, the new process is often waiting for the old session to
// expire, and registers sooner.
const minCleanRestartMillis = 2000

// A manner is the way in which a broker stopped being unfenced.
type manner uint8

const (
	controlledDeparture manner = iota + 1 // after a controlled shutdown
	abruptDeparture                       // after a crash, a pause or a lost connection

	// unclearDeparture is the fencing of a broker that led no partitions. Such a broker may shut
	// down at once, so a clean stop writes the same records as a crash (BrokerHeartbeatManager).
	// See conformance/upstream/kafka-clean-stop-without-shutdown-record.sh.
	unclearDeparture
)

// A departure is one occasion on which a broker stopped being unfenced.
type departure struct {
	broker int32
	time   int64 // of the fencing
	manner manner

	hasReturned bool // the manner was decided only when the broker returned
}

// A removalRun is a series of records that remove one broker from ISRs. The zero value has none.
type removalRun struct {
	broker    int32 // may be [outage.UnshownBroker]
	time      int64 // of the last record
	wasLeader bool  // the broker has lost the leadership of a partition
}

// add continues the run with a record, or begins another run.
func (r *removalRun) add(broker int32, wasLeader bool, now int64) {
	if !r.includes(broker, now) {
		*r = removalRun{broker: broker}
	}
	if broker != outage.UnshownBroker {
		r.broker = broker
	}
	r.time = now
	r.wasLeader = r.wasLeader || wasLeader
}

// includes reports whether the run concerns a broker, and can include a record with the time now.
func (r *removalRun) includes(broker int32, now int64) bool {
	if r.broker == outage.UnshownBroker || broker == outage.UnshownBroker {
		return r.time == now // only the batch shows that the records belong together
	}
	return r.time > 0 && r.broker == broker && max(now-r.time, r.time-now) <= outage.MaxBatchPauseMillis
}

// A departureFinder classifies the departures in one history.
type departureFinder struct {
	settle  func(*departure)
	unclear map[int32]*departure // the brokers that have not returned yet

	leaderMovedAt int64 // the time at which a partition that the state lacks last changed its leader
}

func newDepartureFinder(settle func(*departure)) *departureFinder {
	return &departureFinder{settle: settle, unclear: map[int32]*departure{}}
}

// observeLeaderMove notes that a partition whose previous leader is unknown has another leader.
func (f *departureFinder) observeLeaderMove(now int64) { f.leaderMovedAt = now }

// observeDeparture classifies the end of the unfenced registration old. isReplaced is true if a new
// process has registered, which is possible as soon as the old session has expired.
func (f *departureFinder) observeDeparture(old *image.Broker, isReplaced bool, latest removalRun, now int64) {
	// The controller moves the leaderships in the same batch as it fences the broker.
	wasLeader := f.leaderMovedAt == now || latest.wasLeader && latest.includes(old.ID, now)
	f.leaderMovedAt = 0

	d := &departure{broker: old.ID, time: now, manner: unclearDeparture}
	switch {
	case old.InControlledShutdown:
		d.manner = controlledDeparture
	case old.MigratingZK: // brokers in ZooKeeper mode use another shutdown protocol
	case wasLeader, isReplaced:
		d.manner = abruptDeparture
	}
	if d.manner == unclearDeparture {
		f.unclear[d.broker] = d
	} else {
		f.settle(d)
	}
}

// observeReturn notes a record that does not fence a broker. It decides an unclear departure if the broker is back.
func (f *departureFinder) observeReturn(after *brokerState, isRegistration bool, now int64) {
	f.leaderMovedAt = 0

	d := f.unclear[after.ID]
	if d == nil || !isRegistration && !after.isUnfenced() {
		return
	}
	downtime := now - d.time
	isClockCorrected := downtime <= -metalog.MinClockCorrection.Milliseconds()
	wasWaiting := downtime < minCleanRestartMillis && !isClockCorrected
	if isSameProcess := !isRegistration; isSameProcess || wasWaiting {
		d.manner = abruptDeparture
	}
	d.hasReturned = true
	delete(f.unclear, d.broker)
	f.settle(d)
}

// forget gives up on the unclear departures, because the following records are missing.
func (f *departureFinder) forget() { clear(f.unclear) }
