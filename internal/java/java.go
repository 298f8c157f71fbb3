// Package java is what shows through of Java in what Kafka reads, accepts and prints: property files (properties.go), base64,
// numbers and their texts, and the order in which hash tables iterate. Every part is compared with JDK 17 in tests.
package java

import (
	"bytes"
	"encoding/base64"
	"errors"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode/utf16"
	"unicode/utf8"

	"github.com/kraftctl/kraftctl/internal/text"
)

// DecodeBase64 decodes as java.util.Base64 does: with or without padding, and with any spare bits in the last character.
func DecodeBase64(text string, alphabet *base64.Encoding) ([]byte, error) {
	if strings.ContainsAny(text, "\r\n") { // which Go passes over
		return nil, errors.New("a line break is not base64")
	}
	if !strings.HasSuffix(text, "=") {
		alphabet = alphabet.WithPadding(base64.NoPadding)
	}
	return alphabet.DecodeString(text)
}

// Trim removes every character up to and including the blank from both ends, as String.trim does.
// It leaves Unicode blanks such as U+00A0 alone.
func Trim(s string) string {
	return strings.TrimFunc(s, func(r rune) bool { return r <= ' ' })
}

// Split cuts s at every separator, a character, and drops empty pieces at the end, as String.split does. An empty s is one
// empty piece.
func Split(s, separator string) []string {
	kept := strings.TrimRight(s, separator)
	if kept == "" && s != "" {
		return nil
	}
	return strings.Split(kept, separator)
}

// List returns the trimmed parts of a list that are not empty.
func List(text, separator string) []string {
	var parts []string
	for part := range strings.SplitSeq(text, separator) {
		if part = Trim(part); part != "" {
			parts = append(parts, part)
		}
	}
	return parts
}

// ParseInt reads a decimal number of the given size in bits as Integer.parseInt and Short.parseShort do: one
// sign, then digits and nothing else.
func ParseInt(s string, bits int) (int64, error) {
	n, err := strconv.ParseInt(s, 10, bits)
	if err != nil {
		return 0, fmt.Errorf("For input string: %q", s) //nolint:staticcheck // Java's text
	}
	return n, nil
}

// AppendDouble appends a double as Double.toString prints it: plain from 10^-3 up to 10^7, else with an exponent, and always with a digit
// after the point. The digits are the fewest that distinguish the value from others, as since JDK 19; before, there could be one too many.
func AppendDouble(dst []byte, v float64) []byte {
	size := math.Abs(v)
	switch {
	case math.IsNaN(v):
		return append(dst, "NaN"...)
	case math.IsInf(v, 1):
		return append(dst, "Infinity"...)
	case math.IsInf(v, -1):
		return append(dst, "-Infinity"...)
	}
	var room [32]byte
	layout, plain := byte('e'), v == 0 || size >= 1e-3 && size < 1e7
	if plain {
		layout = 'f'
	}
	text := strconv.AppendFloat(room[:0], v, layout, -1, 64)
	if !plain && text[1] != '.' && text[2] != '.' { // Java takes the best two digits where one would do
		text = strconv.AppendFloat(room[:0], v, layout, 1, 64)
	}
	digits, exponent, _ := bytes.Cut(text, []byte("e"))
	dst = append(dst, digits...)
	if !bytes.Contains(digits, []byte(".")) {
		dst = append(dst, ".0"...)
	}
	if plain {
		return dst
	}
	n, _ := strconv.Atoi(string(exponent)) // AppendFloat wrote it
	return strconv.AppendInt(append(dst, 'E'), int64(n), 10)
}

// DefaultBuckets is how many buckets a table has when nobody says how large it will be.
const DefaultBuckets = 16

// StringHash is java.lang.String.hashCode of text.
func StringHash(text string) int32 {
	var hash int32
	for _, unit := range utf16.Encode([]rune(text)) {
		hash = 31*hash + int32(unit)
	}
	return hash
}

// IntHash is java.lang.Integer.hashCode.
func IntHash(n int32) int32 { return n }

// CopyBuckets returns how many buckets `new HashMap<>(map)` makes for so many keys. `new HashSet<>(collection)` makes DefaultBuckets at least.
func CopyBuckets(keys int) int {
	if keys == 0 {
		return DefaultBuckets
	}
	buckets := 1
	for buckets < int(float32(keys)/0.75+1) {
		buckets *= 2
	}
	return buckets
}

// HashOrder returns the order in which a table iterates that began with a number of buckets and got the keys one by one. None may be there twice.
// That Java also enlarges a small table when nine keys share a bucket is left out.
func HashOrder[K comparable](keys []K, hash func(K) int32, buckets int) []K {
	for len(keys)*4 > buckets*3 {
		buckets *= 2
	}
	bucket := func(key K) int {
		h := uint32(hash(key))
		return int(h^h>>16) & (buckets - 1)
	}
	ordered := slices.Clone(keys)
	slices.SortStableFunc(ordered, func(a, b K) int { return bucket(a) - bucket(b) })
	return ordered
}

// Tokenizer splits a text as java.io.StreamTokenizer does when it is set up as Kafka does it for a sasl.jaas.config: with comments of both
// kinds, and -, _ and $ in words.
type Tokenizer struct {
	pattern *regexp.Regexp
	all     string
	rest    string

	Type rune   // the kind of the last token: Word, Number, EOF, a quotation mark for a text in quotes, or any other character
	Text string // the text of a word or of a text in quotes; Java has none for the others
}

// The types of tokens that are not characters of the text.
const (
	EOF    rune = -1
	Number rune = -2
	Word   rune = -3
)

// NewTokenizer begins at the start of a text.
func NewTokenizer(s string) *Tokenizer { return newTokenizer(s, token()) }

// NewFileTokenizer is like NewTokenizer, but for a JAAS file, in which words can also contain *.
func NewFileTokenizer(s string) *Tokenizer { return newTokenizer(s, fileToken()) }

func newTokenizer(s string, pattern *regexp.Regexp) *Tokenizer {
	valid := string([]rune(s))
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

// tokenPattern matches blanks and comments, and then a number, a word, a text in quotes, which ends with the line at
// the latest, or a character. A single slash begins a comment, too: Java then looks for the end of the line behind the
// character that follows. The symbols count as letters.
func tokenPattern(symbols string) string {
	letters := `A-Za-z\x{A0}-\x{10FFFF}` + symbols
	return `(?s)^(?:[\x00- ]+|/\*.*?(?:\*/|\z)|/.?[^\n\r]*)*` +
		`(?:(-?(?:\d+\.?\d*|\.\d*))|([` + letters + `][` + letters + `\d.-]*)|` +
		`"((?:\\.|[^"\n\r\\])*\\?)"?|'((?:\\.|[^'\n\r\\])*\\?)'?|(.)|\z)`
}

// Next reads a token and returns its type.
func (t *Tokenizer) Next() rune {
	m := t.pattern.FindStringSubmatchIndex(t.rest)
	group := func(i int) string { return t.rest[m[2*i]:m[2*i+1]] }
	t.Type, t.Text = EOF, ""
	switch {
	case m[2] >= 0:
		t.Type = Number
	case m[4] >= 0:
		t.Type, t.Text = Word, group(2)
	case m[6] >= 0:
		t.Type, t.Text = '"', unquoted(group(3))
	case m[8] >= 0:
		t.Type, t.Text = '\'', unquoted(group(4))
	case m[10] >= 0:
		t.Type, _ = utf8.DecodeRuneInString(group(5))
	}
	t.rest = t.rest[m[1]:]
	return t.Type
}

// escaped is what stands for another character: a backslash with up to three octal digits, or with any character.
var escaped = text.LazyRegexp(`(?s)\\(?:[0-3][0-7]{0,2}|[4-7][0-7]?|.|\z)`)

var controls = map[string]string{"a": "\a", "b": "\b", "f": "\f", "n": "\n", "r": "\r", "t": "\t", "v": "\v", "": "\uFFFF"} // Java casts -1 at the end

func unquoted(s string) string {
	return escaped().ReplaceAllStringFunc(s, func(escape string) string {
		if code, err := strconv.ParseUint(escape[1:], 8, 8); err == nil {
			return string(rune(code))
		}
		if control, ok := controls[escape[1:]]; ok {
			return control
		}
		return escape[1:]
	})
}
