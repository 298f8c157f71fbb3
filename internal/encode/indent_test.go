package encode_test

import (
	"bytes"
	"testing"
	"testing/iotest"

	"github.com/kraftctl/kraftctl/internal/encode"
)

func TestIndentReaderMatchesEncoder(t *testing.T) {
	for _, value := range []any{
		nil,
		-1.5,
		[]int{},
		`ends with a backslash\`,
		map[string]any{
			`key": {[,`: []any{[]int{1, 2}, []int{}, map[string]int{}, true},
			"nested":    map[string]any{"text": "\"quoted\"\n<é>", "empty": ""},
		},
	} {
		var compact, want bytes.Buffer
		if err := encode.JSON(&compact, "").Encode(value); err != nil {
			t.Fatal(err)
		}
		if err := encode.JSON(&want, "  ").Encode(value); err != nil {
			t.Fatal(err)
		}
		if err := iotest.TestReader(encode.IndentReader(compact.Bytes()), want.Bytes()); err != nil {
			t.Errorf("IndentReader(%s): %v", compact.Bytes(), err)
		}
	}
}
