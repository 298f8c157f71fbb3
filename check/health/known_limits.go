package health

import (
	"slices"
	"strings"
)

// limit is a numeric configuration or quota that restricts clients more the lower it is.
// A negative value means that there is no limit.
type limit struct {
	keys []string

	// lowestValid is the lowest value that a broker applies. Lower values are not reported.
	lowestValid float64

	// errorBelow is the value below which no client can work, and warningBelow is the value
	// below which most clients are affected. Zero disables the threshold.
	errorBelow   float64
	warningBelow float64

	// effect is a clause that describes the limit's effect.
	effect string
}

// Sizes in bytes in Kafka's record batch format.
const (
	batchHeaderSize = 61
	emptyRecordSize = 7 // a record without a key or a value
	minBatchSize    = batchHeaderSize + emptyRecordSize

	// minOffsetCommitSize adds an OffsetCommitKey with names of one character, and an OffsetCommitValue.
	minOffsetCommitSize = minBatchSize + 12 + 24
)

// limits lists the known limits. The keys of one entry are the broker and topic variants
// of a setting, or are related settings with the same effect.
var limits = []limit{
	{
		keys:         []string{"message.max.bytes", "max.message.bytes"},
		errorBelow:   minBatchSize,
		warningBelow: 1024,
		effect:       "brokers reject record batches above the limit with MESSAGE_TOO_LARGE",
	},
	{
		keys:         []string{"segment.bytes", "log.segment.bytes"},
		errorBelow:   minBatchSize,
		warningBelow: minBatchSize,
		effect:       "brokers reject record batches that are larger than a segment with RECORD_LIST_TOO_LARGE",
	},
	{
		keys:         []string{"group.max.session.timeout.ms"},
		warningBelow: 45_000, // the default of the consumer's session.timeout.ms
		effect:       "brokers reject consumers with a longer session.timeout.ms (INVALID_SESSION_TIMEOUT)",
	},
	{
		keys:         []string{"max.connections"},
		lowestValid:  1,
		warningBelow: 6,
		effect:       "brokers do not accept client connections above the limit",
	},
	{
		// Even 0 admits the hosts in max.connections.per.ip.overrides.
		keys:         []string{"max.connections.per.ip"},
		warningBelow: 6,
		effect:       "brokers close new connections from an IP address that has reached the limit",
	},
	{
		keys:         []string{"max.connection.creation.rate", "connection_creation_rate"},
		warningBelow: 1,
		effect:       "brokers delay or close new connections that arrive faster than the limit allows",
	},
	{
		keys:         []string{"producer_byte_rate", "consumer_byte_rate"},
		warningBelow: 1024,
		effect:       "brokers throttle clients that exceed this number of bytes per second",
	},
	{
		keys:         []string{"request_percentage"},
		warningBelow: 0.1,
		effect:       "brokers throttle clients that use more than this percentage of one broker thread's time",
	},
	{
		keys:         []string{"controller_mutation_rate"},
		warningBelow: 0.01,
		effect:       "the controller rejects requests that create or delete partitions faster than the limit allows",
	},
	{
		keys:         []string{"retention.ms", "log.retention.ms"},
		warningBelow: 60_000,
		effect:       "brokers delete records that are older than the limit, even if no consumer has read them",
	},
	{
		keys:         []string{"retention.bytes", "log.retention.bytes"},
		warningBelow: 1024,
		effect: "brokers delete the oldest records of a partition that exceeds the limit, even if no consumer " +
			"has read them",
	},
	{
		keys: []string{
			"message.timestamp.before.max.ms", "log.message.timestamp.before.max.ms",
			"message.timestamp.difference.max.ms", "log.message.timestamp.difference.max.ms",
		},
		warningBelow: 100,
		effect:       "brokers reject records whose timestamps are older than the limit allows (INVALID_TIMESTAMP)",
	},
}

// limitOf returns the limit that a key sets, or nil. The key may have a listener prefix.
func limitOf(key string) *limit {
	// Reduce listener.name.LISTENER.KEY to KEY.
	if listenerAndKey, hasPrefix := strings.CutPrefix(key, "listener.name."); hasPrefix {
		_, key, _ = strings.Cut(listenerAndKey, ".")
	}
	index := slices.IndexFunc(limits, func(l limit) bool { return slices.Contains(l.keys, key) })
	if index < 0 {
		return nil
	}
	return &limits[index]
}
