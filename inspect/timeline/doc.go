// Package timeline turns the records of a metadata log into the events that an operator
// cares about: a controller was elected, a broker was fenced, a topic was created.
//
//	metalog.Replay ──► observer ──► queue ──► text, JSON Lines, package page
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
// Outages follow from the state, not from the events. After a record, the observer examines the part of
// the state that the record has touched (availability.go, broker_outages.go), and tells an [outage.Tracker]
// what has changed. [Timeline.Outages] returns the resulting periods, and [Timeline.Summary] puts them into
// words. The options select what is listed: for an outage that began before the selected range, a bounded
// replay of earlier records finds the cause (lookback.go). The end of the range also ends the reading.
//
// [Read] accepts several copies of one cluster's log, typically one from each controller.
// If the copies have diverged, each branch is a [History] with its own events.
//
// [ReadRecent] summarizes the last day of a log, for commands that explain a current fault.
package timeline
