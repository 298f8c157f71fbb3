package encode_test

import (
	"bytes"
	"testing"
	"testing/iotest"

	"github.com/kraftctl/kraftctl/internal/encode"
)

func TestIndentReaderMatchesEncoder(t *testing.T) {
	tests := []struct {
		name  string
		value any
	}{
		{name: "null", value: nil},
		{name: "number", value: -1.5},
		{name: "empty list", value: []int{}},
		{name: "escape before the closing quote", value: `ends with a backslash\`},
		{
			name: "nested values with punctuation in strings",
			value: map[string]any{
				`key": {[,`: []any{[]int{1, 2}, []int{}, map[string]int{}, true},
				"nested":    map[string]any{"text": "\"quoted\"\n<é>", "empty": ""},
			},
		},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			var compact, want bytes.Buffer
			if err := encode.JSON(&compact, "").Encode(test.value); err != nil {
				t.Fatalf("encoding %v without indentation: %v", test.value, err)
			}
			if err := encode.JSON(&want, "  ").Encode(test.value); err != nil {
				t.Fatalf("encoding %v with indentation: %v", test.value, err)
			}

			reader := encode.IndentReader(compact.Bytes())
			if err := iotest.TestReader(reader, want.Bytes()); err != nil {
				t.Errorf("IndentReader(%s): %v", compact.Bytes(), err)
			}
		})
	}
}
