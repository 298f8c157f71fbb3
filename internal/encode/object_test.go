package encode_test

import (
	"bytes"
	"io"
	"math"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/kraftctl/kraftctl/internal/encode"
)

// reportEncoder writes a report in one output format.
type reportEncoder func(out io.Writer, report any) error

// mustEncode returns the output of encoder for report.
func mustEncode(t rapid.TB, encoder reportEncoder, report any) string {
	t.Helper()
	var out bytes.Buffer
	if err := encoder(&out, report); err != nil {
		t.Fatalf("encoding %v: %v", report, err)
	}
	return out.String()
}

// randomFields returns a generator of objects whose values are scalars, lists and maps.
func randomFields() *rapid.Generator[map[string]any] {
	const noByteLimit = -1
	key := rapid.StringN(1, 5, noByteLimit)
	shortString := rapid.StringN(0, 3, noByteLimit)
	value := rapid.OneOf(
		rapid.Int32().AsAny(),
		rapid.Int64().AsAny(),
		rapid.Int().AsAny(),
		rapid.String().AsAny(),
		rapid.Bool().AsAny(),
		rapid.SliceOf(rapid.Int32()).AsAny(),
		rapid.SliceOf(shortString).AsAny(),
		rapid.MapOf(shortString, rapid.Int()).AsAny(),
	)
	return rapid.MapOf(key, value)
}

// drawList returns the same random list of objects twice: as a stream and as a slice.
func drawList(t *rapid.T) (streamed encode.Items, plain []any) {
	fields := randomFields().Draw(t, "item")
	count := rapid.IntRange(0, 3).Draw(t, "count")
	streamed = func(add func(any)) {
		for range count {
			add(encode.Sorted(fields))
		}
	}
	return streamed, slices.Repeat([]any{fields}, count)
}

// TestStreamedReportMatchesPlainReport verifies that Members and Items produce the same
// output as the equivalent maps and slices.
func TestStreamedReportMatchesPlainReport(t *testing.T) {
	formats := []struct {
		name    string
		encoder reportEncoder
	}{
		{name: "JSON", encoder: encode.Indented},
		{name: "YAML", encoder: encode.YAML},
	}

	for _, format := range formats {
		t.Run(format.name, func(t *testing.T) {
			rapid.Check(t, func(t *rapid.T) {
				fields := randomFields().Draw(t, "fields")
				items, list := drawList(t)
				inner := encode.Sorted(map[string]any{"inner": encode.Sorted(fields), "list": items})
				streamed := encode.Sorted(map[string]any{"object": inner, "list": items})
				plain := map[string]any{"object": map[string]any{"inner": fields, "list": list}, "list": list}

				got := mustEncode(t, format.encoder, streamed)
				want := mustEncode(t, format.encoder, plain)
				if got != want {
					t.Fatalf("streamed report = %q, want %q", got, want)
				}
			})
		})
	}
}

func TestLinesWritesOneJSONValuePerItem(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		items, list := drawList(t)

		var want bytes.Buffer
		for _, item := range list {
			if err := encode.JSON(&want, "").Encode(item); err != nil {
				t.Fatalf("Encode(%v): %v", item, err)
			}
		}

		var got bytes.Buffer
		if err := encode.Lines(&got, items); err != nil {
			t.Fatalf("Lines(%v): %v", list, err)
		}
		if got.String() != want.String() {
			t.Fatalf("Lines(%v) = %q, want %q", list, got.String(), want.String())
		}
	})
}

func TestInfinityIsEncodedAsNull(t *testing.T) {
	report := map[string]any{"a": math.Inf(1), "b": 1}
	tests := []struct {
		name    string
		encoder reportEncoder
		want    string
	}{
		{name: "JSON", encoder: encode.Indented, want: "{\n  \"a\": null,\n  \"b\": 1\n}\n"},
		{name: "YAML", encoder: encode.YAML, want: "a: null\nb: 1\n"},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			if got := mustEncode(t, test.encoder, encode.Sorted(report)); got != test.want {
				t.Errorf("encoding %v = %q, want %q", report, got, test.want)
			}
		})
	}
}
