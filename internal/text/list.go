package text

import (
	"fmt"
	"strconv"
	"strings"

	"github.com/kraftctl/kraftctl/internal/sliceutil"
)

// And joins items as "a", "a and b" or "a, b and c". It returns "none" for an empty
// list.
func And(list []string) string { return joinWith(list, "and") }

// Or joins items as "a", "a or b" or "a, b or c". It returns "none" for an empty list.
func Or(list []string) string { return joinWith(list, "or") }

func joinWith(list []string, conjunction string) string {
	switch n := len(list); n {
	case 0:
		return "none"
	case 1:
		return list[0]
	default:
		return strings.Join(list[:n-1], ", ") + " " + conjunction + " " + list[n-1]
	}
}

// JoinFirstTen joins the first ten items with commas and counts the rest. For the numbers
// from 1 to 12, it returns "1, 2, 3, 4, 5, 6, 7, 8, 9, 10 and 2 more".
func JoinFirstTen(list []string) string {
	return JoinFirstTenOf(list, len(list))
}

// JoinFirstTenOf is like [JoinFirstTen] for a list of count items, of which only the first ones are known.
func JoinFirstTenOf(first []string, count int) string {
	sample := Sample{first: first[:min(len(first), sampleSize)], count: count}
	return sample.String()
}

// sampleSize is the number of items that [JoinFirstTen] and [Sample] print.
const sampleSize = 10

// Sample builds the same text as [JoinFirstTen] one item at a time. It stores only the
// first ten items and counts the rest. The zero value is an empty list.
type Sample struct {
	first []string // the items that are printed
	count int      // the number of all items
}

// Add appends the item that format returns. It calls format only if the item will be printed.
func (s *Sample) Add(format func() string) {
	if s.count < sampleSize {
		s.first = append(s.first, format())
	}
	s.count++
}

// Len returns the number of items that were added.
func (s *Sample) Len() int { return s.count }

// String joins the first ten items and counts the rest.
func (s *Sample) String() string {
	if omitted := s.count - len(s.first); omitted > 0 {
		return fmt.Sprintf("%s and %d more", strings.Join(s.first, ", "), omitted)
	}
	return strings.Join(s.first, ", ")
}

// IDs joins node IDs with [And], as in "1, 2 and 3".
func IDs(list []int32) string { return And(Strings(list)) }

// IDList formats node IDs as a bracketed list, such as "[1,2,3]", so that readers cannot
// mistake an ID for a count.
func IDList(ids []int32) string { return "[" + strings.Join(Strings(ids), ",") + "]" }

// Nodes returns noun followed by the IDs, such as "node 1" or "nodes 1 and 2".
func Nodes(noun string, list []int32) string {
	if len(list) != 1 {
		noun += "s"
	}
	return noun + " " + IDs(list)
}

// Strings formats each item of list with [fmt.Sprint].
func Strings[T any](list []T) []string {
	return sliceutil.Map(list, func(v T) string { return fmt.Sprint(v) })
}

// FormatNumbers formats a list of numbers as "1, 2, 3".
func FormatNumbers(list []int32) string { return string(AppendNumbers(nil, list, ", ")) }

// AppendNumbers appends the numbers in list to dst, in decimal and with separator
// between them, and returns the extended buffer.
func AppendNumbers(dst []byte, list []int32, separator string) []byte {
	for i, n := range list {
		if i > 0 {
			dst = append(dst, separator...)
		}
		dst = strconv.AppendInt(dst, int64(n), 10)
	}
	return dst
}
