package outage

// MaxBatchPauseMillis is the longest pause between the records of one departure. The controller writes
// them at once, but divides many records into batches, each of which has its own time.
const MaxBatchPauseMillis = 1000

// A trigger is one departure of a broker, or another reason for outages to begin. Its cause is set late,
// because Kafka changes the partitions before it fences the broker or records the failed directory.
type trigger struct {
	cause    Cause
	broker   int32 // or NoNode
	offset   int64 // of the record that shows the cause, or else of the first record
	lastTime int64 // of its latest record
}

// latestTriggers has the latest trigger of each broker, including UnshownBroker.
type latestTriggers map[int32]*trigger

// of returns the departure of a broker to which a record belongs.
func (l latestTriggers) of(broker int32, at Position) *trigger {
	latest := l[broker]
	pause := int64(MaxBatchPauseMillis)
	if latest != nil && broker == UnshownBroker && latest.cause != "" {
		pause = 0 // a later batch can belong to the crash of another broker
	}
	if latest == nil || !isWithin(at.Time, latest.lastTime, pause) {
		latest = &trigger{broker: max(broker, NoNode), offset: at.Offset}
		l[broker] = latest
	}
	latest.lastTime = at.Time
	return latest
}

// attribute sets the cause of the outages that begin with the departure of a broker, and returns their trigger.
func (l latestTriggers) attribute(broker int32, at Position, cause Cause) *trigger {
	// The changes that do not show their broker are next to the record that does.
	unshown := l[UnshownBroker]
	delete(l, UnshownBroker)

	latest := l.of(broker, at)
	if latest.cause != cause {
		latest.cause = cause
		latest.offset = at.Offset
	}
	if unshown != nil && unshown.cause == "" && isWithin(at.Time, unshown.lastTime, MaxBatchPauseMillis) {
		*unshown = *latest
	}
	return latest
}

// beginShutdown is like attribute for the record that precedes the changes of a controlled shutdown.
func (l latestTriggers) beginShutdown(broker int32, at Position) {
	delete(l, UnshownBroker)
	l[UnshownBroker] = l.attribute(broker, at, ControlledShutdown)
}
