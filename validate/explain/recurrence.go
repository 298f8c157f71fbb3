package explain

// This file finds the messages that a node logs again and again. Kafka logs many lasting
// faults as warnings or even as INFO, because each single occurrence is harmless.

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/kraftctl/kraftctl/internal/text"
)

// Recurrence is a message that a node has logged repeatedly and is still logging.
type Recurrence struct {
	// Blame explains the last occurrence. It is never fatal.
	Blame

	// Count is the number of occurrences, and Period the time from the first to the last.
	Count  int
	Period time.Duration
}

// The limits of [ReadRecurrences]. Times are in seconds.
const (
	recurrenceWindow      = 60 * 60 // how far back entries are counted
	maxRecurrencesPerNode = 3

	// A message has stopped if it is absent for this many of its average intervals, and for at
	// least minQuietSeconds.
	quietIntervals  = 3
	minQuietSeconds = 30
)

// A threshold is the least repetition that is reported.
type threshold struct {
	// moments is the number of different seconds in which the message was logged. One event
	// often produces a message for each partition.
	moments int
	seconds int // from the first occurrence to the last
}

var (
	explainedThreshold = threshold{moments: 5, seconds: 15}
	unknownThreshold   = threshold{moments: 10, seconds: 60}

	// restartThreshold applies to the messages that healthy nodes log while another node restarts.
	restartThreshold = threshold{moments: 10, seconds: 5 * 60}
)

var (
	// infoSymptom matches the faults that Kafka logs as INFO.
	infoSymptom = text.LazyRegexp(`Failed (re-)?authentication with|Rejected connection from|is Denied operation|` +
		`Closing connection due to error during produce|Auto topic creation failed|` +
		`has failed, removing it from the group|consumer poll timeout has expired`)

	// httpProbe matches the warning for an HTTP request, which is usually a health check.
	httpProbe = text.LazyRegexp(`Invalid receive \(size = 1195725856 `)

	// peerUnavailable matches the messages about a node that is down, or whose name does not
	// resolve while its container is replaced.
	peerUnavailable = text.LazyRegexp(`could not be established|Error connecting to node|Connection to \S+ .*` +
		`(failed|was disconnected)|Error (sending|in response for) fetch|Error when sending leader epoch request|` +
		`timed out before|Unable to resolve address|Bootstrap broker .* disconnected`)

	// peerName matches the part of such a message that identifies the other node.
	peerName = text.LazyRegexp(`(Connection to|Error connecting to) node \S+|` +
		`ReplicaFetcher replicaId=\d+, leaderId=\d+`)
)

// ReadRecurrences returns up to three recurring messages for each node in a log, the most
// informative first. It considers the last hour of the node's last run, and only the messages that
// have not stopped. idle is the time since the log was last written, or 0 for a copy of a log.
// Entries caused by clients with the given IDs are ignored.
func ReadRecurrences(log string, idle time.Duration, ignoredClientIDs ...string) []Recurrence {
	var all []Recurrence
	for _, run := range splitByNode(log) {
		found := findRecurrences(run.entriesWithout(ignoredClientIDs), int(idle.Seconds()))
		for _, recurrence := range found[:min(len(found), maxRecurrencesPerNode)] {
			recurrence.Source = run.source
			all = append(all, recurrence)
		}
	}
	return all
}

// repetitions are the occurrences of one message. An age is the number of seconds before now.
type repetitions struct {
	last                 entry
	count, moments       int
	newestAge, oldestAge int
}

// findRecurrences returns the recurring messages among the entries of one run.
func findRecurrences(entries []entry, idleSeconds int) []Recurrence {
	var found []Recurrence
	for _, group := range groupByMessage(entries, idleSeconds) {
		// Looking up a message in the catalog is expensive, so the lowest threshold comes first.
		if !group.reaches(explainedThreshold) || group.hasStopped() {
			continue
		}
		blame, rank := group.last.blame()
		if !group.reaches(thresholdFor(group.last, rank)) {
			continue
		}

		// One fault is often logged in several wordings, or once for each topic.
		hasSameCause := func(other Recurrence) bool {
			return blame.Known != nil && other.Known != nil && other.Known.Cause == blame.Known.Cause
		}
		if !slices.ContainsFunc(found, hasSameCause) {
			period := time.Duration(group.oldestAge-group.newestAge) * time.Second
			found = append(found, Recurrence{Blame: blame, Count: group.count, Period: period})
		}
	}

	slices.SortStableFunc(found, func(a, b Recurrence) int { return cmp.Compare(b.usefulness(), a.usefulness()) })
	return found
}

// usefulness ranks a message with specific advice above one that only shows a symptom.
func (r Recurrence) usefulness() int {
	switch {
	case r.Known == nil:
		return 0
	case r.Known.isTransient || r.Known.Wrapper:
		return 1
	default:
		return 2
	}
}

// thresholdFor returns the repetition from which a message with the given relevance is reported.
func thresholdFor(e entry, rank relevance) threshold {
	switch {
	case rank == transient || e.matches(peerUnavailable()):
		return restartThreshold
	case rank == unexplained:
		return unknownThreshold
	default:
		return explainedThreshold
	}
}

func (r *repetitions) reaches(t threshold) bool {
	return r.moments >= t.moments && r.oldestAge-r.newestAge >= t.seconds
}

// hasStopped reports whether the message is overdue. It must have at least two moments.
func (r *repetitions) hasStopped() bool {
	interval := (r.oldestAge - r.newestAge) / (r.moments - 1)
	return r.newestAge > max(quietIntervals*interval, minQuietSeconds)
}

// groupByMessage counts the recent entries that may show a fault. The message that was logged
// most recently comes first.
func groupByMessage(entries []entry, idleSeconds int) []*repetitions {
	var groups []*repetitions
	bySignature := map[string]*repetitions{}

	// Some entries have only a time of day, so the age is the sum of the gaps to the end of the
	// log. Each gap ends at the oldest entry so far, because threads write slightly out of order.
	age := idleSeconds
	oldest := entry{second: unknownTime}
	for _, e := range slices.Backward(entries) {
		if gap := e.secondsUntil(oldest); gap > 0 || oldest.second == unknownTime {
			age += gap
			oldest = e
		}

		// What a node logs before it has started or after it began to stop is not about its work.
		if age > recurrenceWindow || strings.Contains(e.line, serverStarted) {
			break
		}
		if e.isFatal || strings.Contains(e.line, shutdownRequested) {
			return nil
		}
		if !e.mayShowFault() {
			continue
		}

		signature := e.signature()
		group := bySignature[signature]
		if group == nil {
			group = &repetitions{last: e, moments: 1, newestAge: age, oldestAge: age}
			bySignature[signature] = group
			groups = append(groups, group)
		}

		// Only an unbroken run of failed connections counts, so that the restarts of several
		// nodes do not add up to one long outage.
		followsPause := age-group.oldestAge > minQuietSeconds
		if !followsPause || !e.matches(peerUnavailable()) {
			group.add(age)
		}
	}
	return groups
}

// mayShowFault reports whether an entry shows a fault if it recurs.
func (e entry) mayShowFault() bool {
	if e.level < levelWarn {
		return infoSymptom().MatchString(e.line)
	}
	return !e.matches(httpProbe())
}

// add counts an occurrence that is at least as old as the previous ones.
func (r *repetitions) add(age int) {
	r.count++
	if age != r.oldestAge {
		r.moments++
		r.oldestAge = age
	}
}

// signature returns a text that is equal for the occurrences of one message. It omits the words
// with digits, which are times, offsets, addresses, partitions and IDs.
func (e entry) signature() string {
	// The rest of a long message tends to be the content of a request.
	const maxWords = 40

	// The failed connections to different nodes are different messages.
	if peer := peerName().FindString(e.line); peer != "" && e.matches(peerUnavailable()) {
		return peer
	}

	words := strings.Fields(e.line)
	words = slices.DeleteFunc(words[:min(len(words), maxWords)], func(word string) bool {
		return strings.ContainsAny(word, "0123456789")
	})
	exceptionClass, _, _ := strings.Cut(e.deepestException(), ":")
	return strings.Join(words, " ") + " " + exceptionClass
}
