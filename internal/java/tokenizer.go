package java

import (
	"strconv"
	"strings"
	"unicode/utf8"
)

// Tokenizer splits text as java.io.StreamTokenizer does with the settings that Kafka
// uses for sasl.jaas.config: it skips // and /* */ comments, and words may contain -, _
// and $.
type Tokenizer struct {
	symbols string // the punctuation characters that count as letters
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
func NewTokenizer(s string) *Tokenizer { return newTokenizer(s, `_$`) }

// NewFileTokenizer is like NewTokenizer, but for a JAAS file, in which words can also
// contain *.
func NewFileTokenizer(s string) *Tokenizer { return newTokenizer(s, `_$*`) }

func newTokenizer(s, symbols string) *Tokenizer {
	valid := string([]rune(s)) // replaces invalid UTF-8 with U+FFFD
	return &Tokenizer{symbols: symbols, input: valid, unread: valid}
}

// Line returns the number of the line on which the last token ends, starting at 1.
func (t *Tokenizer) Line() int {
	consumed := t.input[:len(t.input)-len(t.unread)]
	return 1 + strings.Count(consumed, "\n")
}

// HasText reports whether the last token is a word or a quoted string. For any other token,
// including a number, StreamTokenizer.sval is null.
func (t *Tokenizer) HasText() bool { return t.Type == Word || isQuote(t.Type) }

// Next advances to the next token and returns its type.
func (t *Tokenizer) Next() rune {
	t.skipSpaceAndComments()
	t.Text = ""

	switch first := t.peek(); {
	case first == EOF:
		t.Type = EOF
	case startsWithNumber(t.unread):
		t.Type = Number
		t.skipNumber()
	case t.isLetter(first):
		t.Type = Word
		t.Text = t.readWhile(t.isWordChar)
	case isQuote(first):
		t.Type = first
		t.Text = t.readQuoted()
	default:
		t.Type = t.readChar()
	}
	return t.Type
}

// skipSpaceAndComments consumes everything before the next token.
func (t *Tokenizer) skipSpaceAndComments() {
	for {
		t.unread = strings.TrimLeftFunc(t.unread, func(r rune) bool { return r <= ' ' })
		if t.peek() != '/' {
			return
		}
		t.readChar()

		// Java consumes the character after the slash in any case. Unless that character is
		// an asterisk, a line comment starts, even without a second slash.
		if second := t.readChar(); second == '*' {
			// A block comment that is not closed ends with the input.
			_, t.unread, _ = strings.Cut(t.unread, "*/")
		} else {
			t.readWhile(func(r rune) bool { return !endsLine(r) })
		}
	}
}

// startsWithNumber reports whether s starts with a number, such as 12, -1.5, .5 or a lone
// period.
func startsWithNumber(s string) bool {
	first, _ := utf8.DecodeRuneInString(strings.TrimPrefix(s, "-"))
	return isDigit(first) || first == '.'
}

// skipNumber consumes an optional minus sign and then digits with at most one period.
func (t *Tokenizer) skipNumber() {
	t.unread = strings.TrimPrefix(t.unread, "-")
	t.readWhile(isDigit)
	t.unread = strings.TrimPrefix(t.unread, ".")
	t.readWhile(isDigit)
}

// readQuoted consumes a quoted string and returns its unescaped content. A string without a
// closing quotation mark ends with its line.
func (t *Tokenizer) readQuoted() string {
	quote := t.readChar()

	var content strings.Builder
	for !endsLine(t.peek()) {
		switch r := t.readChar(); r {
		case quote:
			return content.String()
		case '\\':
			content.WriteRune(t.readEscape())
		default:
			content.WriteRune(r)
		}
	}
	return content.String()
}

// namedEscapes maps the character after a backslash to the character that it stands for.
var namedEscapes = map[rune]rune{
	'a': '\a', 'b': '\b', 'f': '\f', 'n': '\n', 'r': '\r', 't': '\t', 'v': '\v',
	EOF: '\uFFFF', // at the end of the input, Java casts -1 to a char
}

// readEscape consumes the part of an escape sequence after the backslash, and returns the
// character that the sequence stands for.
func (t *Tokenizer) readEscape() rune {
	// An octal escape takes as many digits as fit in a byte, so the largest is \377.
	const maxOctalDigits = 3
	for n := min(maxOctalDigits, len(t.unread)); n > 0; n-- {
		if code, err := strconv.ParseUint(t.unread[:n], 8, 8); err == nil {
			t.unread = t.unread[n:]
			return rune(code)
		}
	}

	r := t.readChar()
	if unescaped, ok := namedEscapes[r]; ok {
		return unescaped
	}
	return r
}

// peek returns the next character, or EOF, without consuming it.
func (t *Tokenizer) peek() rune {
	if t.unread == "" {
		return EOF
	}
	r, _ := utf8.DecodeRuneInString(t.unread)
	return r
}

// readChar consumes and returns the next character, or returns EOF.
func (t *Tokenizer) readChar() rune {
	r := t.peek()
	if r != EOF {
		t.unread = t.unread[utf8.RuneLen(r):]
	}
	return r
}

// readWhile consumes and returns the longest prefix whose characters all satisfy accept.
func (t *Tokenizer) readWhile(accept func(rune) bool) string {
	before := t.unread
	t.unread = strings.TrimLeftFunc(before, accept)
	return before[:len(before)-len(t.unread)]
}

// isLetter reports whether r can start a word. Java treats all characters from U+00A0 on as
// letters.
func (t *Tokenizer) isLetter(r rune) bool {
	isLower := 'a' <= r && r <= 'z'
	isUpper := 'A' <= r && r <= 'Z'
	return isLower || isUpper || r >= '\u00A0' || strings.ContainsRune(t.symbols, r)
}

// isWordChar reports whether r can continue a word.
func (t *Tokenizer) isWordChar(r rune) bool {
	return t.isLetter(r) || isDigit(r) || r == '.' || r == '-'
}

func isDigit(r rune) bool { return '0' <= r && r <= '9' }

func isQuote(r rune) bool { return r == '"' || r == '\'' }

func endsLine(r rune) bool { return r == '\n' || r == '\r' || r == EOF }
