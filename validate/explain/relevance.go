package explain

// This file explains a single log entry and ranks it. The choice among the entries of a
// log is in blame.go.

import (
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/text"
)

// relevance ranks how much an entry tells about the state of a node, from least to most.
type relevance int

const (
	transient   relevance = iota // healthy clusters log the message too
	oneRequest                   // an invalid request, or an unknown error that failed one request
	wrapperOnly                  // only reports that something failed
	unexplained                  // an unknown error without an exception, which may be harmless
	explained                    // a message that the catalog explains, or an exception
	lasting                      // an explained error from which Kafka does not recover
)

// transientAdvice begins the fix of a message that every healthy cluster logs at times.
const transientAdvice = "No action is needed if the message stops on its own"

// blame returns the explanation of an entry and its relevance.
func (e entry) blame() (Blame, relevance) {
	blame, rank := e.explain()
	blame.entry = e

	isKnown := blame.Known != nil
	if isKnown && strings.HasPrefix(blame.Known.Fix, transientAdvice) {
		return blame, transient
	}
	if rank == explained && !e.isFatal {
		if e.isLasting() || e.blocksElection() {
			return blame, lasting
		}
	}
	isUnknownRequestError := !isKnown && requestError().MatchString(e.line)
	if isUnknownRequestError || invalidRequest().MatchString(e.line) {
		return blame, oneRequest
	}
	return blame, rank
}

// explain looks up an entry in the catalog. It prefers the deepest known exception to the
// logged line. The quote always ends with the deepest exception, even if that is unknown.
func (e entry) explain() (Blame, relevance) {
	lineMessages := Explain(e.line)
	isWrapper := len(lineMessages) > 0 && lineMessages[0].Wrapper

	// The line of a wrapper adds nothing to its exception.
	line := e.line
	if isWrapper && len(e.exceptions) > 0 {
		line = ""
	}

	deepest := e.deepestException()
	for _, exception := range slices.Backward(e.exceptions) {
		if messages := Explain(exception); len(messages) > 0 && !messages[0].Wrapper {
			return Blame{Quote: joinQuotes(line, exception, deepest), Known: messages[0]}, explained
		}
	}

	switch {
	case len(lineMessages) > 0 && !isWrapper:
		return Blame{Quote: joinQuotes(line, deepest), Known: lineMessages[0]}, explained
	case len(e.exceptions) > 0:
		return Blame{Quote: joinQuotes(line, e.exceptions[len(e.exceptions)-1])}, explained
	case isWrapper:
		return Blame{Quote: joinQuotes(line), Known: lineMessages[0]}, wrapperOnly
	default:
		return Blame{Quote: joinQuotes(line), Harmless: true}, unexplained
	}
}

// deepestException returns the innermost cause of an entry, or "" if it has no exception.
func (e entry) deepestException() string {
	for _, exception := range slices.Backward(e.exceptions) {
		// The text below an error of the JVM need not be an exception.
		if !e.isExternal || exceptionLine().MatchString(exception) {
			return exception
		}
	}
	return ""
}

// joinQuotes joins a logged line and its causes, without empty and repeated parts.
func joinQuotes(parts ...string) string {
	var quoted string
	for _, fullPart := range parts {
		part := truncateLine(fullPart)
		switch {
		case quoted == "":
			quoted = part
		case !strings.Contains(quoted, part):
			quoted = strings.TrimRight(quoted, ":.") + ": " + part
		}
	}
	return quoted
}

// maxQuoteLength is the maximum number of characters that are quoted from one line.
const maxQuoteLength = 400

func truncateLine(line string) string { return text.Truncate(line, maxQuoteLength) }
