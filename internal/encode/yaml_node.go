package encode

import (
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/kraftctl/kraftctl/internal/text"
)

// takesOneLine reports whether a JSON value is a scalar, an empty object, a list of scalars, or an object
// whose first key is "partition", because a report can list many partitions.
func takesOneLine(value string) bool {
	switch value[0] {
	case '{':
		return value == "{}" || strings.HasPrefix(value, `{"partition":`)
	case '[':
		for item := range jsonChildren(value) {
			if item[0] == '{' || item[0] == '[' {
				return false
			}
		}
	}
	return true
}

// flowNode converts a JSON value to a node that takes one line, keeping the order of its keys.
func flowNode(value string) *yaml.Node {
	node := &yaml.Node{Style: yaml.FlowStyle}
	switch value[0] {
	case '"':
		return stringNode(jsonString(value))
	case '[':
		node.Kind = yaml.SequenceNode
	case '{':
		node.Kind = yaml.MappingNode
	default: // a number, a boolean or null
		return &yaml.Node{Kind: yaml.ScalarNode, Value: value}
	}

	for child := range jsonChildren(value) {
		node.Content = append(node.Content, flowNode(child))
	}
	return node
}

// yaml11NonString matches what YAML 1.1 reads as a special key ("<<"), a boolean ("yes") or
// a base-60 number ("1:30").
var yaml11NonString = text.LazyRegexp(`^(?:=|<<|(?i:y|yes|on|n|no|off)|[-+]?\d[\d_]*(?::[0-5]?\d)+(?:\.[\d_]*)?)$`)

// stringNode forces double quotes for strings that only YAML 1.1 reads as another type, and for
// control characters, which are then escaped (\u202e) instead of being hidden by a terminal.
func stringNode(s string) *yaml.Node {
	node := &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!str", Value: s}
	if yaml11NonString().MatchString(s) || strings.ContainsFunc(s, text.IsControl) {
		node.Style = yaml.DoubleQuotedStyle
	}
	return node
}
