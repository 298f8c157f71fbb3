package facts

// A NewerBroker is a running broker that has applied metadata records which a controller's log never had.
// At least one of the lists is not empty, and both are sorted.
type NewerBroker struct {
	ID int32 `json:"id"`

	// Topics have an ID that the controller's log lacks.
	Topics []string `json:"topics,omitempty"`
	// Partitions, as TOPIC-PARTITION, have a higher leader epoch than in that log, or were added to a topic.
	Partitions []string `json:"partitions,omitempty"`
}
