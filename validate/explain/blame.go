package explain

import (
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/text"
)

// Blame is the log entry that best explains why a node stopped or does not work.
type Blame struct {
	Source string   // names the node if the log combines several, as docker compose does
	Said   string   // the logged line and its exception
	Known  *Message // nil if the catalogue does not have the message

	// Fatal is true if the log shows that the error stopped the node.
	Fatal bool
	// Harmless is true if only the log level suggests a problem.
	Harmless bool

	entry entry
}

// These durations are in seconds, like [entry.second].
const (
	// recent is how long a repeating error takes at most to repeat. It is also the default
	// of initial.broker.registration.timeout.ms, and twice that of log.dir.failure.timeout.ms.
	recent = 60
	// immediate is the longest time between an exception and the exit that it causes.
	immediate = 5
	// longestShutdown is how long a node may continue to log after a fatal error.
	longestShutdown = 10 * 60
)

var (
	// fatalLine matches the messages after which Kafka always exits.
	fatalLine = text.LazyRegexp(`Exiting Kafka due to fatal|Fatal error during \w+ startup|Encountered fatal fault|` +
		`Received a fatal error while waiting|Got exception while starting SharedServer|` + notRegistered + `|` +
		`Stopped due to fatal error|Stopping the server as it|^Exception in thread "main"`)

	// storageError matches an I/O error for which Kafka takes a log directory offline.
	storageError = text.LazyRegexp(`LogDirFailureChannel|KafkaStorageException|` +
		`Error while .* (in (log )?dir|(checkpoint|metadata) file) |No space left on device|` +
		`Input/output error|Read-only file system|Disk error while|Failed to create or validate`)

	// lastingError matches other errors that are logged once, and whose effect remains.
	lastingError = text.LazyRegexp(`OutOfMemoryError|Too many open files|Uncaught exception in thread|` +
		`\]:? Error due to|Encountered metadata \w+ fault|` +
		`Unexpected error occurred (while processing|during truncation)`)

	// invalidRequest matches the errors for a request that Kafka cannot parse. Any client or
	// port scanner can cause them.
	invalidRequest = text.LazyRegexp(`Closing socket for|Exception while processing request from`)

	// requestError matches an error that fails only one valid request.
	requestError = text.LazyRegexp(`Unexpected error handling request|Error when handling request|` +
		`Error processing \w+ (operation|with max)`)

	// dirFailureExit matches the messages with which a broker exits after a log directory failed.
	dirFailureExit = text.LazyRegexp(`Shutdown broker because|Shutting down because couldn't communicate offline log`)

	causelessException = text.LazyRegexp(`^(java\.util\.concurrent\.(Cancellation|Timeout)Exception|` +
		`org\.apache\.kafka\.common\.internals\.FatalExitError)`)

	// leaderlessState matches a transition to a state in which a node has no quorum leader.
	leaderlessState = text.LazyRegexp(transition + `(Prospective|Candidate|Unattached|Resigned|Voted)`)

	// controllerMovedOn matches the events that make earlier errors of the active controller
	// obsolete: a change of its state in the quorum, and the return of a fenced broker.
	controllerMovedOn = text.LazyRegexp(transition + `|to unfence has been granted`)
)

const (
	transition    = "Completed transition to "
	notRegistered = "Shutting down because we were unable to register"
	signaled      = "Terminating process due to signal"
	// transientAdvice begins the fix of a message that every healthy cluster logs at times.
	transientAdvice = "No action is needed if the message stops on its own"
)

// blameRun returns the best explanation in the entries since a node's last start.
func blameRun(entries []entry) (Blame, bool) {
	// The errors of a requested shutdown explain nothing.
	if i := slices.IndexFunc(entries, logs(signaled)); i >= 0 {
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
	isUp := slices.ContainsFunc(entries, logs(running))
	isStarting := !isUp && strings.Contains(entries[0].line, start)
	if !isStarting {
		entries = withoutSurvivedErrors(entries)
	}

	minWorth := oneRequest
	if isUp {
		minWorth = unexplained
	}
	if blame, ok := blameLatest(entries, failed, minWorth); ok {
		return blame, true
	}
	if blame, ok := blameMissingLeader(entries); ok || isUp {
		return blame, ok
	}

	// Without an error, the warnings show what is wrong, or else what the node waits for.
	if blame, ok := blameLatest(entries, warn, explained); ok {
		return blame, true
	}
	return blameLatest(entries, info, explained)
}

// blameMissingLeader returns a warning about the other voters if the node's last state has
// no quorum leader. Kafka does not log the loss of the quorum as an error.
func blameMissingLeader(entries []entry) (Blame, bool) {
	for _, e := range slices.Backward(entries) {
		if leaderlessState().MatchString(e.line) {
			ofQuorum := slices.DeleteFunc(slices.Clone(entries), func(e entry) bool {
				return e.level != warn || !strings.Contains(e.line, "[RaftManager ")
			})
			return blameLatest(ofQuorum, warn, explained)
		}
		if strings.Contains(e.line, transition) {
			break
		}
	}
	return Blame{}, false
}

// logs returns a test for whether the first line of an entry contains a phrase.
func logs(phrase string) func(entry) bool {
	return func(e entry) bool { return strings.Contains(e.line, phrase) }
}

// findFatalEntry returns the index of the entry that began the node's exit, or -1. The
// shutdown often fails too, so the last fatal entry can be a mere consequence.
func findFatalEntry(entries []entry) int {
	first := -1
	later := entries[len(entries)-1]
	limit := longestShutdown

	for i, e := range slices.Backward(entries) {
		// A log without INFO entries does not show restarts, except as a pause.
		if strings.Contains(e.line, running) || e.secondsUntil(later) > limit {
			break
		}
		if e.isFatal {
			first = i
			later = e
			limit = recent
		}
	}
	return first
}

// blameFatal returns the cause of a fatal entry. Most fatal entries contain their cause.
// Only for the others does it search the earlier entries, which the node has survived.
func blameFatal(fatal entry, earlier []entry) Blame {
	own, ownWorth := fatal.blame()

	var suspects []entry
	switch {
	case dirFailureExit().MatchString(fatal.line):
		suspects = slices.DeleteFunc(errorsBefore(fatal, earlier, recent), func(e entry) bool {
			return !e.matches(storageError())
		})
		if len(suspects) == 0 {
			suspects = errorsBefore(fatal, earlier, immediate)
		}
	case strings.Contains(fatal.line, notRegistered), fatal.hidesCause():
		suspects = errorsBefore(fatal, earlier, recent)
	case ownWorth == wrapperOnly:
		suspects = errorsBefore(fatal, earlier, immediate)
	}

	if cause, ok := blameLatest(suspects, failed, explained); ok {
		return cause
	}
	own.Harmless = false
	return own
}

// errorsBefore returns the errors that were logged at most some seconds before an entry,
// except those that affected only one request.
func errorsBefore(last entry, earlier []entry, seconds int) []entry {
	var errors []entry
	for _, e := range slices.Backward(earlier) {
		if e.secondsUntil(last) > seconds {
			break
		}
		affectsOneRequest := requestError().MatchString(e.line) || invalidRequest().MatchString(e.line)
		if e.level == failed && (!affectsOneRequest || e.blocksElection()) {
			errors = append(errors, e)
		}
	}
	slices.Reverse(errors)
	return errors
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

	var current []entry
	var isOld, hasControllerMovedOn bool
	for _, e := range slices.Backward(entries) {
		isOld = isOld || e.secondsUntil(last) > recent || strings.Contains(e.line, running)
		isObsolete := isOld || hasControllerMovedOn && strings.Contains(e.line, "[QuorumController ")
		if !isObsolete || e.isLasting() {
			current = append(current, e)
		}
		if !isOld && !hasControllerMovedOn {
			hasControllerMovedOn = controllerMovedOn().MatchString(e.line)
		}
	}
	slices.Reverse(current)
	return current
}

// isLasting reports whether an entry is an error from which Kafka does not recover by itself.
func (e entry) isLasting() bool {
	return e.level == failed && (e.isFatal || e.matches(storageError()) || e.matches(lastingError()))
}

// blameLatest returns the most informative entry in the last series of entries with at
// least the given level and worth. Of equal entries, the first is the cause of the others.
func blameLatest(entries []entry, minLevel level, minWorth worth) (found Blame, ok bool) {
	best := minWorth
	var next *entry

	for i, e := range slices.Backward(entries) {
		if e.level < minLevel {
			continue
		}
		if next != nil && e.secondsUntil(*next) > recent {
			break
		}
		next = &entries[i]

		if blame, worth := e.blame(); worth >= best {
			found = blame
			best = worth
			ok = true
		}
	}
	return found, ok
}

// worth ranks how much an entry tells about the state of a node.
type worth int

const (
	transient   worth = iota // healthy clusters log the message too
	oneRequest               // an invalid request, or an unknown error that failed one request
	wrapperOnly              // only reports that something failed
	unexplained              // an unknown error without an exception, which may be harmless
	explained                // a message that the catalogue explains, or an exception
	lasting                  // an explained error from which Kafka does not recover
)

// blame returns the explanation of an entry and its worth.
func (e entry) blame() (Blame, worth) {
	blame, value := e.explain()
	blame.entry = e

	switch {
	case blame.Known != nil && strings.HasPrefix(blame.Known.Fix, transientAdvice):
		value = transient
	case value == explained && !e.isFatal && (e.isLasting() || e.blocksElection()):
		value = lasting
	case invalidRequest().MatchString(e.line), blame.Known == nil && requestError().MatchString(e.line):
		value = oneRequest
	}
	return blame, value
}

// explain prefers the deepest exception that the catalogue has, then the logged line. It
// always quotes the deepest exception.
func (e entry) explain() (Blame, worth) {
	own := Explain(e.line)
	isWrapper := len(own) > 0 && own[0].Wrapper

	// The line of a wrapper adds nothing to its exception.
	line := e.line
	if isWrapper && len(e.exceptions) > 0 {
		line = ""
	}

	// The text below an error of the JVM need not be an exception.
	var deepest string
	for _, below := range e.exceptions {
		if exception().MatchString(below) || !e.isOutside {
			deepest = below
		}
	}

	for _, below := range slices.Backward(e.exceptions) {
		if known := Explain(below); len(known) > 0 && !known[0].Wrapper {
			return Blame{Said: quote(line, below, deepest), Known: known[0]}, explained
		}
	}

	switch {
	case len(own) > 0 && !isWrapper:
		return Blame{Said: quote(line, deepest), Known: own[0]}, explained
	case len(e.exceptions) > 0:
		return Blame{Said: quote(line, e.exceptions[len(e.exceptions)-1])}, explained
	case isWrapper:
		return Blame{Said: quote(line), Known: own[0]}, wrapperOnly
	default:
		return Blame{Said: quote(line), Harmless: true}, unexplained
	}
}

// quote joins a logged line and its causes, without empty and repeated parts.
func quote(parts ...string) string {
	var quoted string
	for _, part := range parts {
		part = shortened(part)
		switch {
		case quoted == "":
			quoted = part
		case !strings.Contains(quoted, part):
			quoted = strings.TrimRight(quoted, ":.") + ": " + part
		}
	}
	return quoted
}

// shortened returns as much of a line as is quoted.
func shortened(line string) string { return text.Shortened(line, 400) }
