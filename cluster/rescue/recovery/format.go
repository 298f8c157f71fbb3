package recovery

import (
	"fmt"
	"strconv"
	"strings"
)

// capitalize converts the first letter of s to upper case. s must not be empty, and must
// start with an ASCII character.
func capitalize(s string) string { return strings.ToUpper(s[:1]) + s[1:] }

// formatOffsets formats the half-open range [from, end) as "offset 7"
// or "offsets 3 to 7".
func formatOffsets(from, end int64) string {
	if end-from == 1 {
		return fmt.Sprintf("offset %d", from)
	}
	return fmt.Sprintf("offsets %d to %d", from, end-1)
}

// splitPartitionName is the inverse of metadata.PartitionName. isValid is false for a name
// that PartitionName does not return, such as orders-01.
func splitPartitionName(name string) (topic string, partition int32, isValid bool) {
	separator := strings.LastIndexByte(name, '-')
	if separator < 0 {
		return "", 0, false
	}

	digits := name[separator+1:]
	number, err := strconv.ParseInt(digits, 10, 32)
	if err != nil || strconv.FormatInt(number, 10) != digits {
		return "", 0, false
	}
	return name[:separator], int32(number), true
}
