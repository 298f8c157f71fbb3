package explain

// This file finds the messages that a node logs again and again. Kafka logs many lasting
// faults as warnings or even as INFO, because each single occurrence is harmless.

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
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
	recurrenceWindow    = 60 * 60 // how far back entries are counted
	maxOtherRecurrences = 3

	// A message has stopped if it is absent for this many of its average intervals, and for at
	// least minQuietSeconds.
	quietIntervals  = 3
	minQuietSeconds = 30

	// minFloodCount is the count from which a known fault is reported whatever its period. A client
	// that retries in a loop fills the part of a log that is read within a second.
	minFloodCount = 1000
)

// A threshold is the least repetition that is reported.
type threshold struct {
	// moments is the number of different seconds in which the message was logged. One event
	// often produces a message for each partition.
	moments int
	seconds int // from the first occurrence to the last

	// maxInterval is the longest average time between two moments, or 0 for no limit.
	maxInterval int
}

var (
	explainedThreshold = threshold{moments: 5, seconds: 15}
	unknownThreshold   = threshold{moments: 10, seconds: 60}

	// restartThreshold applies to the messages that healthy nodes log while another node restarts.
	restartThreshold = threshold{moments: 10, seconds: 5 * 60}

	// rebalanceThreshold applies to the rebalances of one group. Deployments and autoscaling also
	// cause rebalances, but not at this rate.
	rebalanceThreshold = threshold{moments: 12, seconds: 60, maxInterval: 15}
)

// memberLoss is a pattern for the ways in which a consumer loses its group membership.
const memberLoss = `has failed, removing it from the group|consumer poll timeout has expired|` +
	`fenced from the group because|is fenced by existing member`

// refusal is a pattern for the messages with which a server refuses a login or a request.
const refusal = `Failed (re-)?authentication with|is Denied operation`

var (
	// refusedClient matches those messages. They do not name the client ID.
	refusedClient = text.LazyRegexp(refusal)

	// infoSymptom matches the faults that Kafka logs as INFO.
	infoSymptom = text.LazyRegexp(refusal + `|Rejected connection from|` +
		`Closing connection due to error during produce|Auto topic creation failed|` +
		`Completed rollback of ongoing transaction|` + memberLoss)

	// lostMember matches the messages that give the reason why a consumer group rebalances.
	lostMember = text.LazyRegexp(memberLoss)

	// rebalance matches the start of a rebalance, up to the name of the group.
	rebalance = text.LazyRegexp(`Preparing to rebalance group \S+`)

	// clientMistake matches the messages that are normal once, for example after a client has
	// crashed, and that a broker's restart does not make recur.
	clientMistake = lazyAlternatives(`Completed rollback of ongoing transaction|smaller than the last seen epoch|` +
		memberLoss)

	// httpProbe matches the warning for an HTTP request, which is usually a health check.
	httpProbe = text.LazyRegexp(`Invalid receive \(size = 1195725856 `)

	// peerUnavailable matches the messages about a node that is down, or whose name does not
	// resolve while its container is replaced. "Connection to node 2 failed authentication" must not
	// match, because that node has answered.
	peerUnavailable = lazyAlternatives(`could not be established|Error connecting to node|Connection to \S+ .*` +
		`(\) failed\.|was disconnected)|Error (sending|in response for) fetch|` +
		`Error when sending leader epoch request|timed out before|Unable to resolve address|` +
		`Bootstrap broker .* disconnected`)

	// peerName matches the part of such a message that identifies the other node.
	peerName = text.LazyRegexp(`(Connection to|Error connecting to) node \S+|` +
		`ReplicaFetcher replicaId=\d+, leaderId=\d+`)
)

// IsRefusedClient reports whether the entry only records that the node has refused a login or a
// request. Any client can cause that, including kraftctl.
func (b Blame) IsRefusedClient() bool {
	return b.entry.level == levelInfo && refusedClient().MatchString(b.entry.line)
}

// ReadRecurrences returns the recurring messages of each node in a log, the most informative first: all
// that have specific advice, and up to three others. It considers the last hour of the node's last run, and only
// the messages that have not stopped. idle is the time since the log was last written, or 0 for a copy of a log.
// Entries caused by clients with the given IDs are ignored.
func ReadRecurrences(log Log, idle time.Duration, ignoredClientIDs ...string) []Recurrence {
	var all []Recurrence
	for _, run := range log {
		found := findRecurrences(run.entriesWithout(ignoredClientIDs), int(idle.Seconds()))
		specific := len(sliceutil.Filter(found, func(r Recurrence) bool { return r.usefulness() == hasSpecificAdvice }))
		for _, recurrence := range found[:min(len(found), specific+maxOtherRecurrences)] {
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
		isFlood := group.count >= minFloodCount
		if !isFlood && !group.reaches(explainedThreshold) || group.hasStopped() {
			continue
		}
		blame, rank := group.last.blame()
		needed := thresholdFor(group.last, rank)
		isKnownFlood := isFlood && blame.Known != nil && needed == explainedThreshold
		if !isKnownFlood && !group.reaches(needed) {
			continue
		}

		// One fault is often logged in several wordings, or once for each topic. A client's wrong
		// password must not hide the node's own.
		hasSameCause := func(other Recurrence) bool {
			return blame.Known != nil && other.Known != nil && other.Known.Cause == blame.Known.Cause &&
				other.IsRefusedClient() == blame.IsRefusedClient()
		}
		if !slices.ContainsFunc(found, hasSameCause) {
			period := time.Duration(group.oldestAge-group.newestAge) * time.Second
			found = append(found, Recurrence{Blame: blame, Count: group.count, Period: period})
		}
	}

	// The rebalances add nothing to a message that gives their reason.
	if slices.ContainsFunc(found, func(r Recurrence) bool { return r.entry.matches(lostMember()) }) {
		found = slices.DeleteFunc(found, func(r Recurrence) bool {
			return r.entry.matches(rebalance()) && !r.entry.matches(lostMember())
		})
	}

	slices.SortStableFunc(found, func(a, b Recurrence) int { return cmp.Compare(b.usefulness(), a.usefulness()) })
	return found
}

// hasSpecificAdvice is the highest [Recurrence.usefulness].
const hasSpecificAdvice = 2

// usefulness ranks a message with specific advice above one that only shows a symptom.
func (r Recurrence) usefulness() int {
	switch {
	case r.Known == nil:
		return 0
	case r.Known.isTransient || r.Known.Wrapper:
		return 1
	default:
		return hasSpecificAdvice
	}
}

// thresholdFor returns the repetition from which a message with the given relevance is reported.
func thresholdFor(e entry, rank relevance) threshold {
	switch {
	case e.matches(clientMistake()):
		return explainedThreshold
	case e.matches(rebalance()):
		return rebalanceThreshold
	case rank == transient || e.matches(peerUnavailable()):
		return restartThreshold
	case rank == unexplained:
		return unknownThreshold
	default:
		return explainedThreshold
	}
}

func (r *repetitions) reaches(t threshold) bool {
	period := r.oldestAge - r.newestAge
	isFrequent := t.maxInterval == 0 || period <= t.maxInterval*(r.moments-1)
	return r.moments >= t.moments && period >= t.seconds && isFrequent
}

// hasStopped reports whether the message is overdue.
func (r *repetitions) hasStopped() bool {
	interval := (r.oldestAge - r.newestAge) / max(1, r.moments-1)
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
		// nodes do not add up to one long outage. The same goes for rebalances.
		followsPause := age-group.oldestAge > minQuietSeconds
		if !followsPause || !e.matches(peerUnavailable()) && !e.matches(rebalance()) {
			group.add(age)
		}
	}
	return groups
}

// mayShowFault reports whether an entry shows a fault if it recurs.
func (e entry) mayShowFault() bool {
	if e.level < levelWarn {
		return infoSymptom().MatchString(e.line) || rebalance().MatchString(e.line)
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

	// So are the rebalances of different groups, whose names often differ only in digits.
	if group := rebalance().FindString(e.line); group != "" && !e.matches(lostMember()) {
		return group
	}

	words := strings.Fields(e.line)
	words = slices.DeleteFunc(words[:min(len(words), maxWords)], func(word string) bool {
		return strings.ContainsAny(word, "0123456789")
	})
	exceptionClass, _, _ := strings.Cut(e.deepestException(), ":")
	return strings.Join(words, " ") + " " + exceptionClass
}
