package explain

import (
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/text"
)

// Phrases that mark the stages of a node's life in its log.
const (
	processStarted       = "Log4jController" // in the first entry after every start
	serverStarted        = "Kafka Server started"
	registrationRejected = "because the controller returned error"
	registrationAccepted = "Successfully registered broker"
)

// untimedEntry matches an entry without a time of day. It is strict, so that it does not match
// the level names in a Log4j configuration file.
var untimedEntry = text.LazyRegexp(`^(Exception in thread|(\d+ )?(\[[^\]]*\] )?(INFO|WARN|ERROR|FATAL) )`)

// A Log is the last run of each node in a server log, in the order of the nodes' first lines. Parsing costs
// far more than any question about the result, so a caller parses each text once.
type Log []*nodeRun

// IsLog reports whether the parsed text is a log at all.
func (l Log) IsLog() bool {
	return slices.ContainsFunc(l, func(run *nodeRun) bool { return run.isLog })
}

// Blames returns, for each node in a log, the error that stopped the node after its last
// start. For a node that has not stopped, it returns the error that still applies at the
// end of the log, if any. Entries caused by clients with the given IDs are ignored.
func Blames(log Log, ignoredClientIDs ...string) (blames []Blame) {
	for _, run := range log {
		entries := run.entriesWithout(ignoredClientIDs)
		if blame, ok := blameRun(entries); ok {
			blame = withLastingDuplicate(blame, entries)
			blame.Source = run.source
			blames = append(blames, blame)
		}
	}
	return blames
}

// Explanation returns the message that explains the entry, or nil if there is none.
func (b Blame) Explanation() *Message {
	if b.Known != nil {
		return b.Known
	}

	// No exception is in the catalog, so the first line has to explain the entry.
	found := Explain(b.entry.line)
	if len(found) == 0 {
		return nil
	}
	return found[0].withLastException(strings.Join(b.entry.exceptions, "\n"))
}

// Time returns the timestamp of the entry as logged, or "" if it has none.
func (b Blame) Time() string { return b.entry.loggedTime() }

// IsExcerpt reports whether text is a selection of messages, such as a stack trace or the output of
// grep. Unlike a log, it lacks the INFO entries that would show whether a problem has ended.
func IsExcerpt(text string) bool {
	count := 0
	hasInfo := false
	for line := range strings.Lines(text) {
		_, content := unwrapLine(line)
		if e, beginsEntry := parseEntry(content); beginsEntry {
			count++
			hasInfo = hasInfo || e.level <= levelInfo
		}
	}
	return count <= 1 || !hasInfo
}

// nodeRun collects the entries of one node since its last start.
type nodeRun struct {
	source  string // the name of the node, or "" if the log does not name its nodes
	entries []entry
	isLog   bool // at least one line could only come from a log; see provesLog

	suppressedDepth int // the indentation of the suppressed exception that is being skipped, or 0
}

// entriesWithout returns the entries that were not caused by a client with one of the given IDs. The caller
// must not modify them.
func (r *nodeRun) entriesWithout(clientIDs []string) []entry {
	kept := r.entries
	for _, id := range clientIDs {
		if isCaused := lineContains("clientId=" + id); slices.ContainsFunc(kept, isCaused) {
			kept = slices.DeleteFunc(slices.Clone(kept), isCaused)
		}
	}
	return kept
}

// Parse divides the text of a log into nodes and entries.
func Parse(log string) Log {
	var runs Log
	runBySource := map[string]*nodeRun{}
	for rawLine := range strings.Lines(oldestFirst(log)) {
		source, content := unwrapLine(rawLine)
		run := runBySource[source]
		if run == nil {
			run = &nodeRun{source: source}
			runBySource[source] = run
			runs = append(runs, run)
		}
		for line := range strings.SplitSeq(content, "\n") {
			run.addLine(line)
		}
	}
	return runs
}

// addLine adds the next line of the node's log, which begins a new entry or continues
// the last one. A line that shows a restart discards the entries collected so far.
func (r *nodeRun) addLine(indented string) {
	line := trimIndentation(indented)

	// Only its indentation tells the cause of a suppressed exception from that of the entry.
	depth := len(indented) - len(line)
	switch {
	case r.suppressedDepth > 0 && depth >= r.suppressedDepth:
		return
	case strings.HasPrefix(line, "Suppressed: "):
		r.suppressedDepth = depth
	default:
		r.suppressedDepth = 0
	}

	// This is the first line that the Apache, Confluent and Bitnami images print.
	if strings.HasPrefix(line, "===> User") || strings.Contains(line, "Welcome to the Bitnami") {
		r.entries = nil
		return
	}

	// Users often paste an exception without the message that precedes it.
	e, beginsEntry := parseEntry(line)
	isException := isExceptionLine(line)
	isPastedException := isException && len(r.entries) == 0
	if !beginsEntry && !isPastedException {
		r.continueLastEntry(line, isException)
		return
	}

	// A restart or a successful registration makes earlier errors obsolete.
	switch {
	case strings.Contains(line, processStarted):
		r.entries = nil
	case strings.Contains(line, registrationAccepted):
		r.entries = slices.DeleteFunc(r.entries, lineContains(registrationRejected))
	}

	if !r.isLog {
		r.isLog = isPastedException || provesLog(e)
	}

	// An entry without a timestamp is assumed to follow the previous entry immediately.
	if e.second == unknownTime && len(r.entries) > 0 {
		previous := r.entries[len(r.entries)-1]
		e.date = previous.date
		e.second = previous.second
	}
	r.entries = append(r.entries, e)
}

// continueLastEntry adds an exception, or a further line of an external error, to the last entry.
// It discards other lines, such as stack frames.
func (r *nodeRun) continueLastEntry(line string, isException bool) {
	if len(r.entries) == 0 {
		return
	}
	last := &r.entries[len(r.entries)-1]
	continuesExternalError := last.isExternal && line != ""
	if isException || continuesExternalError {
		last.exceptions = append(last.exceptions, strings.TrimPrefix(strings.TrimSpace(line), "Caused by: "))
	}
}

// provesLog reports whether an entry cannot be a line of a configuration file that merely
// contains a word such as INFO.
func provesLog(e entry) bool {
	if e.second != unknownTime || e.isExternal {
		return true
	}
	return untimedEntry().MatchString(e.line) || scriptError().MatchString(e.line)
}
