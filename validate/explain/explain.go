// Package explain maps what Kafka itself says, at start-up, while it runs, when storage is formatted, and in its clients,
// to the cause, the rule of the linter that finds it first, and what to do.
//
// The messages are in messages.txt: the text with … for what varies. Text pasted from a log is matched with its timestamps, class
// names and stack frames in place: Explain finds the messages in it, the most specific first. Where none is there word for
// word, Closest ranks messages by the words they share with the text, rare words counting most.
//
// A message that reports an error code is explained by that code if the catalogue marks the code as decisive.
//
// [ReadLog] selects one entry of a whole log. It starts from the entry with which the node
// began to exit, and searches earlier errors only if that entry does not contain its cause.
// In the log of a node that has not exited, an error counts only if it is recent or has a
// lasting effect.
//
// The texts are those of Kafka 3.3 to 4.4: printed by real nodes and tools, or found in the classes of the released jars, some of
// the JDK and the system below it. … also stands for what differs between releases.
package explain

import (
	"cmp"
	_ "embed"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"
	"sync"
	"unicode"

	"github.com/kraftctl/kraftctl/kraft/release"
)

// Message is one message of Kafka's and what it means.
type Message struct {
	Text string `json:"message"` // the message; … stands for what varies
	When string `json:"when"`    // says in which part of a node's life it is seen, such as "during node startup"
	// Cause says what happened, Fix what to do.
	Cause string   `json:"cause"`
	Fix   string   `json:"fix"`
	Rules []string `json:"ruleNames,omitempty"` // the slugs of the rules that find the cause in configurations
	// Wrapper means that it only says that something failed. The message or exception with it says why.
	Wrapper bool `json:"-"`
	// isDecisive marks an error code that replaces the explanation of a message that reports it.
	isDecisive bool

	// pieces are what Text has around …, folded. After the piece with the number level, if there is one, comes a level of metadata.version.
	// word is one that a text with the message has for certain; "" when there is none.
	pieces []string
	level  int
	word   string
}

//go:embed messages.txt
var catalogue string

// Messages lists the catalogue in its order. It must not be changed.
var Messages = sync.OnceValue(func() (all []Message) {
	when := ""
	for paragraph := range strings.SplitSeq(strings.TrimSpace(catalogue), "\n\n") {
		if heading, found := strings.CutPrefix(paragraph, "== "); found {
			when = heading
			continue
		}
		texts, about, _ := strings.Cut(paragraph, "\n  ")
		m := Message{When: when}
		for line := range strings.SplitSeq(about, "\n") {
			switch name, value, _ := strings.Cut(strings.TrimSpace(line), ": "); name {
			case "cause":
				m.Cause = value
			case "fix":
				m.Fix = value
			case "rules":
				m.Rules = strings.Fields(value)
			case "wrapper":
				m.Wrapper = true
			case "decisive":
				m.isDecisive = true
			case "level":
				m.level, _ = strconv.Atoi(value) // a test reads them all
			}
		}
		for m.Text = range strings.SplitSeq(texts, "\n") {
			m.pieces, m.word = nil, ""
			for piece := range strings.SplitSeq(fold(m.Text), "…") {
				// What varies may be empty, so the blanks around it are no part of the piece.
				if piece = strings.TrimSpace(piece); piece != "" {
					m.pieces = append(m.pieces, piece)
				}
				if inner := strings.FieldsFunc(piece, noWord); len(inner) > 2 { // the first and the last may go on in what varies
					m.word = slices.MaxFunc(append(inner[1:len(inner)-1], m.word), func(a, b string) int { return cmp.Compare(len(a), len(b)) })
				}
			}
			all = append(all, m)
		}
	}
	return all
})

type span struct {
	message    *Message
	start, end int
	weight     int // the number of characters that are the message's own
}

// Explain finds the messages of the catalogue in text, such as some pasted lines of a log, in the order of how much of the
// text is theirs. A message inside another one's text is left out, and so is one that only says that something failed, when
// another says why. The start of a message, of at least 20 characters, counts.
func Explain(text string) []*Message {
	folded := fold(text)
	there := map[string]bool{"": true}
	for word := range strings.FieldsFuncSeq(folded, noWord) {
		there[word] = true
	}
	var spans []span
	for i, m := range Messages() {
		if there[m.word] {
			if s, ok := Messages()[i].find(folded); ok {
				spans = append(spans, s)
			}
		}
	}
	spans = withoutFrames(spans, strings.Contains(strings.TrimSpace(text), "\n"))
	slices.SortStableFunc(spans, func(a, b span) int { return cmp.Compare(b.weight, a.weight) })
	var found []*Message
	for i, s := range spans {
		inside := func(other span) bool { return s.start < other.end && other.start < s.end }
		if !slices.ContainsFunc(spans[:i], inside) {
			found = append(found, s.message)
		}
	}
	if len(found) == 0 {
		return quoted(folded)
	}
	if slices.ContainsFunc(found, func(m *Message) bool { return !m.Wrapper }) {
		return slices.DeleteFunc(found, func(m *Message) bool { return m.Wrapper })
	}
	return []*Message{found[0].quoting(text)}
}

// withoutFrames removes each message whose variable part contains a decisive error code.
// The code is then the better explanation: a heartbeat that fails with
// BROKER_ID_NOT_REGISTERED has a different cause from one that times out.
func withoutFrames(spans []span, isMultiline bool) []span {
	// Folded text has no line breaks, so a distant code may belong to another line.
	reach := farthest
	if isMultiline {
		reach = 40
	}

	return slices.DeleteFunc(slices.Clone(spans), func(frame span) bool {
		end := frame.end
		if strings.HasSuffix(frame.message.Text, "…") {
			end += reach
		}
		return slices.ContainsFunc(spans, func(code span) bool {
			isInside := code.message.isDecisive && frame.start < code.start && code.start < end
			return isInside && !strings.Contains(fold(frame.message.Text), fold(code.message.Text))
		})
	})
}

// quoting returns a message that only says that something failed, with the last exception in the text below it, which nobody explains.
func (m *Message) quoting(text string) *Message {
	with := *m
	for line := range strings.Lines(text) {
		if said := strings.TrimSpace(line); exception().MatchString(said) {
			with.Cause = m.Cause + " The exception is: " + release.HideSecrets(shortened(strings.TrimPrefix(said, "Caused by: ")))
		}
	}
	return &with
}

// farthest is the most text that … stands for.
const farthest = 2000

func (m *Message) find(text string) (span, bool) {
	s := span{message: m, start: -1}
	for number, piece := range m.pieces {
		i := strings.Index(text[s.end:], piece)
		if i < 0 || s.start >= 0 && i > farthest {
			return s, false
		}
		if s.start < 0 {
			s.start = i
		}
		s.end += i + len(piece)
		s.weight += len(piece)
		if number+1 == m.level {
			s.message = m.translated(text[s.end:])
		}
	}
	return s, s.weight > 0
}

// translated returns the message with the release that the level at the start of a text stands for.
func (m *Message) translated(text string) *Message {
	digits := strings.TrimLeft(text, " ")
	digits = digits[:len(digits)-len(strings.TrimLeft(digits, "0123456789"))]
	level, err := strconv.ParseInt(digits, 10, 16)
	v, known := release.Newest().MetadataVersionAt(int16(level))
	if err != nil || !known {
		return m
	}
	with := *m
	with.Cause += fmt.Sprintf(" Feature level %d is metadata.version %s, introduced in Kafka %s.", level, v.Name, v.Line())
	return &with
}

// quoted finds the messages a text is a part of, if that is enough to distinguish them from others.
func quoted(text string) []*Message {
	const enough = 20
	if text = strings.Trim(text, `"' .…`); len(text) < enough {
		return nil
	}
	var found []*Message
	for i, m := range Messages() {
		if strings.Contains(fold(m.Text), text) {
			found = append(found, &Messages()[i])
		}
	}
	return found
}

func noWord(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) }

// fold makes texts equal that differ in case, blanks and the form of quotes.
func fold(text string) string {
	text = strings.Map(func(r rune) rune {
		switch r {
		case '’', '‘', '`':
			return '\''
		case '“', '”':
			return '"'
		}
		return unicode.ToLower(r)
	}, text)
	return strings.Join(strings.Fields(text), " ")
}

// index returns the words of each message and of its rules, true for those of its text, and how much a word says: rare ones more.
func index() (all []map[string]bool, weight map[string]float64) {
	weight = map[string]float64{}
	for _, m := range Messages() {
		both := words(strings.Join(m.Rules, " "))
		for word := range both {
			both[word] = false
		}
		maps.Copy(both, words(m.Text))
		all = append(all, both)
		for word := range both {
			weight[word]++
		}
	}
	for word, count := range weight {
		weight[word] = math.Log(1 + float64(len(all))/count)
	}
	return all, weight
}

// Closest lists the messages that share most words with a text, the closest first; at most n, and none that shares less than a fifth.
// Rare words count most.
func Closest(text string, n int) []*Message {
	all, weight := index()
	asked, score := words(text), map[*Message]float64{}
	var found []*Message
	for i := range Messages() {
		m, shared, whole := &Messages()[i], 0.0, 0.0
		for word, own := range all[i] {
			if own || asked[word] {
				whole += weight[word]
			}
			if asked[word] {
				shared += weight[word]
			}
		}
		if score[m] = shared / max(whole, 1); score[m] >= 0.2 {
			found = append(found, m)
		}
	}
	slices.SortStableFunc(found, func(a, b *Message) int { return cmp.Compare(score[b], score[a]) })
	return found[:min(n, len(found))]
}

// words returns the words of a text that can distinguish messages: of three letters or more, keys of configurations whole.
func words(text string) map[string]bool {
	found := map[string]bool{}
	for _, word := range strings.FieldsFunc(fold(text), func(r rune) bool { return noWord(r) && r != '.' && r != '_' }) {
		if word = strings.Trim(word, "._"); len(word) >= 3 && strings.IndexFunc(word, unicode.IsLetter) >= 0 {
			found[word] = true
		}
	}
	return found
}
