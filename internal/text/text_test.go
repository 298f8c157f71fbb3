package text_test

import (
	"testing"

	"github.com/kraftctl/kraftctl/internal/text"
)

func TestCount(t *testing.T) {
	tests := []struct {
		n    int
		noun string
		want string
	}{
		{n: 0, noun: "file", want: "0 files"},
		{n: 1, noun: "batch", want: "1 batch"},
		{n: 2, noun: "batch", want: "2 batches"},
		{n: 3, noun: "epoch", want: "3 epochs"},
		{n: 1, noun: "directory", want: "1 directory"},
		{n: 3, noun: "partition directory", want: "3 partition directories"},
	}

	for _, test := range tests {
		if got := text.Count(test.n, test.noun); got != test.want {
			t.Errorf("Count(%d, %q) = %q, want %q", test.n, test.noun, got, test.want)
		}
	}
}

func TestIDs(t *testing.T) {
	for want, ids := range map[string][]int32{"none": nil, "7": {7}, "1 and 2": {1, 2}, "3, 1 and 2": {3, 1, 2}} {
		if got := text.IDs(ids); got != want {
			t.Errorf("IDs(%v) = %q, want %q", ids, got, want)
		}
	}
}
