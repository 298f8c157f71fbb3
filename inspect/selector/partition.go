package selector

import (
	"strings"

	"github.com/kraftctl/kraftctl/kraft/metadata"
)

// SplitTopicPartition parses Kafka's TOPIC-PARTITION notation, such as "orders-0". A topic
// name can have the same form, so callers that accept both look for the topic first.
func SplitTopicPartition(name string) (topic string, partition int32, ok bool) {
	parsed, ok := metadata.ParsePartitionName(name)
	if !ok || strings.ContainsAny(name, "/+") { // a path, or a number with a sign
		return "", 0, false
	}
	return parsed.Topic, parsed.Partition, true
}
