package text

import (
	"fmt"
	"slices"
	"strings"
)

// AfterLast returns the part of s after the last separator, or all of s if there is none.
func AfterLast(s string, separator byte) string {
	return s[strings.LastIndexByte(s, separator)+1:]
}

// FirstFew joins up to limit names and counts the others, as in "a, b and 3 more".
func FirstFew(names []string, limit int) string {
	if len(names) <= limit {
		return And(names)
	}

	others := fmt.Sprintf("%d more", len(names)-limit)
	return And(append(slices.Clone(names[:limit]), others))
}
