package release

import (
	"strconv"
	"strings"
)

// TopicMinimum returns the minimum of a topic config if value is below that minimum in r.
// It covers the values that another version accepts: only the range of segment.bytes has
// become narrower, in Kafka 4.1 (KIP-1030).
func TopicMinimum(r Release, key, value string) (minimum int64, isBelow bool) {
	if key != "segment.bytes" {
		return 0, false
	}

	minimum = 14
	if r >= V4_1 {
		minimum = 1 << 20
	}
	number, err := strconv.ParseInt(strings.TrimSpace(value), 10, 64)
	return minimum, err == nil && number < minimum
}
