package explain

// This file finds the messages that show a fault of a working node even if they occur only once.

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/kraftctl/kraftctl/internal/text"
)

// cleanerStarted marks a restart in log-cleaner.log, which has no other sign of one.
const cleanerStarted = "Starting the log cleaner"

// failedCoordinator matches the error after which the groups of one partition cannot work (Kafka 4.3.1),
// or have lost their offsets (3.9.2).
const failedCoordinator = `(?:Failed to load metadata|Error loading offsets) from __consumer_offsets-`

var (
	// stoppedWork matches the messages after which some of a node's work stays undone until it restarts.
	stoppedWork = lazyAlternatives(`OutOfMemoryError|\) as uncleanable|kafka-log-cleaner-thread-\d+\]: Error due to|` +
		failedCoordinator)

	// expiredSegment captures the time of a deleted segment's last write, its largest timestamp and
	// the retention time, all in milliseconds. Older versions print the timestamp as Some(N).
	expiredSegment = text.LazyRegexp(`lastModifiedTime=(\d+), largestRecordTimestamp=(?:Some\()?(\d+).* ` +
		`retention time (\d+)ms breach based on the largest record timestamp`)
)

// ReadLastingFaults returns the faults that each node in a log has survived since its last start,
// and whose effect remains. The arguments are as for [ReadRecurrences].
func ReadLastingFaults(log Log, idle time.Duration, ignoredClientIDs ...string) []Blame {
	var all []Blame
	for _, run := range log {
		for _, blame := range findLastingFaults(run.entriesWithout(ignoredClientIDs), int(idle.Seconds())) {
			blame.Source = run.source
			all = append(all, blame)
		}
	}
	return all
}

// findLastingFaults returns the newest entry of each kind of lasting fault in one run.
func findLastingFaults(entries []entry, idleSeconds int) []Blame {
	var stopped, deleted []Blame
	for _, e := range slices.Backward(entries) {
		if e.isFatal || strings.Contains(e.line, shutdownRequested) {
			return nil
		}
		if strings.Contains(e.line, cleanerStarted) {
			break
		}

		isRecent := idleSeconds+e.secondsUntil(entries[len(entries)-1]) <= recurrenceWindow
		switch {
		case stopped == nil && e.level >= levelWarn && e.matches(stoppedWork()):
			blame, _ := e.blame()
			stopped = []Blame{blame}
		case deleted == nil && isRecent && e.deletesNewRecords():
			blame, _ := e.blame()
			deleted = []Blame{blame}
		}
	}
	return slices.Concat(stopped, deleted)
}

// deletesNewRecords reports whether retention deleted a segment whose records had already
// expired when they were written.
func (e entry) deletesNewRecords() bool {
	// A new replica can copy a segment that has expired since the leader's last retention check.
	const margin = 15 * time.Minute

	if !strings.Contains(e.line, "lastModifiedTime=") {
		return false // much faster than the pattern, which would be tried on every entry
	}
	groups := expiredSegment().FindStringSubmatch(e.line)
	if groups == nil {
		return false
	}

	// The pattern allows only digits, and a number that is too large becomes the maximum.
	written, _ := strconv.ParseInt(groups[1], 10, 64)
	timestamp, _ := strconv.ParseInt(groups[2], 10, 64)
	retention, _ := strconv.ParseInt(groups[3], 10, 64)
	return written-timestamp-margin.Milliseconds() > retention
}
