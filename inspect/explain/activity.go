package explain

import (
	"slices"
	"strings"
	"time"
)

// This file quotes a log without interpreting it. It runs for healthy nodes too, so it parses
// only the lines that it needs.

// LastEntries returns quotes of up to count entries at the end of a log, oldest first. Entries
// caused by clients with the given IDs are ignored. The result is nil if the log combines several nodes.
func LastEntries(log string, count int, ignoredClientIDs ...string) []string {
	const maxBytes = 32 << 10 // enough for a few entries with stack traces
	if len(log) > maxBytes {
		_, log, _ = strings.Cut(log[len(log)-maxBytes:], "\n")
	}

	entries := entriesOfOnlyNode(Parse(log), ignoredClientIDs)

	var quotes []string
	for _, e := range entries[max(0, len(entries)-count):] {
		quotes = append(quotes, e.quoteWithCause())
	}
	return quotes
}

// ShutdownTime returns the time, as logged, at which a node completed the shutdown that a signal
// requested. It returns "" if the log does not end with such a shutdown, or combines several nodes.
func ShutdownTime(log Log) string {
	// KafkaRaftServer logs this message after it has stopped all roles, also after a fatal error.
	const serverStopped = "App info kafka.server for "

	entries := entriesOfOnlyNode(log, nil)
	signal := slices.IndexFunc(entries, lineContains(shutdownRequested))
	if signal < 0 || findFatalEntry(entries[:signal+1]) >= 0 {
		return ""
	}
	last := entries[len(entries)-1]
	if !strings.Contains(last.line, serverStopped) {
		return ""
	}
	return last.loggedTime()
}

// entriesOfOnlyNode returns the entries since the last start, or nil if the log combines several nodes.
func entriesOfOnlyNode(log Log, ignoredClientIDs []string) []entry {
	runs := slices.DeleteFunc(slices.Clone(log), func(run *nodeRun) bool { return len(run.entries) == 0 })
	if len(runs) != 1 {
		return nil
	}
	return runs[0].entriesWithout(ignoredClientIDs)
}

// EndTime returns the date and time of the last dated entry in a log, or the zero time. Logs have
// no time zone, so the result is only good for ordering the files of one log.
func EndTime(log string) time.Time {
	for _, line := range slices.Backward(strings.Split(log, "\n")) {
		_, content := cutPrefixes(line)
		if e, beginsEntry := parseEntry(content); beginsEntry && !e.date.IsZero() {
			return e.date.Add(time.Duration(e.second) * time.Second)
		}
	}
	return time.Time{}
}

// LastError returns a quote of the last entry with the level ERROR, or "" if there is none.
// Entries caused by clients with the given IDs are ignored.
func LastError(log string, ignoredClientIDs ...string) string {
	const maxAttempts = 100 // the word can also be part of a message
	for range maxAttempts {
		position := strings.LastIndex(log, "ERROR ")
		if position < 0 {
			break
		}
		start := strings.LastIndexByte(log[:position], '\n') + 1

		// The entry ends where the next one begins.
		var run nodeRun
		for line := range strings.Lines(log[start:]) {
			_, line = cutPrefixes(line)
			if _, beginsEntry := parseEntry(line); beginsEntry && len(run.entries) > 0 {
				break
			}
			run.addLine(line)
		}
		if entries := run.entriesWithout(ignoredClientIDs); len(entries) > 0 && entries[0].level == levelError {
			return entries[0].quoteWithCause()
		}
		log = log[:start]
	}
	return ""
}

// quoteWithCause quotes the first line of the entry and its deepest exception.
func (e entry) quoteWithCause() string {
	if len(e.exceptions) == 0 {
		return quotable(e.line)
	}
	return joinQuotes(e.line, e.exceptions[len(e.exceptions)-1])
}
