package encode

import (
	"bytes"
	"encoding/json"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/text"
	"go.yaml.in/yaml/v3"
)

// The YAML library decides how a string is quoted. It allocates several kilobytes for each
// call, so this file recognizes the common strings, and caches the results for the others.

// scalarCache maps strings to their YAML form. The zero value is ready to use.
type scalarCache struct {
	block, flow map[string][]byte // by the JSON form; flow is for strings between brackets
}

// These limits bound the memory of a scalarCache.
const (
	maxCachedScalars    = 4096
	maxCachedScalarSize = 256 // bytes
)

// toYAML converts a JSON string, including its quotes. The caller must not modify the result.
func (c *scalarCache) toYAML(raw []byte, inFlow bool) []byte {
	content := raw[1 : len(raw)-1]
	switch {
	case isPlainScalar(content, inFlow):
		return content
	case isDigits(content):
		return raw
	case len(raw) > maxCachedScalarSize:
		return marshalScalar(raw, inFlow)
	}

	cache := &c.block
	if inFlow {
		cache = &c.flow
	}
	scalar, found := (*cache)[string(raw)]
	if !found {
		if *cache == nil || len(*cache) >= maxCachedScalars {
			*cache = map[string][]byte{}
		}
		scalar = marshalScalar(raw, inFlow)
		(*cache)[string(raw)] = scalar
	}
	return scalar
}

// isPlainScalar reports whether s certainly needs no quotes. That is true of nearly all
// names, IDs and principals.
func isPlainScalar(s []byte, inFlow bool) bool {
	if len(s) == 0 {
		return false
	}

	for i, c := range s {
		if isNameByte[c] {
			continue
		}
		// Other punctuation is harmless only in the middle of a word or between words.
		isSeparator := c == ' ' || !inFlow && (c == ':' || c == ',')
		if !isSeparator || i+1 == len(s) || !isLetter(s[i+1]) {
			return false
		}
	}

	switch first := s[0]; {
	case isLetter(first):
		return !isKeyword(s)
	case isDigit(first):
		return bytes.ContainsAny(s, lettersNotInNumbers)
	default:
		return first == '_'
	}
}

// lettersNotInNumbers occur neither in YAML numbers, such as 0x1F and 0o7, nor in timestamps.
const lettersNotInNumbers = "ghijklmnqrsuvwyGHIJKLMNQRSUVWY"

var isNameByte = func() (table [256]bool) {
	for i := range table {
		c := byte(i)
		table[c] = isLetter(c) || isDigit(c) || c == '.' || c == '-' || c == '_' || c == '/'
	}
	return table
}()

func isLetter(c byte) bool { return c|' ' >= 'a' && c|' ' <= 'z' }

func isDigit(c byte) bool { return c >= '0' && c <= '9' }

func isDigits(s []byte) bool {
	return len(s) > 0 && !slices.ContainsFunc(s, func(c byte) bool { return !isDigit(c) })
}

// isKeyword reports whether some YAML parsers read s as a boolean or as null.
func isKeyword(s []byte) bool {
	var lower [len("false")]byte
	if len(s) > len(lower) {
		return false
	}
	for i, c := range s {
		lower[i] = c | ' '
	}

	switch string(lower[:len(s)]) {
	case "true", "false", "null", "yes", "no", "on", "off", "y", "n":
		return true
	}
	return false
}

// notText matches what is a boolean, a base 60 number or a merge key in YAML 1.1.
var notText = text.LazyRegexp(`^(?:=|<<|(?i:y|yes|on|n|no|off)|[-+]?\d[\d_]*(?::[0-5]?\d)+(?:\.[\d_]*)?)$`)

// marshalScalar converts a JSON string with the YAML library.
func marshalScalar(raw []byte, inFlow bool) []byte {
	scalar := &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!str"}
	_ = json.Unmarshal(raw, &scalar.Value) // it is valid

	// The library mishandles control characters and the special values of YAML 1.1. Double
	// quotes also allow escapes (\u202e) for characters that a terminal would not display.
	if notText().MatchString(scalar.Value) || strings.ContainsFunc(scalar.Value, text.IsControl) {
		scalar.Style = yaml.DoubleQuotedStyle
	}

	list := &yaml.Node{Kind: yaml.SequenceNode, Content: []*yaml.Node{scalar}}
	if inFlow {
		list.Style = yaml.FlowStyle
	}
	out, _ := yaml.Marshal(list)
	if inFlow {
		return out[len("[") : len(out)-len("]\n")]
	}
	return out[len("- ") : len(out)-len("\n")]
}
