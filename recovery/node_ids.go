package recovery

import (
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/text"
)

// joinIDs formats node IDs as a flag value: "1,2,3".
func joinIDs(ids []int32) string { return strings.Join(text.Strings(ids), ",") }

// union returns the sorted, distinct IDs that occur in any of the lists.
func union(lists ...[]int32) []int32 {
	return sortedDistinct(slices.Concat(lists...))
}

// sortedDistinct returns a sorted copy of ids without duplicates.
func sortedDistinct(ids []int32) []int32 {
	return slices.Compact(slices.Sorted(slices.Values(ids)))
}
