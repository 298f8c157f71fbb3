package reconcile

import (
	"slices"
	"testing"
)

func TestArenaKeepsListsApart(t *testing.T) {
	var a arena[int]
	var got, want [][]int

	// The lists fill several blocks, and the last ones are too long for a block.
	for length := 0; length < 10_000; length += 37 {
		list := slices.Repeat([]int{length}, length)
		want = append(want, list)
		got = append(got, a.clone(list))
	}
	for _, list := range got {
		_ = append(list, -1) // must not overwrite the next list
	}

	for i := range want {
		if !slices.Equal(got[i], want[i]) {
			t.Errorf("the list with %d elements has changed", len(want[i]))
		}
	}
}
