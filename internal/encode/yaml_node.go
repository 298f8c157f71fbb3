package encode

import (
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/kraftctl/kraftctl/internal/text"
)

// nodeFromJSON converts a JSON value to a node of the YAML library, keeping the order of its keys.
func nodeFromJSON(in io.Reader) (*yaml.Node, error) {
	decoder := json.NewDecoder(in)
	decoder.UseNumber()
	return decodeNode(decoder)
}

// decodeNode converts the next JSON value to a node with the styles that [YAML] documents.
func decodeNode(in *json.Decoder) (*yaml.Node, error) {
	token, err := in.Token()
	if err != nil {
		return nil, err
	}

	switch token := token.(type) {
	case string:
		return stringNode(token), nil
	case json.Delim:
		children, err := decodeChildren(in)
		if err != nil {
			return nil, err
		}
		if token == '[' {
			return sequenceNode(children), nil
		}
		return mappingNode(children), nil
	case nil:
		return &yaml.Node{Kind: yaml.ScalarNode, Value: "null"}, nil
	default: // a number or a boolean
		return &yaml.Node{Kind: yaml.ScalarNode, Value: fmt.Sprint(token)}, nil
	}
}

// decodeChildren converts the rest of a JSON list or object. The children of an object are
// alternating keys and values.
func decodeChildren(in *json.Decoder) ([]*yaml.Node, error) {
	var children []*yaml.Node
	for in.More() {
		child, err := decodeNode(in)
		if err != nil {
			return nil, err
		}
		children = append(children, child)
	}

	_, err := in.Token() // the closing bracket
	return children, err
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

// sequenceNode returns a list, which takes one line if all of its items are scalars.
func sequenceNode(items []*yaml.Node) *yaml.Node {
	node := &yaml.Node{Kind: yaml.SequenceNode, Content: items}
	isCollection := func(item *yaml.Node) bool { return item.Kind != yaml.ScalarNode }
	if !slices.ContainsFunc(items, isCollection) {
		node.Style = yaml.FlowStyle
	}
	return node
}

// mappingNode returns a mapping, which takes one line if its first key is "partition", because a
// report can list many partitions.
func mappingNode(keysAndValues []*yaml.Node) *yaml.Node {
	node := &yaml.Node{Kind: yaml.MappingNode, Content: keysAndValues}
	if len(keysAndValues) > 0 && keysAndValues[0].Value == "partition" {
		node.Style = yaml.FlowStyle
	}
	return node
}
