package selector

import (
	"strconv"
	"strings"
)

// SplitTopicPartition parses Kafka's TOPIC-PARTITION notation, such as "orders-0". A topic
// name can have the same form, so callers that accept both look for the topic first.
func SplitTopicPartition(name string) (topic string, partition int32, ok bool) {
	hyphen := strings.LastIndexByte(name, '-')
	if hyphen <= 0 || strings.Contains(name, "/") {
		return "", 0, false
	}

	const nonNegativeInt32Bits = 31
	number, err := strconv.ParseUint(name[hyphen+1:], 10, nonNegativeInt32Bits)
	if err != nil {
		return "", 0, false
	}
	return name[:hyphen], int32(number), true
}
