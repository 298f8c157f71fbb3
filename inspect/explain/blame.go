package explain

import (
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
)

// Blame is the log entry that best explains why a node stopped or does not work.
type Blame struct {
	// Source names the node if the log combines several nodes, as the log of Docker Compose does.
	Source string
	// Quote quotes the logged line and its exception.
	Quote string
	// Known is the message of the catalog that explains the entry, or nil if there is none.
	Known *Message

	// Fatal is true if the log shows that the error stopped the node.
	Fatal bool
	// Exit quotes the error with which the node exited, if Quote is a warning that explains it.
	Exit string
	// Harmless is true if the entry may not be a problem at all. It did not stop the node, and
	// it is either a warning with a lasting effect, or an unknown error without an exception.
	Harmless bool
	// IsSymptom is true if the entry is only a warning of a node that has lost its quorum leader
	// after it started. The fault is then usually on another node.
	IsSymptom bool

	entry entry // the entry that Quote is taken from
}

// The time limits within which entries are considered related.
const (
	// recentSeconds is the longest interval at which a persistent error repeats. It is also the
	// default of initial.broker.registration.timeout.ms, and twice that of log.dir.failure.timeout.ms.
	recentSeconds = 60
	// immediateSeconds is the longest time between an exception and the exit that it causes.
	immediateSeconds = 5
	// maxShutdownSeconds is how long a node may continue to log after a fatal error.
	maxShutdownSeconds = 10 * 60
)

var (
	// fatalPhrases are in the messages after which Kafka always exits. Every error is searched for them,
	// and a pattern with alternatives is far slower.
	fatalPhrases = []string{
		"Exiting Kafka due to fatal", "Encountered fatal fault", "Received a fatal error while waiting",
		"Got exception while starting SharedServer", notRegistered, "Stopped due to fatal error",
		"Stopping the server as it",
	}
	fatalStartup = text.LazyRegexp(`Fatal error during \w+ startup`)

	// startupLine matches messages that Kafka logs only during a start, and in the same file as the
	// end of the start.
	startupLine = lazyAlternatives(processStarted + `|Transition from SHUTDOWN to STARTING|` +
		`\[(Broker|Controller)Server id=\d+\] Waiting for |` +
		// A node that is stuck repeats these messages, so they also appear in the tail of its log.
		`[Tt]he loader is still catching up|Unable to register the broker because`)

	// storageError matches an I/O error for which Kafka takes a log directory offline.
	storageError = lazyAlternatives(`LogDirFailureChannel|KafkaStorageException|` +
		`Error while .* (in (log )?dir|(checkpoint|metadata) file) |No space left on device|` +
		`Input/output error|Read-only file system|Disk error while|Failed to create or validate`)

	// lastingError matches other errors that are logged once, and whose effect remains.
	lastingError = lazyAlternatives(`OutOfMemoryError|Too many open files|Uncaught exception in thread|` +
		`\]:? Error due to|Encountered metadata \w+ fault|` + failedCoordinator + `|` +
		`Unexpected error occurred (while processing|during truncation)`)

	// lastingWarning matches the warnings that are logged once, and whose effect remains.
	lastingWarning = text.LazyRegexp(`marked (as )?stray and renamed to`)

	// invalidRequest matches the errors for a request that Kafka cannot parse. Any client or
	// port scanner can cause them.
	invalidRequest = lazyAlternatives(`Closing socket for|Exception while processing request from`)

	// requestError matches an error that fails only one valid request.
	requestError = lazyAlternatives(`Unexpected error handling request|Error when handling request|` +
		`Error processing \w+ (operation|with max)`)

	// dirFailureExit matches the messages with which a broker exits after a log directory failed.
	dirFailureExit = text.LazyRegexp(`Shutdown broker because|Shutting down because couldn't communicate offline log`)

	// causelessException matches the exceptions that never wrap the error that led to them.
	causelessException = text.LazyRegexp(`^(java\.util\.concurrent\.(Cancellation|Timeout)Exception|` +
		`org\.apache\.kafka\.common\.internals\.FatalExitError)`)

	// leaderlessState matches a transition to a state in which a node has no quorum leader.
	leaderlessState = text.LazyRegexp(transition + `(Prospective|Candidate|Unattached|Resigned|Voted)`)

	// controllerMovedOn matches the events that make earlier errors of the active controller
	// obsolete: a change of its state in the quorum, and the return of a fenced broker.
	controllerMovedOn = lazyAlternatives(transition + `|to unfence has been granted`)
)

// Phrases in Kafka's log messages.
const (
	transition        = "Completed transition to "
	notRegistered     = "Shutting down because we were unable to register"
	shutdownRequested = "Terminating process due to signal"
	voterKeyRejected  = "sent a voter key ("
	votersChanged     = "Latest set of voters is"
)

// blameRun returns the best explanation in the entries since a node's last start.
// It returns false if the entries show no problem.
func blameRun(entries []entry) (Blame, bool) {
	// Errors that occur after a signal to stop did not cause the shutdown.
	if i := slices.IndexFunc(entries, lineContains(shutdownRequested)); i >= 0 {
		entries = entries[:i]
	}
	if len(entries) == 0 {
		return Blame{}, false
	}

	if i := findFatalEntry(entries); i >= 0 {
		blame := blameFatal(entries[i], entries[:i])
		blame.Fatal = true
		return blame, true
	}

	// Until a node has started, any of its errors may be what it is stuck on.
	isStarting := showsUnfinishedStart(entries)
	wholeRun := entries
	if !isStarting {
		entries = withoutSurvivedErrors(entries)
	}

	// Once a node is serving clients, a single failed request says nothing about its health.
	minRelevance := unexplained
	if isStarting {
		minRelevance = oneRequest
	}
	if blame, ok := blameLatest(entries, levelError, minRelevance); ok {
		return blame, true
	}
	if blame, ok := blameVoterKey(entries); ok {
		return blame, true
	}
	if blame, ok := blameMissingLeader(entries); ok {
		blame.IsSymptom = !isStarting
		return blame, true
	}
	if !isStarting {
		return blameLastingWarning(wholeRun)
	}

	// Without an error, the warnings show what is wrong, or else what the node waits for.
	if blame, ok := blameLatest(entries, levelWarn, explained); ok {
		return blame, true
	}
	return blameLatest(entries, levelInfo, explained)
}

// showsUnfinishedStart reports whether the entries include a part of a start, but not its end.
//
// The absence of the end proves nothing by itself. Kafka logs it only once, and only in server.log,
// so controller.log, state-change.log, rotated files and the tails of logs all lack it.
func showsUnfinishedStart(entries []entry) bool {
	if slices.ContainsFunc(entries, lineContains(serverStarted)) {
		return false
	}
	return slices.ContainsFunc(entries, func(e entry) bool { return startupLine().MatchString(e.line) })
}

// blameLastingWarning returns the first warning whose effect remains although the node works.
func blameLastingWarning(entries []entry) (Blame, bool) {
	warning, found := sliceutil.Find(entries, func(e entry) bool {
		return e.level == levelWarn && lastingWarning().MatchString(e.line)
	})
	if !found {
		return Blame{}, false
	}
	blame, _ := warning.blame()
	blame.Harmless = true
	return blame, true
}

// blameVoterKey returns the last request that the node rejected because it is not the voter that
// the sender expects, unless the voters have changed since. Kafka logs the rejection as INFO.
func blameVoterKey(entries []entry) (Blame, bool) {
	current := entries[indexAfterLast(entries, lineContains(votersChanged)):]
	end := indexAfterLast(current, lineContains(voterKeyRejected))
	if end == 0 {
		return Blame{}, false
	}
	blame, _ := current[end-1].blame()
	return blame, true
}

// blameMissingLeader returns a warning about the other voters if the node's last state has
// no quorum leader. Kafka does not log the loss of the quorum as an error.
func blameMissingLeader(entries []entry) (Blame, bool) {
	for _, e := range slices.Backward(entries) {
		if leaderlessState().MatchString(e.line) {
			quorumWarnings := sliceutil.Filter(entries, func(e entry) bool {
				return e.level == levelWarn && strings.Contains(e.line, "[RaftManager ")
			})
			return blameLatest(quorumWarnings, levelWarn, explained)
		}
		if strings.Contains(e.line, transition) {
			break
		}
	}
	return Blame{}, false
}

// findFatalEntry returns the index of the entry that began the node's exit, or -1. The
// shutdown often fails too, so the last fatal entry can be a mere consequence.
//
// The last fatal entry must be within maxShutdownSeconds of the end of the log. An earlier
// one belongs to the same exit if it is within recentSeconds of the next fatal entry.
func findFatalEntry(entries []entry) int {
	first := -1
	later := entries[len(entries)-1] // the end of the log, then the earliest fatal entry so far
	maxGap := maxShutdownSeconds

	for i, e := range slices.Backward(entries) {
		// A log without INFO entries does not show restarts, except as a pause.
		if strings.Contains(e.line, serverStarted) || e.secondsUntil(later) > maxGap {
			break
		}
		if e.isFatal {
			first = i
			later = e
			maxGap = recentSeconds
		}
	}
	return first
}

// blameFatal returns the cause of a fatal entry. Most fatal entries contain their cause.
// Only for the others does it search the earlier entries, which the node has survived.
func blameFatal(fatal entry, earlier []entry) Blame {
	own, ownRelevance := fatal.blame()

	var suspects, warnings []entry
	switch {
	case dirFailureExit().MatchString(fatal.line):
		// The storage error can precede the exit by up to log.dir.failure.timeout.ms.
		isStorageError := func(e entry) bool { return e.matches(storageError()) }
		suspects = sliceutil.Filter(errorsBefore(fatal, earlier, recentSeconds), isStorageError)
		if len(suspects) == 0 {
			suspects = errorsBefore(fatal, earlier, immediateSeconds)
		}
	case strings.Contains(fatal.line, notRegistered) || fatal.hidesCause():
		// The node may have waited for a timeout after the error.
		suspects = errorsBefore(fatal, earlier, recentSeconds)
		warnings = explainedWarningsBefore(fatal, earlier)
	case ownRelevance == wrapperOnly:
		// The entry gives no reason, so an error just before it is the likely cause.
		suspects = errorsBefore(fatal, earlier, immediateSeconds)
	}

	if cause, ok := blameLatest(suspects, levelError, explained); ok {
		return cause
	}

	// A node that cannot reach the controllers logs the reason only as a warning.
	if cause, ok := blameLatest(warnings, levelWarn, explained); ok {
		cause.Exit = own.Quote
		return cause
	}

	// An entry that stopped the node is never harmless, even if it is unknown.
	own.Harmless = false
	return own
}

// errorsBefore returns the errors that were logged at most maxSeconds before last,
// except those that affected only one request.
func errorsBefore(last entry, earlier []entry, maxSeconds int) []entry {
	var found []entry
	for _, e := range slices.Backward(earlier) {
		if e.secondsUntil(last) > maxSeconds {
			break
		}
		if e.level != levelError {
			continue
		}
		affectsOneRequest := requestError().MatchString(e.line) || invalidRequest().MatchString(e.line)
		if !affectsOneRequest || e.blocksElection() {
			found = append(found, e)
		}
	}
	slices.Reverse(found)
	return found
}

// explainedWarningsBefore returns the warnings in the catalog that may show what a node was
// waiting for when it gave up with the entry last.
func explainedWarningsBefore(last entry, earlier []entry) []entry {
	// A node retries several times per second, so the last warnings include every cause that persists.
	const maxWarnings = 50

	var found []entry
	for _, e := range slices.Backward(earlier) {
		if e.secondsUntil(last) > recentSeconds || len(found) == maxWarnings {
			break
		}
		if e.level == levelWarn {
			found = append(found, e)
		}
	}
	slices.Reverse(found)
	return sliceutil.Filter(found, func(e entry) bool {
		blame, _ := e.blame()
		return blame.Known != nil
	})
}

// blocksElection reports whether a controller rejected a vote because its authorizer was not
// ready. The authorizer in turn waits for a quorum leader, so the error does not go away.
func (e entry) blocksElection() bool {
	return strings.Contains(e.line, "apiKey=VOTE") && slices.ContainsFunc(e.exceptions, func(exception string) bool {
		return strings.Contains(exception, "AuthorizerNotReadyException")
	})
}

// hidesCause reports whether the deepest exception of an entry is one that never has a
// cause: the end of a wait, or the exit of a thread that has already logged its error.
func (e entry) hidesCause() bool {
	return len(e.exceptions) > 0 && causelessException().MatchString(e.exceptions[len(e.exceptions)-1])
}

// withoutSurvivedErrors returns the entries that may still apply at the end of the log.
// Kafka retries, so a fault that persists is logged again and again.
func withoutSurvivedErrors(entries []entry) []entry {
	last := entries[len(entries)-1]

	// Of the entries that are old or precede the end of the startup, only lasting errors count.
	recentStart := indexAfterLast(entries, func(e entry) bool {
		return e.secondsUntil(last) > recentSeconds || strings.Contains(e.line, serverStarted)
	})
	current := sliceutil.Filter(entries[:recentStart], entry.isLasting)

	// The controller's entries are also obsolete if they precede a change of its situation.
	recent := entries[recentStart:]
	afterChange := indexAfterLast(recent, func(e entry) bool { return controllerMovedOn().MatchString(e.line) })
	for i, e := range recent {
		precedesChange := i+1 < afterChange
		isObsolete := precedesChange && strings.Contains(e.line, "[QuorumController ")
		if !isObsolete || e.isLasting() {
			current = append(current, e)
		}
	}
	return current
}

// indexAfterLast returns the index that follows the last matching entry, or 0 if no entry
// matches.
func indexAfterLast(entries []entry, matches func(entry) bool) int {
	for i, e := range slices.Backward(entries) {
		if matches(e) {
			return i + 1
		}
	}
	return 0
}

// isLasting reports whether an entry is an error from which Kafka does not recover by itself.
func (e entry) isLasting() bool {
	if e.level != levelError {
		return false
	}
	return e.isFatal || e.matches(storageError()) || e.matches(lastingError())
}

// blameLatest returns the most relevant entry in the last burst of entries that have at
// least minLevel. Among equally relevant entries it picks the earliest, which usually caused
// the others. It returns false if no entry in the burst reaches minRelevance.
func blameLatest(entries []entry, minLevel level, minRelevance relevance) (found Blame, ok bool) {
	best := minRelevance
	for _, e := range lastBurst(entries, minLevel) {
		blame, rank := e.blame()
		if rank >= best {
			found = blame
			best = rank
			ok = true
		}
	}
	return found, ok
}

// lastBurst returns the final entries that have at least minLevel, back to the last pause
// of more than recentSeconds between two such entries. The newest entry comes first.
func lastBurst(entries []entry, minLevel level) []entry {
	var burst []entry
	for _, e := range slices.Backward(entries) {
		if e.level < minLevel {
			continue
		}
		if len(burst) > 0 && e.secondsUntil(burst[len(burst)-1]) > recentSeconds {
			break
		}
		burst = append(burst, e)
	}
	return burst
}

// FindMessages returns the explanations for the inputs, and the texts that have no explanation.
// Both are empty for logs that show no problem. ignoredClientIDs is as for [Blames].
func FindMessages(inputs []string, ignoredClientIDs ...string) (messages []*Message, unknown []string) {
	for _, input := range inputs {
		found, unexplained := explainLog(input, ignoredClientIDs)

		// The user has selected the messages of an excerpt, so even the harmless ones are explained.
		if len(found) == 0 && IsExcerpt(input) {
			unexplained = nil
			if found = Explain(input); len(found) == 0 {
				unexplained = []string{strings.TrimSpace(input)}
			}
		}
		messages = append(messages, found...)
		unknown = append(unknown, unexplained...)
	}

	sameCause := sliceutil.GroupBy(messages, func(m *Message) string { return m.Cause })
	return sliceutil.Map(sameCause, func(group []*Message) *Message { return group[0] }), unknown
}

// explainLog explains the entries of a log that doctor reports. A single line is not a log.
func explainLog(log string, ignoredClientIDs []string) (messages []*Message, unknown []string) {
	if !strings.Contains(strings.TrimSpace(log), "\n") {
		return nil, nil
	}

	const idle = 0 // the log may be a copy, so its age means nothing
	parsed := Parse(log)
	blames := Blames(parsed, ignoredClientIDs...)
	for _, recurrence := range ReadRecurrences(parsed, idle, ignoredClientIDs...) {
		blames = append(blames, recurrence.Blame)
	}
	blames = append(blames, ReadLastingFaults(parsed, idle, ignoredClientIDs...)...)
	slices.SortStableFunc(blames, func(a, b Blame) int { return sliceutil.CompareTrueFirst(a.Fatal, b.Fatal) })

	for _, blame := range blames {
		if message := blame.Explanation(); message != nil {
			messages = append(messages, message)
		} else {
			unknown = append(unknown, blame.Quote)
		}
	}
	return messages, unknown
}
