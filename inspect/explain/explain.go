package explain

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/kraft/release"
)

// maxWildcardLength is the maximum number of bytes that a wildcard matches.
const maxWildcardLength = 2000

// match is an occurrence of a message in normalized text.
type match struct {
	message    *Message
	start, end int // byte offsets in the text
	// literalLength is the number of bytes that the message's literals matched. A greater length
	// means a more specific match.
	literalLength int
}

// Explain returns the known messages that occur in text, such as a few lines of a log, with the
// most specific first. It omits a message that overlaps a more specific one, and omits those that
// only report a failure ([Message.Wrapper]) if another message gives the reason.
//
// If text contains no complete message, Explain returns the messages that contain text, provided
// that text has at least 20 bytes. The caller must not modify the messages.
func Explain(text string) []*Message {
	normalized := normalize(text)
	isMultiline := strings.Contains(strings.TrimSpace(text), "\n")

	matches := preferDecisiveCodes(findMatches(normalized), isMultiline)
	found := mostSpecificMessages(matches)
	if len(found) == 0 {
		return messagesContaining(normalized)
	}

	reasons := sliceutil.Reject(found, func(m *Message) bool { return m.Wrapper })
	if len(reasons) > 0 {
		return reasons
	}

	// Only wrappers were found, so the text's own exception has to serve as the reason.
	return []*Message{found[0].withLastException(text)}
}

// findMatches returns the first occurrence of each known message in normalized text.
func findMatches(text string) []match {
	words := map[string]bool{}
	for word := range strings.FieldsFuncSeq(text, isWordSeparator) {
		words[word] = true
	}

	var matches []match
	messages := Messages()
	for i := range messages {
		message := &messages[i]

		// Looking up one word is much faster than searching for the literals.
		if message.keyword != "" && !words[message.keyword] {
			continue
		}
		if found, ok := message.findIn(text); ok {
			matches = append(matches, found)
		}
	}
	return matches
}

// findIn looks for the message's literals, one after the other, in normalized text.
func (m *Message) findIn(text string) (match, bool) {
	found := match{message: m}
	for i, literal := range m.literals {
		gap := strings.Index(text[found.end:], literal)
		if gap < 0 {
			return match{}, false
		}

		// The first literal may be anywhere. Before each later one, a wildcard covers the gap.
		if i == 0 {
			found.start = gap
		} else if gap > maxWildcardLength {
			return match{}, false
		}
		found.end += gap + len(literal)
		found.literalLength += len(literal)

		// If a feature level follows this literal, add its name to the explanation.
		if i+1 == m.literalsBeforeLevel {
			found.message = m.withLevelName(text[found.end:])
		}
	}
	return found, found.literalLength > 0
}

// preferDecisiveCodes removes each message whose variable part contains a decisive error code.
// The code is then the better explanation: a heartbeat that fails with
// BROKER_ID_NOT_REGISTERED has a different cause from one that times out.
func preferDecisiveCodes(matches []match, isMultiline bool) []match {
	// Normalized text has no line breaks, so a distant code may belong to another line.
	const maxDistanceInMultilineText = 40
	trailingWildcardLength := maxWildcardLength
	if isMultiline {
		trailingWildcardLength = maxDistanceInMultilineText
	}

	return sliceutil.Reject(matches, func(m match) bool {
		return m.containsDecisiveCode(matches, trailingWildcardLength)
	})
}

// containsDecisiveCode reports whether one of the candidates is a decisive error code in a
// variable part of m. A wildcard at the end of m covers trailingWildcardLength bytes.
func (m match) containsDecisiveCode(candidates []match, trailingWildcardLength int) bool {
	end := m.end
	if strings.HasSuffix(m.message.Text, wildcard) {
		end += trailingWildcardLength
	}

	for _, code := range candidates {
		isInside := m.start < code.start && code.start < end
		if !isInside || !code.message.isDecisive {
			continue
		}
		// A template that spells out the code is already specific to that code.
		if !strings.Contains(normalize(m.message.Text), normalize(code.message.Text)) {
			return true
		}
	}
	return false
}

// mostSpecificMessages sorts the matches by specificity, and returns the messages of those that
// do not overlap a more specific match.
func mostSpecificMessages(matches []match) []*Message {
	slices.SortStableFunc(matches, func(a, b match) int { return cmp.Compare(b.literalLength, a.literalLength) })

	var messages []*Message
	for i, current := range matches {
		overlaps := func(other match) bool { return current.start < other.end && other.start < current.end }
		if !slices.ContainsFunc(matches[:i], overlaps) {
			messages = append(messages, current.message)
		}
	}
	return messages
}

// messagesContaining returns the messages whose text contains a normalized fragment. It returns nil
// for a fragment that is too short to identify a message.
func messagesContaining(fragment string) []*Message {
	const minLength = 20
	fragment = strings.Trim(fragment, `"' .…`)
	if len(fragment) < minLength {
		return nil
	}

	return selectMessages(func(m *Message) bool { return strings.Contains(normalize(m.Text), fragment) })
}

// withLastException returns a copy of a wrapper message whose cause quotes the last exception in
// text. That exception is the best available reason when the catalog does not know it.
func (m *Message) withLastException(text string) *Message {
	extended := *m
	for rawLine := range strings.Lines(text) {
		_, content := cutPrefixes(rawLine)
		line := strings.TrimSpace(trimIndentation(content))
		if exceptionLine().MatchString(line) {
			exception := quotable(strings.TrimPrefix(line, "Caused by: "))
			extended.Cause = m.Cause + " The exception is: " + exception
		}
	}
	return &extended
}

// withLevelName returns a copy of the message whose cause translates the feature level at the
// start of text into a metadata.version name. It returns m if that level is not known.
func (m *Message) withLevelName(text string) *Message {
	text = strings.TrimLeft(text, " ")
	afterDigits := strings.TrimLeft(text, "0123456789")
	digits := strings.TrimSuffix(text, afterDigits)
	level, err := strconv.ParseInt(digits, 10, 16)
	if err != nil {
		return m
	}
	version, isKnown := release.Newest().MetadataVersionAt(int16(level))
	if !isKnown {
		return m
	}

	extended := *m
	extended.Cause += fmt.Sprintf(" Feature level %d is metadata.version %s, introduced in Kafka %s.",
		level, version.Name, version.Line())
	return &extended
}
