package encode_test

import (
	"bytes"
	"errors"
	"math"
	"slices"
	"testing"

	"github.com/kraftctl/kraftctl/internal/encode"
	"pgregory.net/rapid"
)

// TestLongReports checks that Members and Items produce the same output as the equivalent
// maps and slices in every format.
func TestLongReports(t *testing.T) {
	value := rapid.OneOf(
		rapid.Int32().AsAny(),
		rapid.Int64().AsAny(),
		rapid.Int().AsAny(),
		rapid.String().AsAny(),
		rapid.Bool().AsAny(),
		rapid.SliceOf(rapid.Int32()).AsAny(),
		rapid.SliceOf(rapid.StringN(0, 3, -1)).AsAny(),
		rapid.MapOf(rapid.StringN(0, 3, -1), rapid.Int()).AsAny(),
	)

	rapid.Check(t, func(t *rapid.T) {
		fields := rapid.MapOf(rapid.StringN(1, 5, -1), value).Draw(t, "fields")
		count := rapid.IntRange(0, 3).Draw(t, "count")
		items := encode.Items(func(add func(any)) {
			for range count {
				add(encode.Sorted(fields))
			}
		})

		inner := encode.Sorted(map[string]any{"inner": encode.Sorted(fields), "list": items})
		streamed := encode.Sorted(map[string]any{"object": inner, "list": items})
		list := append([]any{}, slices.Repeat([]any{fields}, count)...)
		plain := map[string]any{"object": map[string]any{"inner": fields, "list": list}, "list": list}

		var got, want bytes.Buffer
		err := errors.Join(
			encode.Indented(&got, streamed),
			encode.YAML(&got, streamed),
			encode.Lines(&got, items),
			encode.Indented(&want, plain),
			encode.YAML(&want, plain),
		)
		for _, item := range list {
			err = errors.Join(err, encode.JSON(&want, "").Encode(item))
		}
		if err != nil || got.String() != want.String() {
			t.Fatalf("got %q, want %q (error: %v)", got.String(), want.String(), err)
		}
	})
}

func TestAnInfiniteNumberIsNull(t *testing.T) {
	var got bytes.Buffer
	report := encode.Sorted(map[string]any{"a": math.Inf(1), "b": 1})
	err := errors.Join(encode.Indented(&got, report), encode.YAML(&got, report))
	if want := "{\n  \"a\": null,\n  \"b\": 1\n}\na: null\nb: 1\n"; err != nil || got.String() != want {
		t.Errorf("got %q, want %q (error: %v)", got.String(), want, err)
	}
}
