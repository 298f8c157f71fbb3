package config

import "time"

// Retention is the retention time that a configuration sets for topics without their own.
type Retention struct {
	Key          string // the key that takes effect: log.retention.ms, .minutes or .hours
	Milliseconds int64  // -1 if the time is unlimited
	IsKnown      bool   // false if the value of Key is invalid or unresolved
}

// Retention returns the node's retention time.
//
// Source: KafkaConfig.logRetentionTimeMillis.
func (n *Node) Retention() Retention {
	isSet := func(key string) bool { return n.hasValue(key) || n.Unresolved(key) }

	key := "log.retention.hours" // only this key has a default
	unit := time.Hour
	switch {
	case isSet("log.retention.ms"):
		key = "log.retention.ms"
		unit = time.Millisecond
	case isSet("log.retention.minutes"):
		key = "log.retention.minutes"
		unit = time.Minute
	}

	// All negative values mean that retention is unlimited, whatever their unit.
	const unlimited = -1
	value, isNumber := n.Int(key)
	return Retention{
		Key:          key,
		Milliseconds: max(value*unit.Milliseconds(), unlimited),
		IsKnown:      isNumber && !n.Unresolved(key) && !HasReference(n.original(key)),
	}
}
