package explain

// This file explains a single log entry and ranks it. The choice among the entries of a
// log is in blame.go.

import (
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/text"
	"github.com/kraftctl/kraftctl/kraft/release"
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

// blame returns the explanation of an entry and its relevance. It adjusts the relevance
// that the catalog lookup gives according to the effect that the entry has on the node.
func (e entry) blame() (Blame, relevance) {
	blame, rank := e.lookUp()
	blame.entry = e

	isKnown := blame.Known != nil
	isSurvivedError := rank == explained && !e.isFatal
	switch {
	case isKnown && blame.Known.isTransient:
		return blame, transient
	case isSurvivedError && e.impairsNode():
		return blame, lasting
	case invalidRequest().MatchString(e.line):
		return blame, oneRequest
	case !isKnown && requestError().MatchString(e.line):
		// A known error keeps its rank, because the catalog has advice for it.
		return blame, oneRequest
	default:
		return blame, rank
	}
}

// impairsNode reports whether a node that survives the entry's error still does not work.
func (e entry) impairsNode() bool {
	return e.isLasting() || e.blocksElection()
}

// lookUp finds an entry in the catalog. It prefers the deepest known exception to the
// logged line. The quote always ends with the deepest exception, even if that is unknown.
func (e entry) lookUp() (Blame, relevance) {
	lineMessages := Explain(e.line)
	isWrapper := len(lineMessages) > 0 && lineMessages[0].Wrapper

	// A line that only reports a failure adds nothing to its exception, so it is not quoted.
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

	// No exception is known, so the line is the only possible explanation.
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
		part := quotable(fullPart)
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

// quotable returns a line without its secrets, shortened to maxQuoteLength.
func quotable(line string) string { return text.Truncate(release.HideSecrets(line), maxQuoteLength) }
