package facts

import "github.com/kraftctl/kraftctl/access/kafka"

// Plugin is a class that a node loads at startup, and that is not part of Kafka.
type Plugin struct {
	Key   string `json:"key"` // the setting that names the class
	Class string `json:"class"`

	// IsInstalled is true if the class is on Kafka's class path.
	IsInstalled Fact[bool] `json:"isInstalled,omitzero"`
}

// Stores is the result of opening the key store and the truststore of a listener.
// Exactly one of its fields is set.
type Stores struct {
	Opened *kafka.Stores
	// Failure is an error that Kafka will also encounter.
	Failure *Reason
}
