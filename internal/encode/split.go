package encode

// This file takes apart the JSON that a [writer] has produced. That text is valid and has no white space,
// so nothing is checked. The tokens of [json.Decoder] cost more than the rest of the YAML output together.

import (
	"encoding/json"
	"iter"
	"strings"
)

// jsonChildren yields the items of a list, or the alternating keys and values of an object, as JSON.
func jsonChildren(collection string) iter.Seq[string] {
	return func(yield func(string) bool) {
		for rest := collection[1:]; len(rest) > len("]"); {
			size := jsonValueSize(rest)
			if !yield(rest[:size]) {
				return
			}
			rest = rest[size+len(","):]
		}
	}
}

// jsonMembers yields the keys of an object, and their values as JSON.
func jsonMembers(object string) iter.Seq2[string, string] {
	return func(yield func(string, string) bool) {
		key := ""
		for child := range jsonChildren(object) {
			if key == "" {
				key = child
				continue
			}
			if !yield(jsonString(key), child) {
				return
			}
			key = ""
		}
	}
}

// jsonValueSize returns the length of the value at the start of data, which a separator or a bracket must follow.
func jsonValueSize(data string) int {
	depth := 0
	isInString := false
	for i := 0; ; i++ {
		switch c := data[i]; {
		case c == '\\':
			i++
		case c == '"':
			isInString = !isInString
		case isInString:
		case c == '{' || c == '[':
			depth++
		case depth == 0 && (c == ',' || c == ':' || c == '}' || c == ']'):
			return i
		case c == '}' || c == ']':
			depth--
		}
	}
}

// jsonString returns the value of a JSON string.
func jsonString(quoted string) string {
	if !strings.Contains(quoted, `\`) {
		return quoted[1 : len(quoted)-1]
	}
	var value string
	_ = json.Unmarshal([]byte(quoted), &value) // the string is valid
	return value
}
