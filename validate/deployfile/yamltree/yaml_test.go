package yamltree

import (
	"errors"
	"strings"
	"testing"

	"github.com/kraftctl/kraftctl/validate/deployfile/limits"
)

func TestValuesAreLimitedBeforeParsing(t *testing.T) {
	_, err := Parse("a.yaml", []byte(strings.Repeat("- a\n", limits.MaxSize+1)))
	if !errors.Is(err, limits.ErrTooManyValues) {
		t.Errorf("Parse of %d values: error = %v, want %v", limits.MaxSize+1, err, limits.ErrTooManyValues)
	}
}

func TestAliasedTextIsLimited(t *testing.T) {
	const length = 1 << 16
	for aliases, want := range map[int]error{10: nil, limits.MaxAliasedBytes/length + 1: limits.ErrTooLarge} {
		content := "a: &a " + strings.Repeat("x", length) + "\nb:\n" + strings.Repeat("- *a\n", aliases)
		if _, err := Parse("compose.yaml", []byte(content)); !errors.Is(err, want) {
			t.Errorf("Parse with %d aliases of %d bytes: error = %v, want %v", aliases, length, err, want)
		}
	}
}

// The expected values are the output of "kubectl annotate --local -o json" in version 1.34.3.
func TestKubernetesScalars(t *testing.T) {
	tests := map[string]string{
		"1.073741824e+09": "1073741824", "1073741824.5": "1073741824.5", "1e3": "1000", "4.0": "4", "3.10": "3.1",
		"010": "8", "08": "8", "0o17": "15", "0x1F": "31", "-0b11": "-3", "1_000": "1000", "+5": "5", ".5": "0.5",
		"9223372036854775807": "9223372036854775807", "9.223372036854776e+18": "9223372036854776000",
		"1e21": "1e+21", "1e999": "1e999", "1:30": "1:30", "2024-01-01": "2024-01-01",
		"yes": "true", "On": "true", "TRUE": "true", "n": "false", "OFF": "false", "yEs": "yEs",
		`"yes"`: "yes", "!!str 010": "010", `!!int "010"`: "8", `!!bool "yes"`: "true",
	}
	for scalar, want := range tests {
		docs := DocumentsOf("a.yaml", []byte("apiVersion: v1\nkind: X\nvalue: "+scalar+"\n---\nvalue: yes\n"))
		if got := docs[0].Text("value"); got != want {
			t.Errorf("%s was converted to %q, want %q", scalar, got, want)
		}
		if got := docs[1].Text("value"); got != "yes" {
			t.Errorf("yes outside of a resource was converted to %q", got)
		}
	}
}

func TestMappingFields(t *testing.T) {
	const anchors = "x: &x {a: 1, b: 1}\ny: &y {b: 2, c: 2}\nm: "
	for mapping, want := range map[string]string{
		"{<<: [*x, *y]}":       "a=1 b=1 c=2",
		"{<<: *x, b: 3}":       "b=3 a=1",
		"{a: 1, b: 2, a: 3}":   "a=3 b=2",
		"{a: !reset 1, b: 2}":  "b=2",
		"{a: 604_800, b: 1e9}": "a=604800 b=1e+09",
	} {
		var fields []string
		for _, f := range DocumentsOf("a.yaml", []byte(anchors+mapping))[0].Pairs("m") {
			fields = append(fields, f.Key.Value+"="+f.Value.Value)
		}
		if got := strings.Join(fields, " "); got != want {
			t.Errorf("%s has the fields %q, want %q", mapping, got, want)
		}
	}
}

func TestSyntaxErrorNamesBrokenLine(t *testing.T) {
	for input, want := range map[string]string{
		"a:\n  b: 1\n  c: 2\n d: [\n": "line 4 is not valid YAML",
		"a:\n  b: 1\n\tc: 2\n":        "line 3 is not valid YAML: the indentation has a tab",
		"a: 1\npassword: *hunter2\n":  "line 2 is not valid YAML",
	} {
		_, err := Parse("a.yaml", []byte(input))
		if !IsSyntaxError(err) || !strings.HasPrefix(err.Error(), want) || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("Parse(%q) error = %v, want the prefix %q and no password", input, err, want)
		}
	}
}
