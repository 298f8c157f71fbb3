package sliceutil

import (
	"math"
	"testing"
)

func TestIDMapKeepsAValueForEachID(t *testing.T) {
	ids := []int32{3, 0, maxSmallID, maxSmallID + 1, 7, -1, math.MaxInt32, math.MinInt32}

	var m IDMap[int]
	for i, id := range ids {
		if got := *m.At(id); got != 0 {
			t.Errorf("At(%d) is initially %d, want 0", id, got)
		}
		*m.At(id) = i + 1
	}
	for i, id := range ids {
		if got := *m.At(id); got != i+1 {
			t.Errorf("At(%d) = %d, want %d", id, got, i+1)
		}
	}
}
