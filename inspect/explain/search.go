package explain

import (
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kerr"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/sliceutil"
	"github.com/kraftctl/kraftctl/internal/text"
)

// This file finds messages by what people type into a search box: the name of an exception, an
// error code, or a few keywords.

const (
	// maxKeywords is the number of words above which a text counts as a message. The words of an
	// unknown message could occur in an unrelated explanation.
	maxKeywords = 3
	// minKeywordLength excludes the words that occur almost everywhere.
	minKeywordLength = 3
	// maxErrorCode is an upper bound for the error codes of Kafka's protocol.
	maxErrorCode = 255
)

var (
	// exceptionName matches a class name with an optional package. Group 1 is the simple name.
	exceptionName = text.LazyRegexp(`^(?:[a-z]\w*\.)*(\w+(?i:exception|error)):?$`)

	// errorCodeSuffixes are the words that Kafka's error codes add to the names of their exceptions,
	// as in TOPIC_AUTHORIZATION_FAILED for TopicAuthorizationException.
	errorCodeSuffixes = []string{"", "error", "exception", "failed", "failure", "number"}
)

// messagesByException has the error codes or templates of the exceptions whose names do not follow
// from them. The codes are from Kafka's class org.apache.kafka.common.protocol.Errors.
var messagesByException = map[string][]string{
	"BindException": {
		"Socket server failed to bind to …: Address already in use",
		"Socket server failed to bind to …: Cannot assign requested address",
	},
	"ControllerMovedException":             {"STALE_CONTROLLER_EPOCH"},
	"CorruptRecordException":               {"CORRUPT_MESSAGE"},
	"DelegationTokenDisabledException":     {"DELEGATION_TOKEN_AUTH_DISABLED"},
	"GroupNotEmptyException":               {"NON_EMPTY_GROUP"},
	"InconsistentNodeIdException":          {"Configured node.id … doesn't match stored node.id … in meta.properties"},
	"InvalidConfigurationException":        {"INVALID_CONFIG"},
	"InvalidPidMappingException":           {"INVALID_PRODUCER_ID_MAPPING"},
	"InvalidReceiveException":              {"Invalid receive (size = … larger than …)"},
	"InvalidTxnTimeoutException":           {"INVALID_TRANSACTION_TIMEOUT"},
	"RecordBatchTooLargeException":         {"RECORD_LIST_TOO_LARGE"},
	"SSLHandshakeException":                {"SSL handshake failed"},
	"SslAuthenticationException":           {"SSL handshake failed"},
	"TopicExistsException":                 {"Topic '…' already exists"},
	"UnsupportedByAuthenticationException": {"DELEGATION_TOKEN_REQUEST_NOT_ALLOWED"},
	"TimeoutException": {
		"REQUEST_TIMED_OUT",
		"Timed out waiting for a node assignment",
		"Topic … not present in metadata after … ms",
	},
}

// Search returns the messages for an exception name, an error code or up to three keywords, the
// best first. Of the messages that share an explanation, it returns only one. It is the fallback
// when [Explain] finds no message in query.
func Search(query string) []*Message {
	var found []*Message
	if groups := exceptionName().FindStringSubmatch(query); groups != nil {
		query = groups[1]
		found = findException(query)
	}
	if len(found) == 0 {
		found = findKeywords(Keywords(query))
	}
	if len(found) == 0 {
		found = findErrorCode(query)
	}

	sameExplanation := sliceutil.GroupBy(found, func(m *Message) string { return m.Cause + m.Fix.Text })
	return sliceutil.Map(sameExplanation, func(messages []*Message) *Message { return messages[0] })
}

// Keywords returns the lowercase words of query, or nil if query is not a short list of keywords.
func Keywords(query string) []string {
	words := strings.Fields(normalize(query))
	isDistinctive := func(word string) bool { return len(word) >= minKeywordLength }
	if len(words) > maxKeywords || !slices.ContainsFunc(words, isDistinctive) {
		return nil
	}
	return words
}

// findException returns the messages that Kafka reports with an exception, given its simple name.
func findException(name string) []*Message {
	for exception, templates := range messagesByException {
		if !strings.EqualFold(exception, name) {
			continue
		}
		var found []*Message
		for _, template := range templates {
			found = append(found, findTemplate(template)...)
		}
		return found
	}

	// Most codes consist of the words of their exception: NOT_CONTROLLER, NotControllerException.
	stem := strings.TrimSuffix(strings.ToLower(name), "exception")
	for _, suffix := range errorCodeSuffixes {
		if found := findErrorCode(stem + suffix); len(found) > 0 {
			return found
		}
	}
	return nil
}

// findTemplate returns the message with the given text, which may be an error code.
func findTemplate(template string) []*Message {
	if found := selectMessages(func(m *Message) bool { return m.Text == template }); len(found) > 0 {
		return found
	}
	return findErrorCode(template)
}

// findErrorCode returns the message for an error code of Kafka's protocol, ignoring case and
// underscores. For a code that the catalog lacks, the cause is the protocol's own description.
func findErrorCode(code string) []*Message {
	code = strings.ReplaceAll(code, "_", "")
	isCode := func(name string) bool { return strings.EqualFold(strings.ReplaceAll(name, "_", ""), code) }
	if found := selectMessages(func(m *Message) bool { return isCode(m.Text) }); len(found) > 0 {
		return found
	}

	for number := int16(1); number <= maxErrorCode; number++ {
		protocolError := kerr.TypedErrorForCode(number)
		if !isCode(protocolError.Message) {
			continue
		}

		fix := "Pass the complete log line to kraftctl explain, or run kraftctl doctor to check the cluster."
		if protocolError.Retriable {
			fix = "Clients retry after this error. If it persists, run kraftctl doctor to check the cluster."
		}
		return []*Message{{
			Text:  protocolError.Message,
			When:  "in a response from a broker or controller",
			Cause: protocolError.Description,
			Fix:   finding.Advice(fix),
		}}
	}
	return nil
}

// findKeywords returns the messages that contain all keywords. If there are none, it returns
// those whose causes supply the missing keywords.
func findKeywords(keywords []string) []*Message {
	if len(keywords) == 0 {
		return nil
	}

	found := selectMessages(func(m *Message) bool { return HasKeywords(m.Text, keywords) })
	if len(found) == 0 {
		found = selectMessages(func(m *Message) bool { return HasKeywords(m.Text+" "+m.Cause, keywords) })
	}

	// The shorter a message is, the more of it the keywords cover.
	slices.SortStableFunc(found, func(a, b *Message) int { return len(a.Text) - len(b.Text) })
	return found
}

// HasKeywords reports whether each of the lowercase keywords begins a word of text. The keyword
// "fenc" thus finds both "fenced" and "fencing", but "lock" does not find "clock".
func HasKeywords(text string, keywords []string) bool {
	separate := func(s string) string { return " " + strings.Join(strings.FieldsFunc(s, isWordSeparator), " ") }
	words := separate(normalize(text))
	isMissing := func(keyword string) bool {
		wanted := separate(keyword)
		return wanted == " " || !strings.Contains(words, wanted)
	}
	return len(keywords) > 0 && !slices.ContainsFunc(keywords, isMissing)
}

// selectMessages returns the messages that satisfy a condition, in the order of the catalog.
func selectMessages(isWanted func(*Message) bool) []*Message {
	var found []*Message
	messages := Messages()
	for i := range messages {
		if isWanted(&messages[i]) {
			found = append(found, &messages[i])
		}
	}
	return found
}
