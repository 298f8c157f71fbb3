package recovery

import (
	"fmt"
	"strings"

	"github.com/kraftctl/kraftctl/kraft/metadata"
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
	parsed, ok := metadata.ParsePartitionName(name)
	if !ok || parsed.String() != name {
		return "", 0, false
	}
	return parsed.Topic, parsed.Partition, true
}
