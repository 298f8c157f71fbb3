package outage

// A removal is a partition whose ISR a serving broker has left. Kafka writes the removals before the record
// that fences the broker, so only the following records show which rule applies.
type removal struct {
	topic          topicRef
	partition      partition // lacks the account before [findAccounts]
	at             Position
	broker, leader int32 // leader is the previous one, or NoNode if that is unknown
	next           Availability
}

// findAccounts completes the partitions of removals. Their accounts are rarely in the CPU cache, and the
// processor overlaps the waits for memory only in a short loop.
func findAccounts(removals []removal, accounts *topicAccounts) {
	for i := range removals {
		removals[i].partition.topic = accounts.of(removals[i].topic)
	}
}
