package encode

import (
	"strings"
	"testing"
)

func TestLimitCheck(t *testing.T) {
	limit := &Limit{Items: 5, Bytes: 60, Parts: map[string]*Limit{"a.long": {Items: 8, OfStructs: true}}}
	list := func(n int) string { return "[" + strings.Repeat(`{"x":1},`, n-1) + `{"x":1}]` }

	// The values are parts of the expected errors.
	tests := map[string]string{
		`{"a":[1,2,3,4]}`:                                           "",
		`{"a":[1,2,3,4,5]}`:                                         "the file has more than 5 entries",
		`{"a":{"1":1,"2":2,"3":3,"4":4,"5":5}}`:                     "the file has more than 5 entries",
		`{"a":"[1,2,3,4,5,6]\",:::::::"}`:                           "",
		`{"a":"` + strings.Repeat("x", 60) + `"}`:                   "more than 60 bytes",
		`{"a":[{"long":` + list(8) + `}]}`:                          "",
		`{"a":[{"long":` + list(5) + `},{"long":` + list(4) + `}]}`: "long has more than 8 entries",
		`{"a":[{"LONG":` + list(8) + `}]}`:                          "the file has more than",
		`{"b":[{"long":` + list(8) + `}]}`:                          "the file has more than",
		`{"a":{"long":` + strings.Repeat(`{"x":`, 20):               "nested",
		`]}"`: "",
	}
	for document, want := range tests {
		err := limit.Check([]byte(document))
		if (err == nil) != (want == "") || (err != nil && !strings.Contains(err.Error(), want)) {
			t.Errorf("Check(%s) = %v, want error %q", document, err, want)
		}
	}
}
