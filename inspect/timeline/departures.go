package timeline

// This file decides whether a broker has crashed, and estimates when. The outages and the
// interruptions that doctor reports both follow from that decision.
//
// The controller notices a crash only when the broker's session expires. It then removes the broker from
// every ISR, and fences it. Until then, no write with acks=all to those partitions can succeed.

import (
	"slices"
	"time"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/image"
	"github.com/kraftctl/kraftctl/kraft/metalog"
)

// defaultSessionTimeout is Kafka's default for broker.session.timeout.ms.
const defaultSessionTimeout = 9 * time.Second

// assumedSessionTimeout names defaultSessionTimeout in messages.
const assumedSessionTimeout = "Kafka's default broker.session.timeout.ms of 9s"

const (
	// minCleanRestartMillis is the least time that a broker needs from its fencing to exit, start a
	// new JVM and register. After a crash, the new process is often waiting for the old session to
	// expire, and registers sooner.
	minCleanRestartMillis = 2000

	// minFailoverMillis is the default of controller.quorum.fetch.timeout.ms. A leader that resigns is
	// replaced sooner.
	minFailoverMillis = 2000
)

// A manner is the way in which a broker stopped being unfenced.
type manner uint8

const (
	controlledDeparture manner = iota + 1 // after a controlled shutdown
	abruptDeparture                       // after a crash, a pause or a lost connection

	// unclearDeparture is the fencing of a broker that led no partitions. Such a broker may shut
	// down at once, so a clean stop writes the same records as a crash (BrokerHeartbeatManager).
	unclearDeparture
)

// A departure is one occasion on which a broker stopped being unfenced.
type departure struct {
	broker  int32
	at      position // of the fencing
	manner  manner
	trigger *trigger

	hasReturned bool // the manner was decided only when the broker returned

	start    int64     // the estimated time of a crash
	removals []removal // from the ISRs of the selected partitions
}

// A removal is a run of records that remove one broker from ISRs.
type removal struct {
	broker    int32 // may be unshownBroker
	time      int64 // of the last record
	wasLeader bool  // the broker has lost the leadership of a partition

	// partitions have their next [Outcome] as the detail.
	partitions []partitionChange
}

// groupByOutcome returns the partitions of r by their next outcome. The result can share r's memory.
func (r *removal) groupByOutcome() [][]partitionChange {
	for _, p := range r.partitions {
		if p.detail != r.partitions[0].detail {
			return sliceutil.GroupBy(r.partitions, func(p partitionChange) string { return p.detail })
		}
	}
	if len(r.partitions) == 0 {
		return nil
	}
	return [][]partitionChange{r.partitions} // the usual case needs no copy
}

// An election is the start of a term of the quorum.
type election struct {
	epoch int32
	time  int64

	// silentSince is the time from which no controller has been active for a whole session.
	silentSince int64
}

// A departureFinder classifies the departures in one history.
type departureFinder struct {
	session int64 // broker.session.timeout.ms
	settle  func(*departure)

	run           removal // the latest
	leaderMovedAt int64   // the time at which a partition that the state lacks last changed its leader

	election election // the latest
	// sinceElection has the earlier runs of the first session after the election, by broker.
	sinceElection map[int32]removal

	unfencedAt map[int32]int64
	unclear    map[int32]*departure // the brokers that have not returned yet
}

func newDepartureFinder(sessionTimeout time.Duration, settle func(*departure)) departureFinder {
	return departureFinder{
		session:       sessionTimeout.Milliseconds(),
		settle:        settle,
		run:           removal{broker: unknownNode},
		sinceElection: map[int32]removal{},
		unfencedAt:    map[int32]int64{},
		unclear:       map[int32]*departure{},
	}
}

// observeElection notes a term that begins at the time now. previous is the time of the record before it.
func (f *departureFinder) observeElection(epoch int32, previous, now int64) {
	if epoch <= f.election.epoch {
		return // another copy of the log has shown the election
	}
	f.election = election{epoch: epoch, time: now, silentSince: previous}.after(f.election, f.session)
	clear(f.sinceElection)
}

// after returns e, with the silence extended by the previous term if that was too short to fence a broker.
func (e election) after(previous election, session int64) election {
	if previous.epoch > 0 && e.silentSince-previous.time < session {
		e.silentSince = min(e.silentSince, previous.silentSince)
	}
	return e
}

// isInFirstSession reports whether a broker that has never reached the active controller can still be
// unfenced. A new controller renews all sessions, and Kafka 4 checks them eight times per session.
func (f *departureFinder) isInFirstSession(now int64) bool {
	const delayMillis = 1000
	limit := f.session + f.session/8 + delayMillis
	if f.followsLongGap() {
		limit += f.session / 2 // a controller that has just started needs some seconds to become active
	}
	age := now - f.election.time
	return f.election.epoch > 0 && age >= 0 && age <= limit
}

// followsLongGap reports whether the quorum had no leader for a whole session before the latest election.
func (f *departureFinder) followsLongGap() bool {
	return f.election.time-f.election.silentSince >= f.session
}

// estimateCrash returns the time at which a broker that is fenced now has probably stopped responding.
func (f *departureFinder) estimateCrash(now int64) int64 {
	if f.isInFirstSession(now) {
		return min(f.election.silentSince, now-f.session)
	}
	return now - f.session
}

// observeRemoval notes a record that removes a broker from an ISR.
func (f *departureFinder) observeRemoval(broker int32, wasLeader bool, now int64) {
	if !f.hasRemoved(broker, now) {
		f.endRun()
		f.run.broker = broker
	}
	if broker != unshownBroker {
		f.run.broker = broker
	}
	f.run.time = now
	f.run.wasLeader = f.run.wasLeader || wasLeader
}

// addPartition adds the partition of the latest call to observeRemoval.
func (f *departureFinder) addPartition(p partitionChange) {
	f.run.partitions = append(f.run.partitions, p)
}

// hasRemoved reports whether the latest run concerns a broker, and can include a record with the time now.
func (f *departureFinder) hasRemoved(broker int32, now int64) bool {
	if f.run.broker == unknownNode {
		return false
	}
	if f.run.broker == unshownBroker || broker == unshownBroker {
		return f.run.time == now // only the batch shows that the records belong together
	}
	return f.run.broker == broker && isWithin(f.run.time, now, maxTriggerPauseMillis)
}

// endRun keeps further records from joining the latest run.
func (f *departureFinder) endRun() {
	if f.run.broker == unknownNode {
		return
	}

	// After a long time without a controller, the leaders remove a dead follower before it is fenced.
	if f.followsLongGap() && len(f.run.partitions) > 0 && f.isInFirstSession(f.run.time) {
		earlier := f.sinceElection[f.run.broker].partitions
		f.sinceElection[f.run.broker] = removal{time: f.run.time, partitions: append(earlier, f.run.partitions...)}
	}
	f.run = removal{broker: unknownNode, partitions: f.run.partitions[:0]}
}

// observeLeaderMove notes that a partition whose previous leader is unknown has another leader.
func (f *departureFinder) observeLeaderMove(now int64) { f.leaderMovedAt = now }

// observeDeparture classifies the end of the unfenced registration old. isReplaced is true if a new
// process has registered, which is possible as soon as the old session has expired.
func (f *departureFinder) observeDeparture(old *image.Broker, isReplaced bool, at position, cause *trigger) {
	d := &departure{broker: old.ID, at: at, trigger: cause, manner: unclearDeparture}
	d.start = min(max(f.estimateCrash(at.time), f.unfencedAt[old.ID]), at.time)

	// The controller moves the leaderships in the same batch as it fences the broker.
	wasLeader := f.leaderMovedAt == at.time
	if f.hasRemoved(old.ID, at.time) {
		wasLeader = wasLeader || f.run.wasLeader
		d.removals = append(d.removals, removal{time: at.time, partitions: slices.Clone(f.run.partitions)})
		f.run.partitions = f.run.partitions[:0]
	}
	f.endRun()
	f.leaderMovedAt = 0
	if earlier, exists := f.sinceElection[old.ID]; exists && f.isInFirstSession(at.time) {
		d.removals = append(d.removals, earlier)
		delete(f.sinceElection, old.ID)
	}

	switch {
	case old.InControlledShutdown:
		d.manner = controlledDeparture
	case old.MigratingZK: // brokers in ZooKeeper mode use another shutdown protocol
	case wasLeader, isReplaced, f.hasMissedFailover(at.time):
		d.manner = abruptDeparture
	}
	if d.manner == unclearDeparture {
		f.unclear[d.broker] = d
	} else {
		f.settle(d)
	}
}

// hasMissedFailover reports whether a broker is fenced just as the first session after a controller failure expires.
func (f *departureFinder) hasMissedFailover(now int64) bool {
	const toleranceMillis = 500
	isFailover := f.election.time-f.election.silentSince >= minFailoverMillis
	return isFailover && f.isInFirstSession(now) && now-f.election.time >= f.session-toleranceMillis
}

// observeReturn notes a record that does not fence a broker. It decides an unclear departure if the broker is back.
func (f *departureFinder) observeReturn(before, after *brokerState, isRegistration bool, now int64) {
	if after.isUnfenced() && before.isKnown && before.Fenced {
		f.unfencedAt[after.ID] = now
	}
	f.leaderMovedAt = 0

	d := f.unclear[after.ID]
	if d == nil || !isRegistration && !after.isUnfenced() {
		return
	}
	downtime := now - d.at.time
	isClockCorrected := downtime <= -metalog.MinClockCorrection.Milliseconds()
	wasWaiting := downtime < minCleanRestartMillis && !isClockCorrected
	if isSameProcess := !isRegistration; isSameProcess || wasWaiting {
		d.manner = abruptDeparture
	}
	d.hasReturned = true
	delete(f.unclear, d.broker)
	f.settle(d)
}

// settleAll gives up on the unclear departures, because no further records follow.
func (f *departureFinder) settleAll() {
	for _, broker := range sliceutil.SortedKeys(f.unclear) {
		f.settle(f.unclear[broker])
	}
	clear(f.unclear)
}

// isWithin reports whether two times are at most limit apart.
func isWithin(a, b, limit int64) bool { return max(a-b, b-a) <= limit }
