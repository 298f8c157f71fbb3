package encode_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/internal/encode"
	"github.com/kraftctl/kraftctl/internal/text"
	"go.yaml.in/yaml/v3"
	"pgregory.net/rapid"
)

// TestYAMLKeepsNames checks that strings are quoted if YAML 1.1 would read them as
// another type: yes is a boolean, and 1:30 is the number 90.
func TestYAMLKeepsNames(t *testing.T) {
	var b strings.Builder
	report := map[string]any{"list": []string{"<a>", "yes", "1:30"}, "count": 1, "none": nil}
	if err := encode.YAML(&b, report); err != nil {
		t.Fatal(err)
	}
	if want := "count: 1\nlist: [<a>, \"yes\", \"1:30\"]\nnone: null\n"; b.String() != want {
		t.Errorf("%s, want %s", &b, want)
	}
}

// TestYAML compares the output for random reports with that of the YAML library.
func TestYAML(t *testing.T) {
	text := rapid.OneOf(
		rapid.StringMatching(`[a-zA-Z0-9]{1,6}`), rapid.StringMatching(`[ -~]{0,6}`), rapid.StringN(0, 4, -1),
		rapid.SampledFrom([]string{
			"partition", "true", "No", "null", "0x1f", "1e3", "08", "a: b", "a #b",
			"-", "---", "~", ".inf", "2026-01-01", "*", "User:a", "\u202e", "😀",
		}),
	)
	// The library puts a key with a line break on a separate line, so exclude such keys.
	key := text.Filter(func(s string) bool { return !strings.ContainsAny(s, "\n\r\u0085\u2028\u2029") })
	simple := rapid.OneOf(text.AsAny(), rapid.Int64().AsAny(), rapid.Bool().AsAny(), rapid.Float64().AsAny())
	var value func(depth int) *rapid.Generator[any]
	value = func(depth int) *rapid.Generator[any] {
		if depth == 0 {
			return simple
		}

		inner := value(depth - 1)
		return rapid.OneOf(
			simple,
			rapid.SliceOfN(inner, 0, 3).AsAny(),
			rapid.SliceOfN(simple, 0, 3).AsAny(),
			rapid.MapOfN(key, inner, 0, 3).AsAny(),
		)
	}

	reports := value(4)
	rapid.Check(t, func(t *rapid.T) {
		report := reports.Draw(t, "report")
		var got, want bytes.Buffer
		if err := encode.YAML(&got, report); err != nil {
			t.Fatal(err)
		}

		data, err := json.Marshal(report)
		if err != nil {
			t.Fatal(err)
		}

		decoder := json.NewDecoder(bytes.NewReader(data))
		decoder.UseNumber()
		library := yaml.NewEncoder(&want)
		library.SetIndent(2)
		library.CompactSeqIndent()
		if err := library.Encode(toYAMLNode(decoder)); err != nil {
			t.Fatal(err)
		}
		if got.String() != want.String() {
			t.Fatalf("%s\nwant\n%s", &got, &want)
		}
	})
}

// notText matches the strings that YAML 1.1 reads as a boolean, a base-60 number or a
// special key.
var notText = text.LazyRegexp(`^(?:=|<<|(?i:y|yes|on|n|no|off)|[-+]?\d[\d_]*(?::[0-5]?\d)+(?:\.[\d_]*)?)$`)

// toYAMLNode converts the next JSON value to a node with the styles that encode.YAML uses.
func toYAMLNode(in *json.Decoder) *yaml.Node {
	token, _ := in.Token()
	switch t := token.(type) {
	case string:
		n := &yaml.Node{Kind: yaml.ScalarNode, Tag: "!!str", Value: t}
		// Force quotes for hidden characters, which the library mishandles, and for
		// strings that only YAML 1.1 reads as another type.
		isAmbiguous := strings.ContainsAny(t[:min(1, len(t))], "=<yYoOnN+-0123456789") && notText().MatchString(t)
		if isAmbiguous || strings.ContainsFunc(t, text.IsControl) {
			n.Style = yaml.DoubleQuotedStyle
		}
		return n
	case json.Delim:
		n := &yaml.Node{Kind: yaml.MappingNode}
		if t == '[' {
			n.Kind = yaml.SequenceNode
			n.Style = yaml.FlowStyle
		}

		for in.More() {
			child := toYAMLNode(in)
			if t == '[' && child.Kind != yaml.ScalarNode {
				n.Style = 0
			}
			n.Content = append(n.Content, child)
		}
		_, _ = in.Token()
		if t == '{' && len(n.Content) > 0 && n.Content[0].Value == "partition" {
			n.Style = yaml.FlowStyle
		}
		return n
	}
	return &yaml.Node{Kind: yaml.ScalarNode, Value: fmt.Sprint(token)}
}
