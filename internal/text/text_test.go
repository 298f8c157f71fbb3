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
		{n: 2, noun: "other key", want: "2 other keys"},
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
	tests := []struct {
		name  string
		input []int32
		want  string
	}{
		{name: "no IDs", input: nil, want: "none"},
		{name: "one ID", input: []int32{7}, want: "7"},
		{name: "two IDs", input: []int32{1, 2}, want: "1 and 2"},
		{name: "order is kept", input: []int32{3, 1, 2}, want: "3, 1 and 2"},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			if got := text.IDs(test.input); got != test.want {
				t.Errorf("IDs(%v) = %q, want %q", test.input, got, test.want)
			}
		})
	}
}
