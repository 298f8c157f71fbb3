package encode

import (
	"bytes"
	"encoding/json"
	"strings"

	"github.com/kraftctl/kraftctl/internal/text"
	"go.yaml.in/yaml/v3"
)

// This file converts JSON strings to YAML scalars. The YAML library decides how to quote
// a string, but it allocates several kilobytes for each call. Strings whose YAML form is
// obvious therefore bypass the library, and its results for the others are cached.

// A yamlContext is the kind of collection that a scalar is part of. It affects quoting.
type yamlContext int

const (
	blockContext yamlContext = iota // a collection with one entry per line
	flowContext                     // a collection in brackets, such as [a, b]
)

// These limits bound the memory of a scalarCache.
const (
	maxCachedScalars    = 4096 // entries per context
	maxCachedScalarSize = 256  // bytes
)

// scalarCache remembers the results of marshalScalar. The zero value is ready to use.
type scalarCache struct {
	// byContext has a map from JSON strings to YAML scalars for each yamlContext.
	byContext [flowContext + 1]map[string][]byte
}

// toYAML converts a valid JSON string, including its quotes, to a YAML scalar. The caller
// must not modify the result.
func (c *scalarCache) toYAML(quoted []byte, context yamlContext) []byte {
	unquoted := quoted[1 : len(quoted)-1]
	switch {
	case isPlainScalar(unquoted, context):
		return unquoted
	case isDigits(unquoted):
		return quoted // without the quotes, YAML would read a number
	case len(quoted) > maxCachedScalarSize:
		return marshalScalar(quoted, context)
	}

	scalars := c.byContext[context]
	if scalar, ok := scalars[string(quoted)]; ok {
		return scalar
	}

	// Discarding a full map is simpler than tracking which entries are still in use.
	if scalars == nil || len(scalars) >= maxCachedScalars {
		scalars = map[string][]byte{}
		c.byContext[context] = scalars
	}
	scalar := marshalScalar(quoted, context)
	scalars[string(quoted)] = scalar
	return scalar
}

// lettersNotInNumbers occur neither in YAML numbers, such as 0x1F and 0o7, nor in
// timestamps. A scalar that contains one is a string even if it starts with a digit.
const lettersNotInNumbers = "ghijklmnqrsuvwyGHIJKLMNQRSUVWY"

// isPlainScalar reports whether s is certain to need no quotes. That is true of nearly
// all topic names, IDs and principals. A false result is inconclusive.
func isPlainScalar(s []byte, context yamlContext) bool {
	if len(s) == 0 {
		return false
	}

	// Besides name bytes, allow a separator that precedes a letter, as in "User:alice".
	for i, c := range s {
		if isNameByte[c] {
			continue
		}
		precedesLetter := i+1 < len(s) && isLetter(s[i+1])
		if !precedesLetter || !isSeparator(c, context) {
			return false
		}
	}

	// The first byte determines which other YAML type s could be mistaken for.
	switch first := s[0]; {
	case isLetter(first):
		return !isKeyword(s)
	case isDigit(first):
		return bytes.ContainsAny(s, lettersNotInNumbers)
	default:
		return first == '_'
	}
}

// isNameByte is a lookup table of the bytes that have no special meaning in the middle of
// an unquoted scalar.
var isNameByte = func() (table [256]bool) {
	for i := range table {
		switch c := byte(i); c {
		case '.', '-', '_', '/':
			table[c] = true
		default:
			table[c] = isLetter(c) || isDigit(c)
		}
	}
	return table
}()

// isSeparator reports whether c can separate the words of an unquoted scalar.
func isSeparator(c byte, context yamlContext) bool {
	switch c {
	case ' ':
		return true
	case ':', ',':
		return context == blockContext // in brackets, they delimit keys and entries
	}
	return false
}

// lowerCaseBit is the only bit in which the two cases of an ASCII letter differ. Setting
// it converts a letter to lower case, and never turns another byte into a letter.
const lowerCaseBit = 'a' - 'A'

func isLetter(c byte) bool {
	lower := c | lowerCaseBit
	return 'a' <= lower && lower <= 'z'
}

func isDigit(c byte) bool { return '0' <= c && c <= '9' }

// isDigits reports whether s consists of one or more decimal digits.
func isDigits(s []byte) bool {
	for _, c := range s {
		if !isDigit(c) {
			return false
		}
	}
	return len(s) > 0
}

// isKeyword reports whether some YAML parsers read s as a boolean or as null. It ignores
// case and does not allocate.
func isKeyword(s []byte) bool {
	const maxKeywordLength = len("false")
	if len(s) > maxKeywordLength {
		return false
	}

	var lower [maxKeywordLength]byte
	for i, c := range s {
		lower[i] = c | lowerCaseBit
	}

	switch string(lower[:len(s)]) {
	case "true", "false", "null", "yes", "no", "on", "off", "y", "n":
		return true
	}
	return false
}

// yaml11NonString matches the scalars that YAML 1.1, unlike YAML 1.2, does not read as
// strings:
//
//   - the special keys "=" and "<<"
//   - booleans such as "y", "Yes" and "OFF"
//   - base-60 numbers such as "1:30" (90) and "-1:30:00.5"
var yaml11NonString = text.LazyRegexp(`^(?:=|<<|(?i:y|yes|on|n|no|off)|[-+]?\d[\d_]*(?::[0-5]?\d)+(?:\.[\d_]*)?)$`)

// marshalScalar converts a valid JSON string to a YAML scalar with the YAML library.
func marshalScalar(quoted []byte, context yamlContext) []byte {
	scalar := &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!str"}
	_ = json.Unmarshal(quoted, &scalar.Value) // cannot fail for a valid JSON string

	// The library mishandles control characters and the special values of YAML 1.1. Double
	// quotes also allow escapes (\u202e) for characters that a terminal would not display.
	if yaml11NonString().MatchString(scalar.Value) || strings.ContainsFunc(scalar.Value, text.IsControl) {
		scalar.Style = yaml.DoubleQuotedStyle
	}

	// The library derives the context from the enclosing collection. Marshal the scalar as
	// the only item of a list, and then strip the syntax of the list.
	list := &yaml.Node{Kind: yaml.SequenceNode, Content: []*yaml.Node{scalar}}
	prefix := "- "
	suffix := "\n"
	if context == flowContext {
		list.Style = yaml.FlowStyle
		prefix = "["
		suffix = "]\n"
	}
	out, _ := yaml.Marshal(list) // cannot fail for a list of one valid UTF-8 string
	return out[len(prefix) : len(out)-len(suffix)]
}
