// Package timeline turns the records of a metadata log into the events that an operator
// cares about: a controller was elected, a broker was fenced, a topic was created.
//
//	metalog.Replay ──► observer ──► queue ──► text, JSON Lines, HTML
//	                      │
//	                image.Builder
//
// The observer applies each record to the cluster state, and derives events from the state
// before and after the record.
//
// Records with the same meaning that are written close together are folded into one event.
// For example, when a broker stops, it leaves all its ISRs in a single event. An event waits
// in the queue until it and all older events are complete, so memory use does not grow with
// the length of the log.
//
// The observer also tells an outageTracker when a partition, a broker or a log directory becomes
// unavailable or returns. After the last record, [Timeline.Outages] has the longest of those periods.
//
// [Read] accepts several copies of one cluster's log, typically one from each controller.
// If the copies have diverged, each branch is a [History] with its own events.
//
// [NewPage] can place an [Incident], such as the report of doctor, above the timeline.
//
// [ReadRecent] summarizes the last day of a log, for commands that explain a current fault.
package timeline
