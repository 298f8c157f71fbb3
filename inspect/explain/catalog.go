package explain

import (
	_ "embed"
	"strconv"
	"strings"
	"sync"
	"unicode"

	"github.com/kraftctl/kraftctl/internal/finding"
	"github.com/kraftctl/kraftctl/internal/text"
)

// wildcard stands for a variable part in [Message.Text].
const wildcard = "…"

// Message is a known message with its explanation.
type Message struct {
	// Text is the message, with an ellipsis (…) for each variable part.
	Text string `json:"message"`
	// When names the situation in which the message appears, such as "during node startup".
	When string `json:"when"`
	// Cause describes what happened.
	Cause string `json:"cause"`
	// Fix describes what to do about the cause.
	finding.Fix
	// Rules names the lint rules that detect the cause in a configuration.
	Rules []string `json:"ruleNames,omitempty"`
	// Wrapper is true if the message only reports that something failed. The reason is in an
	// accompanying message or exception.
	Wrapper bool `json:"-"`
	// LacksReplicas is true if the message reports a write that failed because other replicas are
	// down or slow. The fault is then on another broker.
	LacksReplicas bool `json:"-"`

	// headline replaces the first sentence of Cause in [Message.Summarize], unless it is empty.
	headline string
	// isDecisive is true if the message is an error code, such as BROKER_ID_NOT_REGISTERED,
	// that explains a failure better than the surrounding message does.
	isDecisive bool
	// isTransient is true if healthy clusters log the message at times.
	isTransient bool
	// literals are the normalized parts of Text between the wildcards.
	literals []string
	// literalsBeforeLevel is the number of literals that precede a metadata.version feature level
	// in the message, or 0 if the message does not contain one.
	literalsBeforeLevel int
	// keyword is a word that every occurrence of the message contains, or "". It allows most
	// messages to be ruled out without a search.
	keyword string
}

//go:embed messages.txt
var catalogText string

var loadCatalog = sync.OnceValue(func() []Message { return parseCatalog(catalogText) })

// Messages returns all known messages in the order of the catalog. The caller must not modify them.
func Messages() []Message { return loadCatalog() }

// parseCatalog parses messages.txt, whose paragraphs are headings or entries. An entry has one or
// more templates, followed by the indented attributes that they share:
//
//	== during node startup
//
//	Socket server failed to bind to …
//	  cause: Another process is using the port.
//	  fix: Stop that process.
//
// The first sentence of "cause" is the headline of a finding. If that sentence is too long or does not
// name the fault, the entry also has a "headline"; see [Message.Summarize].
//
// Each "fix" is one step. Prohibitions ("forbid") precede the steps, "case" begins an option, and
// "see" names a help topic. "run" adds a command to the preceding step, and "action" adds a
// [finding.Verb] to the preceding step or prohibition. "adds-acl" adds [finding.FirstACLWarning]
// as a step, for advice that grants a permission without printing a command.
//
// The file is embedded and tested, so it is assumed to be valid.
func parseCatalog(catalog string) []Message {
	var messages []Message
	heading := ""
	for paragraph := range strings.SplitSeq(strings.TrimSpace(catalog), "\n\n") {
		if title, isHeading := strings.CutPrefix(paragraph, "== "); isHeading {
			heading = title
			continue
		}

		templates, attributes, _ := strings.Cut(paragraph, "\n  ")
		message := parseAttributes(attributes)
		message.When = heading
		for template := range strings.SplitSeq(templates, "\n") {
			message.Text = template
			message.literals = splitLiterals(template)
			message.keyword = longestInnerWord(message.literals)
			messages = append(messages, message)
		}
	}
	return messages
}

// parseAttributes parses the "NAME: VALUE" lines of an entry.
func parseAttributes(attributes string) Message {
	var message Message
	for line := range strings.SplitSeq(attributes, "\n") {
		name, value, _ := strings.Cut(strings.TrimSpace(line), ": ")
		switch name {
		case "headline":
			message.headline = value
		case "cause":
			message.Cause = value
		case "fix":
			message.Fix = message.Fix.Then(finding.Advice(value))
		case "forbid":
			message.Fix = message.Fix.Then(finding.Forbidf(finding.Action{}, "%s", value))
		case "case":
			message.Fix = message.Fix.Casef("%s", value)
		case "run":
			words := strings.Fields(value)
			message.Fix = message.Fix.Run(finding.NewCommand(words[0], words[1:]...))
		case "adds-acl":
			message.Fix = message.Fix.Thenf("%s", text.Sentence(finding.FirstACLWarning))
		case "action":
			// A message does not identify nodes, so the action may concern any node.
			action := finding.Action{Verb: finding.Verb(value)}
			if len(message.Options) == 0 {
				message.Forbids[len(message.Forbids)-1].Action = action
			} else {
				message.Fix = message.Fix.Does(action)
			}
		case "see":
			message.Fix = message.Fix.See(value)
		case "rules":
			message.Rules = strings.Fields(value)
		case "wrapper":
			message.Wrapper = true
		case "lacks-replicas":
			message.LacksReplicas = true
		case "decisive":
			message.isDecisive = true
		case "transient":
			message.isTransient = true
		case "level":
			message.literalsBeforeLevel, _ = strconv.Atoi(value) // the embedded catalog is valid
		}
	}
	return message
}

// splitLiterals returns the normalized parts of a template between its wildcards.
func splitLiterals(template string) []string {
	var literals []string
	for part := range strings.SplitSeq(normalize(template), wildcard) {
		// A wildcard may match nothing, so the spaces around it are optional.
		if literal := strings.TrimSpace(part); literal != "" {
			literals = append(literals, literal)
		}
	}
	return literals
}

// longestInnerWord returns the longest word of the literals. It ignores the first and the last
// word of each literal, because those can continue in an adjacent variable part.
func longestInnerWord(literals []string) string {
	longest := ""
	for _, literal := range literals {
		words := strings.FieldsFunc(literal, isWordSeparator)
		for i := 1; i < len(words)-1; i++ {
			if len(words[i]) > len(longest) {
				longest = words[i]
			}
		}
	}
	return longest
}

func isWordSeparator(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) }

// normalize removes the differences that copying and pasting introduces: it lowercases the text,
// replaces typographic quotes, and collapses all white space into single spaces.
func normalize(text string) string {
	text = strings.Map(func(r rune) rune {
		switch r {
		case '’', '‘', '`':
			return '\''
		case '“', '”':
			return '"'
		default:
			return unicode.ToLower(r)
		}
	}, text)
	return strings.Join(strings.Fields(text), " ")
}
