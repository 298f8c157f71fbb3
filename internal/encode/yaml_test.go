package encode_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/internal/encode"
	"github.com/kraftctl/kraftctl/internal/text"
	"go.yaml.in/yaml/v3"
	"pgregory.net/rapid"
)

// TestYAMLQuotesAmbiguousStrings checks that strings are quoted if YAML 1.1 would read them
// as another type: yes is a boolean, and 1:30 is the number 90.
func TestYAMLQuotesAmbiguousStrings(t *testing.T) {
	report := map[string]any{"list": []string{"<a>", "yes", "1:30"}, "count": 1, "none": nil}
	const want = "count: 1\nlist: [<a>, \"yes\", \"1:30\"]\nnone: null\n"
	if got := mustEncode(t, encode.YAML, report); got != want {
		t.Errorf("YAML(%v) = %q, want %q", report, got, want)
	}
}

func TestYAMLMatchesLibrary(t *testing.T) {
	const maxDepth = 4
	reports := randomValue(maxDepth)
	rapid.Check(t, func(t *rapid.T) {
		report := reports.Draw(t, "report")
		got := mustEncode(t, encode.YAML, report)
		want := mustEncode(t, encodeWithLibrary, report)
		if got != want {
			t.Fatalf("YAML(%#v) =\n%s\nwant\n%s", report, got, want)
		}
	})
}

// randomString returns a generator of short strings, many of which are special in YAML or
// to encode.YAML.
func randomString() *rapid.Generator[string] {
	const noByteLimit = -1
	alphanumeric := rapid.StringMatching(`[a-zA-Z0-9]{1,6}`)
	printableASCII := rapid.StringMatching(`[ -~]{0,6}`)
	anyUnicode := rapid.StringN(0, 4, noByteLimit)
	special := rapid.SampledFrom([]string{
		"partition", "true", "No", "null", "0x1f", "1e3", "08", "a: b", "a #b",
		"-", "---", "~", ".inf", "2026-01-01", "*", "User:a", "\u202e", "😀",
	})
	return rapid.OneOf(alphanumeric, printableASCII, anyUnicode, special)
}

// randomValue returns a generator of scalars, lists and maps with at most maxDepth levels
// of nesting.
func randomValue(maxDepth int) *rapid.Generator[any] {
	scalar := rapid.OneOf(randomString().AsAny(), rapid.Int64().AsAny(), rapid.Bool().AsAny(), rapid.Float64().AsAny())
	if maxDepth == 0 {
		return scalar
	}

	// The library puts a key with a line break on a separate line, so exclude such keys.
	key := randomString().Filter(func(s string) bool { return !strings.ContainsAny(s, "\n\r\u0085\u2028\u2029") })
	nested := randomValue(maxDepth - 1)
	return rapid.OneOf(
		scalar,
		rapid.SliceOfN(nested, 0, 3).AsAny(),
		rapid.SliceOfN(scalar, 0, 3).AsAny(),
		rapid.MapOfN(key, nested, 0, 3).AsAny(),
	)
}

// encodeWithLibrary is a reference implementation of encode.YAML that is based on the YAML
// library.
func encodeWithLibrary(out io.Writer, report any) error {
	data, err := json.Marshal(report)
	if err != nil {
		return err
	}

	decoder := json.NewDecoder(bytes.NewReader(data))
	decoder.UseNumber()
	node, err := decodeNode(decoder)
	if err != nil {
		return err
	}

	encoder := yaml.NewEncoder(out)
	encoder.SetIndent(2)
	encoder.CompactSeqIndent()
	return encoder.Encode(node)
}

// decodeNode converts the next JSON value to a node with the styles that encode.YAML uses.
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
	default:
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
var yaml11NonString = regexp.MustCompile(`^(?:=|<<|(?i:y|yes|on|n|no|off)|[-+]?\d[\d_]*(?::[0-5]?\d)+(?:\.[\d_]*)?)$`)

// stringNode forces quotes for control characters, which the library mishandles, and for
// strings that only YAML 1.1 reads as another type.
func stringNode(s string) *yaml.Node {
	node := &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!str", Value: s}
	if yaml11NonString.MatchString(s) || strings.ContainsFunc(s, text.IsControl) {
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

// mappingNode returns a mapping, which takes one line if its first key is "partition".
func mappingNode(keysAndValues []*yaml.Node) *yaml.Node {
	node := &yaml.Node{Kind: yaml.MappingNode, Content: keysAndValues}
	if len(keysAndValues) > 0 && keysAndValues[0].Value == "partition" {
		node.Style = yaml.FlowStyle
	}
	return node
}
