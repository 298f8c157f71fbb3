// Package outage turns the changes of a cluster's state into the periods in which something was unavailable.
// It reads no log, and calls nothing back: package timeline tells a [Tracker] what has changed, and then
// asks for the [Report].
//
// The time in which a partition could not be written with acks=all has two levels. It is recorded while the
// state shows the partition offline or below its minimum ISR. The log cannot show when a broker failed, but
// it does show how long Kafka can have taken to notice, and that time is possible. A broker is serving while
// it is unfenced and not in controlled shutdown:
//
//  1. A serving broker is fenced, or a new registration replaces it. Every partition that had the broker in
//     its ISR may have stalled for 1.25 session timeouts before, and until the broker leaves that ISR or is
//     unfenced.
//  2. A broker leaves an ISR, but stays serving and stays a replica. That partition may have stalled for 1.5
//     times replica.lag.time.max.ms before.
//  3. If such a window reaches the active controller's first record, other than control records, it begins
//     one whole window before the previous controller's last record. That repeats for earlier controllers.
//
// An [Incident] is a period of overlapping outages of partitions. The totals are kept while the changes
// arrive, so they include the outages that exceed the limits of the lists.
package outage
