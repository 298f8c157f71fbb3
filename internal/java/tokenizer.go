package java

import (
	"regexp"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/kraftctl/kraftctl/internal/text"
)

// Tokenizer splits text as java.io.StreamTokenizer does with the settings that Kafka
// uses for sasl.jaas.config: it skips // and /* */ comments, and words may contain -, _
// and $.
type Tokenizer struct {
	pattern *regexp.Regexp
	input   string // the whole input
	unread  string // the input after the last token

	// Type is the type of the last token: Word, Number, EOF, the quotation mark of a quoted
	// string, or else the character itself.
	Type rune
	// Text is the content of a word or quoted string, and empty for other tokens.
	Text string
}

// Token types that do not stand for a single character.
const (
	EOF    rune = -1
	Number rune = -2
	Word   rune = -3
)

// NewTokenizer returns a Tokenizer for the value of sasl.jaas.config.
func NewTokenizer(s string) *Tokenizer { return newTokenizer(s, configPattern()) }

// NewFileTokenizer is like NewTokenizer, but for a JAAS file, in which words can also
// contain *.
func NewFileTokenizer(s string) *Tokenizer { return newTokenizer(s, filePattern()) }

func newTokenizer(s string, pattern *regexp.Regexp) *Tokenizer {
	valid := string([]rune(s)) // replaces invalid UTF-8 with U+FFFD
	return &Tokenizer{pattern: pattern, input: valid, unread: valid}
}

// Line returns the number of the line on which the last token ends, starting at 1.
func (t *Tokenizer) Line() int {
	consumed := t.input[:len(t.input)-len(t.unread)]
	return 1 + strings.Count(consumed, "\n")
}

// HasText reports whether the last token is a word or a quoted string. For any other token,
// including a number, StreamTokenizer.sval is null.
func (t *Tokenizer) HasText() bool { return t.Type == Word || t.Type == '"' || t.Type == '\'' }

// These patterns match the next token of sasl.jaas.config and of a JAAS file.
var (
	configPattern = text.LazyRegexp(tokenPattern(`_$`))
	filePattern   = text.LazyRegexp(tokenPattern(`_$*`))
)

// The capturing groups of tokenPattern.
const (
	numberGroup = iota + 1
	wordGroup
	doubleQuotedGroup
	singleQuotedGroup
	characterGroup
)

// tokenPattern returns a regular expression that skips white space and comments and then
// matches one token or the end of the input. The symbols count as letters.
func tokenPattern(symbols string) string {
	const (
		// Three things are skipped: white space, block comments, and line comments. A block
		// comment that is not closed ends with the input. A single slash is enough to start a
		// line comment, and Java consumes the next character before it looks for the line's end.
		skipped = `(?:[\x00- ]+|/\*.*?(?:\*/|\z)|/.?[^\n\r]*)*`

		// Examples of numbers are 12, -1.5, .5 and a lone period.
		number = `(-?(?:\d+\.?\d*|\.\d*))`

		// A backslash escapes the next character. A string without a closing quotation mark
		// ends with its line. The groups exclude the quotation marks.
		doubleQuoted = `"((?:\\.|[^"\n\r\\])*\\?)"?`
		singleQuoted = `'((?:\\.|[^'\n\r\\])*\\?)'?`
	)

	// A word starts with a letter, and may also contain digits, periods and hyphens.
	letters := `A-Za-z\x{A0}-\x{10FFFF}` + symbols
	word := `([` + letters + `][` + letters + `\d.-]*)`

	// The alternatives are in the order of the capturing groups above. The last two match
	// any other character and the end of the input.
	return `(?s)^` + skipped + `(?:` + number + `|` + word + `|` + doubleQuoted + `|` + singleQuoted + `|(.)|\z)`
}

// Next advances to the next token and returns its type.
func (t *Tokenizer) Next() rune {
	// The pattern matches any input. Group n spans bounds[2*n] to bounds[2*n+1], and group 0
	// is the whole match.
	bounds := t.pattern.FindStringSubmatchIndex(t.unread)
	matched := func(group int) bool { return bounds[2*group] >= 0 }
	textOf := func(group int) string { return t.unread[bounds[2*group]:bounds[2*group+1]] }

	t.Text = ""
	switch {
	case matched(numberGroup):
		t.Type = Number
	case matched(wordGroup):
		t.Type = Word
		t.Text = textOf(wordGroup)
	case matched(doubleQuotedGroup):
		t.Type = '"'
		t.Text = unescapeQuoted(textOf(doubleQuotedGroup))
	case matched(singleQuotedGroup):
		t.Type = '\''
		t.Text = unescapeQuoted(textOf(singleQuotedGroup))
	case matched(characterGroup):
		t.Type, _ = utf8.DecodeRuneInString(textOf(characterGroup))
	default:
		t.Type = EOF
	}

	t.unread = t.unread[bounds[1]:]
	return t.Type
}

// escapePattern matches a backslash followed by an octal number up to 377, by any other
// character, or by the end of the input.
var escapePattern = text.LazyRegexp(`(?s)\\(?:[0-3][0-7]{0,2}|[4-7][0-7]?|.|\z)`)

// namedEscapes maps the text after a backslash to the character that it stands for.
var namedEscapes = map[string]string{
	"a": "\a", "b": "\b", "f": "\f", "n": "\n", "r": "\r", "t": "\t", "v": "\v",
	"": "\uFFFF", // at the end of the input, Java casts -1 to a char
}

// unescapeQuoted replaces the escapes in the content of a quoted string.
func unescapeQuoted(s string) string {
	return escapePattern().ReplaceAllStringFunc(s, func(escape string) string {
		afterBackslash := escape[1:]
		if code, err := strconv.ParseUint(afterBackslash, 8, 8); err == nil {
			return string(rune(code))
		}
		if char, ok := namedEscapes[afterBackslash]; ok {
			return char
		}
		return afterBackslash
	})
}
