package text

import (
	"slices"
	"strings"
)

// Closest returns suggestions for input: up to five words that contain it or, if there are
// none, the word with the smallest [Distance], provided that the distance is at most 3.
func Closest(input string, words []string) []string {
	const (
		maxSuggestions = 5
		maxDistance    = 3
	)

	var containing []string
	nearest := ""
	nearestDistance := maxDistance + 1
	for _, word := range words {
		if strings.Contains(word, input) {
			containing = append(containing, word)
		}
		if distance := Distance(input, word); distance < nearestDistance {
			nearest = word
			nearestDistance = distance
		}
	}

	if len(containing) == 0 && nearest != "" {
		return []string{nearest}
	}
	return containing[:min(maxSuggestions, len(containing))]
}

// Distance returns the number of edits that turn a into b. An edit inserts, deletes or
// replaces a byte, or swaps two adjacent bytes (optimal string alignment distance).
func Distance(a, b string) int { return DistanceUpTo(a, b, max(len(a), len(b))) }

// DistanceUpTo is like [Distance], but returns limit+1 as soon as the distance must exceed limit.
func DistanceUpTo(a, b string, limit int) int {
	// row[j] is the distance between a[:i] and b[:j]. Only the last three rows are kept.
	const usualLength = 64 // a constant capacity avoids an allocation
	width := len(b) + 1
	rows := append(make([]int, 0, 3*usualLength), make([]int, 3*width)...)
	twoAbove := rows[:width]
	above := rows[width : 2*width]
	row := rows[2*width:]
	for j := range row {
		row[j] = j
	}

	for i := 1; i <= len(a); i++ {
		// Move down one row, reusing the storage of the oldest.
		twoAbove, above, row = above, row, twoAbove

		row[0] = i
		for j := 1; j <= len(b); j++ {
			replaceCost := 1
			if a[i-1] == b[j-1] {
				replaceCost = 0
			}
			byDeleting := above[j] + 1
			byInserting := row[j-1] + 1
			byReplacing := above[j-1] + replaceCost
			row[j] = min(byDeleting, byInserting, byReplacing)

			isSwap := i > 1 && j > 1 && a[i-1] == b[j-2] && a[i-2] == b[j-1]
			if isSwap {
				row[j] = min(row[j], twoAbove[j-2]+1)
			}
		}

		// The minimum of a row is never below that of the previous row.
		if slices.Min(row) > limit {
			return limit + 1
		}
	}
	return min(row[len(b)], limit+1)
}
