package encode_test

import (
	"bytes"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"
	"pgregory.net/rapid"

	"github.com/kraftctl/kraftctl/internal/encode"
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

func TestYAMLHasTheContentOfJSON(t *testing.T) {
	const maxDepth = 4
	values := randomValue(maxDepth)
	rapid.Check(t, func(t *rapid.T) {
		report := map[string]any{"value": values.Draw(t, "value")}
		want := mustEncode(t, encode.Indented, report)
		for _, form := range []any{report, streamed(report)} {
			document := mustEncode(t, encode.YAML, form)
			var decoded any
			if err := yaml.Unmarshal([]byte(document), &decoded); err != nil {
				t.Fatalf("YAML(%#v) =\n%s\nwhich is invalid: %v", report, document, err)
			}
			if got := mustEncode(t, encode.Indented, decoded); got != want {
				t.Fatalf("YAML(%#v) =\n%s\nwhich means\n%s\nwant\n%s", report, document, got, want)
			}
		}
	})
}

func TestYAMLWritesWhileItemsAreProduced(t *testing.T) {
	var out bytes.Buffer
	items := encode.Items(func(add func(any)) {
		for range 10_000 {
			add("item")
		}
		if out.Len() == 0 {
			t.Error("nothing was written before the end of the list")
		}
	})
	if err := encode.YAML(&out, encode.Sorted(map[string]any{"items": items})); err != nil {
		t.Fatal(err)
	}
}

// randomString returns a generator of strings, many of which are special in YAML or
// to encode.YAML.
func randomString() *rapid.Generator[string] {
	const noByteLimit = -1
	alphanumeric := rapid.StringMatching(`[a-zA-Z0-9]{1,6}`)
	printableASCII := rapid.StringMatching(`[ -~]{0,6}`)
	anyUnicode := rapid.StringN(0, 4, noByteLimit)
	special := rapid.SampledFrom([]string{
		"partition", "true", "No", "null", "0x1f", "1e3", "08", "a: b", "a #b",
		"-", "---", "~", ".inf", "2026-01-01", "*", "User:a", "\u202e", "😀",
		"", "a\nb\n", `"}],:\`,
		strings.Repeat("a long key ", 20),
	})
	return rapid.OneOf(alphanumeric, printableASCII, anyUnicode, special)
}

// randomValue returns a generator of scalars, lists and maps with at most maxDepth levels
// of nesting.
func randomValue(maxDepth int) *rapid.Generator[any] {
	scalar := rapid.OneOf(randomString().AsAny(), rapid.Int64().AsAny(), rapid.Bool().AsAny(), rapid.Just(0.5).AsAny())
	if maxDepth == 0 {
		return scalar
	}

	key := randomString()
	nested := randomValue(maxDepth - 1)
	return rapid.OneOf(
		scalar,
		rapid.SliceOfN(nested, 0, 3).AsAny(),
		rapid.SliceOfN(scalar, 0, 3).AsAny(),
		rapid.MapOfN(key, nested, 0, 3).AsAny(),
	)
}

// streamed returns value with its maps and lists replaced by Members and Items.
func streamed(value any) any {
	switch v := value.(type) {
	case map[string]any:
		return encode.Members(func(add func(string, any)) {
			encode.Sorted(v)(func(key string, member any) { add(key, streamed(member)) })
		})
	case []any:
		return encode.Items(func(add func(any)) {
			for _, item := range v {
				add(streamed(item))
			}
		})
	}
	return value
}
