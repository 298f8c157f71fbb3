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
	all     string // the whole input
	rest    string // the input after the last token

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
func NewTokenizer(s string) *Tokenizer { return newTokenizer(s, token()) }

// NewFileTokenizer is like NewTokenizer, but for a JAAS file, in which words can also contain *.
func NewFileTokenizer(s string) *Tokenizer { return newTokenizer(s, fileToken()) }

func newTokenizer(s string, pattern *regexp.Regexp) *Tokenizer {
	valid := string([]rune(s)) // replaces invalid UTF-8 with U+FFFD
	return &Tokenizer{pattern: pattern, all: valid, rest: valid}
}

// Line returns the number of the line on which the last token ends, starting at 1.
func (t *Tokenizer) Line() int { return 1 + strings.Count(t.all[:len(t.all)-len(t.rest)], "\n") }

// HasText reports whether the last token has a text; Java's sval is null otherwise, as for numbers.
func (t *Tokenizer) HasText() bool { return t.Type == Word || t.Type == '"' || t.Type == '\'' }

var (
	token     = text.LazyRegexp(tokenPattern(`_$`))
	fileToken = text.LazyRegexp(tokenPattern(`_$*`))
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
		// A single slash also starts a comment. Java consumes the next character before it
		// looks for the end of the line.
		skipped = `(?:[\x00- ]+|/\*.*?(?:\*/|\z)|/.?[^\n\r]*)*`
		number  = `(-?(?:\d+\.?\d*|\.\d*))`

		// A string without a closing quotation mark ends with its line.
		doubleQuoted = `"((?:\\.|[^"\n\r\\])*\\?)"?`
		singleQuoted = `'((?:\\.|[^'\n\r\\])*\\?)'?`
	)

	letters := `A-Za-z\x{A0}-\x{10FFFF}` + symbols
	word := `([` + letters + `][` + letters + `\d.-]*)`
	return `(?s)^` + skipped + `(?:` + number + `|` + word + `|` + doubleQuoted + `|` + singleQuoted + `|(.)|\z)`
}

// Next advances to the next token and returns its type.
func (t *Tokenizer) Next() rune {
	bounds := t.pattern.FindStringSubmatchIndex(t.rest)
	matched := func(group int) bool { return bounds[2*group] >= 0 }
	textOf := func(group int) string { return t.rest[bounds[2*group]:bounds[2*group+1]] }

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

	t.rest = t.rest[bounds[1]:]
	return t.Type
}

// escapePattern matches a backslash followed by up to three octal digits, by any other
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
		if code, err := strconv.ParseUint(escape[1:], 8, 8); err == nil {
			return string(rune(code))
		}
		if char, ok := namedEscapes[escape[1:]]; ok {
			return char
		}
		return escape[1:]
	})
}
