package release

import (
	"strconv"
	"strings"
)

// The minimum of the topic config segment.bytes, which Kafka 4.1 raised (KIP-1030).
const (
	minSegmentBytesBefore41 = 14
	minSegmentBytesSince41  = 1 << 20
)

// TopicMinimum returns the minimum of a topic config in release r, and whether value is a
// number below that minimum.
//
// Its purpose is to find values that one release accepts and another rejects. Only the
// minimum of segment.bytes differs between releases, so it returns 0 and false for all
// other keys.
func TopicMinimum(r Release, key, value string) (minimum int64, isBelow bool) {
	if key != "segment.bytes" {
		return 0, false
	}

	minimum = minSegmentBytesBefore41
	if r >= V4_1 {
		minimum = minSegmentBytesSince41
	}
	number, err := strconv.ParseInt(strings.TrimSpace(value), 10, 64)
	return minimum, err == nil && number < minimum
}
