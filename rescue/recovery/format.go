package recovery

// This file has helpers that format the text, offsets and node ID lists in plans and messages.

import (
	"fmt"
	"slices"
	"strings"

	"github.com/kraftctl/kraftctl/internal/text"
)

// capitalize converts the first letter of s to upper case. s must start with an ASCII
// character.
func capitalize(s string) string { return strings.ToUpper(s[:1]) + s[1:] }

// joinIDs formats node IDs as a flag value: "1,2,3".
func joinIDs(ids []int32) string { return strings.Join(text.Strings(ids), ",") }

// formatOffsets formats the half-open range [from, end) as "offset 7"
// or "offsets 3 to 7".
func formatOffsets(from, end int64) string {
	if end-from == 1 {
		return fmt.Sprintf("offset %d", from)
	}
	return fmt.Sprintf("offsets %d to %d", from, end-1)
}

// union returns the sorted, distinct IDs that occur in any of the lists.
func union(lists ...[]int32) []int32 {
	return sortedDistinct(slices.Concat(lists...))
}

// sortedDistinct returns a sorted copy of ids without duplicates.
func sortedDistinct(ids []int32) []int32 {
	return slices.Compact(slices.Sorted(slices.Values(ids)))
}
